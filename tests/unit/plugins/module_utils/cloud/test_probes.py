# SPDX-License-Identifier: Apache-2.0
"""How a machine is asked: each question in a process of its own."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils.cloud import probes

SECONDS = 60.0  # nobody waits for it: a busy machine may


def ask(question: Callable[[], probes.ProbeValues], seconds: float = SECONDS) -> probes.ProbeValues:
    return probes.run_probes({"it": (question, seconds)})["it"]


def test_questions_are_asked_at_once_and_one_that_hangs_is_left_behind(tmp_path: Path) -> None:
    """Two that need each other can only be answered together."""
    meeting = tmp_path / "meeting"
    os.mkfifo(meeting)

    def reads() -> probes.ProbeValues:
        return {"heard": meeting.read_text()}

    def writes() -> probes.ProbeValues:
        return {"said": meeting.write_text("word")}

    def hangs() -> probes.ProbeValues:
        time.sleep(600)
        return {}

    assert probes.run_probes({"a": (reads, SECONDS), "b": (writes, SECONDS), "c": (hangs, 0.5)}) == {
        "a": {"heard": "word", "failure": None},
        "b": {"said": 4, "failure": None},
        "c": {"failure": "no response within 0.5 s"},
    }


def test_a_long_answer_is_read_whole_after_its_time() -> None:
    """It came in time, and waited for the answer to another question, which may take longer."""

    def slow() -> dict[str, str]:
        time.sleep(1.5)
        return {}

    words = "word " * 100_000
    answers = probes.run_probes({"slow": (slow, SECONDS), "long": (lambda: {"said": words}, 1.0)})
    assert answers["long"] == {"said": words, "failure": None}


def command_line(pid: int) -> bytes:
    """Give what a process runs: nothing once it has ended, though its parent may not have noticed."""
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes()
    except OSError:
        return b""


def test_what_a_question_started_is_ended_with_it(tmp_path: Path) -> None:
    script = tmp_path / "hangs"
    script.write_text(f"#!/bin/sh\necho $$ > {tmp_path}/pid\nexec sleep 600\n")
    script.chmod(0o755)
    seconds = 1.0
    while not (tmp_path / "pid").exists():
        assert ask(lambda: probes.output(str(script)), seconds)["failure"] == f"no response within {seconds:g} s"
        seconds *= 2
    pid = int((tmp_path / "pid").read_text())
    deadline = time.monotonic() + 30
    while command_line(pid):
        assert time.monotonic() < deadline, "the program runs on"
        time.sleep(0.05)


def test_a_question_holds_no_file_of_the_parent(tmp_path: Path) -> None:
    """Whoever reads the module's output waits until the last process that holds it has ended."""
    held = os.open(tmp_path / "held", os.O_CREAT | os.O_RDWR)

    try:
        assert ask(lambda: {"held": Path(f"/proc/self/fd/{held}").exists()})["held"] is False
    finally:
        os.close(held)


def test_a_question_that_breaks_off_says_so() -> None:
    assert ask(lambda: os._exit(1))["failure"] == "the probe exited without a result"
    nothing: probes.ProbeValues = {}
    assert ask(lambda: nothing["said"])["failure"] == "the probe exited without a result"


def test_failures_in_words(tmp_path: Path) -> None:
    assert ask(lambda: probes.output("no-such-program"))["failure"] == "no-such-program is not installed"
    assert ask(lambda: probes.output("ls", str(tmp_path / "no")))["failure"].endswith("No such file or directory")


def test_a_question_that_has_nothing_to_ask_gives_no_answer() -> None:
    assert probes.run_probes({"it": (lambda: None, SECONDS)}) == {}


def test_packages() -> None:
    assert probes.package("dpkg")
    assert probes.package("no-such-package") is None


@pytest.mark.parametrize(
    ("said", "version"),
    [
        ("ii  6.10.5-1", "6.10.5-1"),
        ("hi  6.10.5-1", "6.10.5-1"),  # on hold
        ("rc  6.10.5-1", None),  # removed, its settings stay
        ("un  ", None),  # never installed, and another package names it
    ],
)
def test_a_package_is_installed_whatever_is_wanted_of_it(
    monkeypatch: pytest.MonkeyPatch, said: str, version: str | None
) -> None:
    monkeypatch.setattr(probes, "output", lambda *_command: said)
    assert probes.package("opennebula") == version


def test_units(fixtures: Path) -> None:
    states = probes.unit_states((fixtures / "cloud/systemctl.show.txt").read_text())
    assert states == {"keepalived": "inactive", "ssh": "active"}
