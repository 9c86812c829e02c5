"""An earlier release is run from its commit, which a shallow clone does not have."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from lab.hosts.plan import LabError
from lab.molecule import earlier


def test_error_for_an_earlier_releases_missing_commit_suggests_git_fetch_unshallow(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    subprocess.run(["git", "init", "--quiet", str(tmp_path)], check=True)
    (tmp_path / "versions.yml").write_text("formats: {1: 7bb42d9666ad}\n")
    monkeypatch.setattr(earlier, "CHECKOUT", tmp_path)
    with pytest.raises(LabError, match=r"lacks commit 7bb42d9666ad.*git fetch --unshallow"):
        earlier.checkout()


@pytest.mark.parametrize("number", [1, 2, 3])
def test_ported_inventory_has_the_current_names(tmp_path: Path, number: int) -> None:
    inventory = shutil.copytree(earlier.CHECKOUT / f"molecule/takeover/format{number}/inventory", tmp_path / "copy")
    earlier.port_inventory(inventory)
    assert "one_web_hosts:" in (inventory / "hosts.yml").read_text()
    variables = yaml.safe_load((inventory / "group_vars/all/cloud.yml").read_text())
    assert "one_virtual_ip" in variables and not variables.keys() & earlier.VARIABLES.keys()
