"""On 7.4, users stay logged in, and their uploads are available to whichever front-end leads."""

from __future__ import annotations

import hashlib
import random
import time
from collections.abc import Iterator, Mapping
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.client.fireedge import LOGIN, FireEdgeUser
from tests.support.client.rpc import NotAnsweredError, NotReachedError
from tests.support.faults.injectors import stop_unit
from tests.support.listeners import list_addresses
from tests.support.zone import api

FIREEDGE = "opennebula-fireedge"
BACK_WITHIN = 3.0
ENDS_WITHIN = 2.0


@pytest.fixture
def person(cloud: Any, session: str) -> FireEdgeUser:
    """Oneadmin, logged in through the VIP."""
    found = FireEdgeUser(cloud.web, cloud.ca)
    assert found.login(session) == 200
    assert found.check_session() == 200
    return found


def request_status(person: FireEdgeUser) -> int | None:
    """Return the HTTP status of an authenticated request, or None without a response."""
    try:
        return person.check_session(1)
    except (NotAnsweredError, NotReachedError):
        return None


def direct_clients(lab: Lab, port: int, person: FireEdgeUser) -> Iterator[FireEdgeUser]:
    """Yield a client for each web host, with the same login cookie."""
    for host in lab.of("one_web_hosts"):
        yield FireEdgeUser(f"http://{host.address}:{port}", cookies={LOGIN: person.cookies[LOGIN]})


def test_login_is_valid_on_every_web_host(lab: Lab, variables: Mapping[str, Any], person: FireEdgeUser) -> None:
    """A login on one web host becomes valid on the others in about half a second."""
    machines = list(direct_clients(lab, variables["one_sunstone_port"], person))
    assert (
        api.wait_for(lambda: [one.check_session() for one in machines], lambda statuses: set(statuses) == {200}, 1)
        == [200] * 3
    )


def test_login_survives_the_loss_of_the_serving_fireedge(
    machines: Mapping[str, Machine], person: FireEdgeUser, figures: list[str]
) -> None:
    """The stopped FireEdge is the one that serves this client."""
    serving_host = person.served_by
    fault = stop_unit(machines[serving_host], FIREEDGE)
    try:
        begun = time.monotonic()
        fault.do()
        statuses = api.wait_for(lambda: request_status(person), lambda status: status is not None and status != 503, 10)
        pause = time.monotonic() - begun
        assert (statuses, person.served_by != serving_host) == (200, True)
        figures.append(f"web host failed: the session worked again after {pause:.1f} s")
        assert pause < BACK_WITHIN
    finally:
        fault.heal()


@pytest.mark.parametrize("cache", ["cache1", "cache2"])
def test_web_login_survives_the_loss_of_the_session_cache(
    cache: str, machines: Mapping[str, Machine], person: FireEdgeUser
) -> None:
    """While memcached is down, no request to FireEdge waits for it."""
    fault = stop_unit(machines[cache], "memcached")
    fault.do()
    try:
        assert [person.check_session(1) for _ in range(20)] == [200] * 20
    finally:
        fault.heal()


def test_logout_applies_on_every_web_host(
    lab: Lab, cloud: Any, session: str, variables: Mapping[str, Any], person: FireEdgeUser
) -> None:
    """The logout also applies to a second browser of the same user, which got the same login token."""
    second = FireEdgeUser(cloud.web, cloud.ca)
    assert second.login(session) == 200
    assert person.logout() == 200
    machines = list(direct_clients(lab, variables["one_sunstone_port"], person))
    statuses = api.wait_for(
        lambda: [one.check_session() for one in machines], lambda found: set(found) == {401}, ENDS_WITHIN
    )
    assert statuses == [401] * 3


def test_guacd_listens_only_on_loopback(frontends: Mapping[str, Machine]) -> None:
    """By default guacd listens on all addresses, without a password."""
    for name, machine in frontends.items():
        assert list_addresses(machine, 4822) == {"127.0.0.1"}, name


def test_vm_log_is_merged_from_all_front_ends(frontends: Mapping[str, Machine]) -> None:
    """Each front-end holds one line of the VM's log, as if each had been the leader for a while."""
    lines = [f"Tue Dec 22 10:00:0{second} 2026 [Z0][VM][I]: written on {name}" for second, name in enumerate(frontends)]
    for line, machine in zip(reversed(lines), frontends.values(), strict=True):
        machine.check_output("echo %s | runuser -u oneadmin -- tee /var/log/one/990001.log", line)
    command = "cat /var/log/one/vms/990001.log"
    for name, machine in frontends.items():
        merged = api.wait_for(lambda machine=machine: machine.run(command).stdout.splitlines(), lines.__eq__, 30)
        assert merged == lines, name


def test_upload_is_readable_on_every_front_end(frontends: Mapping[str, Machine], person: FireEdgeUser) -> None:
    """The uploaded file must be intact and at the same path on all front-ends, because any of them may lead."""
    data = random.Random(22).randbytes(30_000_000)
    path = person.upload("disk.img", data)
    wanted = hashlib.sha256(data).hexdigest()
    for name, machine in frontends.items():
        assert machine.check_output("runuser -u oneadmin -- sha256sum %s", path).split()[0] == wanted, name
