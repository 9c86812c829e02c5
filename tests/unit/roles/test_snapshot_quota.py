# SPDX-License-Identifier: Apache-2.0
"""The patch with which the transfer driver checks the quotas before a disk snapshot."""

import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

DRIVER = """
class TransferManagerDriver
    def do_transfer_action(*) = ['SUCCESS', 'ran']
end
require 'nebula_snapshot_quota'
NebulaSnapshotQuota.send(:remove_const, :PROGRAM)
NebulaSnapshotQuota::PROGRAM = ARGV.shift
puts TransferManagerDriver.new.do_transfer_action('7', ARGV).join(' ')
"""


@pytest.mark.parametrize(
    ("action", "status", "result"),
    [
        ("SNAP_CREATE ceph", 1, "FAILURE 7 12"),
        ("SNAP_CREATE_LIVE.shared ceph", 1, "FAILURE 7 12"),
        ("SNAP_CREATE_LIVE qcow2", 1, "FAILURE 7 12"),
        ("SNAP_CREATE ceph", 0, "SUCCESS ran"),
        ("SNAP_DELETE ceph", 1, "SUCCESS ran"),
        ("SNAP_REVERT ceph", 1, "SUCCESS ran"),
    ],
)
def test_quota_stops_only_a_new_disk_snapshot(tmp_path, action, status, result):
    (program := tmp_path / "check").write_text(f'#!/bin/sh\necho "$@" >&2\nexit {status}\n')
    program.chmod(0o755)
    arguments = f"{action} a:/ds/0/7/disk.12 0 7 1".split()
    command = ["ruby", f"-I{ROOT}/roles/patches/files/lib/ruby", "-e", DRIVER, program, *arguments]
    assert subprocess.check_output(command, text=True).strip() == result
