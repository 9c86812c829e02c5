"""Shared fixtures: the services' directory, a log, a fake oned and memcached."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.standin.sunstone.web import Log

from .services import RIGHT, Cache, Oned


@pytest.fixture(autouse=True)
def location(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Create the services' directory and point ONE_LOCATION to it."""
    (tmp_path / "etc").mkdir()
    (tmp_path / "var/.one").mkdir(parents=True)
    (tmp_path / "var/.one/one_auth").write_text(f"{RIGHT}\n")
    monkeypatch.setenv("ONE_LOCATION", str(tmp_path))
    return tmp_path


@pytest.fixture
def log(location: Path) -> Log:
    return Log("sunstone.log")


@pytest.fixture
def oned() -> Iterator[Oned]:
    found = Oned()
    yield found
    found.stop()


@pytest.fixture
def cache() -> Iterator[Cache]:
    found = Cache()
    found.start()
    yield found
    found.stop()
