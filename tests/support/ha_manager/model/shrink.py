# SPDX-License-Identifier: Apache-2.0
"""Reduce a failing seed to the fewest events that still break the same invariant."""

from __future__ import annotations

import re
import traceback

from .faults import draw
from .run import Run


def find_violation(run):
    """Play a run, and return the invariant that it breaks, or the exception that ends a manager."""
    try:
        run.play()
    except AssertionError as error:
        return str(error)
    except Exception:  # noqa: BLE001 - a crash is a finding too
        return "a program crashes (\n" + traceback.format_exc()
    return ""


def _classify(violation):
    return re.sub(r"\d+", "", re.split(r" \(|:", violation)[0])


def shrink(seed, setup, events):
    """Drop or simplify one event at a time. The last one ends the faults."""
    kind, changed = _classify(find_violation(Run(seed, setup, events))), True
    while changed:
        changed = False
        for index in reversed(range(len(events))):
            event = events[index]
            simpler = [[], [event._replace(writes=0)]] if index < len(events) - 1 else [[event._replace(kind="end")]]
            for attempt in ([*events[:index], *other, *events[index + 1 :]] for other in simpler if other != [event]):
                if _classify(find_violation(Run(seed, setup, attempt))) == kind:
                    events, changed = attempt, True
                    break
    return events


def explain(seed):
    setup, events = draw(seed)
    run = Run(seed, setup, shrink(seed, setup, events))
    violation = find_violation(run)
    schedule = [f"Seed {seed} with {setup}: {violation}", "Its shortest schedule:", *map(repr, run.events)]
    return "\n".join([*run.cloud.log[-200:], *schedule, ""])
