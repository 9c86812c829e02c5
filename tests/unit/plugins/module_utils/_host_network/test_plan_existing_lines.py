# SPDX-License-Identifier: Apache-2.0
"""How the existing lines of a host's network configuration are kept, moved to another interface, or rejected."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._host_network.ifupdown import BEGIN, END, MAIN, parse
from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import Link
from ansible_collections.nebula.ha.plugins.module_utils._host_network.networkd import PREFIX
from ansible_collections.nebula.ha.plugins.module_utils._host_network.plan import RECORD
from hypothesis import given, settings
from hypothesis import strategies as st

from .test_plan import NETPLAN, NICS, FakeHost

STATIC = "auto eno1\niface eno1 inet static\n    address 192.0.2.11/24\n    gateway 192.0.2.1\n"
STANDBY = "iface eno1:standby inet static\n    address 192.0.2.50/24\n"
SYSCTL = "/etc/sysctl.d/60-site.conf"


def list_options(host: FakeHost, name: str) -> list[str]:
    return [option for stanza in parse(host.files[MAIN]) if stanza.words[1] == name for option in stanza.options]


def refusal(host: FakeHost, bridge: str = "br0", declared: str = "") -> str:
    plan = host.plan(bridge, declared)
    assert not plan.changed
    (error,) = plan.problems
    return f"{error.problem}; {error.fix}"


@pytest.mark.parametrize(
    "line",
    [
        "pre-up ip addr flush dev eno1",
        "pre-up /sbin/ip -4 a f $IFACE 2>/dev/null && sleep 1",
        "post-down ip address flush dev eno1",
        "pre-up ifconfig eno1 0.0.0.0",
        "pre-up modprobe 8021q",
        "up ip -d link set eno1 txqueuelen 10000",
        "up for feature in tso gso; do ethtool -K $IFACE $feature off; done",
        "up echo ff > /sys/class/net/eno1/queues/rx-0/rps_cpus",
        "description uplink",
        "pre-up ip -family inet addr flush dev eno1",
    ],
)
def test_link_level_commands_stay_on_the_nic_when_it_is_bridged(line: str) -> None:
    host = FakeHost({MAIN: f"{STATIC}    {line}\n"})
    host.apply("br0")
    assert list_options(host, "eno1") == ["mtu 1500", line]
    assert not {line, line.replace("eno1", "br0")} & set(list_options(host, "br0"))


@pytest.mark.parametrize(
    "line",
    [
        "up sysctl -w net.ipv4.conf.{}.proxy_arp=1",
        "up sysctl -q net.ipv6.conf.{}.accept_ra=0 net.ipv4.neigh.{}.gc_stale_time=120",
        "up sysctl -w net/ipv4/conf/{}/rp_filter=2",
        "up echo 1 >/proc/sys/net/ipv4/conf/{}/proxy_arp",
        "up sysctl -w net.ipv4.conf.eno10.proxy_arp=1",
        "up ip r add default via 192.0.2.3 dev {} table eno1  # second uplink",
        "up -route add -net 10.0.0.0/8 gw 192.0.2.3 dev {}",
        "up ifconfig {}:1 192.0.2.12 netmask 255.255.255.0",
        "pre-up iptables -A INPUT -i {} -p tcp --dport 111 -j DROP",
        "post-down ip route del 10.0.0.0/8 dev {}",
        "down ip addr flush dev {}",
        "up ifconfig {} add 2001:db8::11/64",
        # Route commands as OVHcloud's guide to IPv6 has them.
        "post-up /sbin/ip -f inet6 route add 2001:db8::ff dev {}",
        "pre-down /sbin/ip -f inet6 route del default via 2001:db8::ff",
        # Some releases of cloud-init write this line, which ifupdown ignores.
        "dns {'nameservers': ['192.0.2.2'], 'search': []}",
    ],
)
def test_ip_level_commands_move_to_the_bridge_with_the_address(line: str) -> None:
    host = FakeHost({MAIN: f"{STATIC}    {line.replace('{}', 'eno1')}\n"})
    host.apply("br0")
    assert line.replace("{}", "br0") in list_options(host, "br0")
    assert list_options(host, "eno1") == ["mtu 1500"]


def test_sysctl_keys_write_the_dot_of_a_vlan_name_as_a_slash() -> None:
    host = FakeHost({MAIN: f"{STATIC}    up sysctl -w net.ipv4.conf.eno1.rp_filter=2\n"})
    host.apply(declared="eno1.5: {networks: management}")
    assert "up sysctl -w net.ipv4.conf.eno1/5.rp_filter=2" in list_options(host, "eno1.5")
    host.apply("br0", "eno1.5: {networks: management}")
    assert "up sysctl -w net.ipv4.conf.br0.rp_filter=2" in list_options(host, "br0")
    host = FakeHost({MAIN: f"{STATIC}    up sysctl -w net.ipv4.conf.$IFACE.rp_filter=2\n"})
    assert "conf.$IFACE.rp_filter" in refusal(host, "", "eno1.5: {networks: management}")


@pytest.mark.parametrize(
    "line",
    [
        "pre-up sysctl -w net.ipv6.conf.eno1.accept_ra=0",
        "pre-up echo 0 > /proc/sys/net/ipv6/conf/$IFACE/autoconf",
        "pre-up ip addr add 192.0.2.12/24 dev eno1",
    ],
)
def test_pre_up_command_that_would_run_before_the_bridge_exists_is_refused(line: str) -> None:
    message = refusal(FakeHost({MAIN: f"{STATIC}    {line}\n"}))
    assert f"br0, which may not exist when `{line}` in {MAIN} runs; write up instead of pre-up" in message


UNKNOWN = [
    "up /usr/local/sbin/firewall eno1",
    "pre-up iptables-restore < /etc/iptables.rules",
    "up nft -f /etc/nftables.conf",
    "up iptables -A INPUT -i eno+ -j DROP",
    "up sysctl -p /etc/eno1.conf",
    "up ethtool -K eno1 tso off && ip route add 10.0.0.0/8 dev eno1",
    "up ip link add link eno1 name shim type macvlan",
    "up ip route add $(cat /etc/route) dev eno1",
    "up echo 'unbalanced",
    "up echo up > /run/eno1",
    "ucarp-vid 3",
    "wpa-driver wired",
    "gatway 192.0.2.1",
]


@pytest.mark.parametrize("line", UNKNOWN)
def test_unknown_ifupdown_line_is_refused_only_if_the_address_moves_to_another_interface(line: str) -> None:
    host = FakeHost({MAIN: f"{STATIC}    {line}\n"})
    assert f"site does not know where `{line}` in {MAIN} belongs" in refusal(host)
    host.apply(declared="eno1: {mtu: 9000}")
    assert line in list_options(host, "eno1")


def test_all_unknown_ifupdown_lines_are_reported_without_secrets() -> None:
    lines = ["wpa-psk hunter2", "ucarp-password hunter2", "up curl https://me:hunter2@example.org", "\xa0metric 5"]
    problems = FakeHost({MAIN: STATIC + "\n".join(lines)}).plan("br0").problems
    assert len(problems) == len(lines)
    assert "hunter2" not in str(problems)
    assert r"`\xa0metric 5`" in problems[-1].problem


def test_commands_keep_their_order_on_an_interface_that_keeps_its_address() -> None:
    lines = ["up ip link add shim link eno1 type macvlan", "up ip addr add 10.0.0.1/32 dev shim"]
    host = FakeHost({MAIN: STATIC + "\n".join(lines)})
    host.apply(declared="eno1: {mtu: 9000}")
    assert [option for option in list_options(host, "eno1") if option.startswith("up")] == lines


def test_nic_without_an_address_keeps_its_up_commands_when_it_joins_a_bond() -> None:
    lines = ["up /usr/local/sbin/tune eno2", "up sysctl -w net.ipv6.conf.eno2.disable_ipv6=1"]
    host = FakeHost({MAIN: f"{STATIC}iface eno2 inet manual\n" + "\n".join(lines)})
    host.apply(declared="bond0: {type: bond, ports: eno2}")
    assert list_options(host, "eno2") == ["mtu 1500", *lines]


def test_pre_up_flush_is_kept_when_the_address_moves_back_to_the_nic() -> None:
    host = FakeHost({MAIN: f"{STATIC}    pre-up ip addr flush dev eno1\n"})
    host.apply("br0")
    host.apply(declared="eno1: {networks: management}")
    (stanza,) = (stanza for stanza in parse(host.files[MAIN]) if stanza.interface == "eno1")
    assert {"pre-up ip addr flush dev eno1", "address 192.0.2.11/24"} <= set(stanza.options)


def test_prefix_length_of_a_declared_address_can_change() -> None:
    host = FakeHost({MAIN: f"{STATIC}iface eno2 inet manual\n    up ethtool -K eno2 tso off\n"})
    host.apply(declared="eno2: {addresses: 203.0.113.11/24}")
    host.apply(declared="eno2: {addresses: 203.0.113.11/25}")
    assert [option for option in list_options(host, "eno2") if "203" in option] == ["address 203.0.113.11/25"]


def test_bridging_a_nic_with_an_inactive_alias_is_refused_until_the_alias_is_renamed() -> None:
    message = refusal(FakeHost({MAIN: STATIC + STANDBY}))
    assert "`iface eno1:standby inet static`" in message
    assert "rename it to br0:standby" in message
    host = FakeHost({MAIN: STATIC + STANDBY.replace("eno1", "br0")})
    host.apply("br0")
    assert list_options(host, "br0:standby") == ["address 192.0.2.50/24"]
    assert host.files[MAIN].count("192.0.2.50") == 1


def test_inactive_alias_stays_down_on_an_interface_that_keeps_its_address() -> None:
    host = FakeHost({MAIN: f"{STATIC}allow-failover eno1:standby\n{STANDBY}"})
    host.apply(declared="eno1: {mtu: 9000}")
    assert host.files[MAIN].endswith(f"\nallow-failover eno1:standby\n{STANDBY}")
    assert host.files[MAIN].count("192.0.2.50") == 1


@pytest.mark.parametrize(
    "start", ["auto eno1:standby", "allow-auto eno1:standby", "allow-hotplug eno1:standby", "auto"]
)
def test_active_alias_moves_to_the_bridge_with_the_address(start: str) -> None:
    host = FakeHost({MAIN: f"{STATIC}{STANDBY}{start}\n"})
    host.links["eno1"] = replace(NICS["eno1"], addresses=("192.0.2.11/24", "192.0.2.50/24"))
    host.apply("br0")
    assert "address 192.0.2.50/24" in list_options(host, "br0")


@pytest.mark.parametrize(
    ("text", "declared", "line"),
    [
        (f"allow-hotplug eno1:standby\n{STANDBY}", "", "iface eno1:standby inet static"),
        ("iface eno2 inet static\n address 10.0.0.5/8\n", "eno2: {mtu: 9000}", "iface eno2 inet static"),
        ("iface eno2 inet dhcp\n", "eno2.5: {}", "iface eno2 inet dhcp"),
        ("auto eno2=office\niface office inet dhcp\n", "eno2: {}", "auto eno2=office"),
        ("mapping eno*\n script /bin/choose\n", "", "mapping eno*"),
        ("allow-standby eno1\n", "", "allow-standby eno1"),
        ("iface eno1 inet6 v4tunnel\n", "", "iface eno1 inet6 v4tunnel"),
        ("auto lo\n mtu 9000\n", "", "mtu 9000"),
        ("iface eno2 inet manual\n up true \\ \n", "eno2: {}", "up true \\"),
        ("iface eno2 inet manual\n ovs_type OVSPort\n", "eno2: {mtu: 9000}", "ovs_type OVSPort"),
        (
            "iface nat inet manual\n up iptables -A FORWARD -o eno1 -j DROP\n",
            "",
            "up iptables -A FORWARD -o eno1 -j DROP",
        ),
    ],
)
def test_config_line_whose_meaning_would_change_is_quoted_in_the_refusal(text: str, declared: str, line: str) -> None:
    assert f"`{line}` in {MAIN}" in refusal(FakeHost({MAIN: STATIC + text}), "br0", declared)


def test_ifupdown_options_after_a_bare_auto_line_still_belong_to_the_iface_stanza() -> None:
    host = FakeHost({MAIN: "iface eno1 inet static\n auto\n address 192.0.2.11/24\n gateway 192.0.2.1\n"})
    host.apply("br0")
    assert list_options(host, "br0")[:2] == ["address 192.0.2.11/24", "gateway 192.0.2.1"]
    assert all(line.startswith("#") for line in host.files[MAIN].partition(END)[2].splitlines() if line)


@pytest.mark.parametrize("name", ["br0:standby", "eno3"])
def test_operators_stanza_inside_the_managed_block_is_refused_instead_of_deleted(name: str) -> None:
    host = FakeHost({MAIN: STATIC})
    host.apply("br0")
    host.files[MAIN] = host.files[MAIN].replace(END, f"iface {name} inet static\n address 10.0.0.5/8\n{END}")
    assert f"`iface {name} inet static` in {MAIN} is in the block" in refusal(host)


@pytest.mark.parametrize("files", [{MAIN: STATIC}, {}], ids=["ifupdown", "networkd"])
def test_bridging_is_refused_until_the_nics_sysctl_settings_exist_for_the_bridge(files: dict[str, str]) -> None:
    content = "# net.ipv4.conf.eno1.proxy_arp = 1\nnet.ipv4.conf.eno1.rp_filter = 2\nnet.ipv4.conf.eno2.rp_filter = 2\n"
    host = FakeHost({**files, SYSCTL: content})
    message = refusal(host)
    assert message.startswith(f"`net.ipv4.conf.eno1.rp_filter = 2` in {SYSCTL} would not apply to br0")
    assert "add `net.ipv4.conf.br0.rp_filter = 2`" in message
    host.files[SYSCTL] += "-net/ipv4/conf/br0/rp_filter=2\n"
    host.apply("br0")


def test_networkd_routing_policy_rules_are_rewritten_for_the_bridge() -> None:
    host = FakeHost({})
    host.networks["eno1"] = (host.netplan, f"{NETPLAN}[RoutingPolicyRule]\nIncomingInterface=eno1\nTable=5\n")
    host.apply("br0")
    assert "IncomingInterface=br0\n" in host.files[f"{PREFIX}br0.network"]


@pytest.mark.parametrize(("text", "line"), [("[CAKE]\nBandwidth=1G", "[CAKE]"), ("[Network]\nMACsec=a", "MACsec=a")])
def test_unknown_networkd_settings_are_refused_instead_of_moved_to_the_bridge(text: str, line: str) -> None:
    host = FakeHost({})
    host.networks["eno1"] = (host.netplan, NETPLAN + text)
    assert f"`{line}` belongs ({host.netplan}" in refusal(host)
    host.apply(declared="eno1: {mtu: 9000}")
    assert line in host.files[f"{PREFIX}eno1.network"]


@pytest.mark.parametrize(
    ("bridge", "declared"),
    [
        ("br0", ""),
        ("br1", ""),
        ("", "br1: {type: bridge, ports: br0, networks: management}"),
        ("", "br0: {type: bridge, ports: eno2}"),
        ("", "eno2: {networks: management}"),
    ],
)
def test_host_with_its_address_on_an_open_vswitch_bridge_is_refused(bridge: str, declared: str) -> None:
    stanza = "allow-ovs br0\niface br0 inet static\n address 192.0.2.11/24\n ovs_type OVSBridge\n ovs_ports eno1\n"
    links = {**NICS, "eno1": Link(master="ovs-system"), "ovs-system": Link("openvswitch")}
    links["br0"] = Link("openvswitch", addresses=("192.0.2.11/24",))
    message = refusal(FakeHost({MAIN: stanza}, links), bridge, declared)
    assert message.startswith("br0 is an Open vSwitch bridge")
    assert "VN_MAD: ovswitch" in message
    assert ("remove one_bridge" in message) == bool(bridge)


# An interfaces file written by an earlier release, which moved every command to the bridge without checking it.
CONVERTED = f"""\
{BEGIN}
auto eno1
iface eno1 inet manual
    mtu 1500
    up ethtool -K eno1 tso off && /usr/local/sbin/tune

auto br0
iface br0 inet static
    address 192.0.2.11/24
    up sysctl -w net.ipv4.conf.eno1.proxy_arp=1
    pre-up iptables-restore < /etc/iptables.rules
    pre-up sleep 2
    ucarp-vid 3
    post-up ip link set dev $IFACE mtu 1500
    bridge_ports eno1
    bridge_stp off
    bridge_fd 0
    hwaddress 52:54:00:00:00:01
iface br0 inet static
    address 192.0.2.50/24

{END}

#nebula.ha# iface eno1 inet static
    auto
    dns-search example.org
"""


def test_host_bridged_by_an_earlier_release_is_neither_changed_nor_refused() -> None:
    record = json.dumps({"created": {"br0": ["eno1"]}, "managed": ["br0", "eno1"], "addresses": []}, indent=2) + "\n"
    links = {**NICS, "eno1": Link(master="br0"), "br0": Link("bridge", addresses=("192.0.2.11/24", "192.0.2.50/24"))}
    host = FakeHost({MAIN: CONVERTED, RECORD: record, SYSCTL: "net.ipv4.conf.eno1.rp_filter=2\n"}, links)
    plan = host.plan("br0")
    assert (list(plan.problems), plan.changed) == ([], False)
    host.files[MAIN] = CONVERTED.partition("    auto\n")[0]
    assert host.apply("br0", "eno3: {networks: storage}").restarted == ["eno3"]


WORDS = st.sampled_from(["ip addr", "ip link", "flush", "sysctl", "echo", "ethtool", "eno1", "a=1", *">;&|'(#-\\"])


@settings(max_examples=100)
@given(st.sampled_from(["pre-up", "up", "post-down", "metric", "x"]), st.lists(WORDS, min_size=1, max_size=5))
def test_any_ifupdown_option_is_kept_exactly_once_or_refused(key: str, words: list[str]) -> None:
    line = " ".join([key, *words])
    host = FakeHost({MAIN: f"{STATIC}{line} \n"})
    if not host.plan("br0").problems:
        host.apply("br0")
        kept = list_options(host, "eno1").count(line)
        assert kept + list_options(host, "br0").count(line.replace("eno1", "br0")) == 1
