# SPDX-License-Identifier: Apache-2.0
"""The host patterns of site.yml that name the groups of an adoption, which most runs do not have."""

from pathlib import Path

import pytest
from ansible import constants
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import read_plays

PLAYS = list(read_plays("site.yml"))
PATTERNS = [play["hosts"] for play in PLAYS if "nebula_" in play.get("hosts", "")]


@pytest.mark.parametrize(
    ("groups", "expected"),
    [("", {(), ("fe1", "fe2")}), ("[nebula_adopting]\nfe1\n[nebula_handover]\nfe1\n", {("fe1",), ("fe2",)})],
    ids=["no adoption", "adoption"],
)
def test_patterns_select_their_hosts_without_a_warning(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, groups: str, expected: set[tuple[str, ...]]
) -> None:
    monkeypatch.setattr(constants, "HOST_PATTERN_MISMATCH", "error")
    (tmp_path / "hosts.ini").write_text(f"stranger\n[frontends]\nfe1\nfe2\n{groups}")
    inventory = InventoryManager(DataLoader(), [str(tmp_path / "hosts.ini")])
    assert {tuple(host.name for host in inventory.get_hosts(pattern)) for pattern in PATTERNS} == expected
