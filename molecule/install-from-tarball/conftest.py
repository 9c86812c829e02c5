"""The collection as users install it from a git URL."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.installed import install_oldest_ansible
from tools import build


@pytest.fixture(scope="session")
def from_git(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A collections path with nebula.ha from a git URL, which the oldest ansible-core runs."""
    scratch = tmp_path_factory.mktemp("git")
    install_oldest_ansible(scratch / "collections")
    return build.install(build.create_repository(build.copy_tracked(scratch / "source")), scratch / "collections")
