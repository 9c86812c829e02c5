"""Parse and query the progress log of a playbook run, which a callback writes with one event per line. No I/O."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Sequence


@dataclasses.dataclass(frozen=True)
class Event:
    """The start of a task, or one of its results: one per host, and in a loop one per item."""

    at: float
    task: str
    host: str = ""  # empty for the start of a task
    changed: bool = False


@dataclasses.dataclass(frozen=True)
class Step:
    """The duration and effect of a task in a full run, from its start to that of the next task."""

    task: str
    seconds: float
    changed: bool


def read(text: str) -> list[Event]:
    """Parse the complete lines. The last line may still be partial."""
    return [Event(**json.loads(line)) for line in text[: text.rfind("\n") + 1].splitlines()]


def reached(events: Sequence[Event], task: str, results: int) -> float | None:
    """Return when a task had produced `results` results (0 means its start), or None if it has not yet."""
    times = [event.at for event in events if event.task == task and bool(event.host) == bool(results)]
    needed = max(results, 1)
    return times[needed - 1] if len(times) >= needed else None


def due(events: Sequence[Event], task: str, results: int, delay: float) -> float | None:
    """Return the time `delay` seconds after a task's given result, but no later than the start of the next task."""
    at = reached(events, task, results)
    if at is None:
        return None
    following = (event.at for event in events if not event.host and event.task != task and event.at >= at)
    return min(at + delay, next(following, at + delay))


def steps(events: Sequence[Event]) -> list[Step]:
    """Return the tasks of a full run in order. For a repeated task, only its first occurrence counts."""
    begins = [number for number, event in enumerate(events) if not event.host]
    found: dict[str, Step] = {}
    for number, end in zip(begins, [*begins[1:], len(events)], strict=True):
        following = events[min(end, len(events) - 1)]
        changed = any(event.changed for event in events[number:end])
        found.setdefault(events[number].task, Step(events[number].task, following.at - events[number].at, changed))
    return list(found.values())
