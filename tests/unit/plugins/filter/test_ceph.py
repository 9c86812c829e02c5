# SPDX-License-Identifier: Apache-2.0
"""The filters that describe the cloud's own Ceph, and the settings that it implies."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_fsid, derive_key
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import IMPLIED
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.ceph_keyring import ceph_keyring
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.ceph_layout import ceph_layout
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.node_services import node_services
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS
from jinja2 import Environment

NAMES = ["one1", "one2", "one3", "one4"]


def build_context(groups: dict[str, list[str]] | None = None, **given: Any) -> Any:
    common = {**dict.fromkeys(SETTINGS, ""), "one_subnet": "192.0.2.0/24", "one_ceph_secret": "secret", **given}
    hostvars = {
        name: {**common, "ansible_host": f"192.0.2.{number}", "one_ceph_disks": "sdb sdc"}
        for number, name in enumerate([*NAMES, "node"], 11)
    }
    groups = {"ceph_hosts": NAMES, "frontends": NAMES[:3], "nodes": ["node"]} if groups is None else groups
    return Environment(autoescape=True).from_string("").new_context({**common, "groups": groups, "hostvars": hostvars})


def test_ceph_keyring_contains_the_key_derived_from_the_secret() -> None:
    assert ceph_keyring("client.admin", "secret") == f"[client.admin]\n\tkey = {derive_key('secret', 'client.admin')}\n"


def test_ceph_layout_is_derived_from_the_inventory() -> None:
    layout = ceph_layout(build_context(), "one1")
    assert (layout["fsid"], layout["subnet"]) == (derive_fsid("secret"), "192.0.2.0/24")
    assert layout["monitors"] == {"one1": "192.0.2.11", "one2": "192.0.2.12", "one3": "192.0.2.13"}
    assert {"6789", "6800:7300", "32768:65536"} <= set(layout["reserved_ports"].split(","))


@pytest.mark.parametrize(("name", "reserved"), [("one1", 1024 + 1536 + 3072 + 2400), ("one4", 3424), ("node", 1024)])
def test_each_host_reserves_memory_for_the_daemons_that_it_runs(name: str, reserved: int) -> None:
    assert ceph_layout(build_context(one_ceph_osd_memory_mb="1000"), name)["reserved_memory_mb"] == reserved


def test_node_of_a_cloud_without_ceph_needs_memory_for_its_other_services() -> None:
    variables = build_context(groups={"frontends": ["one1"], "nodes": ["one1"]})
    assert node_services(variables, "one1") == {"estimate": 1024 + 1536, "ceph": False}


def test_next_host_replaces_a_removed_host_as_ceph_monitor_on_its_storage_address() -> None:
    variables = build_context(one_leaving=["one2"], one_storage_subnet="10.0.0.0/24")
    layout, addresses = ceph_layout(variables, "one1"), ["10.0.0.11", "10.0.0.13", "10.0.0.14"]
    assert (layout["subnet"], list(layout["monitors"].values())) == ("10.0.0.0/24", addresses)
    assert setting(variables, "one_ceph_monitors") == addresses


def test_datastore_settings_are_derived_from_the_managed_ceph_cluster() -> None:
    found = [setting(build_context(one_ceph_user="client.cloud"), name) for name in IMPLIED[1:]]
    assert found == [derive_key("secret", "client.cloud"), "default", "CephFS", "fuse.ceph-fuse"]
    with_nfs = build_context(one_datastore_source="nas:/one")
    assert [setting(with_nfs, name) for name in IMPLIED[2:]] == ["ceph", "nas:/one", "nfs"]


@pytest.mark.parametrize("name", IMPLIED[1:])
def test_storage_settings_without_addresses_do_not_read_other_hosts(name: str) -> None:
    context = build_context()
    context["hostvars"].clear()
    assert setting(context, name) == setting(build_context(), name)


@pytest.mark.parametrize("groups", [{}, {"ceph_hosts": []}])
def test_cloud_without_ceph_hosts_keeps_its_declared_storage_settings(groups: dict[str, list[str]]) -> None:
    variables = build_context(groups, one_ceph_monitors="192.0.2.71", one_ceph_key="given")
    assert [setting(variables, name) for name in IMPLIED] == [["192.0.2.71"], "given", "", "", "nfs"]
    assert ceph_layout(variables, "one1") == {}
