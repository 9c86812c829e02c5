"""The gateways' host loses power. No other file may run meanwhile."""

import socket
import time

from tests.support.everyday.gateways import Exercise, find_active
from tests.support.faults.injectors import kill_host
from tests.support.gateway.bench import FAILOVER_S
from tests.support.zone.api import wait_for


def accepts_connections(address):
    with socket.socket() as client:
        client.settimeout(0.3)
        return client.connect_ex((address, 80)) == 0


def test_application_and_separation_survive_the_gateways_host(lab, operator, site, tenant, stranger):
    exercise = Exercise.build(site, tenant, stranger)
    exercise.assert_served_and_separate()
    active = find_active(site)
    fault = kill_host(lab, next(host for host in lab.hosts if host.name == active))
    start = time.monotonic()
    fault.do()
    try:
        print(f"the power cut took {time.monotonic() - start:.1f} s")
        assert wait_for(lambda: accepts_connections(exercise.public), bool, 60, 0.05)
        outage = time.monotonic() - start
        print(f"public address back after {outage:.1f} s")
        fault.prove()
        exercise.assert_served_and_separate()
    finally:
        fault.heal()
        operator.wait_until_healthy(900)
    exercise.assert_served_and_separate()
    assert outage <= FAILOVER_S
