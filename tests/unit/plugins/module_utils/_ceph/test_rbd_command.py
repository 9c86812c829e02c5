# SPDX-License-Identifier: Apache-2.0
"""The access to Ceph in rbd's options and QEMU's names."""

from ansible_collections.nebula.ha.plugins.module_utils._ceph.rbd_command import qemu_url, rbd_command, read_access


def test_access_has_the_form_that_existing_snapshots_store():
    access = read_access({"CEPH_CONF": "/c", "CEPH_KEY": "/k", "CEPH_USER": "one"}.get)
    assert access == ["--id=one", "--keyfile=/k", "--conf=/c"]
    assert qemu_url(access, "pool/disk") == "rbd:pool/disk:id=one:keyfile=/k:conf=/c"


def test_empty_and_missing_attributes_leave_the_defaults():
    access = read_access({"TEMPLATE/CEPH_USER": "one", "TEMPLATE/CEPH_KEY": ""}.get, "TEMPLATE/")
    assert rbd_command(access, "ls") == ["rbd", "--id=one", "ls"]
