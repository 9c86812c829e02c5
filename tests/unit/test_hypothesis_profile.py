"""Property-based tests give the same result in every run, whatever the host's load."""

from hypothesis import HealthCheck, settings


def test_per_test_settings_inherit_the_seed_and_have_no_deadline() -> None:
    # Under CI, Hypothesis's own profile has the same values.
    assert settings.default is settings.get_profile("nebula")
    own = settings(max_examples=10)
    assert own.derandomize
    assert own.deadline is None
    assert HealthCheck.too_slow in own.suppress_health_check
