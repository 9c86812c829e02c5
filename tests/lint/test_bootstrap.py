# SPDX-License-Identifier: Apache-2.0
"""tools/bootstrap, with an interpreter that only logs pip's arguments."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
FILES = ("tools/bootstrap", "tools/fetch_collections.py", "requirements.txt", "versions.yml", ".python-version")
LOCKED = "--no-deps --require-hashes --requirement requirements.txt"
PYTHON = """#!/bin/sh
[ "$2" = pip ] || exit 0
shift 4
echo "$*" >> pip.log
[ "$*" != ansible-core==0 ]
"""


@pytest.fixture
def bootstrap(tmp_path):
    """Return a function that runs the script in a copy, and returns its exit status and pip's calls."""
    for name in ("tools", ".venv/bin", ".cache/collections"):
        (tmp_path / name).mkdir(parents=True)
    for name in FILES:
        shutil.copy(ROOT / name, tmp_path / name)
    programs = tmp_path / ".venv/bin"
    for name in ("python", "pip", "ssh"):
        (programs / name).write_text(PYTHON)
        (programs / name).chmod(0o755)

    def run(version="", path=os.defpath):
        log = tmp_path / "pip.log"
        log.write_text("")
        environment = {"PATH": f"{programs}:{path}", "PYTHON": "python", "ANSIBLE_CORE": version}
        done = subprocess.run([tmp_path / "tools/bootstrap", "run"], env=environment, check=False)
        return done.returncode, log.read_text().splitlines()

    return run


def test_requested_ansible_core_is_installed_once_and_the_next_plain_run_restores_the_locked_one(bootstrap):
    assert bootstrap() == (0, [LOCKED])
    assert bootstrap("2.22.*") == (0, [LOCKED, "ansible-core==2.22.*"])
    assert bootstrap("2.22.*") == (0, [])
    assert bootstrap() == (0, [LOCKED])
    assert bootstrap() == (0, [])


def test_tools_for_playbooks_are_installed_and_updated_with_posix_commands_only(bootstrap, tmp_path):
    for name in ("cat", "cksum", "dirname", "mkdir", "rm"):
        (tmp_path / name).symlink_to(shutil.which(name))
    assert bootstrap(path=tmp_path) == (0, [LOCKED])
    assert bootstrap(path=tmp_path) == (0, [])
    (tmp_path / "requirements.txt").write_text("changed")
    assert bootstrap(path=tmp_path) == (0, [LOCKED])


def test_failed_installation_is_not_recorded_as_done(bootstrap):
    bootstrap()
    assert bootstrap("0") == (1, [LOCKED, "ansible-core==0"])
    assert bootstrap() == (0, [LOCKED])


def test_environment_of_an_older_python_is_replaced(bootstrap, tmp_path):
    bootstrap()
    (tmp_path / ".venv/bin/python").rename(tmp_path / "new")
    (tmp_path / ".venv/bin/python").symlink_to("/bin/false")
    creation = '[ "$2" != venv ] || { rm .venv/.requirements .venv/bin/python; cp new .venv/bin/python; }'
    (tmp_path / "python3").write_text(f"#!/bin/sh\n{creation}\n")
    (tmp_path / "python3").chmod(0o755)
    assert bootstrap(path=f"{tmp_path}:{os.defpath}") == (0, [LOCKED])


def test_too_old_python_is_refused_unless_an_ansible_core_is_requested(bootstrap, tmp_path, capfd):
    (tmp_path / ".python-version").write_text("3.99\n")
    real_check = f'[ "$1" != -c ] || exec {sys.executable} "$@"'
    (tmp_path / ".venv/bin/python").write_text(PYTHON.replace("\n", f"\n{real_check}\n", 1))
    assert bootstrap() == (1, [])
    assert "needs Python 3.99 or later" in capfd.readouterr().err
    assert bootstrap("2.19.0") == (0, [LOCKED, "ansible-core==2.19.0"])


def test_checkout_whose_files_are_all_executable_gets_a_warning(bootstrap, tmp_path, capfd):
    bootstrap()
    assert "WSL" not in capfd.readouterr().err
    (tmp_path / ".cache/bootstrap.lock").chmod(0o777)
    assert bootstrap()[0] == 0
    assert "home directory in WSL" in capfd.readouterr().err


def test_ansible_starts_without_a_warning():
    command = [Path(sys.executable).with_name("ansible-playbook"), "--version"]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True, cwd=ROOT)
    assert done.stderr == ""
