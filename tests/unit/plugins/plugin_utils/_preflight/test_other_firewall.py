# SPDX-License-Identifier: Apache-2.0
"""Other firewalls, read from iptables-save and nft: which ports they block, and whether the advice opens them.

The recordings are from Debian 12: `ufw allow 22/tcp; ufw enable`, and a default firewalld. Chains of other hooks are
omitted.
"""

from __future__ import annotations

import json
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network.packet_filter import (
    HOOKS,
    Packet,
    drops,
    foreign_filters,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.other_firewall import (
    Network,
    check_firewalls,
    check_forwarding,
    check_outbound,
)
from hypothesis import given, settings
from hypothesis import strategies as st

RECORDED = Path(__file__).parents[3] / "fixtures" / "firewalls"
UFW = (RECORDED / "ufw.iptables-save.txt").read_text()
FIREWALLD = (RECORDED / "firewalld.nft.json").read_text()
PARTS = {"fe1": ["frontends", "balancers"], "fe2": ["frontends"], "node1": ["nodes"], "node2": ["nodes"]}
ADDRESSES = {name: f"192.0.2.{number}" for number, name in enumerate(PARTS, 11)}
NETWORK = Network(NEWEST.ports, ADDRESSES, PARTS, "192.0.2.0/24", "192.0.2.10")


def error_messages(name: str, saved: str = "", ruleset: str = "") -> list[str]:
    return [finding.sentence for finding in check_firewalls(name, foreign_filters([saved, ""], ruleset), NETWORK)]


def chain(policy: str, *rules: list[Any], table: str = "filter") -> str:
    """Return nft's JSON listing of a chain named `input`."""
    location = {"family": "inet", "table": table}
    base = {"chain": {**location, "name": "input", "type": "filter", "hook": "input", "policy": policy}}
    return json.dumps({"nftables": [base, *({"rule": {**location, "chain": "input", "expr": rule}} for rule in rules)]})


def match(left: Any, right: Any, operator: str = "==") -> dict[str, Any]:
    return {"match": {"op": operator, "left": left, "right": right}}


SOURCE = {"payload": {"protocol": "ip", "field": "saddr"}}
STATE = {"ct": {"key": "state"}}
ESTABLISHED = {
    "vmap": {"key": STATE, "data": {"set": [["invalid", {"drop": None}], ["established", {"accept": None}]]}}
}


def test_ufw_is_reported_with_commands_that_open_the_ports() -> None:
    (message,) = error_messages("fe1", UFW)
    assert message.startswith("fe1: firewall is ufw: it blocks other hosts on 2633/tcp, 2651/tcp, 2652/tcp, 4124/tcp,")
    assert "and users on 443/tcp, 80/tcp" in message
    assert "22/tcp" not in message
    assert "`sudo ufw allow from 192.0.2.0/24 && sudo ufw allow 443,80,2633,2643,2474,5030/tcp`" in message
    peers = "-A ufw-user-input -s 192.0.2.0/24 -j ACCEPT\n"
    users = "-A ufw-user-input -p tcp -m multiport --dports 443,80,2633,2643,2474,5030 -j ACCEPT\n"
    assert "users" not in error_messages("fe1", UFW.replace("COMMIT", users + "COMMIT"))[0]
    assert error_messages("fe1", UFW.replace("COMMIT", peers + users + "COMMIT")) == []


def test_ssh_restricted_to_an_admin_address_is_reported() -> None:
    only = UFW.replace("-A ufw-user-input -p tcp", "-A ufw-user-input -s 198.51.100.7/32 -p tcp")
    assert "other hosts on 22/tcp" in error_messages("node1", only)[0]


def test_firewalld_is_reported_until_the_subnet_is_trusted() -> None:
    (message,) = error_messages("node1", ruleset=FIREWALLD)
    assert "node1: firewall is firewalld: it blocks other hosts on" in message
    assert (
        "`sudo firewall-cmd --permanent --zone=trusted --add-source=192.0.2.0/24 && sudo firewall-cmd --reload`"
        in message
    )
    ruleset = json.loads(FIREWALLD)
    location = {"family": "inet", "table": "firewalld"}
    zone = [match(SOURCE, {"prefix": {"addr": "192.0.2.0", "len": 24}}), {"goto": {"target": "filter_IN_trusted"}}]
    ruleset["nftables"] = [
        {"rule": {**location, "chain": "filter_INPUT_ZONES", "expr": zone}},
        {"rule": {**location, "chain": "filter_IN_trusted", "expr": [{"accept": None}]}},
        *ruleset["nftables"],
    ]
    assert error_messages("node1", ruleset=json.dumps(ruleset)) == []


def test_manual_nft_and_iptables_rules_are_reported_with_a_command() -> None:
    (message,) = error_messages("node1", ruleset=chain("drop", [ESTABLISHED]))
    assert "`sudo nft insert rule inet filter input ip saddr 192.0.2.0/24 accept`" in message
    assert (
        error_messages("node1", ruleset=chain("drop", [ESTABLISHED], [match(SOURCE, "@cloud"), {"accept": None}])) == []
    )
    (message,) = error_messages(
        "node1", "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -i lo -j ACCEPT\n-A INPUT -j REJECT\nCOMMIT\n"
    )
    assert "`sudo iptables -I INPUT -s 192.0.2.0/24 -j ACCEPT`" in message


@pytest.mark.parametrize(
    ("saved", "ruleset"),
    [
        ("", ""),
        ("", "no JSON"),
        ("*filter\n:INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\nCOMMIT\n", ""),
        # A ruleset that blocks only some addresses, as fail2ban does.
        ("*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -s 203.0.113.9/32 -j DROP\nCOMMIT\n", ""),
        # A rule that cannot be evaluated may accept everything.
        ("*filter\n:INPUT DROP [0:0]\n-A INPUT -m set --match-set friends src -j ACCEPT\nCOMMIT\n", ""),
        ("", chain("drop", table="nebula_ha_firewall")),
    ],
)
def test_other_firewall_is_reported_only_if_it_certainly_blocks_a_needed_port(saved: str, ruleset: str) -> None:
    assert error_messages("fe1", saved, ruleset) == []


RULES = st.lists(
    st.tuples(
        st.sampled_from(["", "192.0.2.0/24", "192.0.2.12/32", "198.51.100.0/24"]),
        st.booleans(),
        st.sampled_from([(), (2633, 2633), (22, 80), (4000, 5000)]),
        st.sampled_from(["accept", "drop"]),
    ),
    max_size=6,
)


@settings(max_examples=200)
@given(RULES, st.sampled_from(["accept", "drop"]), st.sampled_from(["192.0.2.12", "192.0.2.13", "198.51.100.1"]))
def test_first_matching_rule_decides_in_iptables_and_nft(rules: list[Any], policy: str, source: str) -> None:
    """Networks, negated or not, and port ranges are evaluated alike in both formats."""
    contains = {
        "": True,
        "192.0.2.0/24": source.startswith("192.0.2."),
        "192.0.2.12/32": source == "192.0.2.12",
        "198.51.100.0/24": source == "198.51.100.1",
    }
    lines, listed, decision = [], [], ""
    for network, negated, ports, action in rules:
        line, expression = "-A INPUT", []
        if network:
            address, length = network.split("/")
            prefix = {"prefix": {"addr": address, "len": int(length)}}
            line += f"{' !' * negated} -s {network}"
            expression.append(match(SOURCE, prefix, "!=" if negated else "=="))
        if ports:
            line += f" -p tcp -m tcp --dport {ports[0]}:{ports[1]}"
            expression.append(match({"payload": {"protocol": "tcp", "field": "dport"}}, {"range": list(ports)}))
        lines.append(f"{line} -j {action.upper()}")
        listed.append([*expression, {action: None}])
        matches = (not network or contains[network] != negated) and (not ports or ports[0] <= 2633 <= ports[1])
        decision = decision or (action if matches else "")
    saved = "\n".join(["*filter", f":INPUT {policy.upper()} [0:0]", *lines, "COMMIT"])
    packet = Packet(4, source, "tcp", 2633)
    for filters in (foreign_filters([saved, ""], ""), foreign_filters(["", ""], chain(policy, *listed))):
        assert any(drops(item, packet) for item in filters) == ((decision or policy) == "drop")


OWN_RULES = """
table inet filter {
    chain input {
        type filter hook input priority filter; policy drop;
        ct state established,related accept
        iif lo accept
        ip saddr 192.0.2.0/24 accept
    }
    chain forward {
        type filter hook forward priority filter; policy drop;
        iifname "wg0" accept
    }
    chain output {
        type filter hook output priority filter; policy drop;
        oif lo accept
        ip protocol { tcp, udp, icmp } ct state new,established,related accept
    }
}
"""
DOCKER = """\
*filter
:INPUT ACCEPT [0:0]
:FORWARD DROP [0:0]
:OUTPUT ACCEPT [0:0]
-A FORWARD -j DOCKER-USER
-A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A FORWARD -i docker0 ! -o docker0 -j ACCEPT
-A DOCKER-USER -j RETURN
COMMIT
"""


def lan(driver: str) -> dict[str, Any]:
    return {"lan": {"VN_MAD": [driver], "BRIDGE": ["br0"]}}


def load_rules(*findings: Any) -> list[dict[str, Any]]:
    """Return the filters of OWN_RULES from a real nft, after following the advice of the findings."""
    advice = [finding.fix.split("`")[1].replace("sudo ", "") for finding in findings]
    script = " && ".join(["nft --file -", *advice, "nft --json list ruleset"])
    ruleset = subprocess.check_output(["unshare", "--net", "sh", "-c", script], input=OWN_RULES, text=True)
    return list(foreign_filters(["", ""], ruleset, HOOKS))


def test_forward_chain_that_drops_vm_traffic_is_reported_until_the_advice_is_followed() -> None:
    filters = load_rules()
    assert check_firewalls("node1", filters, NETWORK) == []
    (finding,) = check_forwarding("node1", filters, lan("fw"))
    assert finding.sentence.startswith("node1: firewall is nftables: its chain forward drops the VMs' traffic")
    assert check_forwarding("node1", load_rules(finding), lan("fw")) == []
    assert check_forwarding("node1", filters, lan("ovswitch")) == []


def test_output_chain_that_drops_vrrp_is_reported_until_the_advice_is_followed() -> None:
    network = replace(NETWORK, parts={**PARTS, "fe2": PARTS["fe1"]})
    (finding,) = check_outbound("fe1", load_rules(), network)
    assert "it blocks outgoing traffic to other hosts on vrrp;" in finding.sentence
    assert check_outbound("fe1", load_rules(finding), network) == []
    assert check_outbound("node1", load_rules(), network) == []


def test_policy_of_docker_matters_only_without_security_groups() -> None:
    def check(saved: str, driver: str) -> list[Any]:
        return list(check_forwarding("node1", foreign_filters([saved, ""], "", HOOKS), lan(driver)))

    assert check(DOCKER, "fw") == []
    (finding,) = check(DOCKER, "bridge")
    assert finding.fix.startswith("set VN_MAD: fw for lan in one_networks, or run `sudo iptables -t filter -P FORWARD")
    assert check(DOCKER.replace("FORWARD DROP", "FORWARD ACCEPT"), "bridge") == []
    (rule,) = check(DOCKER.replace("COMMIT", "-A FORWARD -j REJECT --reject-with icmp-host-prohibited\nCOMMIT"), "fw")
    assert rule.fix.startswith("delete the DROP or REJECT rule")


def test_rules_of_libvirt_and_of_security_groups_are_no_obstacle() -> None:
    rules = (
        "-A FORWARD -o virbr0 -j REJECT\n-A FORWARD -j opennebula\n-A opennebula -j one-7-0-i\n-A one-7-0-i -j DROP\n"
    )
    filters = foreign_filters([f"*filter\n:FORWARD ACCEPT [0:0]\n{rules}COMMIT\n", ""], "", HOOKS)
    assert "one-7" not in str(filters)
    assert check_forwarding("node1", filters, lan("bridge")) == check_forwarding("node1", filters, {}) == []
