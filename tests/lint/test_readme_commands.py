# SPDX-License-Identifier: Apache-2.0
"""Run the README's commands in order in a fresh clone, up to the first SSH connection.

The clone is made from this checkout, and gets local copies of what `make run-tools` would download. The hosts do not
exist: init reads simulated ones, and afterwards a test double for ssh reports each as unreachable.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.support.blank_hosts import simulate

ROOT = Path(__file__).resolve().parents[2]
HOSTS = ("one1", "one2", "one3")
SIMULATION = {"RESULTS": "results", "LOG": "calls", "PAYLOADS": "payloads"}
PROGRAMS = {
    "ssh": 'echo "ssh: connect to host made-up port 22: No route to host" >&2; exit 255',
}


def read_commands(page: str, *headings: str) -> list[str]:
    """Return the shell commands on a page, or only those under these headings."""
    sections = (ROOT / page).read_text(encoding="utf-8").split("\n## ")
    chosen = [text for text in sections if not headings or text.partition("\n")[0] in headings]
    blocks = re.findall(r"^ *```console\n(.*?)^ *```", "\n".join(chosen), re.MULTILINE | re.DOTALL)
    return [line.strip()[2:] for block in blocks for line in block.splitlines() if line.strip().startswith("$ ")]


def build_script(commands: list[str], tools: str) -> str:
    """Join the commands into a script that stops at the first failure. site is expected to fail."""
    lines = ["set -eo pipefail"]
    for command in commands:
        if command.startswith("make "):
            lines += [tools, command]
        elif command.endswith("nebula.ha.init"):
            lines.append(f"{command} --connection simulated -e init_confirm=true")
        elif command.endswith("nebula.ha.site"):
            lines.append(f"if {command}; then echo 'site passed although no host is reachable'; exit 9; fi")
        else:
            lines.append(command)
    return "\n".join(lines)


def list_uncommitted() -> list[str]:
    """Return the files that differ from the last commit: changed, added to the index or new."""
    status = ["git", "status", "--porcelain", "-z", "--no-renames", "--untracked-files=all"]
    output = subprocess.run(status, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    return [line[3:] for line in output.split("\0") if line]


@pytest.fixture
def empty(tmp_path: Path) -> Path:
    """Return an empty directory, next to one with a test double for ssh."""
    programs = tmp_path / "bin"
    programs.mkdir()
    for name, text in PROGRAMS.items():
        (programs / name).write_text(f"#!/bin/sh\n{text}\n")
        (programs / name).chmod(0o755)
    (tmp_path / "empty").mkdir()
    return tmp_path / "empty"


def test_readme_commands_work_up_to_the_first_ssh_connection(empty: Path) -> None:
    commands = read_commands("README.md")
    assert commands, "README.md shows no command"
    subprocess.run(["git", "clone", "--quiet", str(ROOT), str(empty)], check=True)
    # The clone has only committed files, so copy the uncommitted ones.
    changed = " ".join(f"'{name}'" for name in list_uncommitted() if (ROOT / name).exists())
    tools = f"(cd {ROOT} && tar -c .cache/collections {changed}) | tar -x; ln -s {(ROOT / '.venv').resolve()} .venv"
    (empty.parent / "results").write_text(json.dumps(simulate()))
    (empty.parent / "calls").touch()
    (empty.parent / "payloads").mkdir()
    done = subprocess.run(
        ["bash", "-c", build_script(commands, tools)],
        cwd=empty,
        env={
            "HOME": str(empty.parent),
            "PATH": f"{empty.parent / 'bin'}:{os.defpath}",
            "LANG": "C.UTF-8",
            "ANSIBLE_CONNECTION_PLUGINS": str(ROOT / "tests/unit/roles/connection"),
            **{f"SIMULATED_{name}": str(empty.parent / file) for name, file in SIMULATION.items()},
            # Without ANSIBLE_CORE, `make run-tools` would put the locked ansible-core back into the shared .venv.
            "ANSIBLE_CORE": os.environ.get("ANSIBLE_CORE", ""),
        },
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout
    for host in HOSTS:
        assert done.stdout.count(f"{host}: ssh: the host is unreachable") == 1, done.stdout
    assert re.search(r'^one_oneadmin_password: "\w{32}"$', done.stdout, re.MULTILINE), done.stdout
    shutil.rmtree(empty)
