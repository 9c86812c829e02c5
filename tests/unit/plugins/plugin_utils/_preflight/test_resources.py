# SPDX-License-Identifier: Apache-2.0
"""Parsing and validation of declared resources, before any host is changed."""

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.resources import check_networks
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

from tests.unit.plugins.action.test_preflight import INVENTORY, SECRETS, Play, three_frontends


def declare(raw, variable="one_networks"):
    return read(variable, yaml.safe_load(f"x: {{{raw}}}"))


@pytest.mark.parametrize(
    ("raw", "normalized"),
    [
        ("memory: 1.5 GiB, DISK: {SIZE: 20g}", {"MEMORY": ["1536"], "DISK": [{"SIZE": "20480"}]}),
        ("NIC: {NETWORK_MASK: /26, DNS: 'a, b'}", {"NIC": [{"NETWORK_MASK": "255.255.255.192", "DNS": "a b"}]}),
        (
            "CONTEXT: {SSH_PUBLIC_KEY: [ssh-rsa A, ssh-rsa B]}",
            {"CONTEXT": [{"SSH_PUBLIC_KEY": "ssh-rsa A\nssh-rsa B"}]},
        ),
        ("CONTEXT: {MEMORY: 4G, DNS: '$NETWORK[DNS, X]'}", {"CONTEXT": [{"MEMORY": "4G", "DNS": "$NETWORK[DNS, X]"}]}),
        ("PERMISSIONS: 644, NAME: x", {"PERMISSIONS": ["644"]}),
        ("PERMISSIONS: 444", {"PERMISSIONS": ["444"]}),
    ],
)
def test_resource_values_are_normalized_idempotently(raw, normalized):
    assert declare(raw, "one_templates") == read("one_templates", {"x": normalized}) == {"x": normalized}


def test_network_declared_with_managed_false_is_skipped():
    assert declare("managed: false, template: {VN_MAD: vxlan}") == declare("managed: false") == {}


@pytest.mark.parametrize(
    ("raw", "phrase"),
    [
        ("VN_MAD: vxlan, PHYDEV: eth1", "set VLAN_ID, or AUTOMATIC_VLAN_ID"),
        ("VN_MAD: vxlan, PHYDEV: eth1, AUTOMATIC_VLAN_ID: no", "x has no VLAN_ID"),
        ("VN_MAD: 802.1Q, PHYDEV: '', VLAN_ID: 20", "x has no PHYDEV"),
        ("VN_MAD: 802.1Q, PHYDEV: eth1, VLAN_ID: 4095", "up to 4094"),
        ("VN_MAD: Open vSwitch", "choose one of dummy, bridge"),
        ("VN_MAD: dummy", "x has no BRIDGE"),
        ("AR: {TYPE: ETHER, MAC: 52:54:00:10:20:00, SIZE: 40}", "number 41135077200; put the value in quotes"),
        ("PCI: {CLASS: 0300}", "PCI/CLASS of x was read by YAML as the number 192"),
        ("PERMISSIONS: 0644", "in quotes, such as '644'"),
        ("NETWORK_MASK: 33", "not an IPv4 netmask"),
        ("MEMORY: '4.096'", "not a whole number of MiB"),
        ("CPU: '0,5'", "such as 2 or 0.5"),
        ("GATEWAY: [192.0.2.1, 192.0.2.2]", "oned reads only one"),
        ("AR: {IP: 192.0.2.1, SIZE: 4}", "no valid TYPE"),
        ("AR: {TYPE: IP4, IP: 192.0.2.0/24, SIZE: 4}", "without a prefix length"),
        ("AR: {TYPE: IP4}", "set IP and SIZE"),
        ("AR: [{TYPE: IP4, IP: 192.0.2.1, SIZE: 4}, {TYPE: IP4, IP: 192.0.2.4, SIZE: 4}]", "1 and 2 of x overlap"),
        ("CONTEXT: {START_SCRIPT: '[[ a ]]>b'}", "START_SCRIPT_BASE64"),
        ("NAME: y", "remove NAME"),
        ("mtu: 1500, MTU: 9000", "MTU twice"),
    ],
)
def test_invalid_resource_gives_one_error_with_its_fix(raw, phrase):
    message = declare(raw).fault.sentence
    assert phrase in message and "\n" not in message


@pytest.mark.parametrize("context", ["PASSWORD: hidden, A: [1]", "PASSWORD:hidden", "PASSWORD: [hidden]"])
def test_error_in_a_templates_context_hides_the_password(context):
    assert "hidden" not in str(declare(f"CONTEXT: {{{context}}}", "one_templates").fault.as_dict()).lower()


def test_preflight_reports_all_errors_and_no_password(tmp_path):
    play, hosts = Play(tmp_path), three_frontends(one_templates={"small": {"CONTEXT": {"PASSWORD": "guest-word-1"}}})
    hosts["fe2"]["one_templates"] = {"small": {"CONTEXT": {"PASSWORD": "guest-word-2"}}}
    play.inventory(hosts, one_subnet="192.0.2.0/24", one_networks={"a": {"VN_MAD": "vxlan"}, "b/24": {}}, **SECRETS)
    _code, text, found = play.run("localhost", INVENTORY)
    for phrase in ("a has no PHYDEV", "a has no VLAN_ID", "the name 'b/24'", "one_templates"):
        assert phrase in found["localhost"]["msg"]
    assert "guest-word" not in text


OWN, NONE = {"addresses": ["192.0.2.21"]}, {"addresses": []}
PLAIN = {"eth0": OWN, "eth1": NONE}
BRIDGED = {"br0": OWN, "eth0": {**NONE, "master": "br0"}}
BONDED = {"bond0.20": {**OWN, "parent": "bond0"}, "bond0": NONE, "eth0": {**NONE, "master": "bond0"}}


def check(raw, group, **facts):
    return check_networks(declare(raw), {"host": facts}, {"host": "192.0.2.21"}, {"host": [group]})


@pytest.mark.parametrize(
    ("interfaces", "raw", "refused"),
    [
        (PLAIN, "VN_MAD: bridge, PHYDEV: eth0, BRIDGE: br0", True),
        (PLAIN, "VN_MAD: ovswitch, AR: {TYPE: ETHER, SIZE: 1, PHYDEV: eth0}", True),
        (PLAIN, "VN_MAD: bridge, PHYDEV: eth1", False),
        (PLAIN, "VN_MAD: vxlan, PHYDEV: eth0, VLAN_ID: 20", False),
        (BRIDGED, "VN_MAD: fw, PHYDEV: eth0, BRIDGE: br0", False),
        (BRIDGED, "VN_MAD: fw, PHYDEV: eth0, BRIDGE: br1", True),
        (BONDED, "VN_MAD: bridge, PHYDEV: eth0", True),
        (BONDED, "VN_MAD: 802.1Q, PHYDEV: bond0, VLAN_ID: 20", True),
        (BONDED, "VN_MAD: 802.1Q, PHYDEV: bond0, VLAN_ID: 21", False),
    ],
)
def test_network_that_would_disconnect_a_node_is_refused(interfaces, raw, refused):
    findings = check(raw, "nodes", interfaces=interfaces)
    assert ["create the bridge first" in finding.fix for finding in findings] == ([True] if refused else [])
    assert not check(raw, "frontends", interfaces=interfaces)


def test_network_may_omit_vn_mad_only_in_a_deployed_cloud():
    assert "no VN_MAD" in check("MTU: 9000", "frontends", database={"populated": False})[0].problem
    assert not check("MTU: 9000", "frontends", database={"populated": True})


def test_preflight_checks_networks_against_the_nodes(tmp_path):
    networks = {"guests": {"VN_MAD": "bridge", "PHYDEV": "eth0", "BRIDGE": "br0"}}
    inventory = {"all": {"vars": {"one_networks": networks}}, "nodes": {"hosts": {"n": {"one_address": "192.0.2.21"}}}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    task = {"nebula.ha.preflight_machines": {"found": {"n": {"facts": {"interfaces": PLAIN}}}}}
    _code, text, _found = Play(tmp_path).run("localhost", task)
    assert "n: one_networks: guests has PHYDEV eth0" in text


@pytest.mark.parametrize("network", ["storage", "migration"])
def test_network_that_would_take_over_a_storage_or_migration_vlan_is_refused(tmp_path, network):
    networks = {f"v{vlan}": {"VN_MAD": "802.1Q", "PHYDEV": "eth0", "VLAN_ID": vlan} for vlan in (20, 30)}
    given = {"one_networks": networks, "one_subnet": "192.0.2.0/24", f"one_{network}_subnet": "198.51.100.0/24"}
    inventory = {"all": {"vars": given}, "nodes": {"hosts": {"n": {"one_address": "192.0.2.21"}}}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    interfaces = {**PLAIN, "eth0.20": {"addresses": ["198.51.100.21"], "parent": "eth0"}}
    task = {"nebula.ha.preflight_machines": {"found": {"n": {"facts": {"interfaces": interfaces}}}}}
    _code, text, _found = Play(tmp_path).run("localhost", task)
    assert f"v20 has PHYDEV eth0, and eth0.20 carries the node's {network} address 198.51.100.21" in text
    assert "v30 has" not in text
