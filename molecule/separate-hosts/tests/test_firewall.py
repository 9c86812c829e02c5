"""Which hosts reach which ports, tested from the cloud's hosts and from one outside the cloud."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from testinfra.host import Host

from lab.hosts.plan import Lab
from plugins.module_utils._network import ports
from tests.support.listeners import list_listeners

# Connects to all targets in parallel and prints each result. A refusal is immediate; the timeout is for busy hosts.
PROBE = """
import json, socket, sys
from concurrent.futures import ThreadPoolExecutor
def ask(place):
    try:
        socket.create_connection(tuple(place), 10).close()
    except OSError as error:
        return type(error).__name__
    return "open"
places = json.loads(sys.argv[1])
with ThreadPoolExecutor(64) as lanes:
    print(json.dumps(list(lanes.map(ask, places))))
"""
Endpoint = tuple[str, int]


def probe_from(host: Host, targets: Iterable[Endpoint]) -> dict[Endpoint, str]:
    wanted = sorted(set(targets))
    answers = json.loads(host.check_output("python3 -c %s %s", PROBE, json.dumps(wanted)))
    return dict(zip(wanted, answers, strict=True))


@pytest.fixture(scope="module")
def reached(lab: Lab, machines: Mapping[str, Host]) -> dict[str, dict[Endpoint, str]]:
    """By source host, the result of a connection to each listening socket in the cloud."""
    targets = {endpoint for name in cloud_of(lab) for endpoint in list_endpoints(lab, machines[name], name)}
    names = [*cloud_of(lab), outside_host(lab)]
    with ThreadPoolExecutor(len(names)) as pool:
        return dict(zip(names, pool.map(lambda name: probe_from(machines[name], targets), names), strict=True))


def cloud_of(lab: Lab) -> list[str]:
    return [host.name for host in lab.hosts if host.groups & set(ports.GROUPS)]


def outside_host(lab: Lab) -> str:
    """Return a host on the same network that is in none of the collection's groups."""
    return next(host.name for host in lab.hosts if not host.groups & set(ports.GROUPS))


def list_endpoints(lab: Lab, host: Host, name: str) -> set[Endpoint]:
    """Return a host's TCP listeners on its own address and on the VIP."""
    own = str(lab.host(name).address)
    found = {(item.address or own, item.port) for item in list_listeners(host) if item.protocol == "tcp"}
    return {endpoint for endpoint in found if endpoint[0] in (own, str(lab.floating))}


def at(reached: Mapping[str, Mapping[Endpoint, str]], lab: Lab, group: str, port: int) -> dict[tuple[str, str], str]:
    """Return each host's connection result for this port on every other host of a group."""
    return {
        (name, host.name): answers[str(host.address), port]
        for name, answers in reached.items()
        for host in lab.of(group)
        if host.name != name
    }


@pytest.mark.parametrize(
    ("group", "port", "sources"),
    [
        ("frontends", 2633, {"frontends", "one_web_hosts", "balancers"}),
        ("caches", 11211, {"one_web_hosts"}),
        ("one_web_hosts", 9869, {"balancers"}),
    ],
)
def test_firewall_admits_to_each_port_only_the_host_groups_that_need_it(
    reached: Mapping[str, Mapping[Endpoint, str]], lab: Lab, group: str, port: int, sources: set[str]
) -> None:
    """A host outside the port's allowed groups is refused at once, without a timeout."""
    found = at(reached, lab, group, port)
    assert len(found) >= 2 * (len(cloud_of(lab)) - 1)
    for (source, target), answer in found.items():
        wanted = "open" if lab.host(source).groups & sources else "ConnectionRefusedError"
        assert answer == wanted, f"{source} to {target}:{port}"


def test_firewall_admits_ssh_from_any_host(reached: Mapping[str, Mapping[Endpoint, str]], lab: Lab) -> None:
    """SSH stays open to all addresses, because the operator may connect from anywhere."""
    ways = [
        (source, answers[str(lab.host(name).address), 22])
        for source, answers in reached.items()
        for name in cloud_of(lab)
    ]
    assert len(cloud_of(lab)) >= 8
    assert [way for way in ways if way[1] != "open"] == []


def public_endpoints(lab: Lab, name: str) -> set[Endpoint]:
    """Return a host's sockets that the port table opens to users, including SSH."""
    host = lab.host(name)
    own, floating = str(host.address), str(lab.floating or "")
    return {
        (claim.address or own, claim.number)
        for claim in ports.claims(ports.PORTS, host.groups, own, floating, {})
        if ports.USERS in claim.port.sources or claim.port.service in ports.SYSTEM
    }


def test_outside_host_reaches_only_the_public_ports(
    reached: Mapping[str, Mapping[Endpoint, str]], lab: Lab, machines: Mapping[str, Host]
) -> None:
    """Every listening socket is tested, whether it is in the port table or not."""
    open_to_all = {endpoint for name in cloud_of(lab) for endpoint in public_endpoints(lab, name)}
    from_outside = reached[outside_host(lab)]
    wrong = {
        endpoint: answer for endpoint, answer in from_outside.items() if (answer == "open") != (endpoint in open_to_all)
    }
    assert wrong == {}
    assert len(from_outside) > len(cloud_of(lab))
    assert {"open", "ConnectionRefusedError"} == set(from_outside.values())


def test_every_host_group_reaches_the_ports_that_the_firewalls_port_table_allows(
    table: tuple[ports.Port, ...],
    reached: Mapping[str, Mapping[Endpoint, str]],
    lab: Lab,
    machines: Mapping[str, Host],
) -> None:
    """Each internal port that a host listens on is tested from every allowed source."""
    ways = 0
    for name in cloud_of(lab):
        host = lab.host(name)
        there = list_endpoints(lab, machines[name], name)
        for claim in ports.claims(table, host.groups, str(host.address), str(lab.floating or ""), {}):
            endpoint = (claim.address or str(host.address), claim.number)
            if "tcp" not in claim.port.protocols or endpoint not in there:
                continue
            sources = {other.name for group in claim.port.sources for other in lab.of(group)} - {name}
            answers = {source: reached[source].get(endpoint) for source in sources}
            assert set(answers.values()) <= {"open"}, (name, endpoint, answers)
            ways += len(answers)
    assert ways >= 30


def test_firewall_rules_survive_restarts_of_the_nftables_service(lab: Lab, machines: Mapping[str, Host]) -> None:
    """nftables.service flushes all rules. The collection's table must survive its start, reload, restart and stop."""
    cache = lab.of("caches")[-1]
    machine, endpoint = machines[cache.name], (str(cache.address), 11211)

    def closed() -> Any:
        machine.check_output(
            "for n in $(seq 50); do systemctl is-active --quiet nebula-firewall"
            " && nft list table inet nebula_ha_firewall >/dev/null 2>&1 && exit; sleep 0.1; done; exit 1"
        )
        return probe_from(machines[outside_host(lab)], [endpoint])[endpoint]

    try:
        for verb in ("start", "reload", "restart", "stop nftables; systemctl start"):
            machine.check_output(f"systemctl {verb} nftables")
            assert closed() == "ConnectionRefusedError", verb
    finally:
        machine.check_output("systemctl stop nftables; systemctl restart nebula-firewall")
    assert closed() == "ConnectionRefusedError"
