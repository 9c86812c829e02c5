"""The measurements of `make bench ROUNDS=dozen`: the leader's host loses power under one VM, and under twelve."""

import contextlib
import time

import pytest

from tests.support.guests import bench, trial
from tests.support.guests.cloud import RUNNING
from tests.support.guests.scenario import IDLE
from tests.support.zone.api import wait_for

TIMEOUT_S = 600


@pytest.fixture
def names(site):
    """The names of a trial's VMs, which are terminated once their first host is back."""
    created = []
    yield created
    trial.heal(site)
    for name, guest in site.guests().items():
        if name in created:
            site.call("one.vm.action", "terminate-hard", guest.number)
    assert wait_for(lambda: site.guests().keys().isdisjoint(created), bool, TIMEOUT_S, 2)


@pytest.mark.soak
@pytest.mark.parametrize("count", [1, 12], ids=["alone", "dozen"])
def test_vm_with_the_highest_priority_runs_first(site, operator, names, figures, count):
    operator.wait_until_healthy(TIMEOUT_S)
    host = site.leader()
    for number in range(1, count + 1):
        names.append(f"failover-{number}-of-{count}")
        # The VMs have nothing to boot, because emulated guests would take all CPU time.
        site.create(names[-1], f"{IDLE}MEMORY = 32\nNEBULA_HA_PRIORITY = {int(number == count)}", host.name)
    for name in names:
        site.reaches(site.guests()[name], RUNNING, host.name, TIMEOUT_S)

    led = site.leader() == host
    ordered, running = {}, {}
    began = time.monotonic()
    trial.off(host)

    def all_run():
        # The zone has no leader at first.
        with contextlib.suppress(AssertionError):
            for name, guest in site.guests().items():
                if name in names and guest.node != host.name:
                    seconds = round(time.monotonic() - began)
                    ordered.setdefault(name, seconds)
                    if guest.state == RUNNING:
                        running.setdefault(name, seconds)
        return len(running) == count

    assert wait_for(all_run, bool, TIMEOUT_S, 2), running
    first, last = running[names[-1]], max(running.values())
    record = {"vms": count, "leader": led, "ordered_s": min(ordered.values()), "priority_s": first, "last_s": last}
    bench.store("dozen", record)
    figures.append(f"Failover: {record}")
    assert first == min(running.values()), running
