"""On 7.4, users stay logged in, and their uploads are available to whichever front-end leads."""

from __future__ import annotations

import hashlib
import random
from collections.abc import Iterator, Mapping
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.client.fireedge import LOGIN, FireEdgeUser
from tests.support.listeners import list_addresses
from tests.support.zone import api

ENDS_WITHIN = 2.0


@pytest.fixture
def person(cloud: Any, session: str) -> FireEdgeUser:
    """Oneadmin, logged in through the VIP."""
    found = FireEdgeUser(cloud.web, cloud.ca)
    assert found.login(session) == 200
    assert found.check_session() == 200
    return found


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
