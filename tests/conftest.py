"""Defaults for all property-based tests."""

from hypothesis import HealthCheck, settings

# Unit tests run at the lowest priority beside a scenario, so limits on elapsed time would measure the host's load.
settings.register_profile("nebula", derandomize=True, deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("nebula")
