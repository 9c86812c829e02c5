"""The first stage. The other files need its cloud, or that of `everyday` or `random-faults`."""

from __future__ import annotations

import os
from ipaddress import IPv4Network

from lab.hosts import access, network
from lab.hosts.cgroups import groups
from tests.support.gray.faults import STORAGE_NIC
from tests.support.guests.cloud import provide
from tests.support.guests.hyperconverged import ceph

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


def test_site_deploys_the_proposed_cloud(operator):
    variables = {}
    if os.environ.get("LAB_STORAGE_NETWORK"):
        add_storage_nics(operator)
        variables["one_storage_subnet"] = str(STORAGE_SUBNET)
    operator.init_with_guest(**variables)
    provide(operator.lab)
    operator.run("site").must_succeed()
    subnet = variables.get("one_storage_subnet", str(operator.lab.subnet))
    monitors = ceph(operator.connect(), "mon dump")["mons"]
    assert {monitor["public_addr"].rpartition(".")[0] for monitor in monitors} == {subnet.rpartition(".")[0]}
