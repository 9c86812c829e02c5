# SPDX-License-Identifier: Apache-2.0
"""Only secrets are masked. This runs Ansible, because what it masks, and where, depends on its version."""

from __future__ import annotations

import getpass
import json
import os
import subprocess
import sys
from pathlib import Path

from tests.support.drift.play import ROOT

SECRET = "aHVudGVyMi1odW50ZXIy"


def test_values_beside_a_secret_stay_readable(tmp_path: Path) -> None:
    user, file = getpass.getuser(), {"content": SECRET, "mode": "0640"}
    report = f"Log in as {user} and read mode-0640"
    calls = [
        ("text_files", {"secret_files": {f"{tmp_path}/file": {**file, "owner": user}}}),
        ("text_files", {"secret_files": {f"{tmp_path}/file": file}, "unknown": 1}),
        ("zone_credentials", {"files": {".one/key-0640": file}, "home": str(tmp_path), "owner": user}),
    ]
    tasks = [{f"nebula.ha.{name}": options, "failed_when": False} for name, options in calls]
    play = {"hosts": "localhost", "gather_facts": False, "tasks": [*tasks, {"debug": {"msg": report}}]}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    output = subprocess.check_output(
        [Path(sys.executable).with_name("ansible-playbook"), "-i,", "-vvv", "--check", "--diff", tmp_path / "play.yml"],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_STDOUT_CALLBACK": "default", "ANSIBLE_INJECT_INVOCATION": "true"},
        stderr=subprocess.STDOUT,
        text=True,
    )
    assert report in output and "+.one/key-0640" in output and "Unsupported parameters" in output
    assert SECRET not in output
