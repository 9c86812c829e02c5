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
DEFAULT_VARIABLES = {
    "ansible_connection": "simulated",
    "ansible_python_interpreter": "/usr/bin/python3",
    "one_oneadmin_password": "a" * 32,
    "one_db_password": "b" * 32,
}


def role_play(name: str) -> str:
    """Return a play that runs only this role."""
    return f"""
- name: Run the role on simulated hosts
  hosts: frontends
  gather_facts: false
  roles:
    - nebula.ha.{name}
"""


def run_play(
    directory: Path,
    play: str,
    hosts: Mapping[str, Any],
    results: Mapping[str, Any],
    *options: str,
    status: int = 0,
    **variables: Any,
) -> list[Call]:
    """Return all module calls in order. `results` has the results by host and module; `all` has the defaults."""
    inventory = {"frontends": {"hosts": hosts, "vars": {**DEFAULT_VARIABLES, **variables}}}
    for name, text in (
        ("hosts.yml", json.dumps(inventory)),
        ("results", json.dumps(results)),
        ("calls", ""),
        ("play.yml", play.replace("shared_steps/", f"{ROOT}/playbooks/shared_steps/")),
    ):
        (directory / name).write_text(text)
    done = subprocess.run(
        [
            str(Path(sys.executable).with_name("ansible-playbook")),
            f"--inventory={directory / 'hosts.yml'}",
            str(directory / "play.yml"),
            *options,
        ],
        cwd=ROOT,
        env={
            **os.environ,
            "ANSIBLE_CONNECTION_PLUGINS": str(Path(__file__).with_name("connection")),
            "SIMULATED_RESULTS": str(directory / "results"),
            "SIMULATED_PAYLOADS": PAYLOADS.name,
            "SIMULATED_LOG": str(directory / "calls"),
        },
        capture_output=True,
        text=True,
        check=False,
    )
    (directory / "output").write_text(done.stderr + done.stdout)
    assert done.returncode == status, done.stdout + done.stderr
    calls = [line.split(" ", 2) for line in (directory / "calls").read_text().splitlines()]
    return [(host, module, json.loads(arguments)) for host, module, arguments in calls]
