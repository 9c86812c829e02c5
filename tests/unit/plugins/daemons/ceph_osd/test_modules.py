# SPDX-License-Identifier: Apache-2.0
"""The restart of Ceph's manager."""

from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.ceph_osd import modules
from ansible_collections.nebula.ha.plugins.module_utils._ceph.client import CephError

FAILED = {"MGR_MODULE_ERROR": {"severity": "HEALTH_ERR", "muted": False}}


class Ceph:
    """A cluster whose manager fails again after each restart, and a clock."""

    def __init__(self):
        self.checks, self.active, self.instance, self.now, self.restarts = FAILED, "one1", 4100, 0, 0

    def query(self, *words):
        if self.checks is None:
            raise CephError("timed out")
        managers = {"active_name": self.active, "active_gid": self.instance}
        return {("status",): {"health": {"checks": self.checks}}, ("mgr", "dump"): managers}[words]

    def run(self, command):
        assert command[-2:] == ["try-restart", "ceph-mgr@one1.service"]
        self.instance, self.restarts = self.instance + 1, self.restarts + 1

    def watch(self, minutes, checks=FAILED):
        """Return the number of restarts so far."""
        self.checks = checks
        for _ in range(minutes):
            self.now += 60
            assert modules.main(["one1"]) == 0
        return self.restarts


@pytest.fixture
def ceph(tmp_path, monkeypatch):
    ceph = Ceph()
    clock = SimpleNamespace(monotonic=lambda: ceph.now)
    for name, value in {"RECORD": tmp_path / "record", "query": ceph.query, "run": ceph.run, "time": clock}.items():
        monkeypatch.setattr(modules, name, value)
    return ceph


def test_module_that_keeps_failing_causes_only_three_restarts(ceph):
    assert [ceph.watch(minutes) for minutes in (1, 1, 180)] == [0, 1, 3]


@pytest.mark.parametrize(("minutes", "restarts"), [(59, 3), (60, 4)])
def test_restarts_resume_after_an_hour_without_a_failure(ceph, minutes, restarts):
    ceph.watch(10)
    ceph.watch(minutes, {})
    assert ceph.watch(2) == restarts


def test_new_manager_is_not_restarted_for_the_error_of_its_predecessor(ceph):
    ceph.watch(1)
    ceph.instance += 1
    assert (ceph.watch(1), ceph.watch(1, {})) == (0, 0)


def test_standby_is_not_restarted(ceph):
    ceph.active = "one2"
    assert ceph.watch(5) == 0


@pytest.mark.parametrize("checks", [{}, {"OSD_DOWN": {}}, {"MGR_MODULE_ERROR": {"muted": True}}, None])
def test_other_problems_leave_the_manager_alone(ceph, checks):
    assert ceph.watch(5, checks) == 0
