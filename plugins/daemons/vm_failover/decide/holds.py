# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which measures against a gray failure are in force on one node, from the front-ends' advice. No I/O.

Every measure is a lease that the node itself ends, so none depends on a leader or on a quorum. A measure is a line of
words: its kind, and then its arguments.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ....module_utils._raft.stop_policy import back_off

# "detour PEER RELAY", "relay PEER PEER", "mtu PEER BYTES" and "resend PEER" change routes. Their peers are addresses.
DETOUR, RELAY, MTU, RESEND = "detour", "relay", "mtu", "resend"
# "cut PEER" changes nothing: it tells the front-ends that the detour to a peer does not work.
CUT = "cut"
# These stop the virtual IP and the gateways; oned and the web interface; Ceph's monitor and metadata server.
EDGE, ZONE, MONITOR = "edge", "zone", "monitor"
# "osd ID" stops an OSD because of its host's network, and "disk ID" because of its disk.
OSD, DISK = "osd", "disk"
# The leader migrates the VMs of a node with this measure.
VMS = "vms"
ROUTING = (DETOUR, RELAY, MTU, RESEND, CUT)
DESCRIPTIONS = {
    DETOUR: "traffic to {} goes through {}",
    RELAY: "traffic between {} and {} is relayed",
    MTU: "packets to {} are limited to {} bytes",
    RESEND: "lost packets to {} are resent sooner",
    CUT: "the detour to {} does not work",
    EDGE: "the virtual IP and the gateways are left to other hosts",
    ZONE: "oned and the web interface are stopped",
    MONITOR: "Ceph's monitor and metadata server are stopped",
    OSD: "osd.{} is stopped",
    DISK: "osd.{} is stopped",
    VMS: "VMs migrate to other hosts if they can",
}

# A measure ends unless a front-end confirms this often that the others carry on. That outlasts an election in Ceph.
LEASE_S = 30.0
# A measure outlasts its cause by this time, which doubles with each relapse. A stopped disk cannot be measured, so it
# returns on trial, which slows all VMs if it is still bad.
HOLD_S, DISK_HOLD_S = 60.0, 300.0
# Shorter than the default of ceph_cluster_rebuild_delay_s, after which Ceph would move a stopped disk's data.
MAX_HOLD_S = 960.0
# After so many failed trials, a disk stays stopped if Ceph has the room to rebuild its data.
TRIALS = 2
FORGET_S = 6 * 3600.0


def kind_of(measure: str) -> str:
    """Return the first word of a measure."""
    return measure.partition(" ")[0]


def describe(measure: str, final: bool = False) -> str:
    """Return what a measure does, as a clause."""
    kind, *arguments = measure.split()
    clause = DESCRIPTIONS[kind].format(*arguments) if kind in DESCRIPTIONS else measure
    return f"{clause} until its disk is replaced, and Ceph rebuilds its data" if final else clause


def select(measures: Iterable[str], *kinds: str) -> list[list[str]]:
    """Return the arguments of each measure of some kinds."""
    return [measure.split()[1:] for measure in sorted(measures) if kind_of(measure) in kinds]


@dataclass(frozen=True)
class Advice:
    """What one front-end tells one node."""

    # The measures that present faults call for, each with the key of its suspect.
    causes: Mapping[str, str] = field(default_factory=dict)
    # Those of them that may begin. The others are only renewed.
    begin: frozenset[str] = frozenset()
    # Whether the rest of the cloud carries on under a measure. One that the front-end cannot judge is not listed.
    safe: Mapping[str, bool] = field(default_factory=dict)
    # Each of these suspects as a dict, which the node keeps for health.
    suspects: Mapping[str, Any] = field(default_factory=dict)
    # The measures in force that stop a disk whose data Ceph can rebuild elsewhere, or has.
    keep: frozenset[str] = frozenset()


@dataclass(frozen=True)
class Hold:
    """A measure that is in force, or was. Times are monotonic."""

    cause: str
    advised: float
    confirmed: float
    relapses: int = 0
    # When the measure ended, and before when it may not begin again.
    ended: float | None = None
    barred: float = 0.0
    # Whether the disk gets no further trial.
    final: bool = False

    def scale(self, seconds: float) -> float:
        """Return a time that has grown with the relapses."""
        return back_off(seconds, self.relapses, MAX_HOLD_S)

    def abort(self, now: float) -> Hold:
        """End the measure early. It stays barred for a while, so that front-ends that disagree cause no flapping."""
        return replace(self, ended=now, barred=now + self.scale(HOLD_S))


def list_in_force(holds: Mapping[str, Hold]) -> dict[str, str]:
    """Return the cause of each measure that is in force."""
    return {measure: hold.cause for measure, hold in holds.items() if hold.ended is None}


def follow(holds: Mapping[str, Hold], advice: Advice, now: float) -> dict[str, Hold]:
    """Begin, renew and abort measures as a front-end advises."""
    found = dict(holds)
    for measure, cause in advice.causes.items():
        hold = holds.get(measure)
        if hold and hold.ended is None:
            found[measure] = replace(hold, advised=now)
        elif measure in advice.begin and not (hold and now < hold.barred):
            found[measure] = Hold(cause, now, now, hold.relapses + 1 if hold else 0)
    for measure in list_in_force(found).keys() & advice.keep:
        if found[measure].relapses >= TRIALS:
            found[measure] = replace(found[measure], advised=now, final=True)
    for measure in list_in_force(found).keys() & advice.safe.keys():
        found[measure] = replace(found[measure], confirmed=now) if advice.safe[measure] else found[measure].abort(now)
    return found


def expire(holds: Mapping[str, Hold], now: float) -> dict[str, Hold]:
    """End the measures whose cause has been gone for long enough, or that no front-end confirms."""
    found = {measure: hold for measure, hold in holds.items() if hold.ended is None or now - hold.ended < FORGET_S}
    for measure in list_in_force(found):
        hold = found[measure]
        if now - hold.confirmed >= LEASE_S:
            found[measure] = hold.abort(now)
        elif now - hold.advised >= hold.scale(DISK_HOLD_S if kind_of(measure) == DISK else HOLD_S):
            found[measure] = replace(hold, ended=now)
    return found


def give_up(holds: Mapping[str, Hold], detour: str, now: float) -> dict[str, Hold]:
    """End a detour that does not reach its peer, and tell the front-ends."""
    hold = holds[detour]
    return {**holds, detour: hold.abort(now), f"{CUT} {detour.split()[1]}": Hold(hold.cause, now, now, hold.relapses)}


def overrule(holds: Mapping[str, Hold], measure: str, now: float) -> dict[str, Hold]:
    """End a measure whose service an operator or a playbook has started, and bar it for as long as a run may take."""
    return {**holds, measure: replace(holds[measure], ended=now, barred=now + MAX_HOLD_S)}
