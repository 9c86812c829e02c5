"""The cloud of the shared inventory."""

import pytest

from tests.support.guests.cloud import Site


@pytest.fixture(scope="session")
def site(declared_site: Site) -> Site:
    return declared_site
