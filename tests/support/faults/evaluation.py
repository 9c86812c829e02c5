"""Evaluate a drill's observations: who led when, where the leader's services ran, and the outage limits. No I/O."""

from __future__ import annotations

import dataclasses
import re
import statistics
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from tests.support.zone.raft import LEADER, Server

# A candidate's log message for a vote given to another, in both oned and the test double.
TAKEN = "Already voted for another candidate"
ENDED = ("inactive", "failed")


@dataclasses.dataclass(frozen=True)
class Observation:
    at: float
    value: Any


def raft_block(text: str) -> dict[str, int]:
    """Parse the RAFT block independently of the collection's parser, which wrote it."""
    blocks = re.findall(r"^RAFT\s*=\s*\[(.*?)\]", text, re.MULTILINE | re.DOTALL)
    assert len(blocks) == 1, f"oned.conf holds {len(blocks)} RAFT blocks"
    lines = "\n".join(line.split("#")[0] for line in blocks[0].splitlines())
    return {key: int(value) for key, value in re.findall(r"(\w+)\s*=\s*\"?(\d+)\"?", lines)}


def collided(logs: Mapping[str, str]) -> bool:
    """Return whether the logs show a split vote.

    An election can also be lost legitimately: no server votes for a candidate that lacks the leader's last record.
    """
    return any(TAKEN in log for log in logs.values())


def elected(observations: Iterable[Observation], after: int) -> tuple[str, float] | None:
    """Return the first server seen to lead in a term above `after`, and when. Observations map names to statuses."""
    for observation in observations:
        servers: Mapping[str, Server | None] = observation.value
        leading = [
            name for name, server in servers.items() if server and server.state == LEADER and server.term > after
        ]
        if leading:
            return leading[0], observation.at
    return None


def holds_since(observations: Sequence[Observation], true: Callable[[Any], bool]) -> float | None:
    """Return the time from which a condition held until the end, or None if it is false in the last observation.

    Earlier observations without a response are ignored, because a busy host may miss a poll.
    """
    since: float | None = None
    for observation in [*(observation for observation in observations[:-1] if observation.value), *observations[-1:]]:
        if not true(observation.value):
            since = None
        elif since is None:
            since = observation.at
    return since


def all_run(units: Mapping[str, str] | None) -> bool:
    return bool(units) and all(state == "active" for state in (units or {}).values())


def none_runs(units: Mapping[str, str] | None) -> bool:
    """Return whether every unit is stopped. An unresponsive host counts as neither running nor stopped."""
    return bool(units) and all(state in ENDED for state in (units or {}).values())


def taken(observations: Iterable[Observation], server: str) -> list[Observation]:
    """Return the observations in which HAProxy would route to this server, ignoring polls without a response."""
    return [
        observation
        for observation in observations
        if observation.value is not None and str(observation.value.get(server, "UP")).startswith("UP")
    ]


@dataclasses.dataclass(frozen=True)
class Record:
    profile: str
    fault: str
    trial: int
    victim: str
    led: str  # the leader after the fault
    timer: float  # the lowest election timeout among the survivors
    failing: float | None  # seconds from the first failed write to the next successful one
    gap: float  # longest time without a successful write
    read_gap: float
    risen: int  # increase of the Raft term
    collided: bool
    services: float | None  # seconds from the election until all leader services run on the new leader
    skipped: int  # Raft records that the old leader never applied
    acknowledged: int
    missing: int  # acknowledged writes missing from the leader's database or from a majority of databases
    impatient: int  # failed writes of the client with a 1.5 s timeout
    patient: int  # failed writes of the client with a 15 s timeout

    @property
    def ratio(self) -> float:
        """The outage in multiples of the election timeout; infinite if it never ended."""
        return float("inf") if self.failing is None else self.failing / self.timer


def broken(records: Iterable[Record], profile: str, limits: Mapping[str, float]) -> list[str]:
    """Describe each fault that has no trial, or whose median outage in election timeouts exceeds its limit."""
    found = []
    for fault, limit in limits.items():
        ratios = [record.ratio for record in records if (record.profile, record.fault) == (profile, fault)]
        if not ratios:
            found.append(f"{profile}, {fault}: no trial")
        elif statistics.median(ratios) > limit:
            found.append(
                f"{profile}, {fault}: the median of {len(ratios)} trials is {statistics.median(ratios):.2f} election "
                f"timeouts, more than {limit:g}"
            )
    return found
