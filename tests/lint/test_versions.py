# SPDX-License-Identifier: Apache-2.0
"""versions.yml is the single source of versions, and other files must match it."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import yaml

from lab.standin.packages import RELEASES
from plugins.module_utils._opennebula.series import SERIES

ROOT = Path(__file__).resolve().parents[2]


def load(path: str) -> dict[str, Any]:
    loaded: dict[str, Any] = yaml.safe_load((ROOT / path).read_text(encoding="utf-8"))
    return loaded


VERSIONS = load("versions.yml")


def text(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def test_galaxy_and_requirements_list_the_same_collections() -> None:
    assert load("galaxy.yml")["dependencies"] == VERSIONS["collections"]
    wanted = [{"name": name, "version": bounds} for name, bounds in VERSIONS["collections"].items()]
    assert load("requirements.yml")["collections"] == wanted


def test_changelog_and_manual_name_the_collection_version() -> None:
    version = load("galaxy.yml")["version"]
    assert version in load("changelogs/changelog.yaml")["releases"], "run make changelog"
    assert f"\nv{version}\n" in text("CHANGELOG.rst")
    assert f"nebula-ha-{version}.tar.gz" in text("docs/install.md")


def test_notes_of_each_release_begin_with_its_date() -> None:
    """antsibull-changelog records the date, but does not print it."""
    for release in load("changelogs/changelog.yaml")["releases"].values():
        assert release["changes"]["release_summary"].startswith(f"Released on {release['release_date']}. ")


def test_ansible_core_version_is_the_same_in_all_files() -> None:
    assert load("meta/runtime.yml")["requires_ansible"] == VERSIONS["ansible_core"]
    assert f"ansible-core=={VERSIONS['ansible_core_tested']} " in text("requirements.txt")
    assert f"ansible-core>={VERSIONS['ansible_core_tested']}," in text("requirements.in")


def test_workflow_tests_the_oldest_supported_ansible_core_and_the_checkouts_python() -> None:
    jobs, python = load(".github/workflows/test.yml")["jobs"], text(".python-version").strip()
    oldest, newest = jobs["test"]["strategy"]["matrix"]["include"]
    assert oldest["ansible_core"] == VERSIONS["ansible_core"].removeprefix(">=")
    assert newest["python"] == python
    assert jobs["release"]["container"]["image"] == f"python:{python}-bookworm"


def test_manual_names_the_checkouts_python() -> None:
    for path in ("README.md", "docs/install.md"):
        assert f"Python {text('.python-version').strip()} or later" in text(path)


def test_runtime_and_dev_lock_files_agree() -> None:
    pin = re.compile(r"^([a-z0-9-]+)==(\S+)", re.MULTILINE)
    run, every = dict(pin.findall(text("requirements.txt"))), dict(pin.findall(text("requirements-dev.txt")))
    assert run
    assert {name: every.get(name) for name in run} == run


def test_opennebula_versions_are_the_same_in_all_files() -> None:
    assert {release.rpartition(".")[0] for release in RELEASES} == set(SERIES)
    assert f'VERSION = "{VERSIONS["standin"]}"' in text("lab/standin/packages/__init__.py")


def test_tools_target_the_declared_python_versions() -> None:
    old = VERSIONS["python_target"].replace(".", "")
    assert f'target-version = "py{old}"' in text("pyproject.toml")
    assert f'python_version = "{VERSIONS["python_controller"]}"' in text("pyproject.toml")


def test_every_required_collection_is_used() -> None:
    used = "\n".join(
        path.read_text(encoding="utf-8")
        for directory in ("roles", "playbooks", "plugins")
        for path in (ROOT / directory).rglob("*")
        if path.suffix in {".yml", ".py", ".j2"}
    )
    assert [name for name in VERSIONS["collections"] if f"{name}." not in used] == []
