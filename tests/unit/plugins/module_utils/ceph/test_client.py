# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils.ceph import client
from ansible_collections.nebula.ha.plugins.module_utils.ceph.client import CephError

from .recorded import DUMMY_KEY, FakeCeph


@pytest.mark.parametrize(
    ("command", "message"),
    [
        (["false"], "`false` failed: exit status 1"),
        (["/nowhere"], "/nowhere cannot be run: No such file"),
        (["sh", "-c", "seq 5 >&2; false"], "failed: 3 4 5$"),
    ],
)
def test_a_failure_names_its_cause(command: list[str], message: str) -> None:
    with pytest.raises(CephError, match=message):
        client.run(command)


def test_a_command_that_hangs_is_stopped() -> None:
    with pytest.raises(CephError, match=r"timed out after 0\.01 s"):
        client.run(["sleep", "60"], timeout=0.01)


def test_a_failure_shows_no_key() -> None:
    with pytest.raises(CephError, match=r"failed: --add-key \*+$"):
        client.run(["sh", "-c", "cat; false"], stdin=f"--add-key {DUMMY_KEY}")


def test_ok_to_stop_refusal_is_returned(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    FakeCeph(tmp_path, monkeypatch).refuse("osd ok-to-stop 1", "Error EBUSY: unsafe")
    assert [client.find_objection("osd", "ok-to-stop", osd) for osd in "12"] == ["EBUSY: unsafe", ""]


def test_wait_until_retries_after_errors(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client, "POLL_S", 0)
    commands = [["false"], ["echo", "electing"], ["true"]]
    client.wait_until("done", lambda: client.run(commands.pop(0)), 60)
    assert commands == []
    with pytest.raises(CephError, match="Timed out after 0 s waiting until done: electing"):
        client.wait_until("done", lambda: "electing", 0)
