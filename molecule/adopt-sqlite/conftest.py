"""The cloud to adopt: one host with SQLite, which is a front-end and a node."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lab.hosts.plan import Lab
from tests.support.adoption import installers
from tests.support.members.by_hand import Frontend


@pytest.fixture(scope="session")
def node_names() -> dict[str, str]:
    """The name under which each host that runs OpenNebula is registered as a node."""
    return {"one1": "one1"}


@pytest.fixture
def install() -> Callable[[Lab, list[Frontend]], None]:
    return lambda lab, frontends: installers.install_from_guide(lab, frontends[0])
