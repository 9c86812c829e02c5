# SPDX-License-Identifier: Apache-2.0
"""Security groups after a flush of all rules, with the real iptables."""

import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_filter import cli
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.isolation import probe_filter
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter

from .node import OTHER, TAP, ipv4, make_zone
from .test_early_groups import GUARDED, reaches, rule

PROGRAMS = ("iptables", "ip6tables")
SHARED = ["-N opennebula", "-A FORWARD -m physdev --physdev-is-bridged -j opennebula", "-A opennebula -j ACCEPT"]


def apply(*rules):
    for program in PROGRAMS:
        text = "\n".join(["*filter", *rules, "COMMIT", ""])
        subprocess.run([f"{program}-restore", "--noflush"], input=text, text=True, check=True)


def admit(port, tap=TAP):
    """Return the rules that the driver writes for a group that admits one port."""
    return [
        *(f"-N {tap}-i", f"-N {tap}-o"),
        f"-I opennebula -m physdev --physdev-is-bridged --physdev-out {tap} -j {tap}-i",
        f"-I opennebula -m physdev --physdev-is-bridged --physdev-in {tap} -j {tap}-o",
        f"-I INPUT -m physdev --physdev-in {tap} -j {tap}-o",
        f"-A {tap}-i -p tcp -m multiport --dports {port} -j RETURN",
        *(f"-A {tap}-o -p udp -j RETURN", f"-A {tap}-i -j DROP", f"-A {tap}-o -j DROP"),
    ]


def list_rules():
    return [subprocess.check_output([program, "-S"], text=True) for program in PROGRAMS]


def flush():
    subprocess.run(["nft", "flush", "ruleset"], check=True)


@pytest.fixture
def guarded(node):
    """A node whose VM admits port 80."""
    if b"nf_tables" not in subprocess.check_output(["iptables", "--version"]):
        pytest.skip("nft does not flush the rules of iptables-legacy")
    node.hook("pre", GUARDED)
    apply(*SHARED, *admit(80))
    node.hook("post", GUARDED)
    return node


@pytest.mark.parametrize("repair", [lambda _node: cli.main(["load"]), lambda node: node.sync(make_zone())])
def test_groups_and_filter_return_after_a_flush(guarded, repair):
    before = [sorted(rules.splitlines()) for rules in list_rules()]
    flush()
    assert reaches(guarded, 81)
    repair(guarded)
    assert [sorted(rules.splitlines()) for rules in list_rules()] == before
    assert (reaches(guarded, 80), reaches(guarded, 81), guarded.passes(ipv4(OTHER))) == (True, False, False)


def test_rules_that_the_driver_has_written_since_the_flush_are_kept(guarded):
    guarded.plug("one-70-0")
    apply(*admit(22, "one-70-0"))
    cli.main(["load"])
    flush()
    apply(*SHARED, *admit(81))
    cli.main(["load"])
    assert (reaches(guarded, 80), reaches(guarded, 81)) == (False, True)
    assert all("--dports 22" in rules and rules.count("-A opennebula -j ACCEPT") == 1 for rules in list_rules())


def test_rules_of_a_vm_that_has_left_and_the_operators_own_do_not_return(guarded):
    apply("-A INPUT -p tcp --dport 25 -j DROP")
    cli.main(["load"])
    guarded.unplug(TAP)
    flush()
    cli.main(["load"])
    assert not any(TAP in rules or "--dport 25" in rules for rules in list_rules())


def test_rules_that_the_driver_is_replacing_are_left_to_it(guarded):
    apply("-F INPUT", "-F opennebula", *(f"{action} {TAP}-{way}" for action in ("-F", "-X") for way in "io"))
    cli.main(["load"])
    assert not any(TAP in rules for rules in list_rules())


def test_groups_return_after_iptables_has_emptied_their_chains(guarded):
    subprocess.run(["iptables", "-F"], check=True)
    guarded.sync(make_zone())
    assert (reaches(guarded, 80), reaches(guarded, 81)) == (True, False)


def test_early_rules_return_until_the_driver_has_taken_over(guarded):
    apply("-F INPUT", "-F opennebula", *(f"{action} {TAP}-{way}" for action in ("-F", "-X") for way in "io"))
    guarded.hook("hold", GUARDED, rules=[rule("TCP", RANGE=22)])
    flush()
    cli.main(["load"])
    assert (reaches(guarded, 22), reaches(guarded, 80)) == (True, False)
    apply(*admit(80))
    guarded.hook("release", GUARDED)
    flush()
    cli.main(["load"])
    assert (reaches(guarded, 22), reaches(guarded, 80)) == (False, True)


def test_failed_restore_of_one_nic_is_reported_and_affects_no_other(guarded):
    guarded.plug("one-1-0")
    apply(*admit(22, "one-1-0"))
    cli.main(["load"])
    saved = vm_filter.STATE / "iptables-filter.rules"
    saved.write_text(f"{saved.read_text()}-A one-1-0-i -m set --match-set destroyed src -j RETURN")
    flush()
    assert guarded.hook("post", GUARDED) == 0
    assert (reaches(guarded, 80), reaches(guarded, 81), guarded.passes(ipv4(OTHER))) == (True, False, False)
    with pytest.raises(probes.ProbeError, match="security groups may be lost: one-1-0"):
        probe_filter({})
    guarded.unplug("one-1-0")
    cli.main(["load"])
    assert probe_filter({})


def test_vm_that_has_left_its_bridge_is_reported(node):
    node.hook("pre")
    node.plug("one-8-0")
    subprocess.run(["ip", "link", "set", "one-8-0", "nomaster"], check=True)
    assert probe_filter({})["disconnected"] == []
    subprocess.run(["ip", "link", "delete", "br0"], check=True)
    assert probe_filter({})["disconnected"] == [7]
