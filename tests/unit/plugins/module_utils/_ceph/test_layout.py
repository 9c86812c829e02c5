# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import (
    IMPLIED,
    imply_settings,
    reserve_memory,
    select_monitors,
)


@pytest.mark.parametrize(("hosts", "monitors"), [("", ""), ("cba", "cba"), ("abcd", "abc"), ("abcdef", "abcde")])
def test_first_three_or_five_hosts_run_ceph_monitors(hosts: str, monitors: str) -> None:
    assert select_monitors(list(hosts)) == list(monitors)


def test_managed_ceph_cluster_provides_all_storage_by_default() -> None:
    found = imply_settings({}, ["192.0.2.11"])
    assert [found[name] for name in IMPLIED] == [["192.0.2.11"], "", "default", "CephFS", "fuse.ceph-fuse"]


@pytest.mark.parametrize(("given", "datastore"), [("", "ceph"), ("fast", "fast")])
def test_declared_shared_storage_is_not_replaced_by_cephfs(given: str, datastore: str) -> None:
    found = imply_settings({"one_datastore_source": "nas:/one", "one_ceph_datastore": given}, [])
    assert found == {"one_ceph_monitors": [], "one_ceph_key": "", "one_ceph_datastore": datastore}


def test_hosts_reserved_memory_is_the_sum_over_its_services() -> None:
    assert reserve_memory(["nodes"], False, 0, 4096) == 1024
    assert reserve_memory(["nodes", "frontends", "caches"], True, 2, 1000) == 1024 + 1536 + 128 + 3072 + 2400
