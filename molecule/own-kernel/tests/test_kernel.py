"""The tasks of site.yml that containers skip, on a freshly installed Debian node with its own kernel."""

import pytest

from tests.support.kernel import checks, guest
from tests.support.kernel.scenario import NODE


@pytest.fixture(scope="module")
def vm(site):
    """A VM on one of the containers."""
    number = site.hosts()[NODE][0]
    site.call("one.host.status", number, 1)
    started = site.instantiate("visitor")
    site.call("one.host.status", number, 0)
    site.wait_until_healthy()
    return started


def test_chrony_replaces_timesyncd_and_uses_the_declared_time_server(node, lab):
    assert not node.service("systemd-timesyncd").is_running
    assert str(lab.gateway) in checks.time_sources(node)


def test_oned_starts_after_clock_synchronization_at_boot(node):
    assert node.service("nebula-clock-wait").is_enabled
    assert "opennebula.service" in node.check_output("systemctl show --property Before --value nebula-clock-wait")


def test_the_firewall_is_loaded(node):
    assert "chain" in node.check_output("nft list table inet nebula_ha_firewall")


def test_all_units_are_loaded_and_none_has_failed(node):
    assert checks.unloaded_drop_ins(node) == []
    assert checks.failed_units(node) == []


@pytest.mark.soak
def test_vm_migrates_to_a_new_node_and_runs_under_apparmor(site, node, vm):
    """The migration must work although Debian's installer gave the node a domain that is not in DNS."""
    before = guest.next_heartbeat(site.machines[vm.node], vm)
    site.move(vm, NODE)
    checks.assert_confined(node, vm)
    guest.assert_continues(node, vm, before)
