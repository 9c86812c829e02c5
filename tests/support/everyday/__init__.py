"""Tenants of the scenario everyday."""
