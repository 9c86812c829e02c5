"""Turn a seed into a schedule of faults. This module is pure, so a seed replays its faults."""

from __future__ import annotations

import random
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

OUTAGES = ("power", "reboot", "freeze", "link")
UNIT_FAULTS = ("kill-unit", "terminate-unit", "freeze-unit", "restart-unit")
# A host has dozens of units, so their faults come twice as often.
KINDS = (*OUTAGES, "loss", "reinstall", *UNIT_FAULTS * 2)
# Seconds that a fault occupies its host, and from its start to that of the next.
LENGTH_S, GAP_S = (10, 60), (0, 45)
# The share of outages during which a second host goes down.
DOUBLE = 0.25
# Further kinds, each with the seconds of a run for one such fault, and its length.
FITTED = {
    "congestion": (200, (40, 90)),  # longer than a diagnosis takes
    "libvirt": (300, (20, 40)),
    "refusal": (300, (5, 10)),  # longer than the pause between a tenant's writes
    # These two hit the leader, whichever host has the time for them.
    "interrupt": (200, (10, 10)),
    "interrupt-migration": (300, (15, 15)),
}


@dataclass(frozen=True)
class Fault:
    at: int
    seconds: int
    host: str
    kind: str
    # Selects the unit, package or kind of loss, because only the host knows the candidates.
    pick: int

    def choose(self, candidates: Iterable[str]) -> str:
        """Select by rendezvous hashing, so that other candidates may come and go without changing the choice."""
        return max(candidates, key=lambda name: random.Random(f"{self.pick} {name}").random())


def deal(rng: random.Random, kinds: Sequence[str]) -> Iterator[str]:
    """Yield the kinds in one random order after another, so that even a short run has all of them."""
    while True:
        yield from rng.sample(kinds, len(kinds))


def generate(seed: int, hosts: Sequence[str], seconds: int) -> list[Fault]:
    """Return the faults of a run. They overlap on different hosts, and leave one host up."""
    rng, faults, at = random.Random(seed), list[Fault](), 0

    def add(kind: str) -> None:
        nonlocal at
        while True:
            current = [fault for fault in faults if fault.at + fault.seconds > at]
            free = [host for host in hosts if all(fault.host != host for fault in current)]
            if free and sum(one in OUTAGES for one in (kind, *(fault.kind for fault in current))) < len(hosts):
                break
            at += 1
        if at + LENGTH_S[0] <= seconds:
            length = min(rng.randint(*LENGTH_S), seconds - at)
            faults.append(Fault(at, length, rng.choice(free), kind, rng.getrandbits(32)))

    kinds = deal(rng, KINDS)
    while at < seconds:
        add(kind := next(kinds))
        if kind in OUTAGES and rng.random() < DOUBLE:
            at += rng.randrange(LENGTH_S[0])
            add(rng.choice(OUTAGES))
        at += rng.randint(*GAP_S)
    for kind in FITTED:
        faults = fit(random.Random(f"{kind} {seed}"), kind, faults, hosts, seconds)
    return faults


def fit(rng: random.Random, kind: str, others: Sequence[Fault], hosts: Sequence[str], seconds: int) -> list[Fault]:
    """Fit a kind between a host's other faults, which therefore stay as recorded seeds had them."""
    faults, (every_s, length_s) = list(others), FITTED[kind]
    # Two servers with gaps in their databases leave no intact quorum, and rightly wait for an operator.
    candidates = [rng.choice(hosts)] if kind == "refusal" else hosts
    for _ in range(max(1, seconds // every_s)):
        length = rng.randint(*length_s)
        free = [
            (at, host)
            for host in candidates
            for at in range(0, seconds - length, 5)
            if not any(one.host == host and at - one.seconds < one.at < at + length for one in faults)
        ]
        for at, host in rng.sample(free, min(1, len(free))):
            faults.append(Fault(at, length, host, kind, random.Random(f"{at} {length}").getrandbits(32)))
    return sorted(faults, key=lambda fault: fault.at)
