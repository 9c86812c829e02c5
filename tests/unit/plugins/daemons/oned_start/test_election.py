# SPDX-License-Identifier: Apache-2.0
"""The lock that keeps a starting oned in its term."""

import time
import xmlrpc.client

import pytest
from ansible_collections.nebula.ha.plugins.daemons.oned_start import drivers, election


@pytest.fixture
def calls(tmp_path, monkeypatch):
    """Provide the list of calls that oned gets."""
    (tmp_path / "mariadb").write_text(f'#!/bin/sh\n[ "$2" ] && exec cat {tmp_path}/state\nexec cat > {tmp_path}/sql\n')
    (tmp_path / "mariadb").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr(election, "read_session", lambda _path: "session")
    made = []
    monkeypatch.setattr(election.Client, "call", lambda _self, *words: made.append(words))
    return made


@pytest.mark.parametrize(("state", "heartbeats"), [("<TEMPLATE><TERM><![CDATA[7]]></TERM></TEMPLATE>", 1), ("", 0)])
def test_slow_start_waits_for_a_heartbeat_in_its_own_term(calls, tmp_path, state, heartbeats):
    """Any other call would wait for the locked table."""
    (tmp_path / "state").write_text(state)
    lock, sql, deadline = election.ElectionLock("one", ""), tmp_path / "sql", time.monotonic() + 30
    for now in (0, election.LOCK_AFTER_S):
        lock.update(now, 0)
    while not (sql.exists() and sql.read_text()) and time.monotonic() < deadline:
        time.sleep(0.01)
    lock.release()
    assert sql.read_text() == election.LOCK + election.UNLOCK
    assert time.monotonic() < deadline
    assert calls == [("one.zone.replicate", -1, 0, 7, 0, 0, 0, 0, -1, "")] * heartbeats
    assert [xmlrpc.client.dumps(call).count("<i8>") for call in calls] == [4] * heartbeats


def test_quick_start_keeps_oneds_initial_delay(calls, tmp_path):
    lock = election.ElectionLock("one", "")
    for now in (0, election.LOCK_AFTER_S - 1):
        lock.update(now, 0)
    lock.release()
    assert not calls
    assert not (tmp_path / "sql").exists()


def test_lock_cannot_prevent_a_start_for_good(calls, tmp_path):
    lock = election.ElectionLock("one", "")
    for now in (0, election.LOCK_AFTER_S, election.LOCK_AFTER_S + election.LIMIT_S):
        lock.update(now, 0)
    lock.update(1000, 1000)
    assert (tmp_path / "sql").read_text() == election.LOCK + election.UNLOCK
    lock.release()
    assert not calls


def test_lock_lasts_while_each_driver_takes_its_full_time(calls, tmp_path):
    (tmp_path / "state").write_text("<TERM>7</TERM>")
    lock, step = election.ElectionLock("one", ""), drivers.LIMIT_S + 10
    for number in range(13):
        lock.update(number * step, max(number - 1, 0) * step)
    lock.release()
    assert len(calls) == 1, "only a lock that is still held ends with a heartbeat"
