# SPDX-License-Identifier: Apache-2.0
"""The wait before an OSD's restart, with a simulated clock."""

from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.ceph_osd import backoff
from ansible_collections.nebula.ha.plugins.module_utils._ceph.client import CephError


class Host:
    """A host with osd.0 and osd.1. osd.2 is on another."""

    def __init__(self):
        self.now, self.restarts, self.down, self.checks = 0.0, 1, {0}, {}
        self.meanwhile = lambda: None

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds
        self.meanwhile()

    def query(self, *_queries):
        if self.checks is None:
            raise CephError("timed out")
        osds = [{"osd": osd, "in": 1, "up": osd not in self.down} for osd in range(3)]
        return {"osds": osds}, {"health": {"checks": self.checks}}

    def restart(self, after=600):
        """Return how long the restart has waited."""
        self.now += after
        began = self.now
        assert backoff.main(["0"]) == 0
        return self.now - began


@pytest.fixture
def host(tmp_path, monkeypatch):
    host = Host()
    for osd in (0, 1):
        (tmp_path / f"ceph-{osd}").mkdir()
        (tmp_path / f"ceph-{osd}/block").touch()
    replaced = SimpleNamespace(DATA=tmp_path, RECORDS=tmp_path / "records", time=host, query_all=host.query, POLL_S=20)
    for name, value in vars(replaced).items():
        monkeypatch.setattr(backoff, name, value)
    monkeypatch.setattr(backoff, "run", lambda _command: f"{host.restarts}\n")
    return host


def test_first_restart_is_immediate_and_later_ones_wait_longer(host):
    host.down = {0, 1}
    assert [host.restart() for _ in range(8)] == [0, 60, 120, 240, 480, 960, 1800, 1800]
    assert host.restart(after=3000) == 1800
    assert host.restart(after=3600) == 0


@pytest.mark.parametrize("change", [{"down": {0, 2}}, {"checks": {"PG_AVAILABILITY": {}}}, {"checks": None}])
def test_osd_returns_as_soon_as_ceph_may_need_it(host, change):
    host.restart()
    host.meanwhile = lambda: vars(host).update(change)
    assert host.restart() == backoff.POLL_S


def test_peering_after_the_exit_does_not_end_the_wait(host):
    host.restart()
    host.checks = {"PG_AVAILABILITY": {}}
    host.meanwhile = host.checks.clear
    assert host.restart() == 60


def test_removing_the_record_ends_the_wait(host):
    host.restart()
    host.meanwhile = (backoff.RECORDS / "0").unlink
    assert [host.restart(), host.restart()] == [backoff.POLL_S, 0]


def test_operators_start_does_not_wait(host):
    host.restart()
    host.restarts = 0
    assert host.restart() == 0


def test_starts_without_the_disk_do_not_count(host):
    (backoff.DATA / "ceph-0/block").unlink()
    assert [host.restart(after=5) for _ in range(3)] == [0, 0, 0]
