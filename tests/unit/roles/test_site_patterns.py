# SPDX-License-Identifier: Apache-2.0
"""The playbooks' host patterns, for inventories that omit a group."""

import pytest
import yaml
from ansible import constants
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.hosts import resolve_pattern

from .simulated_hosts import ROOT


@pytest.mark.parametrize(
    ("pattern", "groups", "expected"),
    [
        ("cloud", "[ceph_hosts]\nosd1\n[cloud]\nshop1\n[web_hosts]\nshop2", "fe1 fe2 osd1"),
        ("cloud", "[one_web_hosts]\nweb1", "fe1 fe2 web1"),
        ("one_web_hosts,frontends", "[one_web_hosts]\nweb1\nweb2", "web1 web2 fe1 fe2"),
        ("one_web_hosts,!leaving", "[leaving]\nfe1", ""),
        ("nebula_adopting", "", ""),
        ("nebula_adopting", "[nebula_adopting]\nfe1", "fe1"),
        ("cloud,!nebula_adopting", "", "fe1 fe2"),
        ("cloud,!nebula_adopting", "[nebula_adopting]\nfe1", "fe2"),
    ],
)
def test_pattern_selects_its_hosts_without_a_warning(tmp_path, monkeypatch, pattern, groups, expected):
    monkeypatch.setattr(constants, "HOST_PATTERN_MISMATCH", "error")
    (tmp_path / "hosts.ini").write_text(f"stranger\n[frontends]\nfe1\nfe2\n{groups}\n")
    inventory = InventoryManager(DataLoader(), [str(tmp_path / "hosts.ini")])
    assert [host.name for host in inventory.get_hosts(resolve_pattern(pattern, inventory.groups))] == expected.split()


def test_plays_leave_optional_groups_to_the_filter():
    plays = [play for path in ROOT.glob("playbooks/**/*.yml") for play in yaml.safe_load(path.read_text())]
    for pattern in {play["hosts"] for play in plays if "hosts" in play}:
        assert "~" not in pattern
        if any(group in pattern for group in ("cloud", "one_web_hosts", "ceph_hosts", "nebula_")):
            assert pattern.endswith("| nebula.ha.hosts }}")
