# SPDX-License-Identifier: Apache-2.0
"""Run a play on simulated front-ends and return their module calls."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
# The host's name, the module and its arguments.
Call = tuple[str, str, "dict[str, Any]"]
# Building a module's payload costs more than the task itself, so all plays of a test run share the payloads.
PAYLOADS = tempfile.TemporaryDirectory(prefix="nebula-payloads-")
GIVEN = {
    "ansible_connection": "pretend",
    "ansible_python_interpreter": "/usr/bin/python3",
    "one_oneadmin_password": "a" * 32,
    "one_db_password": "b" * 32,
}


def role(name: str) -> str:
    """Return a play that runs only this role."""
    return f"""
- name: Run the role on machines that are not there
  hosts: frontends
  gather_facts: false
  roles:
    - nebula.ha.{name}
"""


def played(
    folder: Path,
    play: str,
    hosts: Mapping[str, Any],
    answers: Mapping[str, Any],
    *options: str,
    status: int = 0,
    **variables: Any,
) -> list[Call]:
    """Return all module calls in order. `answers` has the results by host and module; `all` has the defaults."""
    inventory = {"frontends": {"hosts": hosts, "vars": {**GIVEN, **variables}}}
    for name, text in (
        ("hosts.yml", json.dumps(inventory)),
        ("answers", json.dumps(answers)),
        ("calls", ""),
        ("play.yml", play),
    ):
        (folder / name).write_text(text)
    done = subprocess.run(
        [
            str(Path(sys.executable).with_name("ansible-playbook")),
            f"--inventory={folder / 'hosts.yml'}",
            str(folder / "play.yml"),
            *options,
        ],
        cwd=ROOT,
        env={
            **os.environ,
            "ANSIBLE_CONNECTION_PLUGINS": str(Path(__file__).with_name("connection")),
            "PRETEND_ANSWERS": str(folder / "answers"),
            "PRETEND_PAYLOADS": PAYLOADS.name,
            "PRETEND_LOG": str(folder / "calls"),
        },
        capture_output=True,
        text=True,
        check=False,
    )
    (folder / "output").write_text(done.stdout + done.stderr)
    assert done.returncode == status, done.stdout + done.stderr
    calls = [line.split(" ", 2) for line in (folder / "calls").read_text().splitlines()]
    return [(host, module, json.loads(given)) for host, module, given in calls]
