"""The scenario needs a real OpenNebula."""

import pytest


@pytest.fixture(scope="session", autouse=True)
def _real(real_opennebula: None) -> None:
    """Skip every test on the test double."""
