"""Fixtures of three blank hosts."""

from tests.support.init_fixtures import inventory, operator

__all__ = ["inventory", "operator"]
