"""Tenants publish applications from private networks."""

from urllib.parse import urlsplit

import pytest

from tests.support.everyday.gateways import FIRST, GATEWAY, SECOND, Exercise, expect, publish, run_from_manual
from tests.support.everyday.tenant import RefusedError, to_xml
from tests.support.guests.client import run_script
from tests.support.guests.cloud import RUNNING
from tests.support.zone.api import wait_for


@pytest.fixture(scope="module")
def exercise(site, tenant, stranger):
    return Exercise.build(site, tenant, stranger)


def test_client_outside_reaches_the_application_and_equal_subnets_stay_separate(exercise):
    exercise.assert_served_and_separate()


def test_guest_learns_of_the_gateway_by_dhcp(exercise):
    script = """
        printf '#!/bin/sh\\necho $1 $ip $router $dns $mtu $hostname\\n' >/run/show; chmod +x /run/show
        udhcpc -f -q -n -t 3 -O mtu -s /run/show
    """
    expect(exercise.public, script, f"bound {FIRST} {GATEWAY} {GATEWAY} 1450 lb")


def test_vm_names_resolve_only_in_their_own_network(exercise):
    query = f"nslookup app1.vm.internal {GATEWAY}"
    expect(exercise.public, query, SECOND)
    expect(exercise.strangers_public, query, "NXDOMAIN")


def test_guest_reaches_onegate_but_no_host(exercise, site, lab):
    virtual_ip = urlsplit(site.api).hostname
    expect(exercise.public, f"wget -O- http://{virtual_ip}:5030/vm", "HTTP/1.1 40")
    for address in (virtual_ip, *(host.address for host in lab.hosts)):
        assert "No route to host" in run_script(exercise.public, f"nc -w 3 {address} 22")


def test_public_addresses_count_against_the_quota(exercise, site, tenant):
    site.call("one.user.quota", tenant.id, to_xml({"NETWORK": {"ID": tenant.find("vn", "lan"), "LEASES": 1}}))
    with pytest.raises(RefusedError, match="quota"):
        publish(exercise.application)


def test_owner_moves_the_public_address_with_the_manuals_commands(exercise, tenant):
    run_from_manual(tenant, "nic-detach lb", {})
    exercise.balancer.wait_for_state(RUNNING)
    run_from_manual(tenant, "nic-attach lb2", {"lb2": "app1", "192.0.2.120": exercise.public})
    exercise.application.wait_for_state(RUNNING)
    expect(exercise.public, "ip address", f"{SECOND}/")


def test_security_groups_apply_to_the_public_address(exercise):
    vm = exercise.application
    group = to_xml({"NAME": "closed", "RULE": {"PROTOCOL": "ALL", "RULE_TYPE": "outbound"}})
    vm.change("PUT", "attachsg", nic=0, secgroup=vm.owner.api.call("one.secgroup.allocate", group))
    vm.change("PUT", "detachsg", nic=0, secgroup=0)
    assert not wait_for(lambda: run_script(exercise.public, "echo open", 5), lambda output: not output, 60, 1)
    assert not run_script(exercise.public, "echo open")
    vm.change("PUT", "attachsg", nic=0, secgroup=0)
    expect(exercise.public, "echo open", "open")
