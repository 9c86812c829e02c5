# SPDX-License-Identifier: Apache-2.0
"""A node in a private network namespace."""

import ctypes
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_filter import cli
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter

from .node import CLONE_NEWNET, Node


@pytest.fixture
def node(tmp_path, monkeypatch):
    if os.geteuid() != 0 or not all(map(shutil.which, ("nft", "ip", "iptables"))) or not Path("/dev/net/tun").exists():
        pytest.skip("needs root, nftables, iptables, iproute2 and tap devices")
    monkeypatch.setattr(cli, "ZONE", tmp_path / "zone")
    (tmp_path / "enabled").symlink_to("unit")
    (tmp_path / "mounts").write_text(
        "nas:/one /var/lib/one/datastores nfs4 rw,clientaddr=192.0.2.11,addr=192.0.2.61 0 0"
    )
    monkeypatch.setattr(vm_filter, "CONFIG", tmp_path / "config")
    monkeypatch.setattr(cli, "MOUNTS", tmp_path / "mounts")
    monkeypatch.setattr(vm_filter, "STATE", tmp_path / "state")
    monkeypatch.setattr(vm_filter, "ENABLED", tmp_path / "enabled")
    libc = ctypes.CDLL(None)
    with Path("/proc/thread-self/ns/net").open("rb") as original:
        if libc.unshare(CLONE_NEWNET):
            pytest.skip("needs the privilege to create a network namespace")
        try:
            if subprocess.run(["nft", "add", "table", "bridge", "probe"], check=False).returncode:
                pytest.skip("needs a kernel with nftables' bridge family")
            monkeypatch.setattr(vm_filter, "DEVICES", Path("/proc/thread-self/net/dev"))
            created = Node(monkeypatch)
            yield created
            for descriptor in created.taps.values():
                os.close(descriptor)
        finally:
            assert libc.setns(original.fileno(), CLONE_NEWNET) == 0
