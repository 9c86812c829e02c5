"""The tarball is complete: its `nebula.ha.site` changes nothing in a cloud that the checkout deployed."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable, Mapping
from pathlib import Path

import pytest

from tests.support.drift.play import ROOT, Run
from tests.support.zone import api


@pytest.fixture(scope="module")
def second(site: Callable[[], Run]) -> Run:
    """The result of running the installed collection's site playbook on the deployed cloud."""
    return site()


def test_tarball_has_user_files_but_no_lab_tests_or_secrets(installed: Path) -> None:
    files = json.loads((installed / "ansible_collections/nebula/ha/FILES.json").read_text())["files"]
    names = {entry["name"] for entry in files}
    assert {"playbooks/site.yml", "playbooks/preflight.yml", "playbooks/health.yml", "inventories/example"} <= names
    assert not {name.split("/")[0] for name in names} & {"lab", "molecule", "tests", "tools", ".cache", ".venv"}
    assert not {name for name in names if Path(name).name in ("vault.yml", ".vault-password")}


def test_built_collection_changes_nothing(second: Run, endpoints: Mapping[str, str]) -> None:
    second.must_succeed()
    assert {name: second.changed[name] for name in endpoints} == dict.fromkeys(endpoints, 0), second.changes


def test_zone_is_healthy_after_the_run(second: Run, endpoints: Mapping[str, str], session: str) -> None:
    assert api.wait_until_whole(list(endpoints.values()), session, 30) == []


def test_a_git_url_installs_the_same_files(installed: Path, tmp_path: Path) -> None:
    """Git has only the committed files, so this compares the names and not the contents."""
    install = ["ansible-galaxy", "collection", "install", "--force", "--no-deps", f"--collections-path={tmp_path}"]
    subprocess.run([*install, f"git+file://{ROOT}"], cwd=tmp_path, check=True, capture_output=True)

    def files(tree: Path) -> set[Path]:
        collection = tree / "ansible_collections/nebula/ha"
        found = (path for path in collection.rglob("*") if path.is_file() and "__pycache__" not in path.parts)
        return {path.relative_to(collection) for path in found}

    assert files(tmp_path) == files(installed)
