"""Parsing of playbook results, with real runs of a small playbook."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.drift.play import Run, only, run

PLAY = """
- name: Here
  hosts: localhost
  connection: local
  gather_facts: false
  vars: {{ansible_python_interpreter: "{{{{ ansible_playbook_python }}}}"}}
  tasks:
    - name: Write a file
      ansible.builtin.copy:
        content: "{{{{ words | default('new') }}}}\\n"
        dest: {folder}/file
        mode: "0644"
    - name: Nothing
      ansible.builtin.assert:
        that: "{good}"
"""


def play(folder: Path, *options: str, good: str = "true") -> Run:
    (folder / "play.yml").write_text(PLAY.format(folder=folder, good=good))
    (folder / "hosts").write_text("localhost\n")
    return run(str(folder / "play.yml"), folder / "hosts", *options)


def test_check_mode_diff_matches_the_real_run(tmp_path: Path) -> None:
    """A second run has no changes, and a different change has a different diff."""
    (tmp_path / "file").write_text("old\n")
    predicted = play(tmp_path, "--check", "--diff").must_succeed()
    assert (tmp_path / "file").read_text() == "old\n"
    made = play(tmp_path, "--diff").must_succeed()
    assert only(predicted.of("localhost"), "Write a file").diffs == only(made.of("localhost"), "Write a file").diffs
    assert "old" in only(made.changes, "/file").diffs[0]
    again = play(tmp_path, "--diff").must_succeed()
    assert (again.changes, again.changed) == ((), {"localhost": 0})
    other = play(tmp_path, "--check", "--diff", "--extra-vars=words=other").must_succeed()
    assert only(other.changes, "/file").diffs != only(made.changes, "/file").diffs


def test_failed_task_is_reported_by_name(tmp_path: Path) -> None:
    """A failed run must not pass as a run without changes."""
    with pytest.raises(AssertionError, match="Nothing"):
        play(tmp_path, good="false").must_succeed()


def test_missing_playbook_is_a_failure(tmp_path: Path) -> None:
    """A run without a report must not count as a success."""
    (tmp_path / "hosts").write_text("localhost\n")
    with pytest.raises(AssertionError, match="exited with"):
        run(str(tmp_path / "none.yml"), tmp_path / "hosts").must_succeed()
