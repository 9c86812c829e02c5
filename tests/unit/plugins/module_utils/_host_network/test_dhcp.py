# SPDX-License-Identifier: Apache-2.0
"""Plans for hosts whose address comes from DHCP."""

from __future__ import annotations

import subprocess
from dataclasses import replace

from ansible_collections.nebula.ha.plugins.module_utils._host_network import dhcp
from ansible_collections.nebula.ha.plugins.module_utils._host_network.ifupdown import MAIN
from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import Link
from ansible_collections.nebula.ha.plugins.module_utils._host_network.networkd import PREFIX, Networkd
from ansible_collections.nebula.ha.plugins.module_utils._host_network.plan import Host, list_defects, make_plan

from .test_plan import ADDRESSES, MAC, FakeHost, list_commands

LEASED = {"eno1": Link(mac=MAC, leased=("192.0.2.11/24",))}
INSTALLED = "allow-hotplug eno1\niface eno1 inet dhcp\n"


def plan_networkd(settings: str) -> str:
    networks = {"eno1": ("/etc/systemd/network/lan.network", f"[Network]\nDHCP=yes\n{settings}")}
    iaid = dhcp.find_iaid("ADDRESS=192.0.2.11\nCLIENTID=ff0000010200020000ab11\n")
    assert iaid is not None
    plan = make_plan("br0", None, ADDRESSES, Host(LEASED, [Networkd(networks, {}, {}, {"eno1": iaid})]))
    return str(plan.forward.files[f"{PREFIX}br0.network"])


def test_ifupdown_bridge_gets_the_mac_address_and_the_lease_before_its_client_starts() -> None:
    host = FakeHost({MAIN: INSTALLED}, dict(LEASED))
    plan = host.apply("br0")
    assert f"hwaddress {MAC}\niface br0 inet dhcp\n" in host.files[MAIN]
    assert plan.forward.before[:4] == dhcp.stop_clients("eno1")
    assert plan.forward.after[0] == dhcp.copy_leases("eno1", "br0")
    assert plan.forward.after[-1] == dhcp.detach("br0", ["ifup", "--force", "br0"])


def test_another_lease_fails_the_checks_and_the_rollback_restores_the_address_without_a_server() -> None:
    plan = FakeHost({MAIN: INSTALLED}, dict(LEASED)).plan("br0")
    links = {**plan.links, "br0": replace(plan.links["br0"], leased=("192.0.2.99/24",))}
    assert list(list_defects(plan.links, [], links, [])) == ["br0 lacks 192.0.2.11/24"]
    assert plan.back.before[:4] == dhcp.stop_clients("br0")
    assert list_commands(plan.back)[-2].endswith('ip address add "$1" dev "$2" - 192.0.2.11/24 eno1')


def test_networkd_bridge_keeps_the_client_identifier() -> None:
    assert all(line in plan_networkd("").splitlines() for line in ("DHCP=yes", f"MACAddress={MAC}", "IAID=258"))
    assert plan_networkd("[DHCP]\nIAID=7\n").count("IAID=") == 1


def test_copied_leases_keep_the_duid_and_name_the_new_interface(tmp_path) -> None:
    for name, text in (
        ("dhcp/dhclient.eno1.leases", 'default-duid "d";\n  interface "eno1";\n'),
        ("dhcpcd/eno1.lease", "x"),
    ):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text(text)
    subprocess.run([word.replace("/var/lib", str(tmp_path)) for word in dhcp.copy_leases("eno1", "br0")], check=True)
    assert (tmp_path / "dhcp/dhclient.br0.leases").read_text() == 'default-duid "d";\n  interface "br0";\n'
    assert (tmp_path / "dhcpcd/br0.lease").read_text() == "x"


def test_name_servers_are_read_from_all_resolver_files() -> None:
    files = ["nameserver 127.0.0.53\n# nameserver 192.0.2.9\n", "nameserver 192.0.2.53\nnameserver fe80::1%2\n"]
    assert dhcp.list_name_servers(files) == ["127.0.0.53", "192.0.2.53"]
