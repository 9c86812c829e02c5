"""Fixtures of the cloud that the first stage deploys."""

from tests.support.init_fixtures import inventory, operator, real_opennebula, site

__all__ = ["inventory", "operator", "real_opennebula", "site"]
