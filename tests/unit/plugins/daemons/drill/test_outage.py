"""The drill's measurement of an outage."""

import itertools

import pytest
from ansible_collections.nebula.ha.plugins.daemons.drill import outage
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError


@pytest.fixture
def clock(monkeypatch):
    class Clock:
        now = 0.0

        def monotonic(self):
            return self.now

        def sleep(self, seconds):
            self.now += seconds

    monkeypatch.setattr(outage, "time", Clock())
    return outage.time


def measure(clock, down):
    return outage.measure(lambda: not down(clock.now), lambda: None, lambda: clock.now > 10, 60)


def test_outage_is_the_longest_gap_even_if_the_fault_takes_effect_late(clock):
    assert measure(clock, lambda now: 9 < now < 14 or 15 < now < 16) == pytest.approx(5, abs=0.5)


def test_flapping_service_does_not_count_as_recovered(clock):
    flaps = itertools.cycle([False] * 9 + [True])
    with pytest.raises(CloudError, match="did not recover within 60 s"):
        measure(clock, lambda _now: next(flaps))
