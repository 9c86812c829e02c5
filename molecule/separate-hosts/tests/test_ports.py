"""The sockets that hosts listen on match the port table, from which the firewall and the READMEs are generated."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest
from testinfra.host import Host

from lab.hosts.plan import Lab
from plugins.module_utils._network import ports
from tests.support.listeners import Listener, fits, list_listeners

# Services for which the OpenNebula test double does not open all of the real ports.
STANDIN_LACKS = ("monitord", "hook manager")


@pytest.fixture(scope="module")
def listeners(lab: Lab, machines: Mapping[str, Host]) -> dict[str, set[Listener]]:
    return {name: list_listeners(host) for name, host in machines.items() if lab.host(name).groups & set(ports.GROUPS)}


def claimed(table: tuple[ports.Port, ...], lab: Lab, name: str) -> list[ports.Claim]:
    """List the ports, without ranges, that the port table assigns to a host."""
    host = lab.host(name)
    return ports.claims(table, host.groups, str(host.address), str(lab.floating or ""), {})


def test_every_listening_socket_is_listed_in_the_firewalls_port_table(
    table: tuple[ports.Port, ...], lab: Lab, listeners: Mapping[str, set[Listener]]
) -> None:
    """The firewall leaves a port that is missing from the table open to everyone."""
    unknown = [
        (name, listener)
        for name, found in listeners.items()
        for listener in found
        if not any(fits(claim, listener) for claim in claimed(table, lab, name))
    ]
    assert unknown == []


def test_every_port_in_the_firewalls_port_table_has_a_listening_socket(
    table: tuple[ports.Port, ...], lab: Lab, listeners: Mapping[str, set[Listener]], variables: Mapping[str, Any]
) -> None:
    """One listening host per port is enough, because some services run only on the leader."""
    rows: dict[tuple[str, str, int], bool] = {}
    for name, found in listeners.items():
        for claim in claimed(table, lab, name):
            row = (claim.port.role, claim.port.service, claim.number)
            rows[row] = rows.get(row, False) or any(fits(claim, listener) for listener in found)
    lacking = STANDIN_LACKS if variables["one_allow_standin"] else ()
    assert [row for row, there in rows.items() if not there and row[1] not in lacking] == []
