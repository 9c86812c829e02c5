# SPDX-License-Identifier: Apache-2.0
"""Security groups between the driver's steps `pre` and `post`, with the real iptables."""

import random
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_filter import early_groups

from .node import IP, IP6, LEASED, LINK_LOCAL, MARK, OTHER, OTHER_MAC, TAP, ether, icmpv6, ipv4

GUARDED = {**LEASED, "VN_MAD": "fw", "SECURITY_GROUPS": 100}


def rule(protocol, direction="inbound", group=100, **more):
    return {"PROTOCOL": protocol, "RULE_TYPE": direction, "SECURITY_GROUP_ID": group, **more}


WEB = [rule("TCP", RANGE="80,8000:8080"), rule("TCP", RANGE=22, IP=OTHER, SIZE=2), rule("ALL", group=101)]


def arrive(node, rules, nic=GUARDED):
    node.unplug(TAP)
    assert node.hook("pre", nic, rules=rules) == 0
    node.plug(TAP)


def reaches(node, port, source=OTHER, protocol="tcp", **more):
    return node.passes(ipv4(source, IP, port, protocol, mac=OTHER_MAC, **more), "uplink", TAP)


@pytest.mark.parametrize("mode", ["leases", "hosts"])
def test_groups_hold_from_the_first_frame_until_the_driver_has_applied_them(node, mode):
    node.configure(mode=mode)
    arrive(node, WEB)
    assert [port for port in (22, 80, 81, 8080, 8081) if reaches(node, port)] == [22, 80, 8080]
    assert [reaches(node, 22, f"192.0.2.{last}") for last in (102, 103)] == [True, False]
    assert not node.passes(ipv4(IP))
    assert not node.passes(icmpv6(IP6))
    assert node.passes(icmpv6(LINK_LOCAL, 136, IP6))
    node.hook("post", GUARDED, rules=WEB)
    assert not reaches(node, 81)
    for arguments in (f"-N {TAP}-o", f"-A {TAP}-o -j DROP"):
        subprocess.run(["ip6tables", *arguments.split()], check=True)
    node.hook("post", GUARDED, rules=WEB)
    assert reaches(node, 81)
    assert node.passes(icmpv6(IP6))


def test_groups_hold_while_the_driver_replaces_a_running_vms_rules(node):
    for action in ("hold", "release"):
        assert node.hook(action, GUARDED, rules=WEB) == 0
        assert (reaches(node, 80), reaches(node, 81)) == (True, False)
    for arguments in (f"-N {TAP}-o", f"-A {TAP}-o -j DROP"):
        subprocess.run(["ip6tables", *arguments.split()], check=True)
    node.hook("release", GUARDED, rules=WEB)
    assert reaches(node, 81)


def test_migrated_vm_keeps_its_connections_and_gets_replies(node):
    arrive(node, [rule("UDP", "outbound"), rule("ICMPV6", "outbound", ICMPV6_TYPE=128)])
    assert reaches(node, 50000, flags=0x10)
    assert node.passes(icmpv6(IP6))
    assert node.passes(ipv4(IP, OTHER, 53))
    assert reaches(node, 4000, protocol="udp", source_port=53)


@pytest.mark.parametrize("rules", [WEB, [rule("ALL"), rule("ALL", "outbound")]])
def test_migrated_vm_announces_itself_and_answers_before_the_driver_has_run(node, rules):
    arrive(node, rules)
    assert node.passes(ether(0x8035, MARK))
    assert node.passes(ipv4(IP, OTHER, 4000, "tcp", source_port=80, flags=0x18))
    assert reaches(node, 80)


def test_rules_of_a_failed_migration_do_not_outlast_the_next(node):
    arrive(node, WEB)
    arrive(node, [rule("TCP", RANGE=81)])
    assert (reaches(node, 80), reaches(node, 81)) == (False, True)
    arrive(node, [rule("ALL"), rule("ALL", "outbound")])
    assert not early_groups.list_taps()


def test_running_ignored_and_departed_nics_have_no_early_rules(node):
    node.hook("pre", GUARDED, rules=WEB)
    assert reaches(node, 81)
    arrive(node, WEB, {**GUARDED, "VN_MAD": "bridge"})
    assert reaches(node, 82)
    arrive(node, WEB)
    node.unplug(TAP)
    node.hook("clean", GUARDED, rules=WEB)
    assert not early_groups.list_taps()


def test_malformed_rules_admit_nothing_and_stop_no_vm(node):
    chance = random.Random(1)
    words = ["\n", " -j ACCEPT", "99999", ",", ":", "%", '"', "fe80::1%"]
    texts = ["".join(chance.choices(words, k=3)) + "x" for _ in range(50)]
    rules = [
        one
        for text in texts
        for one in (rule(text), rule("TCP", RANGE=text), rule("ALL", IP=text, SIZE=1), rule("ICMP", ICMP_TYPE=text))
    ]
    arrive(node, [*rules, rule("TCP", RANGE=99999), rule("ALL", RANGE=80), *WEB])
    assert (reaches(node, 80), reaches(node, 81)) == (True, False)
