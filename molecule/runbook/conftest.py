"""Fixtures of three blank hosts."""

from tests.support.init_fixtures import inventory, operator, real_opennebula, site

__all__ = ["inventory", "operator", "real_opennebula", "site"]
