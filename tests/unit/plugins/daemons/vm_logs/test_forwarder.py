# SPDX-License-Identifier: Apache-2.0
"""A web host has each VM's complete log in order, whichever front-end led when a line was written."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_logs import forwarder
from ansible_collections.nebula.ha.plugins.daemons.vm_logs.forwarder import WebHost, entries, merge, newest, scan
from hypothesis import given
from hypothesis import strategies as st

from tests.support.pace import wait_until
from tests.support.programs import installed

PROGRAM = installed("vm_logs", "forwarder")


def line(second: int, text: str = "New state is ACTIVE") -> str:
    return f"{time.strftime('%a %b %e %H:%M:%S %Y', time.gmtime(second))} [Z0][VM][I]: {text}\n"


TIMESTAMPS = st.integers(0, 2_000_000_000)
# Driver output may contain any text, including several lines.
TEXTS = st.text(max_size=8).map(lambda text: text.replace("\r", ""))
LOGS = st.lists(st.builds(line, TIMESTAMPS, TEXTS), max_size=6).map("".join)


@given(LOGS, LOGS)
def test_vm_log_merge_neither_loses_nor_duplicates_entries(ours: str, theirs: str) -> None:
    both = merge(ours, theirs)
    assert Counter(entries(both)) == Counter(entries(ours)) | Counter(entries(theirs))
    assert merge(both, theirs) == both == merge(both, ours)


@given(st.lists(TIMESTAMPS, min_size=2, max_size=9, unique=True), st.data())
def test_vm_logs_of_several_leaders_are_merged_in_time_order(timestamps: list[int], data: st.DataObject) -> None:
    written = [line(timestamp) for timestamp in sorted(timestamps)]
    cut = data.draw(st.integers(0, len(written)))
    assert merge("".join(written[cut:]), "".join(written[:cut])) == "".join(written)


def test_the_newest_part_of_a_long_log_is_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(forwarder, "MAX_CHARACTERS", 3 * len(line(1)))
    assert newest([line(second) for second in range(1, 6)]) == [line(3), line(4), line(5)]
    assert merge(line(1) + line(2) + line(3), line(4)) == line(2) + line(3) + line(4)


@pytest.fixture
def directories(tmp_path: Path) -> tuple[Path, Path]:
    """Return the log directories of a front-end and a web host."""
    front, web = tmp_path / "fe1", tmp_path / "web1"
    front.mkdir()
    web.mkdir()
    return front, web


def test_only_changed_vm_logs_are_sent_to_the_web_hosts(directories: tuple[Path, Path]) -> None:
    front, web = directories
    (front / "7.log").write_bytes(line(1).encode() + b"not \xff UTF-8\n" + line(2, "half").encode()[:-1])
    (front / "oned.log").write_text("not a virtual machine's")

    def connect() -> WebHost:
        return WebHost([sys.executable, str(PROGRAM)], str(web), "fe1")

    sender = connect()
    assert sender.send(front) == ""
    assert (web / "vms/7.log").read_bytes() == line(1).encode() + b"not \xff UTF-8\n"
    assert json.loads((web / "vms/.fe1.json").read_text()) == scan(front)
    (web / "vms/7.log").unlink()
    assert sender.send(front) == connect().send(front) == ""
    assert not (web / "vms/7.log").exists(), "an unchanged log was sent again"
    with (front / "7.log").open("a") as log:
        log.write("\n" + line(3))
    assert sender.send(front) == ""
    assert entries((web / "vms/7.log").read_text(errors="replace"))[1:] == [line(2, "half"), line(3)]


def test_failure_to_send_vm_logs_is_reported_in_one_line(directories: tuple[Path, Path]) -> None:
    front, _web = directories
    (front / "7.log").write_text(line(1) * 5000)
    messages = {"echo noise >&2; echo no route >&2; exit 255": "no route", "exit 3": "sh failed with exit status 3"}
    for script, message in messages.items():
        assert WebHost(["sh", "-c", script], "/nowhere", "fe1").send(front) == message


def test_forwarder_keeps_running_and_sends_new_logs(directories: tuple[Path, Path]) -> None:
    front, _web = directories
    command = [sys.executable, str(PROGRAM), "send", str(front), "fe1", "fe1"]
    with subprocess.Popen(command) as sender:
        try:
            (front / "7.log").write_text(line(1))
            wait_until("the log is forwarded", (front / "vms/7.log").exists)
            assert (front / "vms/7.log").read_text() == line(1)
            assert sender.poll() is None
        finally:
            sender.kill()


def test_web_host_forgets_deleted_logs(tmp_path: Path) -> None:
    forwarder.receive(tmp_path, "fe1", [json.dumps([name, [1, 1], line(1)]) for name in ("7.log", "8.log")])
    (tmp_path / "7.log").unlink()
    forwarder.receive(tmp_path, "fe1", [])
    assert list(forwarder.known(tmp_path, "fe1")) == ["8.log"]
