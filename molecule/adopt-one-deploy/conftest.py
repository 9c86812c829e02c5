"""The cloud to adopt: three hosts from one-deploy, each a front-end and a node."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lab.hosts.plan import Lab
from tests.support.adoption import installers
from tests.support.members.by_hand import Frontend
from tests.support.new_inventory import get_source


@pytest.fixture(scope="session")
def node_names(lab: Lab) -> dict[str, str]:
    """The name under which each host that runs OpenNebula is registered as a node."""
    return {host.name: str(host.address) for host in lab.hosts}


@pytest.fixture
def install(lab: Lab) -> Callable[[Lab, list[Frontend]], None]:
    return installers.imitate_one_deploy if get_source(lab).kind == "standin" else installers.run_one_deploy
