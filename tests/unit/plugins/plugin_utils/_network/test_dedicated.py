# SPDX-License-Identifier: Apache-2.0
"""Addresses on the dedicated networks, and the firewall rules for them."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST
from ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated import address_on, subnet_of
from ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall import rules

HOST = {"ansible_host": "192.0.2.140", "one_subnet": "192.0.2.128/25"}


@pytest.mark.parametrize(
    ("variables", "address"),
    [
        ({}, "192.0.2.140"),
        ({"one_storage_address": "10.0.0.5"}, "192.0.2.140"),
        ({"one_migration_subnet": "10.0.0.0/24"}, "192.0.2.140"),
        ({"one_storage_subnet": " 10.0.0.0/24 "}, "10.0.0.12"),
        ({"one_storage_subnet": "10.0.0.0/24", "one_storage_address": "10.0.0.5"}, "10.0.0.5"),
        ({"one_storage_subnet": "10.0.0.0/29"}, "192.0.2.140"),
        ({"one_storage_subnet": "storage"}, "192.0.2.140"),
    ],
)
def test_address_on_a_dedicated_network_defaults_to_the_host_part_of_the_main_address(
    variables: dict[str, str], address: str
) -> None:
    assert address_on("storage", "node1", {**HOST, **variables}) == address


def test_dedicated_network_without_its_own_subnet_uses_the_clouds_main_subnet() -> None:
    variables = {**HOST, "one_storage_subnet": "10.0.0.0/24"}
    assert [subnet_of(name, variables) for name in ("storage", "migration")] == ["10.0.0.0/24", "192.0.2.128/25"]


def test_address_on_a_dedicated_network_is_admitted_only_to_that_networks_ports() -> None:
    groups = {"frontends": ["b"], "nodes": ["a", "b"], "ceph_hosts": ["a", "b"]}
    main, storage, migration = ({"a": f"{net}.1", "b": f"{net}.2"} for net in ("192.0.2", "10.0.0", "10.0.1"))
    found = rules(NEWEST.ports, "a", groups, main, {}, dedicated={"storage": storage, "migration": migration})
    sources = {rule["ports"]: rule["ip"] for rule in found}
    assert sources["3300"] == ("10.0.0.2", "192.0.2.2")
    assert sources["49152-49215"] == ("10.0.1.2", "192.0.2.2")
    assert sources["2641"] == ("192.0.2.2",)
