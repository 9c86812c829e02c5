# SPDX-License-Identifier: Apache-2.0
"""The HA manager delays VM restarts until the storage is mounted, and retries failed starts."""

from __future__ import annotations

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import BOOT_FAILED, POWEROFF, RUNNING

site = simulated_site.site


def test_vm_restart_on_a_returned_node_waits_until_its_storage_is_mounted(site):
    site.cloud.marks, site.mounted["node0"] = {0: "on 7"}, None
    site.cloud.power_off(7)
    site.poll(40)
    assert (site.cloud.changes, "node0 has not mounted" in site.waits) == ([], True)
    site.mounted["node0"] = site.clock
    site.poll(4)
    assert (site.cloud.guests[7], site.cloud.marks, site.waits) == ((RUNNING, 0), {0: ""}, "")


def test_failing_vm_restart_is_retried_on_two_nodes_and_then_reported(site, capsys):
    site.cloud.marks, site.cloud.resumes_to = {0: "on 7"}, POWEROFF
    site.cloud.power_off(7)
    site.poll(50)
    starts = ["resume"] * site.config.policy.restarts
    assert [command for command, _vm, _user in site.cloud.commands] == [*starts, "migrate", *starts]
    assert (site.cloud.marks, "host.status" in site.cloud.calls) == ({0: ""}, False)
    assert "onevm show 7" in capsys.readouterr().err


def test_fenced_node_is_powered_on_while_its_moved_vm_waits_for_storage(site):
    site.cloud.locked = 1
    site.fail_node0()
    site.until(lambda: site.cloud.guests[7] == (BOOT_FAILED, 1))
    site.mounted["node1"] = None
    site.poll(40)
    assert (site.cloud.marks, "node1 has not mounted" in site.waits) == ({0: "on"}, True)
    site.mounted["node1"] = site.clock
    site.poll(2)
    assert site.cloud.guests[7] == (RUNNING, 1)
