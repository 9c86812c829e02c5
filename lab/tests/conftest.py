from __future__ import annotations

from pathlib import Path

import pytest

from lab.tests.verbs import Footprint, clear, footprint, output


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "lab: creates hosts, so it needs root and the packages of lab/bootstrap")


@pytest.fixture(scope="session")
def packages(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Build a directory with one small package, to publish to the hosts."""
    tree = tmp_path_factory.mktemp("tree")
    (tree / "DEBIAN").mkdir()
    (tree / "DEBIAN/control").write_text(
        "Package: lab-probe\nVersion: 1.0\nArchitecture: all\nMaintainer: lab <lab@localhost>\nDescription: a probe\n"
    )
    folder = tmp_path_factory.mktemp("packages")
    output("dpkg-deb", "--root-owner-group", "--build", str(tree), str(folder / "lab-probe_1.0_all.deb"))
    return folder


@pytest.fixture(scope="module")
def before(inventory: Path) -> Footprint:
    """Record the lab server's state before the module creates the hosts of its `inventory` fixture."""
    clear(inventory)  # remove the leftovers of an interrupted run
    return footprint()
