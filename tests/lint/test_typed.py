# SPDX-License-Identifier: Apache-2.0
"""The README's commands, typed in their order in a fresh clone, as far as one machine can: up to the first ssh.

The clone comes from this checkout, and what `make run-tools` would download is put there before. The inventory's
machines are made up: a program that stands in for ssh says that none of them answers.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
MACHINES = ("one1", "one2", "one3")
PROGRAMS = {
    # The example is complete, so the editor only has to find both files.
    "editor": "test -f $1 && test -f $2",
    "ssh": 'echo "ssh: connect to host made-up port 22: No route to host" >&2; exit 255',
}


def typed(page: str, *headings: str) -> list[str]:
    """The commands of a user on a page, or below these headings of it."""
    sections = (ROOT / page).read_text(encoding="utf-8").split("\n## ")
    chosen = [text for text in sections if not headings or text.partition("\n")[0] in headings]
    blocks = re.findall(r"^ *```console\n(.*?)^ *```", "\n".join(chosen), re.MULTILINE | re.DOTALL)
    return [line.strip()[2:] for block in blocks for line in block.splitlines() if line.strip().startswith("$ ")]


def shell(commands: list[str], tools: str) -> str:
    """The commands as one script that ends at the first failure; preflight has to fail here."""
    lines = ["set -eo pipefail"]
    for command in commands:
        if command.startswith("make "):
            lines += [tools, command]
        elif command.endswith("nebula.ha.preflight"):
            lines.append(f"if {command}; then echo 'It reached machines that are not there'; exit 9; fi")
        elif command.endswith("nebula.ha.site"):
            lines.append(f"{command} --syntax-check")  # it would begin with preflight, and end there again
        else:
            lines.append(command)
    return "\n".join(lines)


def uncommitted() -> list[str]:
    """Files that differ from the last commit: changed, added to the index or new."""
    status = ["git", "status", "--porcelain", "-z", "--no-renames", "--untracked-files=all"]
    told = subprocess.run(status, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    return [line[3:] for line in told.split("\0") if line]


@pytest.fixture
def empty(tmp_path: Path) -> Path:
    """An empty folder, beside one with the programs that stand in for others."""
    programs = tmp_path / "bin"
    programs.mkdir()
    for name, text in PROGRAMS.items():
        (programs / name).write_text(f"#!/bin/sh\n{text}\n")
        (programs / name).chmod(0o755)
    (tmp_path / "empty").mkdir()
    return tmp_path / "empty"


def test_a_stranger_gets_as_far_as_the_machines(empty: Path) -> None:
    commands = typed("README.md")
    assert commands, "README.md shows no command"
    subprocess.run(["git", "clone", "--quiet", str(ROOT), str(empty)], check=True)
    # What is committed comes by the clone, what is not yet by this
    changed = " ".join(f"'{name}'" for name in uncommitted() if (ROOT / name).exists())
    tools = f"(cd {ROOT} && tar -c .cache/collections {changed}) | tar -x; ln -s {(ROOT / '.venv').resolve()} .venv"
    done = subprocess.run(
        ["bash", "-c", shell(commands, tools)],
        cwd=empty,
        env={
            "HOME": str(empty.parent),
            "PATH": f"{empty.parent / 'bin'}:{os.defpath}",
            "LANG": "C.UTF-8",
        },
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout
    for machine in MACHINES:
        assert done.stdout.count(f"{machine}: ssh: the host is unreachable") == 1, done.stdout
    assert re.search(r'^one_oneadmin_password: "\w{32}"$', done.stdout, re.MULTILINE), done.stdout
    shutil.rmtree(empty)
