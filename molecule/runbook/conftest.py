"""Fixtures of three blank hosts."""

from tests.support.init_fixtures import inventory, operator, site

__all__ = ["inventory", "operator", "site"]
