"""Simulators that run the HA manager without hosts."""
