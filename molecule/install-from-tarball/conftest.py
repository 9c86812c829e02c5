"""The collection as users install it from a git URL."""

from __future__ import annotations

from pathlib import Path

import pytest

from tools import build


@pytest.fixture(scope="session")
def from_git(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A collections path with nebula.ha from a git URL."""
    scratch = tmp_path_factory.mktemp("git")
    return build.install(build.create_repository(build.copy_tracked(scratch / "source")), scratch / "collections")
