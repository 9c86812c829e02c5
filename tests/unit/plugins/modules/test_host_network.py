# SPDX-License-Identifier: Apache-2.0
"""How the module host_network finds systemd-networkd's files."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.modules import host_network


def test_first_netdev_file_for_an_interface_name_is_read_with_its_drop_ins(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    files = {
        "run/05-masked.netdev": "[NetDev]\nName=br0",
        "etc/05-masked.netdev": "",
        "run/10-first.netdev": "[NetDev]\nName=br0",
        "etc/10-first.netdev.d/stp.conf": "[Bridge]\nSTP=yes",
        "etc/20-second.netdev": "[NetDev]\nName=br0",
    }
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(content)
    monkeypatch.setattr(host_network, "NETWORKD_DIRECTORIES", (f"{tmp_path}/run", f"{tmp_path}/etc"))
    assert host_network.read_netdevs() == {
        "br0": (f"{tmp_path}/run/10-first.netdev", "[NetDev]\nName=br0\n[Bridge]\nSTP=yes")
    }
