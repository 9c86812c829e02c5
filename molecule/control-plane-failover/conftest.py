"""The cloud that the faults hit."""

import pytest

from tests.support.faults.site import Site


@pytest.fixture(scope="session")
def site(lab, cloud, machines, endpoints, session) -> Site:
    return Site(lab, cloud, machines, endpoints, session)
