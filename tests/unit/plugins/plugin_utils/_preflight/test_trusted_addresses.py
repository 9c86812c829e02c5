# SPDX-License-Identifier: Apache-2.0
"""Trusted addresses against the declared networks and the zone's."""

from dataclasses import asdict

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_networks import parse_networks
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.trusted_addresses import RIGHTS
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.vm_networks import check_vm_networks
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

from tests.support.gateway.zone import to_pool

RANGES = [
    {"TYPE": "IP4_6", "IP": "192.0.2.100", "SIZE": 50, "GLOBAL_PREFIX": "2001:db8:1::"},
    {"TYPE": "IP6_STATIC", "IP6": "2001:db8:2::10", "PREFIX_LENGTH": 64, "SIZE": 16},
]
# An address on hold, a VM's and a virtual router's.
LEASES = f"0 {2**36 + 2**32 - 1} 1 {2**36 + 7} 2 {2**50 + 3}"
INSIDE = ["192.0.2.100", "192.0.2.149", "192.0.2.148/30", "192.0.2.0/24", "2001:db8:1::5:6", "2001:db8:2::1f"]
OUTSIDE = ["192.0.2.99", "192.0.2.150", "192.0.2.200/29", "2001:db8:2::20", "2001:db8:3::/64", "::192.0.2.100", "a"]


def list_named(variable, sources, declared=None, stored=()):
    trusted = {variable: {"billing": sources} if variable == "one_server_accounts" else sources}
    facts = {"a": {"networks": [asdict(one) for one in parse_networks(to_pool("VNET", list(stored))).values()]}}
    settings = Settings(parts={"a": ["frontends"]}, trusted=trusted)
    _errors, warnings = check_vm_networks(read("one_networks", declared or {}), facts, settings)
    return [one.split()[3].removesuffix(",") for one in warnings if variable in one and RIGHTS[variable] in one]


@pytest.mark.parametrize("variable", RIGHTS)
def test_every_trusted_address_in_a_declared_range_is_named(variable):
    declared = {"lan": {"VN_MAD": "fw", "BRIDGE": "br0", "AR": RANGES}}
    assert list_named(variable, [*INSIDE, *OUTSIDE], declared) == INSIDE


def test_undeclared_network_counts_except_for_its_addresses_on_hold():
    network = {"ID": 4, "UID": 5, "NAME": "team", "AR_POOL": {"AR": {**RANGES[0], "ALLOCATED": LEASES}}}
    sources = [f"192.0.2.{last}" for last in range(100, 104)]
    assert list_named("one_server_accounts", sources, stored=[network]) == sources[1:]
