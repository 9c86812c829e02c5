"""The rack's hosts, and the checkout from which its operator works."""

from pathlib import Path

import pytest

from lab.hosts.inventory import read_lab
from tests.support.client.rpc import require_local_link


@pytest.fixture(scope="session")
def lab():
    lab = read_lab(Path(__file__).with_name("inventory"))
    # With --destroy=never, molecule skips `create` if its state lists hosts that were destroyed by hand.
    require_local_link(str(lab.hosts[0].address))
    return lab


@pytest.fixture(scope="session")
def checkout(lab):
    """The operator's copy of the repository, which is destroyed with the lab."""
    return lab.folder / "nebula.ha"


@pytest.fixture(scope="session")
def inventory(checkout):
    return checkout / "inventories/mine"
