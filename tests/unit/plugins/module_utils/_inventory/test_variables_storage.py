# SPDX-License-Identifier: Apache-2.0
"""Storage settings as people copy them from Ceph's tools, fstab or a NAS."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.unit.plugins.plugin_utils._preflight.inventories import hosts, list_errors, single_error

MON_HOST = "[v2:192.0.2.71:3300/0,v1:192.0.2.71:6789/0] [v2:192.0.2.72:3300/0,v1:192.0.2.72:6789/0]"


@pytest.mark.parametrize(
    "raw",
    [
        MON_HOST,
        f"\tmon_host = {MON_HOST}\r\n",
        MON_HOST.replace(" ", ","),
        MON_HOST.replace("/0", ""),
        MON_HOST.split(),
        [vector.strip("[]").split(",") for vector in MON_HOST.split()],
    ],
)
def test_monitor_addresses_are_accepted_as_copied_from_ceph_conf(raw):
    assert read("one_ceph_monitors", raw) == ["192.0.2.71", "192.0.2.72"]


@settings(max_examples=40)
@given(st.ip_addresses(v=4), st.integers(6790, 65535), st.sampled_from(["{}", "{}/0", "[v1:{}/0]", "v2:{}"]))
def test_custom_ceph_monitor_port_is_kept(address, port, form):
    assert read("one_ceph_monitors", form.format(f"{address}:{port}")) == [f"{address}:{port}"]


@settings(max_examples=40)
@given(st.ip_addresses(v=6), st.sampled_from(["{}", "[{}]", "[{}]:6789", "[v2:[{}]:3300/0]"]))
def test_ipv6_ceph_monitors_are_rejected(address, form):
    assert read("one_ceph_monitors", ["mon1", form.format(address)]).fault.fix == "write the DNS names of the monitors"


@pytest.mark.parametrize(("raw", "user"), [("client.one", "one"), ("[client.one]", "one"), ("clients", "clients")])
def test_client_prefix_is_stripped_from_the_ceph_user(raw, user):
    assert read("one_ceph_user", raw) == user


@pytest.mark.parametrize("space", [" ", "\\040", "\\ "])
def test_an_nfs_export_may_contain_spaces(space):
    inventory = hosts(one_datastore_source=f"192.0.2.60:/volume1/Cloud{space}Images")
    assert list_errors(inventory) == []
    assert inventory["fe1"]["one_datastore_source"] == "192.0.2.60:/volume1/Cloud Images"


@pytest.mark.parametrize(
    ("source", "fstype"),
    [("nas: /one", "nfs"), ("nas:/one /mnt nfs", "nfs"), ("nas:/a\u00a0b", "nfs"), ("s1:/a b", "glusterfs")],
)
def test_error_for_whitespace_in_a_datastore_source_mentions_the_whitespace(source, fstype):
    assert "whitespace" in single_error(hosts(one_datastore_source=source, one_datastore_fstype=fstype)).problem
