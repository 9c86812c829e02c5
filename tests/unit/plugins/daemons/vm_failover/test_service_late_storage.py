# SPDX-License-Identifier: Apache-2.0
"""The HA manager delays VM restarts until the storage is mounted, and retries failed starts."""

from __future__ import annotations

from tests.support.ha_manager.model.cloud import BOOT_FAILURE, OFF


def test_vm_restart_on_a_returned_node_waits_until_its_storage_is_mounted(site):
    site.cloud.slots = 1
    site.inject("link", seconds=12)
    site.until(lambda: site.mark == "on 1")
    site.inject("storage")
    site.until(lambda: site.vm.state == OFF)
    site.run(4)
    site.calls.clear()
    site.run(40)
    assert (site.changes, "node1 has not mounted" in site.waits) == ([], True)
    site.idle(360)
    assert (site.vm.state, set(site.changes) - {"host.update"}) == (OFF, set())
    site.repair()
    site.until(lambda: (site.locate(), site.mark, site.waits) == ("node1", "", ""), 40)


def test_failing_vm_restart_is_retried_on_two_nodes_and_then_reported(site):
    site.inject("broken")
    site.inject("crash")
    site.cloud.probe(site.node)
    site.mark = "on 1"
    site.idle(600)
    starts = ["resume"] * site.policy.restarts
    assert [command for command, _vm, _user in site.commands] == [*starts, "migrate", *starts]
    assert (site.mark, "host.status" in site.changes) == ("", False)
    assert "onevm show 1" in site.log


def test_fenced_node_is_powered_on_while_its_moved_vm_waits_for_storage(site):
    site.inject("broken")
    site.inject("link")
    site.until(lambda: site.vm.state == BOOT_FAILURE)
    site.inject("nas")
    site.vm.broken = 0
    site.idle(400)
    assert (site.mark, site.node.powered, "node2 has not mounted" in site.waits) == ("on", True, True)
    site.repair("nas")
    site.until(site.has_failed_over, 30)
