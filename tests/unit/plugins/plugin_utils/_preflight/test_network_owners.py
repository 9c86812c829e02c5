# SPDX-License-Identifier: Apache-2.0
"""Preflight compares a declaration with the network that `site` will change, not with a tenant's of the same name."""

from ansible_collections.nebula.ha.plugins.module_utils._network.vm_networks import parse_networks
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.vm_networks import check_vm_networks

NETWORK = (
    "<VNET><ID>{0}</ID><UID>{0}</UID><UNAME>{1}</UNAME><NAME>team</NAME><VN_MAD>vxlan</VN_MAD><PHYDEV>br0</PHYDEV>"
    "<VLAN_ID>10{0}</VLAN_ID><BRIDGE>onebr.10{0}</BRIDGE><TEMPLATE><GATEWAY>10.9.0.1</GATEWAY>"
    "<NEBULA_HA_OWNER>bob</NEBULA_HA_OWNER></TEMPLATE></VNET>"
)
TEAM = {"VN_MAD": ["vxlan"], "PHYDEV": ["br0"], "AR": [{"IP": "10.0.0.10", "SIZE": "5"}]}


def refuse(owners, **attributes):
    pool = "".join(NETWORK.format(*owner) for owner in owners.items())
    facts = {"networks": [one.summarize() for one in parse_networks(f"<POOL>{pool}</POOL>").values()]}
    declared = {"team": TEAM | {key: [value] for key, value in attributes.items()}}
    errors, _warnings = check_vm_networks(declared, {"a": facts}, Settings(parts={"a": ["frontends"]}))
    return " ".join(one.sentence for one in errors)


def test_tenants_namesake_neither_stops_a_network_nor_hides_a_shared_segment():
    assert not refuse({5: "alice"}, VLAN_ID="200", UPLINK="lan")
    assert "not private" in refuse({5: "alice"}, VLAN_ID="105")


def test_network_of_the_declared_owner_is_preferred():
    owners = {0: "oneadmin", 5: "alice", 6: "bob", 7: "carol"}
    assert not refuse(owners, VLAN_ID="106", UNAME="bob")
    assert not refuse(owners, VLAN_ID="100", UNAME="dave")


def test_new_owner_does_not_make_a_second_network():
    assert not refuse({6: "bob"}, VLAN_ID="106", UNAME="dave")
