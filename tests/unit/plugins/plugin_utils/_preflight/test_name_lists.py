# SPDX-License-Identifier: Apache-2.0
"""Preflight rejects lists that would break apt's or AppArmor's configuration."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options import check_role_variables


@pytest.mark.parametrize(
    ("name", "valid", "invalid"),
    [
        ("kvm_node_storage_paths", ["/mnt/fast ssd/"], [["mnt/ssd"], ["/"], ["/mnt/{a"], "/mnt/ssd", None]),
        ("update_policy_packages", ["mysql-common"], [['"haproxy";'], ["*sql"], [""], "haproxy"]),
        ("update_policy_services", ["ceph-osd@"], [["'haproxy'"], ["haproxy\n"], [None]]),
    ],
)
def test_invalid_path_package_and_service_lists_are_rejected(name, valid, invalid):
    assert check_role_variables("node1", {name: valid}) == check_role_variables("node1", {name: []}) == []
    for value in invalid:
        assert [finding.variable for finding in check_role_variables("node1", {name: value})] == [name], value
