# SPDX-License-Identifier: Apache-2.0
"""The HA manager names a full pool as the reason why a VM is down, and keeps the VM's attempts for later."""

from __future__ import annotations

import json
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph, CephError

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import BOOT_FAILED, POWEROFF, RUNNING

site = simulated_site.site


@pytest.fixture
def monitors(site, monkeypatch):
    """Ceph's monitors. `full` names the full pool, and None means that they do not respond."""
    found = SimpleNamespace(full="", asked=0)

    def send(_self, daemon, commands, _timeout):
        assert (daemon, commands) == ("mon", [{"prefix": "health", "detail": "detail"}])
        found.asked += 1
        if found.full is None:
            raise CephError("timed out")
        check = {"detail": [{"message": f"pool '{found.full}' is full (no space)"}]}
        return [json.dumps({"checks": {"POOL_FULL": check} if found.full else {}})]

    monkeypatch.setattr(Ceph, "_send", send)
    monkeypatch.setattr(Ceph, "_query", lambda *_arguments: {})
    for name in ("add_to_blocklist", "remove_from_blocklist"):
        monkeypatch.setattr(Ceph, name, lambda _self, _addresses: None)
    site.restart(ceph=Ceph("", "", "one"))
    return found


def test_moved_vm_waits_for_space_and_then_starts(site, monitors, capsys):
    monitors.full, site.cloud.locked = "one", 1000
    site.fail_node0()
    site.until(lambda: site.cloud.guests[7] == (BOOT_FAILED, 1))
    commands = list(site.cloud.commands)
    site.poll(90)
    log = capsys.readouterr().err
    assert (site.cloud.commands, "while Ceph is full" in log, "locked" in log) == (commands, True, False)
    monitors.full, site.cloud.locked = "", 0
    site.until(lambda: site.cloud.guests[7] == (RUNNING, 1) and 7 not in site.cloud.gone)


def test_crashed_vm_waits_for_space_and_then_starts(site, monitors):
    monitors.full, site.cloud.resumes_to = "one-fs-data", POWEROFF
    site.cloud.power_off(7)
    site.poll(90)
    assert (site.cloud.guests[7], site.cloud.commands) == ((POWEROFF, 0), [])
    monitors.full, site.cloud.resumes_to = "", RUNNING
    site.poll(3)
    assert site.cloud.guests[7] == (RUNNING, 0)


@pytest.mark.parametrize("full", ["archive", None])
def test_other_pool_or_a_failed_query_delays_no_restart(site, monitors, full):
    monitors.full = full
    site.poll(10)
    assert monitors.asked == 0
    site.cloud.power_off(7)
    site.poll(2)
    assert (site.cloud.guests[7], monitors.asked) == ((RUNNING, 0), 1)
