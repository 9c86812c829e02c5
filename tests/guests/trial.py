"""Trials: a node is struck, and its virtual machine answers again, from another one and with all its records."""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Callable

from lab.hosts import machines, network
from lab.hosts.cgroups import groups
from lab.hosts.plan import Host
from tests.guests.client import Client, pause
from tests.guests.cloud import Guest, Site
from tests.zone.ask import wait_for

# Seconds in which it has to answer again, and some of service before and after.
BACK_WITHIN = 75.0
STEADY_S = 3.0
# For one answer: beside a node that boots, an emulated guest is slow.
PATIENCE_S = 2.0
# What the zone says of a node that can write no more: its board switched it off, or Ceph shut it out.
PROVEN = (["off"], ["shut-out"])


@dataclasses.dataclass
class Trial:
    """What became of one virtual machine."""

    fault: str
    # Seconds from the strike to the first answer of its next start.
    seconds: float
    wrong: list[str]
    records: int


def off(host: Host) -> None:
    """Without power it cannot end its connections either: the share keeps its locks for a while."""
    network.switch(host, "down")
    machines.power_cut(host)


def power(site: Site, node: Host) -> None:
    """The node loses its power."""
    off(node)


def freeze(site: Site, node: Host) -> None:
    """Nothing on it runs any more. Its kernel is this machine's, which would go on answering pings for it."""
    network.switch(node, "down")
    groups().freeze(node)


def link(site: Site, node: Host) -> None:
    """Its cable is pulled: it runs on alone."""
    network.switch(node, "down")


def leader(site: Site, node: Host) -> None:
    """The node and the leading front-end lose their power at once."""
    leads = site.leader()
    off(node)
    off(leads)


def recovery(site: Site, node: Host) -> None:
    """The leading front-end dies when the node can write no more and nothing has moved yet."""
    leads = site.leader()
    off(node)
    assert wait_for(lambda: site.hosts()[node.name][2].split()[:1], PROVEN.__contains__, 60) in PROVEN
    off(leads)


FAULTS: dict[str, Callable[[Site, Host], None]] = {
    "power": power,
    "freeze": freeze,
    "link": link,
    "leader": leader,
    "recovery": recovery,
}


def heal(site: Site) -> None:
    """Everything runs and is connected."""
    for host in site.lab.hosts:
        if groups().running(host):
            if groups().frozen(host):
                groups().freeze(host, thaw=True)
            network.switch(host, "up")
        else:
            machines.power_on(site.lab, host)
    site.whole()


def served(client: Client) -> Client:
    """The client, once it has had answers for a while."""
    assert wait_for(lambda: client.answers, bool, 60), f"{client.address} does not answer"
    time.sleep(STEADY_S)
    return client


def try_one(site: Site, guest: Guest, fault: str) -> Trial:
    """Strike the node of a virtual machine under a client."""
    client = served(Client(guest.address, PATIENCE_S))
    boot, struck = client.answers[-1].record.boot, time.monotonic()
    FAULTS[fault](site, site.lab.host(guest.node))

    def back() -> float:
        return next((answer.at - struck for answer in client.answers if answer.record.boot != boot), 0.0)

    seconds = wait_for(back, bool, 2 * BACK_WITHIN) or float("inf")
    heal(site)
    time.sleep(STEADY_S)
    return Trial(fault, seconds, client.end(), len(client.answers))


@dataclasses.dataclass
class Move:
    """What a client saw of a live move."""

    pause: float
    wrong: list[str]
    restarted: bool


def watched(guest: Guest, during: Callable[[], object]) -> Move:
    """Do something to a virtual machine under a client."""
    client = served(Client(guest.address))
    during()
    time.sleep(STEADY_S)
    found = client.end()
    return Move(pause(client.answers), found, len({answer.record.boot for answer in client.answers}) != 1)
