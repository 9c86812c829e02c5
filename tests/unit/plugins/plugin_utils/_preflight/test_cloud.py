# SPDX-License-Identifier: Apache-2.0
"""Preflight's errors and warnings for inconsistent cloud layouts."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.cloud import find_intended_group
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import (
    check_inventory,
    collect_inventory_warnings,
)

from .inventories import CA, NAMES, check_cloud, full_groups, hosts

COMPACT = {
    "frontends": NAMES,
    "one_web_hosts": NAMES,
    "caches": NAMES,
    "balancers": NAMES[:2],
    "nodes": ("node1", "node2"),
}


def error_messages(groups: dict[str, Any], **common: Any) -> list[str]:
    return [finding.sentence for finding in check_cloud(groups, **common)]


@pytest.mark.parametrize(
    "groups", [full_groups(), COMPACT, {"frontends": NAMES}], ids=["separate hosts", "compact", "front-ends"]
)
def test_valid_cloud_layouts_pass_preflight(groups: dict[str, Any]) -> None:
    assert error_messages(groups, one_virtual_ip="192.0.2.100" if "balancers" in groups else "") == []


@pytest.mark.parametrize(
    ("name", "suggestion"),
    [
        ("node", "nodes"),
        ("Nodes", "nodes"),
        ("balancer", "balancers"),
        ("front_ends", "frontends"),
        ("front-end", "frontends"),
        ("one-web-host", "one_web_hosts"),
        ("cache", "caches"),
        ("nodes", ""),
        ("databases", ""),
        ("webnodes", ""),
        ("storage", ""),
        ("lab", ""),
    ],
)
def test_misspelt_group_names_are_recognized(name: str, suggestion: str) -> None:
    assert find_intended_group(name) == suggestion


def test_misspelt_group_is_reported_with_the_right_name() -> None:
    groups = full_groups()
    groups["node"] = groups.pop("nodes")
    (message,) = error_messages(groups)
    assert message.startswith("group node is node1, node2:") and "rename it to nodes" in message


def test_misspelt_frontends_group_is_reported_as_misspelt_and_as_missing() -> None:
    found = check_inventory({"frontend": NAMES}, {})
    assert [finding.variable for finding in found] == ["group frontend", "group frontends"]


def test_group_named_like_a_misspelling_is_accepted_if_its_hosts_are_in_the_right_group() -> None:
    assert error_messages({**full_groups(), "node": ("node1",), "cache": ()}) == []


def test_names_addresses_and_variables_of_nodes_are_validated() -> None:
    hostvars = hosts((*NAMES, "node_1", "node2"), **CA)
    hostvars["node2"]["one_address"] = hostvars["fe1"]["one_address"]
    hostvars["node_1"]["one_rpc_port"] = 2634
    found = check_inventory({"frontends": NAMES, "nodes": ("node_1", "node2")}, hostvars)
    assert [(finding.variable, finding.host) for finding in found] == [
        ("inventory_hostname", "node_1"),
        ("one_rpc_port", "node_1"),
        ("one_address", "node2"),
    ]


@pytest.mark.parametrize(
    ("address", "phrase"),
    [
        ("192.0.2.300", "not an IP address"),
        ("cloud.example.org", "not an IP address"),
        ("192.0.2.100/24", "not an IP address"),
        ("192.0.3.100", "outside one_subnet"),
        ("192.0.2.255", "the broadcast address"),
        ("192.0.2.0", "the network address"),
        ("192.0.2.11", "the address of fe1"),
        ("127.0.0.1", "other hosts cannot reach"),
        ("", "lb1 and lb2 are load balancers"),
    ],
)
def test_invalid_vip_is_rejected(address: str, phrase: str) -> None:
    (finding,) = check_cloud(full_groups(), one_virtual_ip=address)
    assert finding.variable == "one_virtual_ip" and phrase in finding.problem


def test_vip_without_balancers_is_rejected() -> None:
    (message,) = error_messages(full_groups(balancers=()))
    assert "one_virtual_ip is '192.0.2.100': there is no load balancer" in message


def test_three_balancers_are_rejected() -> None:
    (finding,) = check_cloud(full_groups(balancers=("lb1", "lb2", "lb3")))
    assert finding.variable == "group balancers" and "lb3" in finding.value


def test_single_balancer_needs_no_vip() -> None:
    assert error_messages(full_groups(balancers=("lb1",)), one_virtual_ip="") == []


def test_balancer_that_is_being_removed_is_not_counted() -> None:
    assert error_messages(full_groups(), one_leaving=["lb2"], one_virtual_ip="") == []
    assert error_messages(full_groups(balancers=("lb1", "lb2", "lb3")), one_leaving=["lb3"]) == []


@pytest.mark.parametrize(
    ("leaving", "phrase"),
    [(["node9"], "node9"), ("node8", "node8"), (["node1", "node8", "node9"], "node8, node9")],
)
def test_unknown_names_in_the_list_of_hosts_to_remove_are_rejected(leaving: Any, phrase: str) -> None:
    (message,) = error_messages(full_groups(), one_leaving=leaving)
    assert "one_leaving" in message and phrase in message


def test_web_hosts_require_a_cache() -> None:
    (finding,) = check_cloud(full_groups(caches=()))
    assert finding.variable == "group caches" and "web1, web2" in finding.problem
    (left,) = check_cloud(full_groups(caches=("cache1",)), one_leaving=["cache1"])
    assert left.variable == "group caches"
    assert error_messages(full_groups(caches=(), one_web_hosts=())) == []


def test_port_conflict_is_reported_once_for_all_hosts() -> None:
    (finding,) = check_cloud(COMPACT, one_sunstone_port=11211)
    assert finding.variable == "port 11211" and finding.host == "fe1, fe2, fe3"
    assert "memcached (role memcached) and Sunstone (role sunstone)" in finding.problem
    assert "one_memcached_port or one_sunstone_port" in finding.fix


def test_balancer_on_a_front_end_needs_a_vip_or_other_ports() -> None:
    one_balancer = {**COMPACT, "balancers": NAMES[:1]}
    finding, flow, gate = check_cloud(one_balancer, one_virtual_ip="")
    assert finding.sentence == (
        "fe1: port 2633: oned (role frontend) and HAProxy (role balancer) both use it on 192.0.2.11; set one_api_port "
        "to another port, or give the load balancer a virtual IP with one_virtual_ip, or run "
        "the services on different hosts."
    )
    assert (flow.variable, gate.variable) == ("port 2474", "port 5030")
    assert (
        error_messages(one_balancer, one_virtual_ip="", one_api_port=2635, one_flow_port=2475, one_gate_port=5031) == []
    )


def test_port_conflict_does_not_suggest_a_vip_that_is_already_set() -> None:
    (finding,) = check_cloud(full_groups(), one_web_port=80)
    assert finding.variable == "port 80" and finding.host == "lb1, lb2"
    assert "one_web_port" in finding.fix and "one_virtual_ip" not in finding.fix


def test_port_above_65535_is_rejected() -> None:
    (finding,) = check_cloud(full_groups(), one_web_port=65536)
    assert finding.variable == "one_web_port"


@pytest.mark.parametrize(
    ("variables", "variable"),
    [
        ({"one_datastore_source": "/dev/sdb1"}, "one_datastore_source"),
        ({"one_datastore_source": "storage:/one /two"}, "one_datastore_source"),
        ({"one_datastore_source": "storage", "one_datastore_fstype": "glusterfs"}, "one_datastore_source"),
        ({"one_datastore_source": ["a"]}, "one_datastore_source"),
        ({"one_datastore_source": "nfs://storage/one"}, "one_datastore_source"),
        ({"one_datastore_source": "s:/one", "one_datastore_fstype": "gluster"}, "one_datastore_fstype"),
        ({"one_datastore_source": "s:/one", "one_datastore_fstype": "cephfs"}, "one_datastore_fstype"),
        ({"one_datastore_source": "s:/one", "one_datastore_fstype": "NFS share"}, "one_datastore_fstype"),
        ({"one_datastore_source": "s:/one", "one_datastore_options": "vers=4.2, soft"}, "one_datastore_options"),
        ({"one_datastore_source": "s:/one", "one_datastore_options": "vers=4.2,soft"}, "one_datastore_options"),
        ({"one_datastore_source": "s:/one", "one_datastore_options": "ro"}, "one_datastore_options"),
        ({"one_datastore_source": "s:/one", "one_datastore_options": "x-systemd.automount"}, "one_datastore_options"),
    ],
)
def test_invalid_shared_storage_settings_are_rejected(variables: dict[str, Any], variable: str) -> None:
    assert [finding.variable for finding in check_cloud(full_groups(), **variables)] == [variable]


@pytest.mark.parametrize("option", ["nolock", "local_lock=posix", "local_lock=all", "nobrl", "localflocks"])
def test_mount_option_that_keeps_locks_on_one_host_is_rejected(option: str) -> None:
    (finding,) = check_cloud(full_groups(), one_datastore_source="s:/one", one_datastore_options=f"vers=4.2,{option}")
    assert "two nodes could write to one disk" in finding.problem and finding.fix == f"remove {option}"


@pytest.mark.parametrize("option", ["lock", "local_lock=none", "local_lock=flock"])
def test_mount_option_that_shares_locks_is_accepted(option: str) -> None:
    assert check_cloud(full_groups(), one_datastore_source="s:/one", one_datastore_options=f"vers=4.2,{option}") == []


@pytest.mark.parametrize(
    "variables",
    [
        {"one_datastore_source": "192.0.2.50:/export/one", "one_datastore_options": "vers=4.2,timeo=50"},
        {"one_datastore_source": "s1:/one", "one_datastore_fstype": "glusterfs"},
        {"one_datastore_source": "s1,s2:/one", "one_datastore_fstype": "glusterfs"},
        {"one_datastore_source": "[2001:db8::1]:/one"},
        {"one_datastore_source": "10.0.0.1:6789:/", "one_datastore_fstype": "ceph"},
        {"one_datastore_source": "/dev/drbd0", "one_datastore_fstype": "gfs2"},
    ],
)
def test_valid_shared_storage_settings_pass(variables: dict[str, Any]) -> None:
    assert error_messages(full_groups(), **variables) == []


CEPH = {
    "one_ceph_monitors": ["192.0.2.71"],
    "one_ceph_key": "AQBnDbFkAAAAABAA0000000000000000000000==",
    "one_datastore_source": "s:/one",
}


def test_valid_external_ceph_settings_pass() -> None:
    assert error_messages(full_groups(), **CEPH) == []


@pytest.mark.parametrize(
    ("changed", "variable", "phrase"),
    [
        ({"one_ceph_key": ""}, "one_ceph_key", "it is not set; store the output of `ceph auth print-key client.cloud`"),
        ({"one_ceph_key": "secret"}, "one_ceph_key", "it is not a valid Ceph key"),
        ({"one_ceph_pool": "one two"}, "one_ceph_pool", "'one two': it is not a valid Ceph name"),
        ({"one_datastore_source": ""}, "one_datastore_source", "their other files need shared storage"),
    ],
)
def test_invalid_external_ceph_settings_are_rejected(changed: dict[str, Any], variable: str, phrase: str) -> None:
    (finding,) = check_cloud(full_groups(), **{**CEPH, "one_ceph_user": "cloud", **changed})
    assert (finding.variable, phrase in finding.sentence, "secret" in finding.sentence) == (variable, True, False)


def list_warnings(groups: dict[str, Any], **common: Any) -> list[str]:
    names = tuple(dict.fromkeys(name for members in groups.values() for name in members))
    hostvars = hosts(names, **{"one_datastore_source": "s:/one", **common})
    for values in hostvars.values():
        values["one_address"] = str(values["one_address"]).replace("192.0.2.", common.get("network", "10.0.0."))
    found: list[str] = collect_inventory_warnings(groups, hostvars)
    return found


def test_redundant_cloud_gets_no_warning() -> None:
    assert list_warnings(full_groups()) == []
    assert list_warnings(COMPACT) == []
    assert list_warnings({"frontends": NAMES}, one_datastore_source="") == []


@pytest.mark.parametrize(
    ("changed", "variables", "phrase"),
    [
        ({}, {"one_datastore_source": ""}, "one_datastore_source"),
        ({"balancers": ("lb1",)}, {}, "while lb1 is down, the web interface"),
        ({"caches": ("cache1",)}, {}, "while cache1 is down, users cannot stay logged in"),
        ({"balancers": ()}, {}, "unencrypted"),
    ],
)
def test_layout_without_redundancy_or_tls_gets_a_warning(changed: Any, variables: dict[str, Any], phrase: str) -> None:
    (warning,) = list_warnings(full_groups(**changed), **variables)
    assert phrase in warning


def test_public_addresses_get_no_sunstone_warning_before_the_release_is_known() -> None:
    assert list_warnings(full_groups(), network="192.0.2.") == []
