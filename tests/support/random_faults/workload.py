"""Tenants who write through the API and inside guests, and operate VMs."""

from __future__ import annotations

from tests.support.everyday.settings import GROUPS
from tests.support.everyday.tenant import Vm, create_tenant
from tests.support.guests.cloud import Site


def start_guests(site: Site) -> list[Vm]:
    """Start a guest for a new tenant of each group. This deletes the previous run's tenants with all that they own."""
    return [create_tenant(site, f"random-{group}", group).start("writer") for group in GROUPS]
