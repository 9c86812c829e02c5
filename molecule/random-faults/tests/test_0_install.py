"""The first stage. The other files need its cloud, and can run alone on it."""

import os
from ipaddress import IPv4Network

import pytest

from lab.guest import shell
from lab.hosts import access, network
from lab.hosts.cgroups import groups
from tests.support.backup.steps import ask
from tests.support.everyday.backups import find_datastore
from tests.support.everyday.settings import propose_random_faults
from tests.support.gray.faults import STORAGE_NIC
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import ceph
from tests.support.new_inventory import Operator, get_source
from tests.support.random_faults.workload import start_guests

STORAGE_SUBNET = IPv4Network("10.213.74.0/24")


def add_storage_nics(operator):
    """Give each host a second NIC with an address, as the operating system's installer would."""
    for number, host in enumerate(operator.lab.hosts, 11):
        settings = (
            f"[Match]\nName={STORAGE_NIC}\n\n"
            f"[Network]\nAddress={STORAGE_SUBNET[number]}/{STORAGE_SUBNET.prefixlen}\nLinkLocalAddressing=no\n"
        )
        access.put(operator.lab, host, f"etc/systemd/network/30-{STORAGE_NIC}.network", settings.encode())
        machine = operator.machines[host.name]
        machine.check_output("networkctl reload")
        inside = next(pid for pid in reversed(groups().pids(host)) if is_systemd(pid))
        network.add_storage_nic(operator.lab, host, STORAGE_NIC, inside)
        machine.check_output("/usr/lib/systemd/systemd-networkd-wait-online --interface=%s", STORAGE_NIC)


def is_systemd(pid):
    return os.path.realpath(f"/proc/{pid}/exe").endswith("/systemd")


def test_site_deploys_the_proposed_cloud(operator: Operator) -> None:
    settings, variables = {}, {}
    if get_source(operator.lab).kind != "standin":
        settings = propose_random_faults(operator.lab)
    if os.environ.get("LAB_STORAGE_NETWORK"):
        add_storage_nics(operator)
        variables["one_storage_subnet"] = str(STORAGE_SUBNET)
    operator.deploy(settings, shell.built(), **variables)
    subnet = variables.get("one_storage_subnet", str(operator.lab.subnet))
    monitors = ceph(operator.connect(), "mon dump")["mons"]
    assert {monitor["public_addr"].rpartition(".")[0] for monitor in monitors} == {subnet.rpartition(".")[0]}


@pytest.mark.usefixtures("real_opennebula", "backup_server")
def test_tenants_guests_write_in_a_healthy_cloud(operator: Operator, site: Site) -> None:
    find_datastore(site)
    for vm in start_guests(site):
        ask(vm.guest, "record")
    operator.wait_until_healthy()
