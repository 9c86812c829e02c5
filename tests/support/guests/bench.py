"""Store measurements for make bench. GUESTS_TRIALS sets the number of VMs' trials, including those already stored."""

from __future__ import annotations

import dataclasses
import json
import os
from collections import Counter
from collections.abc import Iterable
from pathlib import Path

from tests.support.drift.play import ROOT
from tests.support.guests.trial import Trial

TRIALS = os.environ.get("GUESTS_TRIALS", "")


def _records(scenario: str) -> Path:
    return ROOT / "tests" / "output" / f"{scenario}.jsonl"


def store(name: str, record: object) -> None:
    """Append a record to the file that a round of tools/bench.py empties and reads."""
    _records(name).parent.mkdir(exist_ok=True)
    with _records(name).open("a") as lines:
        print(json.dumps(record), file=lines)


def faults(scenario: str, otherwise: Iterable[str]) -> list[str]:
    """Return the faults that still need trials, or `otherwise` outside make bench."""
    if not TRIALS:
        return list(otherwise)
    lines = _records(scenario).read_text().splitlines() if _records(scenario).exists() else []
    there = Counter(json.loads(line)["fault"] for line in lines)
    wanted = (one.split(":") for one in TRIALS.split(","))
    return [fault for fault, times in wanted for _trial in range(int(times) - there[fault])]


def keep(scenario: str, done: Trial) -> None:
    if TRIALS:
        store(scenario, dataclasses.asdict(done))
