"""Evaluate a client's log against a fault and the contents of the databases. No I/O."""

from __future__ import annotations

import dataclasses
import itertools
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from tests.support.client.calls import Call, Kind, Outcome


@dataclasses.dataclass(frozen=True)
class Fault:
    """The times just before a fault was triggered and just after it took effect, on the controller's clock."""

    ordered: float
    hit: float


@dataclasses.dataclass(frozen=True)
class Service:
    kind: Kind
    outage: float | None  # seconds from the trigger to the first success of a call sent after the fault took effect
    longest_gap: float  # longest time without a success, from the trigger to the end of the log
    watched: float  # seconds that the client ran after the fault took effect
    before: int  # successes before the fault was triggered
    counts: Mapping[Outcome, int]


@dataclasses.dataclass(frozen=True)
class Ledger:
    acknowledged: frozenset[str]
    missing: Mapping[str, frozenset[str]]  # database -> acknowledged names that it does not hold
    repeated: Mapping[str, frozenset[str]]  # database -> names that it holds more than once
    foreign: Mapping[str, frozenset[str]]  # database -> names with the client's prefix that the client never wrote
    applied_unacknowledged: frozenset[str]  # in a database, although the client saw unknown or failed

    @property
    def sound(self) -> bool:
        """Whether no acknowledged write is missing, and no write is duplicated or foreign."""
        return not any(names for table in (self.missing, self.repeated, self.foreign) for names in table.values())


def measure_service(calls: Sequence[Call], kind: Kind, fault: Fault) -> Service:
    selected = sorted((call for call in calls if call.kind == kind), key=lambda call: call.sent)
    good = [call for call in selected if call.outcome == "acknowledged"]
    afterwards = [call.done for call in good if call.sent >= fault.hit]
    end = max((call.done for call in selected), default=fault.hit)
    marks = sorted([fault.ordered, *(call.done for call in good if call.done > fault.ordered), max(end, fault.ordered)])
    return Service(
        kind=kind,
        outage=min(afterwards) - fault.ordered if afterwards else None,
        longest_gap=max(later - earlier for earlier, later in itertools.pairwise(marks)),
        watched=max(0.0, end - fault.hit),
        before=sum(call.done < fault.ordered for call in good),
        counts=Counter(call.outcome for call in selected),
    )


@dataclasses.dataclass(frozen=True)
class Pause:
    """The outage of one kind of call after a fault. The durations differ by calls that complete out of order."""

    failing: float | None  # longest time from sending the first of a run of failed calls to the next success; 0 if none
    gap: float  # longest time without a successful call
    failed: int  # number of unsuccessful calls


# Failures in the last TAIL seconds of a log are not an outage: on a busy host the last call may be late.
TAIL = 2.0


def measure_pause(calls: Sequence[Call], kind: Kind, fault: Fault) -> Pause:
    """Measure the longest run of failures, in sending order. A run lasts until the next success.

    The first run is not enough, because a server that stops gracefully still answers some calls between failures.
    """
    selected = sorted(
        (call for call in calls if call.kind == kind and call.done >= fault.ordered), key=lambda call: call.sent
    )
    failing = 0.0
    since: float | None = None
    for call in selected:
        if call.outcome != "acknowledged":
            since = call.sent if since is None else since
        elif since is not None:
            failing = max(failing, call.done - since)
            since = None
    failed = sum(call.outcome != "acknowledged" for call in selected)
    gap = measure_service(calls, kind, fault).longest_gap
    came_back = any(call.outcome == "acknowledged" for call in selected)
    lasting = since is not None and (not came_back or max(call.done for call in selected) - since > TAIL)
    return Pause(None if lasting else failing, gap, failed)


# Seconds after which no balancer routes calls to a failed server.
NO_TRAFFIC_AFTER = 2.0


def find_avoidable_failures(calls: Sequence[Call], fault: Fault | None = None) -> list[Call]:
    """Return the writes of a long-timeout client that failed but should not have.

    Calls in progress on the failed server may be lost, with an unknown outcome. A call that reached no server (503, or
    no connection) should have waited instead.
    """
    failed = [call for call in calls if call.kind == "write" and call.outcome != "acknowledged"]
    if fault is None:
        return failed
    taken = (fault.ordered, fault.hit + NO_TRAFFIC_AFTER)
    return [
        call
        for call in failed
        if call.done < taken[0] or call.sent > taken[1] or "HTTP 503" in call.reason or "not reached" in call.reason
    ]


@dataclasses.dataclass(frozen=True)
class Sessions:
    lost: int  # number of sessions lost
    holds_after: float | None  # seconds from the fault to a session that lasted until the end; 0 if none was lost


def count_lost_sessions(calls: Sequence[Call], fault: Fault) -> Sessions:
    """Count the sessions lost after the fault. A new session counts from its first successful page."""
    pages = sorted(
        (call for call in calls if call.kind == "page" and call.done >= fault.ordered), key=lambda call: call.sent
    )
    gone = [number for number, call in enumerate(pages) if call.outcome == "logged out"]
    if not gone:
        return Sessions(0, 0.0)
    lost = {pages[number].name for number in gone}
    back = [call.done for call in pages if call.outcome == "acknowledged" and call.name not in lost]
    back = [done for done in back if done > pages[gone[-1]].sent]
    return Sessions(len(lost), back[0] - fault.ordered if back else None)


@dataclasses.dataclass(frozen=True)
class BalancerPeriod:
    balancer: str
    first: float
    last: float


def list_balancer_periods(calls: Iterable[Call]) -> list[BalancerPeriod]:
    """Return which balancer responded when. A balancer that appears twice means that two alternated.

    Calls are ordered by sending time, because an earlier call may complete after a later one.
    """
    found: list[BalancerPeriod] = []
    for call in sorted((call for call in calls if call.balanced_by), key=lambda call: call.sent):
        if found and found[-1].balancer == call.balanced_by:
            found[-1] = dataclasses.replace(found[-1], last=call.done)
        else:
            found.append(BalancerPeriod(call.balanced_by, call.sent, call.done))
    return found


def compare_writes(calls: Iterable[Call], databases: Mapping[str, Sequence[str]], prefix: str) -> Ledger:
    """Compare the client's writes with each database's names, one per row. Names with other prefixes are ignored."""
    written: dict[str, Outcome] = {}
    for call in calls:
        if call.kind != "write":
            continue
        if call.name in written:
            raise ValueError(f"the client wrote {call.name} twice: names must be unique to show a repetition")
        written[call.name] = call.outcome
    acknowledged = frozenset(name for name, outcome in written.items() if outcome == "acknowledged")
    held = {server: Counter(name for name in names if name.startswith(prefix)) for server, names in databases.items()}
    return Ledger(
        acknowledged=acknowledged,
        missing={server: acknowledged - set(names) for server, names in held.items()},
        repeated={
            server: frozenset(name for name, count in names.items() if count > 1) for server, names in held.items()
        },
        foreign={server: frozenset(set(names) - set(written)) for server, names in held.items()},
        applied_unacknowledged=frozenset(
            name for names in held.values() for name in names if name in written and name not in acknowledged
        ),
    )
