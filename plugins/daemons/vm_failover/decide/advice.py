# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advise each node on gray failures, from what one front-end sees. No I/O.

Pings may change routes: a bad path gets a detour, packets that are too large are made smaller, and lost ones are resent
sooner. Services stop only for a fault that load cannot explain, and only if the others can carry on.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import permutations

from ....module_utils._gray.diagnosis import is_busy
from ....module_utils._gray.model import MANAGEMENT, Networks, Part, Suspect, Symptom
from ....module_utils._raft.stop_policy import Stop, are_other_osds_up, find_objection, has_quorum_without
from .holds import (
    CUT,
    DETOUR,
    DISK,
    EDGE,
    MONITOR,
    MTU,
    OSD,
    RELAY,
    RESEND,
    ROUTING,
    VMS,
    ZONE,
    Advice,
    kind_of,
    select,
)

STORAGE = "storage"
# IPv4 promises this size. A link that passes less is of no use.
USEFUL_MTU = 576
# A path that loses or delays packets may be the first sign of a link that does, or chance, until it has lasted so long.
LASTING_S = 30.0


@dataclass(frozen=True)
class CephState:
    """The cloud's own Ceph, as its monitors describe it. Monitors have their hosts' names."""

    # The IDs of each host's OSDs, and of those that are down although they have data.
    osds: Mapping[str, Sequence[int]]
    down: frozenset[int]
    quorum: frozenset[str]
    monitors: int
    recovering: bool = False
    # The OSDs that have passed `ceph osd ok-to-stop` together.
    stoppable: frozenset[int] = frozenset()
    # The OSDs that Ceph has marked out, and the stopped ones for whose data the others have room.
    out: frozenset[int] = frozenset()
    spare: frozenset[int] = frozenset()
    # Whether some data cannot be used until another OSD is up.
    blocked: bool = False


@dataclass(frozen=True)
class View:
    """What the front-end `name` sees. Hosts are identified by name."""

    name: str
    networks: Networks
    frontends: frozenset[str]
    suspects: Sequence[Suspect] = ()
    # The measures in force on each node whose agent responds, and the other nodes.
    measures: Mapping[str, frozenset[str]] = field(default_factory=dict)
    absent: frozenset[str] = frozenset()
    # The front-ends whose oned responds, and whether the virtual IP does.
    serving: frozenset[str] = frozenset()
    has_virtual_ip: bool = True
    # None without a recent answer, which Ceph has failed to give if it is silent.
    ceph: CephState | None = None
    ceph_silent: bool = False
    paused: bool = False
    backing_up: bool = False
    # The OSDs that have been stopped for their disks before.
    tried: frozenset[int] = frozenset()
    # The monotonic time, and since when each suspect has been one without interruption, by its key.
    now: float = 0.0
    since: Mapping[str, float] = field(default_factory=dict)

    def with_suspects(self, suspects: Sequence[Suspect], now: float) -> View:
        """Return the view after a new diagnosis."""
        since = {suspect.key: self.since.get(suspect.key, now) for suspect in suspects}
        return replace(self, suspects=suspects, now=now, since=since)


def find_doubt(suspect: Suspect, view: View) -> str:
    """Return why no measure may begin against a suspect, as a clause; empty if one may."""
    if objection := find_objection(Stop.MITIGATION, paused=view.paused):
        return objection
    if suspect.part is Part.NETWORK:
        return "no single part can be blamed"
    if sum(not (one.disk and is_busy(one.disk)) for one in view.suspects) > 1:
        return "more than one part is suspect"
    is_new = view.now - view.since.get(suspect.key, view.now) < LASTING_S
    if suspect.part is Part.PATH and suspect.symptom in (Symptom.LOSS, Symptom.SLOW) and is_new:
        return "it has only just begun"
    # A disk that returns on trial causes a recovery itself, which it would never finish.
    if suspect.symptom is Symptom.SLOW and not (suspect.disk and suspect.disk.osd in view.tried):
        if view.ceph and view.ceph.recovering:
            return "Ceph's recovery may be the cause"
        if view.backing_up:
            return "a backup may be the cause"
    return ""


def plan(suspect: Suspect, view: View) -> Iterator[tuple[str, str]]:
    """Yield each node with a measure that a suspect calls for."""
    host = suspect.hosts[-1]
    if suspect.disk:
        if not is_busy(suspect.disk):
            yield host, f"{DISK} {suspect.disk.osd}"
    elif suspect.part is not Part.NETWORK and suspect.symptom is Symptom.SIZE and suspect.largest >= USEFUL_MTU:
        yield from ((node, f"{MTU} {peer} {suspect.largest}") for node, peer in _list_routes(suspect, view))
    elif suspect.part is Part.PATH:
        for network in suspect.networks:
            yield from _route_around(suspect, network, view)
    if suspect.part is not Part.LINK:
        return
    # Clients do not use the hosts' routes.
    if suspect.symptom is Symptom.SIZE and MANAGEMENT in suspect.proven:
        yield host, EDGE
    # A link that passes nothing holds nobody back: Ceph, Raft and fencing handle it as a failure.
    if suspect.symptom in (Symptom.LOSS, Symptom.FLAPPING):
        for network in suspect.proven:
            yield from _take_out(host, network, view)
    if suspect.symptom is Symptom.LOSS:
        yield from ((node, f"{RESEND} {peer}") for node, peer in _list_routes(suspect, view))


def _list_routes(suspect: Suspect, view: View) -> Iterator[tuple[str, str]]:
    """Yield each host with an address that it reaches over a suspect link or path."""
    for addresses in (view.networks[network] for network in suspect.networks):
        for node, peer in permutations(sorted(addresses), 2):
            if {node, peer} >= set(suspect.hosts):
                yield node, addresses[peer]


def _route_around(path: Suspect, network: str, view: View) -> Iterator[tuple[str, str]]:
    """Relay through the first other node. If neither way passes anything, take out the end whose name sorts last."""
    addresses, (first, last) = view.networks[network], path.hosts
    pairs = ((first, last), (last, first))
    # Load can fail a detour's check too, so the direct path has to prove the fault.
    failed = any(f"{CUT} {addresses[peer]}" in view.measures.get(end, ()) for end, peer in pairs)
    if failed and network in path.proven:
        yield from ((end, f"{CUT} {addresses[peer]}") for end, peer in pairs)
        yield from _take_out(last, network, view)
    elif relay := min(addresses.keys() & view.measures.keys() - {first, last}, default=""):
        yield relay, _relay(addresses[first], addresses[last])
        yield from ((end, f"{DETOUR} {addresses[peer]} {addresses[relay]}") for end, peer in pairs)


def _relay(*ends: str) -> str:
    return " ".join((RELAY, *sorted(ends)))


def _take_out(host: str, network: str, view: View) -> Iterator[tuple[str, str]]:
    measures = [EDGE, ZONE, VMS] if network == MANAGEMENT else []
    if network == (STORAGE if STORAGE in view.networks else MANAGEMENT):
        # While Ceph does not answer, the OSDs that are stopped have to be renewed all the same.
        stopped = (int(osd) for (osd,) in select(view.measures.get(host, ()), OSD))
        osds = view.ceph.osds.get(host, ()) if view.ceph else stopped
        measures += [VMS, MONITOR, *(f"{OSD} {osd}" for osd in osds)]
    return ((host, measure) for measure in measures)


def _keep_relays(view: View) -> Iterator[tuple[str, str]]:
    """Yield the relay of each detour in force, which has to outlast it."""
    for addresses in view.networks.values():
        names = {address: name for name, address in addresses.items()}
        for end in addresses.keys() & view.measures.keys():
            for peer, relay in select(view.measures[end], DETOUR):
                if relay in names:
                    yield names[relay], _relay(addresses[end], peer)


def judge(node: str, measure: str, view: View) -> bool | None:
    """Return whether the rest of the cloud carries on under a measure, or None if this front-end cannot tell."""
    kind = kind_of(measure)
    if kind == DETOUR:
        lost = {addresses.get(name) for addresses in view.networks.values() for name in view.absent}
        return measure.split()[2] not in lost
    if kind in (*ROUTING, VMS):
        return True
    # Behind a bad link, the others seem to have failed.
    doubted = {node, *(host for suspect in view.suspects if not suspect.disk for host in suspect.hosts)}
    if view.name in doubted and len(view.frontends) > 1:
        return None
    absent = view.absent - {node}
    if kind == ZONE:
        return has_quorum_without(node, view.serving, len(view.frontends))
    if kind == EDGE:
        return view.has_virtual_ip and not absent & view.frontends
    ceph = view.ceph
    if ceph is None:
        return False if absent else None
    if kind == DISK:
        osd = int(measure.split()[1])
        if osd not in ceph.osds.get(node, ()):  # its disk has been replaced
            return False
        # A disk that is out may have been rebuilt in full, in part, or for want of other disks not at all.
        if osd in ceph.out and not ceph.blocked:
            return True
    if absent & ceph.osds.keys():
        return False
    if kind == MONITOR:
        return has_quorum_without(node, ceph.quorum, ceph.monitors) and len(ceph.quorum | {node}) >= ceph.monitors
    return are_other_osds_up(ceph.down, ceph.osds.get(node, ()))


def _may_begin(node: str, measure: str, view: View) -> bool:
    kind, safe = kind_of(measure), judge(node, measure, view)
    if kind in (OSD, DISK):
        osd = int(measure.split()[1])
        return bool(safe and view.ceph and osd in view.ceph.stoppable)
    if kind == MONITOR and view.ceph_silent and view.name != node:
        # A monitor behind a bad link can keep the others from electing a leader. The lease ends if this does not help.
        return not view.absent
    if kind == VMS and view.name == node and len(view.frontends) > 1:
        # The others decide this together with the stop of oned, which would interrupt a migration.
        return False
    # Only a node can find that its detour fails.
    return bool(safe) and kind != CUT


def advise(view: View) -> dict[str, Advice]:
    """Return the advice for each node that responds."""
    causes: dict[str, dict[str, str]] = {node: {} for node in view.measures}
    allowed = set(_keep_relays(view))
    for node, measure in allowed:
        causes.get(node, {})[measure] = ""
    for suspect in view.suspects:
        for node, measure in plan(suspect, view):
            causes.get(node, {})[measure] = suspect.key
            if not find_doubt(suspect, view):
                allowed.add((node, measure))
    keep = {f"{DISK} {osd}" for osd in view.ceph.out | view.ceph.spare} if view.ceph else set()
    return {
        node: Advice(
            own,
            frozenset(one for one in own if (node, one) in allowed and _may_begin(node, one, view)),
            {one: safe for one in {*own, *view.measures[node]} if (safe := judge(node, one, view)) is not None},
            {suspect.key: suspect.as_dict() for suspect in view.suspects if suspect.key in own.values()},
            view.measures[node] & keep,
        )
        for node, own in causes.items()
    }


def list_candidates(view: View) -> list[int]:
    """Return the OSDs that would be stopped if Ceph agreed."""
    planned = (step for suspect in view.suspects if not find_doubt(suspect, view) for step in plan(suspect, view))
    new = {measure for node, measure in planned if measure not in view.measures.get(node, ())}
    return [int(osd) for (osd,) in select(new, OSD, DISK)]


def explain(view: View) -> list[str]:
    """Return why suspects against which no measure is in force are left alone."""
    messages = []
    for suspect in view.suspects:
        steps = [(node, measure) for node, measure in plan(suspect, view) if kind_of(measure) != RESEND]
        if steps and not any(measure in view.measures.get(node, ()) for node, measure in steps):
            needed = any(judge(node, measure, view) is False for node, measure in steps)
            if why := find_doubt(suspect, view) or find_objection(Stop.MITIGATION, needed=needed):
                messages.append(f"The fault of {' and '.join(suspect.hosts)} is only reported, because {why}")
    return messages
