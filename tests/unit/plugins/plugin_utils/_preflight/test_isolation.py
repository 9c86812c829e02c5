# SPDX-License-Identifier: Apache-2.0
"""Preflight's advice on the isolation of VMs."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import build_cloud
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.isolation import warn_about_isolation
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read


def list_warnings(**typed):
    values = {name: read(name, value) for name, value in typed.items()}
    return warn_about_isolation(build_cloud({"frontends": ["one1"], "nodes": ["one1"]}, {"one1": values})[0])


@pytest.mark.parametrize(
    ("network", "nic", "phrases"),
    [
        ({"VN_MAD": "fw", "SECURITY_GROUPS": ["web"]}, {"SECURITY_GROUPS": "ssh"}, []),
        ({"VN_MAD": "bridge"}, {}, []),
        ({"VN_MAD": "bridge", "SECURITY_GROUPS": "web"}, {}, ["ignores security groups"]),
        ({"VN_MAD": "fw", "SECURITY_GROUPS": [0, "web"]}, {}, ["admits everything"]),
        ({"VN_MAD": "fw"}, {"SECURITY_GROUPS": "web"}, ["admits everything"]),
    ],
)
def test_security_groups_that_restrict_nothing_are_reported(network, nic, phrases):
    templates = {"small": {"NIC": {"NETWORK": "lan", **nic}}}
    warnings = list_warnings(one_vm_isolation=True, one_networks={"lan": network}, one_templates=templates)
    assert len(warnings) == len(phrases) and all(map(str.__contains__, warnings, phrases))


@pytest.mark.parametrize(
    ("isolation", "driver", "mode", "count"),
    [("", "fw", True, 0), (False, "fw", "on", 1), (False, "fw", "site", 0), (True, "ovswitch", True, 1)],
)
def test_dhcp_that_nothing_would_serve_is_reported(isolation, driver, mode, count):
    networks = {"lan": {"VN_MAD": driver, "DHCP": mode}}
    assert len(list_warnings(one_vm_isolation=isolation, one_networks=networks)) == count


def test_prometheus_address_with_a_prefix_length_is_reported_but_accepted():
    (warning,) = list_warnings(one_vm_isolation=True, one_prometheus_servers=["192.0.2.200/24", "198.51.100.0/24"])
    assert warning.endswith("admits all of 192.0.2.0/24: write 192.0.2.200")
