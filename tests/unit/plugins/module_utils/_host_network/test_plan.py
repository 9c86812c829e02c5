# SPDX-License-Identifier: Apache-2.0
"""Plans for hosts with ifupdown and with systemd-networkd."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._host_network.ifupdown import CLOUD_INIT, MAIN, Ifupdown, parse
from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import Link
from ansible_collections.nebula.ha.plugins.module_utils._host_network.networkd import (
    MTU_DROP_IN,
    MTU_UNIT,
    PREFIX,
    Networkd,
)
from ansible_collections.nebula.ha.plugins.module_utils._host_network.plan import (
    KEEPALIVED,
    Host,
    Plan,
    Transition,
    choose_probes,
    list_defects,
    make_plan,
)

ADDRESSES = {"management": "192.0.2.11", "storage": "198.51.100.11/24"}
MAC = "52:54:00:00:00:01"
NICS = {"eno1": Link(mac=MAC, addresses=("192.0.2.11/24",)), "eno2": Link(up=False), "eno3": Link(up=False)}
INSTALLED = """\
source /etc/network/interfaces.d/*

allow-hotplug eno1 eno9
iface eno1 inet static
\taddress 192.0.2.11/24
\tgateway 192.0.2.1
\tdns-nameservers 192.0.2.2
\tup ip route add 10.0.0.0/8 via 192.0.2.3 dev eno1
\tpost-up ethtool -K eno1 tso off
iface eno1 inet6 auto
"""
NETPLAN = """\
[Match]
PermanentMACAddress=52:54:00:00:00:01
[Network]
Address=192.0.2.11/24
DNS=192.0.2.2
LLDP=yes
[Route]
Gateway=192.0.2.1
"""
BONDED = """
bond0: {type: bond, ports: [eno1, eno2], mtu: 9000}
br0: {type: bridge, ports: bond0, mtu: 1500, networks: management}
bond0.20: {networks: storage}
"""


@dataclass
class FakeHost:
    """A simulated host whose files and links change as each applied plan specifies."""

    files: dict[str, str]
    links: dict[str, Link] = field(default_factory=lambda: dict(NICS))
    netplan: str = "/run/systemd/network/10-netplan-eno1.network"
    networks: dict[str, tuple[str, str]] = field(default_factory=dict)
    netdevs: dict[str, tuple[str, str]] = field(default_factory=dict)
    routes: list[tuple[str, str, str]] = field(default_factory=lambda: [("default", "192.0.2.1", "eno1")])

    def plan(self, bridge: str = "", declared: str = "") -> Plan:
        own = {path: content for path, content in self.files.items() if path.startswith("/etc/network/")}
        networks = {"eno1": (self.netplan, NETPLAN), **self.networks}
        backend = Ifupdown(own) if own else Networkd(networks, self.files, self.netdevs)
        state = Host(self.links, [backend], self.files, self.routes)
        return make_plan(bridge, yaml.safe_load(declared), ADDRESSES, state)

    def apply(self, bridge: str = "", declared: str = "") -> Plan:
        plan = self.plan(bridge, declared)
        assert (plan.problems, plan.changed) == ((), True)
        assert write(write(self.files, plan.forward), plan.back) == self.files
        self.files, self.links = write(self.files, plan.forward), dict(plan.links)
        again = self.plan(bridge, declared)
        assert (list(again.problems), again.changed) == ([], False)
        return plan


def write(files: Mapping[str, str], transition: Transition) -> dict[str, str]:
    return {path: content for path, content in {**files, **transition.files}.items() if content is not None}


def list_boot_order(host: FakeHost) -> list[str]:
    """Return the interfaces as `ifup -a` starts them: in the order of their first auto line."""
    lines = (line.split() for line in host.files[MAIN].splitlines())
    return list(dict.fromkeys(name for words in lines if words[:1] == ["auto"] for name in words[1:]))


def list_commands(transition: Transition) -> list[str]:
    return [" ".join(command) for command in (*transition.before, *transition.after)]


@pytest.fixture(params=["ifupdown", "networkd"])
def host(request: pytest.FixtureRequest) -> FakeHost:
    return FakeHost({MAIN: INSTALLED} if request.param == "ifupdown" else {})


def test_ifupdown_plan_moves_ip_settings_to_the_bridge_and_leaves_device_settings_on_the_nic() -> None:
    host = FakeHost({MAIN: INSTALLED})
    assert host.apply("br0").packages == ["bridge-utils"]
    assert [line.strip() for line in host.files[MAIN].splitlines() if line and not line.startswith("#")] == [
        *("auto eno1", "iface eno1 inet manual", "mtu 1500", "post-up ethtool -K eno1 tso off"),
        *("auto br0", "iface br0 inet static", "address 192.0.2.11/24", "gateway 192.0.2.1"),
        *("dns-nameservers 192.0.2.2", "up ip route add 10.0.0.0/8 via 192.0.2.3 dev br0"),
        *("post-up ip link set dev $IFACE mtu 1500", "bridge_ports eno1", "bridge_stp off", "bridge_fd 0"),
        *(f"hwaddress {MAC}", "iface br0 inet6 auto"),
        *("source /etc/network/interfaces.d/*", "allow-hotplug eno9"),
    ]


def test_ifupdown_plan_takes_over_the_network_configuration_from_cloud_init() -> None:
    included = "/etc/network/interfaces.d/50-cloud-init"
    files = {MAIN: "source interfaces.d/*\n", included: "auto eno1\niface eno1 inet static\n address 192.0.2.11/24\n"}
    written = make_plan("br0", {}, ADDRESSES, Host(NICS, [Ifupdown(files, cloud_init=True)], files)).forward.files
    assert written[included] == "auto eno1\n#nebula.ha# iface eno1 inet static\n#nebula.ha#  address 192.0.2.11/24\n"
    assert "config: disabled" in str(written[CLOUD_INIT])


def test_networkd_gets_files_that_override_those_of_netplan() -> None:
    host = FakeHost({})
    host.apply("br0")
    port, bridge = (host.files[f"{PREFIX}{name}.network"].split() for name in ("eno1", "br0"))
    moved = {"Address=192.0.2.11/24", "DNS=192.0.2.2", "Gateway=192.0.2.1", f"MACAddress={MAC}"}
    assert moved <= set(bridge) - set(port)
    assert {"Bridge=br0", "LLDP=yes"} <= set(port) - set(bridge)
    assert "Kind=bridge" in host.files[f"{PREFIX}br0.netdev"]


@pytest.mark.parametrize("mtu", [1500, 9000])
def test_restart_of_networkd_keeps_the_bridges_mtu_and_mac_address(mtu: int) -> None:
    """systemd 257 applies only the .netdev file again."""
    host = FakeHost({})
    plan = host.apply(declared=f"br0: {{type: bridge, ports: eno1, mtu: {mtu}, networks: management}}")
    for suffix in ("netdev", "network"):
        assert {f"MTUBytes={mtu}", f"MACAddress={MAC}"} <= set(host.files[f"{PREFIX}br0.{suffix}"].split())
    pins = [f"ip link set dev br0 mtu {value}" for value in (mtu + 1, mtu)]
    assert list_commands(plan.forward)[-2:] == pins
    assert host.files[MTU_UNIT].splitlines()[-2:] == [f"ExecStart=-{pin}" for pin in pins]
    assert "Wants=nebula-bridge-mtu.service" in host.files[MTU_DROP_IN]


def test_netdev_file_with_the_interim_mtu_is_corrected_without_a_restart() -> None:
    host = FakeHost({})
    host.apply("br0")
    current = dict(host.files)
    host.files[f"{PREFIX}br0.netdev"] = "[NetDev]\nName=br0\nKind=bridge\nMTUBytes=1501\n[Bridge]\nSTP=no\n"
    del host.files[MTU_UNIT], host.files[MTU_DROP_IN]
    plan = host.apply("br0")
    assert (plan.restarted, plan.stops_keepalived, list_commands(plan.forward)) == ([], False, ["networkctl reload"])
    assert host.files == current


def test_existing_bridge_is_unchanged() -> None:
    links = {"eno1": Link(master="br0"), "br0": Link("bridge", addresses=("192.0.2.11/24",))}
    plan = make_plan("br0", {}, ADDRESSES, Host(links, []))
    assert (list(plan.problems), plan.changed) == ([], False)
    assert make_plan("br1", {}, ADDRESSES, Host(links, [])).problems[0].fix == "write br0"


def test_the_bridge_goes_on_top_of_the_operators_bond() -> None:
    stanza = "auto bond0\niface bond0 inet static\n address 192.0.2.11/24\n bond-slaves eno1\n bond-mode 4\n"
    bond = Link("bond", mode="802.3ad", mtu=9000, addresses=("192.0.2.11/24",))
    host = FakeHost({MAIN: stanza}, {"eno1": Link(master="bond0", mtu=9000), "bond0": bond})
    host.apply("br0")
    assert "iface bond0 inet manual\n    mtu 9000\n    bond-slaves eno1\n    bond-mode 4\n" in host.files[MAIN]
    assert (host.links["bond0"].master, host.links["br0"].mtu) == ("br0", 9000)


def test_bridge_named_in_one_bridge_is_created_on_top_of_a_declared_bond(host: FakeHost) -> None:
    host.apply("br0")
    host.apply("br0", "bond0: {type: bond, ports: [eno1, eno2]}")
    assert [host.links[name].master for name in ("eno1", "bond0")] == ["bond0", "br0"]
    host.apply("br0")
    assert (host.links["eno1"].master, "bond0" in host.links) == ("br0", False)


def test_plan_and_rollback_leave_vm_taps_and_their_bridge_in_place(host: FakeHost) -> None:
    host.apply("br0")
    host.links["one-1-0"] = Link("tun", master="br0")
    plan = host.apply(declared=BONDED)
    commands = [*list_commands(plan.forward), *list_commands(plan.back)]
    assert [command for command in commands if "one-1-0" in command or "delete dev br0" in command] == []
    assert {name: link.mtu for name, link in host.links.items() if link.mtu != 1500} == dict.fromkeys(
        ("eno1", "eno2", "bond0", "bond0.20"), 9000
    )
    assert {"ip link delete dev bond0", "ip link set dev eno1 mtu 1500"} <= set(list_commands(plan.back))


def test_changing_another_nic_does_not_restart_the_bridge(host: FakeHost) -> None:
    host.apply("br0")
    assert host.apply("br0", "eno3: {networks: storage, mtu: 9000}").restarted == ["eno3"]
    assert "198.51.100.11/24" in str(host.files.values())
    assert host.apply("br0").restarted == ["eno3"]
    assert "198.51.100.11/24" not in str(host.files.values())


def test_a_gateway_edited_by_hand_is_kept(host: FakeHost) -> None:
    host.apply("br0")
    host.files = {path: content.replace("192.0.2.1\n", "192.0.2.254\n") for path, content in host.files.items()}
    assert not host.plan("br0").changed


def test_rollback_restores_runtime_only_addresses_and_routes(host: FakeHost) -> None:
    host.links["eno1"] = replace(NICS["eno1"], addresses=("192.0.2.11/24", "10.0.0.1/8"))
    address, route = list_commands(host.plan("br0").back)[-2:]
    assert address == "ip address replace 10.0.0.1/8 dev eno1"
    assert route.endswith("default via 192.0.2.1 dev eno1")


def test_vlan_deleted_at_runtime_is_recreated(host: FakeHost) -> None:
    host.apply(declared=BONDED)
    del host.links["bond0.20"]
    assert host.apply(declared=BONDED).restarted == ["bond0.20"]


def test_the_mac_address_does_not_move_to_another_nic(host: FakeHost) -> None:
    host.apply(declared="br0: {type: bridge, ports: eno2, networks: management}")
    assert MAC not in str(host.files.values())
    assert host.links["eno1"].addresses == ()


def test_keepalived_moves_to_the_bridge_and_the_vip_is_not_persisted(host: FakeHost) -> None:
    host.files[KEEPALIVED] = "vrrp_instance floating {\n    interface eno1\n    192.0.2.10/32\n}\n"
    host.links["eno1"] = replace(NICS["eno1"], addresses=("192.0.2.11/24", "192.0.2.10/32"))
    assert host.apply("br0").stops_keepalived
    assert "    interface br0\n" in host.files[KEEPALIVED]
    assert host.links["br0"].addresses == ("192.0.2.11/24",)
    assert not host.plan("br0", "eno3: {networks: storage}").stops_keepalived


@pytest.mark.parametrize(
    ("bridge", "declared", "links", "message"),
    [
        ("", "br0: {type: bridge, ports: eth0}", {}, "no interface eth0; choose from eno1, eno2, eno3"),
        ("", "br0: {type: bridge, ports: eno1}", {}, "no interface gets one_address, because eno1 becomes a port"),
        ("", "eno2.5: {mtu: 9000}", {}, "eno2 below it has 1500"),
        ("", "eno2: {networks: migration}", {}, "set one_migration_subnet"),
        ("", "eno2: {addresses: 192.0.2.11/24}", {}, "lists one_address"),
        ("", "eno2: {type: bridge}", {}, "already has a different eno2"),
        ("", "eno2: {networks: storage}", {"eno3": Link(addresses=("198.51.100.11/24",))}, "is already on eno3"),
        ("", "b: {type: bond, ports: eno2}", {"eno2": Link(addresses=("10.0.0.1/8",))}, "would lose the address"),
        ("", "b: {type: bond, ports: eno2}", {"eno2": Link(master="x"), "x": Link("bridge")}, "already a port of x"),
        ("", "b: {type: bond, ports: eno2}", {"v": Link("vlan", parent="eno2", id=5)}, "while it carries v"),
        ("", "eno2: {networks: management}", {"eno1": Link(leased=("192.0.2.11/24",))}, "another MAC address"),
        ("", "b: {type: bond, ports: eno2}", {"eno2": Link(leased=("10.0.0.1/8",))}, "would lose the address"),
        ("br0", "", {"br0": Link("bridge")}, "there is another br0"),
        ("eno1", "", {}, "eno1 is not a bridge"),
        ("br0", "", {"eno1": Link(), "eno2": NICS["eno1"]}, "neither ifupdown nor systemd-networkd configures eno2"),
    ],
)
def test_network_declaration_that_does_not_fit_the_host_is_refused(
    host: FakeHost, bridge: str, declared: str, links: dict[str, Link], message: str
) -> None:
    host.links.update(links)
    plan = host.plan(bridge, declared)
    assert message in " ".join(f"{item.problem}; {item.fix}" for item in plan.problems)
    assert not plan.changed


def test_networkd_file_that_would_override_the_managed_one_is_refused() -> None:
    (problem,) = FakeHost({}, netplan="/etc/systemd/network/00-eno1.network").plan("br0").problems
    assert "00-eno1.network sorts before" in problem.problem


def test_a_bridge_with_vms_is_not_removed(host: FakeHost) -> None:
    host.apply("br0")
    host.links["one-1-0"] = Link("tun", master="br0")
    assert "br0 would be deleted, but is in use by one-1-0" in host.plan("br1").problems[0].problem
    del host.links["one-1-0"]
    host.apply("br1")
    assert "br0" not in host.links


def test_peer_is_pinged_with_the_smaller_of_its_mtu_and_the_local_one(host: FakeHost) -> None:
    peers: list[dict[str, Any]] = [
        {"network": "management", "address": "192.0.2.12", "mtu": 9000},
        {"network": "storage", "address": "198.51.100.12", "mtu": 9000},
        {"network": "storage", "address": "198.51.100.13", "mtu": 0},
        {"network": "migration", "address": "203.0.113.12", "mtu": 1500},
    ]
    sizes, required = choose_probes(host.plan(declared=BONDED), ADDRESSES, peers, host.links)
    assert sizes == {"192.0.2.1": 1500, "192.0.2.12": 1500, "198.51.100.12": 9000, "198.51.100.13": 1500}
    assert required == {"198.51.100.12"}


def test_verification_reports_a_missing_address_or_route(host: FakeHost) -> None:
    plan = host.plan("br0")
    assert list(list_defects(plan.links, plan.routes, plan.links, [("default", "192.0.2.1", "br0")])) == []
    assert list(list_defects(plan.links, plan.routes, {**plan.links, "br0": Link("bridge")}, [])) == [
        "br0 lacks 192.0.2.11/24",
        "the route to default via 192.0.2.1 is missing",
    ]


def test_old_auto_lines_do_not_start_a_bridge_before_its_new_bond() -> None:
    """ifup also starts br0 as the parent of br0.10."""
    vlan = "auto br0.10\niface br0.10 inet manual\n"
    bridge = "auto br0\niface br0 inet static\n address 192.0.2.11/24\n bridge_ports eno1\n"
    host = FakeHost({MAIN: vlan + bridge})
    host.links["eno1"] = Link(master="br0")
    host.links["br0"] = Link("bridge", addresses=("192.0.2.11/24",))
    host.links["br0.10"] = Link("vlan", parent="br0", id=10)
    host.apply(declared="bond0: {type: bond, ports: [eno1, eno2]}\nbr0: {type: bridge, ports: bond0}")
    assert [name for name in list_boot_order(host) if name[0] == "b"] == ["bond0", "br0", "br0.10"]


def test_the_operators_bond_starts_before_the_managed_vlan_on_it() -> None:
    bond = "auto bond0\niface bond0 inet manual\n bond-slaves eno1\n"
    vlan = "auto vlan5\niface vlan5 inet static\n address 192.0.2.11/24\n vlan-raw-device bond0\n"
    links = {"eno1": Link(master="bond0"), "bond0": Link("bond")}
    links["vlan5"] = Link("vlan", parent="bond0", id=5, addresses=("192.0.2.11/24",))
    host = FakeHost({MAIN: bond + vlan}, links)
    host.apply("br0")
    assert list_boot_order(host) == ["bond0", "vlan5", "br0"]


def test_bond_ports_are_started_at_boot_between_the_bond_and_the_bridge() -> None:
    host = FakeHost({MAIN: INSTALLED})
    plan = host.apply("br0", "bond0: {type: bond, ports: [eno1, eno2]}")
    started = [command[-1] for command in plan.forward.after if command[0] == "ifup"]
    assert list_boot_order(host) == started == ["bond0", "eno1", "eno2", "br0"]


PUBLIC = "br1: {type: bridge, ports: eno2, addresses: 203.0.113.11/24, mtu: 1400}"


def configure_second_nic(host: FakeHost) -> None:
    host.links["eno2"] = Link(addresses=("203.0.113.11/24",))
    host.routes.append(("default", "203.0.113.1", "eno2"))
    network = "[Network]\nDNS=203.0.113.2\nGateway=203.0.113.1\n[Address]\nAddress=203.0.113.11/24\n"
    host.networks["eno2"] = ("/etc/systemd/network/10-eno2.network", network)
    if MAIN in host.files:
        host.files[MAIN] += "iface eno2 inet static\n address 203.0.113.11\n netmask 255.255.255.0\n"
        host.files[MAIN] += " gateway 203.0.113.1\n dns-nameservers 203.0.113.2\n"


def list_interfaces_with(host: FakeHost, address: str) -> list[str]:
    """Return the managed interfaces whose configuration has an address."""
    if MAIN in host.files:
        found = [(stanza.interface, " ".join(stanza.options)) for stanza in parse(host.files[MAIN])]
    else:
        found = [(path.removeprefix(PREFIX).removesuffix(".network"), text) for path, text in host.files.items()]
    return [name for name, text in found if name in host.links and address in re.split(r"[\s=/]", text)]


def test_gateway_and_dns_move_to_the_interface_that_gets_their_address(host: FakeHost) -> None:
    configure_second_nic(host)
    for declared, holder in (
        (PUBLIC, "br1"),
        ("eno2: {addresses: 203.0.113.11/24}", "eno2"),
        ("eno2: {}\neno3: {addresses: 203.0.113.11/24}", "eno3"),
    ):
        host.apply(declared=declared)
        assert [list_interfaces_with(host, f"203.0.113.{number}") for number in (11, 1, 2)] == [[holder]] * 3


def test_the_routes_of_all_restarted_interfaces_are_verified(host: FakeHost) -> None:
    configure_second_nic(host)
    plan = host.plan(declared=PUBLIC)
    assert ("default", "203.0.113.1") in plan.routes
    assert choose_probes(plan, ADDRESSES, [], host.links)[0] == {"192.0.2.1": 1500, "203.0.113.1": 1400}
    assert ("default", "203.0.113.1") not in host.plan("br0").routes


def test_an_address_is_removed_only_when_no_route_needs_it(host: FakeHost) -> None:
    configure_second_nic(host)
    host.apply(declared=PUBLIC)
    host.routes[-1] = ("default", "203.0.113.1", "br1")
    plan = host.plan(declared="br1: {type: bridge, ports: eno2}")
    assert not plan.changed
    assert "br1 would lose the route to default via 203.0.113.1" in plan.problems[0].problem
    host.routes.pop()
    host.apply(declared="br1: {type: bridge, ports: eno2}")
    assert list_interfaces_with(host, "203.0.113.11") == []


def test_an_mtu_is_not_lowered_below_that_of_an_unmanaged_vlan(host: FakeHost) -> None:
    host.links["eno1"] = replace(NICS["eno1"], mtu=9000)
    host.links["eno1.30"] = Link("vlan", parent="eno1", id=30, mtu=9000)
    bridge = "br0: {type: bridge, ports: eno1, mtu: 1500, networks: management}"
    assert [(item.problem, item.fix) for item in host.plan(declared=bridge).problems] == [
        ("eno1.30 has mtu 9000, but eno1 below it has 1500", "set mtu: 9000 for eno1")
    ]
    host.apply(declared=f"{bridge}\neno1: {{mtu: 9000}}")


def test_bridge_mtu_is_never_lowered_temporarily_during_a_change(host: FakeHost) -> None:
    host.apply("br0")
    plan = host.apply("br0", "bond0: {type: bond, ports: [eno1, eno2]}")
    for transition in (plan.forward, plan.back):
        assert [command[-1] for command in transition.before if command[4:6] == ["br0", "mtu"]] == ["1501", "1500"]
    assert "1499" not in str(host.files)


@pytest.mark.parametrize("declared", ["", "eno2: {}"])
def test_a_phydev_stays_in_opennebulas_bridge_when_networkd_reloads(tmp_path: Path, declared: str) -> None:
    host = FakeHost({})
    host.links |= {"eno2": Link(master="onebr1"), "eno3": Link(master="own")}
    host.links |= {"onebr1": Link("bridge"), "own": Link("bridge")}
    host.networks["eno2"] = ("/run/systemd/network/10-netplan-eno2.network", "[Match]\nName=eno2\n")
    # eno3 names its own bridge, so it must not get KeepMaster=, which would override Bridge=.
    host.networks["eno3"] = ("/etc/systemd/network/10-eno3.network", "[Network]\nBridge=own\n")
    plan = host.apply("br0", declared)
    for directory, transition in ((tmp_path / "forward", plan.forward), (tmp_path / "back", plan.back)):
        for command in transition.after[: transition.after.index(["networkctl", "reload"])]:
            subprocess.run([word.replace("/run/systemd/network", str(directory)) for word in command], check=True)
        assert {path.parent.name: path.read_text() for path in directory.glob("*/*.conf")} == {
            "10-netplan-eno2.network.d": "[Network]\nKeepMaster=yes\n"
        }


def test_wait_online_override_names_the_interface_that_has_the_address() -> None:
    directory = "systemd/system/systemd-networkd-wait-online.service.d"
    host = FakeHost({f"/run/{directory}/10-netplan.conf": "[Service]\n"})
    for bridge in ("br0", "br1"):
        host.apply(bridge)
        assert host.files[f"/etc/{directory}/20-nebula-ha.conf"].splitlines()[-2:] == [
            "ExecStart=",
            f"ExecStart=/lib/systemd/systemd-networkd-wait-online --interface={bridge}:routable",
        ]
    assert "wait-online" not in str(FakeHost({}).plan("br0").forward.files)


@pytest.mark.parametrize(
    ("declared", "existing", "expected"),
    [
        ("type: bridge", "[Bridge] STP=true VLANFiltering=yes", "[Bridge] STP=true VLANFiltering=yes"),
        (
            "type: bond, mode: lacp",
            "[Bond] Mode=802.3ad LACPTransmitRate=fast TransmitHashPolicy=layer3+4",
            "[Bond] Mode=802.3ad LACPTransmitRate=fast TransmitHashPolicy=layer3+4 MIIMonitorSec=100ms",
        ),
        ("type: bond", "[Bond] Mode=active-backup ARPIntervalSec=1", "[Bond] Mode=active-backup ARPIntervalSec=1"),
        (
            "type: bond, mode: lacp",
            "[Bond] Mode=active-backup ARPIntervalSec=1",
            "[Bond] Mode=802.3ad LACPTransmitRate=fast MIIMonitorSec=100ms",
        ),
    ],
)
def test_networkd_keeps_the_settings_of_an_existing_device(declared: str, existing: str, expected: str) -> None:
    kind, host = yaml.safe_load(f"{{{declared}}}")["type"], FakeHost({})
    content = f"[NetDev] Name=x Kind={kind} MACAddress={MAC} {existing}".replace(" ", "\n")
    host.links |= {"x": Link(kind), "eno2": Link(master="x")}
    host.netdevs["x"] = ("/etc/systemd/network/00-bond.netdev", content)
    assert "00-bond.netdev sorts before" in host.plan(declared=f"x: {{{declared}, ports: eno2}}").problems[0].problem
    host.netdevs["x"] = ("/run/systemd/network/10-netplan-x.netdev", content)
    host.apply(declared=f"x: {{{declared}, ports: eno2}}")
    written = " ".join(host.files[f"{PREFIX}x.netdev"].split())
    assert f"MACAddress={MAC}" in written and written.endswith(expected)


@pytest.mark.parametrize("files", [{MAIN: INSTALLED}, {}])
def test_unused_nic_gets_the_storage_address_beside_the_bridge(files):
    links = FakeHost(files).apply("br0", "eno2: {networks: [storage]}").links
    assert (links["eno2"].addresses, links["eno2"].up) == (("198.51.100.11/24",), True)
    assert links["br0"].addresses == ("192.0.2.11/24",)
