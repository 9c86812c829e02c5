"""Property-based tests give the same result in every run, whatever the host's load."""

from hypothesis import HealthCheck, settings


def test_hypothesis_settings_of_a_test_inherit_the_fixed_seed_and_have_no_deadline() -> None:
    # Check which profile is active: Hypothesis's built-in CI profile has the same values.
    assert settings.default is settings.get_profile("nebula")
    own = settings(max_examples=10)
    assert own.derandomize
    assert own.deadline is None
    assert HealthCheck.too_slow in own.suppress_health_check
