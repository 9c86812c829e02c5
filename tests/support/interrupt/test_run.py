"""A run is killed at its kill point, together with all processes that it started."""

from __future__ import annotations

import contextlib
import os
import sys
from pathlib import Path

import pytest
import yaml

from tests.support.interrupt import processes
from tests.support.interrupt.kill_points import KillPoint
from tests.support.interrupt.processes import Process, find_descendants
from tests.support.interrupt.run import kill

PLAY = """
- name: A run
  hosts: all
  gather_facts: false
  tasks:
    - name: First
      ansible.builtin.file: {path: "{{ folder }}/first", state: touch, mode: "0600"}
    - name: Second
      ansible.builtin.shell: "{{ second }}"
    - name: Third
      ansible.builtin.file: {path: "{{ folder }}/third", state: touch, mode: "0600"}
"""
# The PID makes the command unique, because another test run on this host may have such processes too.
SLEEP = f"sleep 300.{os.getpid()}"
# One host's task takes minutes, and leaves an orphaned process in a session of its own. The other host's task ends once
# both processes exist. That result is the kill point, independent of the test host's speed.
SLEEPS = f"(setsid {SLEEP} > /dev/null 2>&1 &) ; exec {SLEEP}"
WATCHES = f"until [ \"$(pgrep -fxc '{SLEEP}')\" = 2 ]; do sleep 0.1; done"


@pytest.fixture
def play(tmp_path: Path) -> Path:
    """Write a play of three tasks for two local hosts. The second task takes minutes."""
    path = tmp_path / "play.yml"
    path.write_text(PLAY)
    commands(tmp_path, SLEEPS, WATCHES)
    return path


def commands(directory: Path, *second: str) -> None:
    """Write an inventory with one host for each command of the second task."""
    here = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "folder": str(directory)}
    hosts = {f"host{number}": {**here, "second": command} for number, command in enumerate(second)}
    (directory / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts}}))


def sleepers() -> list[int]:
    """Find the second task's processes, regardless of their parent."""
    found = []
    for pid in processes.list_processes(""):
        # A process may exit during the scan.
        with contextlib.suppress(OSError):
            if Path(f"/proc/{pid}/cmdline").read_text() == f"{SLEEP.replace(' ', chr(0))}\0":
                found.append(pid)
    return found


def test_playbook_run_is_killed_with_all_its_processes(play: Path, tmp_path: Path) -> None:
    """The run is killed in its second task, so the first completes and the third never starts."""
    killed = kill(str(play), tmp_path / "hosts.yml", KillPoint("Second", 1), tmp_path)
    assert (tmp_path / "first").exists()
    assert not (tmp_path / "third").exists()
    assert [process.command for process in killed.processes].count("sleep") == 2
    assert sleepers() == []


def test_playbook_run_that_ends_before_it_can_be_killed_fails_the_test(play: Path, tmp_path: Path) -> None:
    """A playbook that ended by itself was not interrupted, which is an error that includes its output."""
    commands(tmp_path, "false")
    with pytest.raises(AssertionError, match=r"did not reach Third \+ 0.00 s: (?s:.*)Second"):
        kill(str(play), tmp_path / "hosts.yml", KillPoint("Third"), tmp_path)


def test_descendants_of_a_playbook_runs_process_count_as_part_of_the_run() -> None:
    """A run's child processes count even if they have cleared the environment variable that marks the run."""
    tree = {1: 0, 2: 1, 3: 2, 4: 3, 5: 1, 6: 5}
    there = {pid: Process(parent, "", False, False) for pid, parent in tree.items()}
    assert find_descendants(there, [2, 99]) == {2, 3, 4}
