# SPDX-License-Identifier: Apache-2.0
"""Preflight's view of the variables for a node's reserve."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.reserves import EXTRA, RESERVED, warn_about_reserve
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options import check_role_variables


@pytest.mark.parametrize(
    ("values", "phrase"),
    [
        ({}, None),
        ({RESERVED: 0}, None),
        ({RESERVED: "auto", EXTRA: "4096"}, None),
        ({RESERVED: 53765}, None),
        ({RESERVED: "16384"}, "is 16384, but the node needs 53765 MiB: 26061 for its services"),
        ({RESERVED: 16384 * 1024}, "leaves none of its 262144 MiB for VMs"),
        ({EXTRA: 300000}, "leaves none"),
    ],
)
def test_reserve_is_compared_with_the_need(values, phrase):
    assert not check_role_variables("one1", values)
    found = list(warn_about_reserve("one1", 262144, {"estimate": 26061, "ceph": True}, values))
    assert [phrase in one for one in found] == ([True] if phrase else [])


@pytest.mark.parametrize(
    ("name", "value"),
    [
        *((RESERVED, value) for value in (-1, "16G", "10%", None, True)),
        (EXTRA, -1),
        *(("kvm_node_cpu_ratio", value) for value in (-1, "4:1", 400)),
    ],
)
def test_invalid_value_is_refused(name, value):
    assert [one.variable for one in check_role_variables("one1", {name: value})] == [name]
