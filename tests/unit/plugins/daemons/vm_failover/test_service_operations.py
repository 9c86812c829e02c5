# SPDX-License-Identifier: Apache-2.0
"""The HA manager keeps new VMs off a failed node, and carries out the recoveries of operations."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import stalls
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import orphans, vms

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import ADA, BOOT_FAILED, RUNNING, SHUTDOWN_POWEROFF

site = simulated_site.site
LIVE_MIGRATE, GRACEFUL_POWEROFF = 2, 19
PATCHED = '. "$(dirname "$0")/nebula_repeated_deploy.sh"'
CLOSED = {"RESERVED_CPU": "100%", "NEBULA_HA_CLOSED": "RESERVED_CPU=-300%"}


@pytest.fixture
def without_drivers(monkeypatch):
    monkeypatch.setattr(orphans, "_find_idle", lambda suspects, _hosts: {one.guest.id: False for one in suspects})


@pytest.mark.parametrize("fault", ["down", "shutting down"])
def test_node_is_closed_during_its_fault_and_opened_by_any_leader_in_any_mode(site, fault):
    site.cloud.reservations[0] = {"RESERVED_CPU": "-300%"}
    if fault == "down":
        site.fail_node0()
    else:
        site.stale["node0"] = Report(running=frozenset({7}), shutting_down=True)
    site.poll()
    assert site.cloud.reservations == {0: CLOSED}
    site.restart(policy=Policy())
    site.poll(1)
    assert site.cloud.reservations == {0: CLOSED}
    site.reconnect()
    site.stale.clear()
    site.poll()
    assert site.cloud.reservations == {0: {"RESERVED_CPU": "-300%", "NEBULA_HA_CLOSED": ""}}


def test_operators_reservation_outlasts_a_fault(site):
    site.cloud.reservations = {0: {"RESERVED_CPU": "100%"}, 1: {**CLOSED, "RESERVED_CPU": "50"}}
    site.fail_node0()
    site.poll()
    site.reconnect()
    site.poll()
    assert site.cloud.reservations == {0: {"RESERVED_CPU": "100%"}, 1: {"RESERVED_CPU": "50", "NEBULA_HA_CLOSED": ""}}


def test_no_node_is_closed_in_report_mode(site):
    site.restart(policy=Policy())
    site.fail_node0()
    site.poll()
    assert site.cloud.changes == []


@pytest.mark.usefixtures("without_drivers")
def test_attempts_of_a_vm_that_cannot_start_are_counted_across_leaders(site):
    site.cloud.guests[7], site.cloud.locked = (BOOT_FAILED, 0), 99
    site.cloud.history(7)[-1]["STIME"] = int(site.unix_time())
    for _leader in range(4):
        site.restart()
        site.poll(20)
    assert site.cloud.commands == [("retry", 7, 0)] * 5
    assert site.waits == ""


@pytest.mark.usefixtures("without_drivers")
def test_interrupted_graceful_poweroff_is_sent_again(site, monkeypatch):
    def recover(cloud, number, operation):
        cloud.commands.append(("recover", number, operation))
        cloud.guests[number] = RUNNING, 0
        cloud.history(number)[-1].update(ACTION=0, UID=-1)
        return number

    monkeypatch.setattr(simulated_site.Cloud, "_vm_recover", recover)
    monkeypatch.setattr(simulated_site.Cloud, "_vm_action", simulated_site.Cloud._accept)
    site.cloud.guests[7], site.cloud.arrived = (SHUTDOWN_POWEROFF, 0), {7}
    site.cloud.history(7)[-1].update(ACTION=GRACEFUL_POWEROFF, UID=ADA)
    site.poll()
    assert site.cloud.commands == [("recover", 7, 0), ("poweroff", 7, 0)]


@pytest.mark.usefixtures("without_drivers")
@pytest.mark.parametrize("script", [None, "cat > $DEP_FILE", PATCHED])
def test_running_vm_is_deployed_again_only_with_the_patch(site, tmp_path, script):
    if script:
        (tmp_path / "deploy").write_text(script)
    site.restart(deploy_script=str(tmp_path / "deploy"))
    site.cloud.guests[7], site.cloud.arrived = ((3, 1), 0), {7}
    site.poll()
    assert bool(site.cloud.commands) == (script == PATCHED)
    assert ("virsh shutdown one-7" in site.waits) == (script != PATCHED)


@pytest.mark.usefixtures("without_drivers")
def test_status_learns_of_a_stalled_operation_until_the_vm_leaves_it(site):
    site.restart(policy=Policy())
    site.cloud.guests[7], site.cloud.arrived = ((3, 1), 0), {7}
    site.poll()
    guests = vms.read_all(site.manager._oned)
    assert stalls.read(site.config.stalls, guests) == {7}
    assert stalls.read(site.config.stalls, [replace(guest, state=2) for guest in guests]) == set()
    assert "makes no progress" in site.waits


def test_driver_leaves_stops_only_to_a_leading_manager_that_acts(site):
    site.poll(1)
    assert "node0" in site.config.acts.read_text().splitlines()
    site.restart(policy=Policy())
    site.poll(1)
    assert not site.config.acts.exists()
    site.restart(policy=Policy(reports=False))
    site.poll(1)
    site.config.leads.unlink()
    site.poll(1)
    assert not site.config.acts.exists()
