"""The collection as users install it, from its tarball and from a git URL."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.drift.play import ROOT, Run, run
from tools import build


@pytest.fixture(scope="session")
def from_tarball(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A collections path with nebula.ha from its tarball."""
    scratch = tmp_path_factory.mktemp("tarball")
    return build.install(str(build.build(scratch)), scratch / "collections")


@pytest.fixture(scope="session")
def from_git(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A collections path with nebula.ha from a git URL."""
    scratch = tmp_path_factory.mktemp("git")
    return build.install(build.create_repository(build.copy_tracked(scratch / "source")), scratch / "collections")


@pytest.fixture(scope="session")
def site(inventory: Path, tmp_path_factory: pytest.TempPathFactory) -> Callable[..., Run]:
    """Provide a function that runs site from a collections path, with the ansible.cfg that the manual recommends."""
    directory = tmp_path_factory.mktemp("user")
    (settings,) = re.findall(r"^```ini\n(.*?)^```", (ROOT / "docs/install.md").read_text(), re.MULTILINE | re.DOTALL)
    (directory / "ansible.cfg").write_text(settings)

    def run_site(collections: Path, *options: str) -> Run:
        environment = {"ANSIBLE_CONFIG": str(directory / "ansible.cfg"), "ANSIBLE_COLLECTIONS_PATH": str(collections)}
        return run("nebula.ha.site", inventory, *options, cwd=directory, env=environment)

    return run_site
