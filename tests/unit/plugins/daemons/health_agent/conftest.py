# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from lab.standin.tests.zone import Database
from tests.unit.plugins.daemons.health_agent.components import Log, RunningServer


@pytest.fixture(scope="session")
def databases(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Database]]:
    """Start two MariaDB servers, so that a test can stop one while the other keeps running."""
    directories = [tmp_path_factory.mktemp(f"maria{number}") for number in range(2)]
    with ThreadPoolExecutor() as pool:
        found = list(pool.map(Database, directories))
    yield found
    for database in found:
        database.stop()


@pytest.fixture
def directory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Create a temporary directory whose name is also valid as a database name."""
    return tmp_path_factory.mktemp("agents")


@pytest.fixture(scope="module")
def http() -> RunningServer:
    return RunningServer()


@pytest.fixture
def log(databases: list[Database], directory: Path) -> Iterator[Log]:
    found = Log(databases[0], f"log_{directory.name}")
    yield found
    found.close()
