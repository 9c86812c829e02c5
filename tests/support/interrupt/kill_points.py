"""Choose the points at which to kill runs: the zone's critical steps, and random steps of a full run. No I/O."""

from __future__ import annotations

import dataclasses
import random
import re
from collections.abc import Mapping, Sequence

from tests.support.interrupt.progress import Step

DEPLOYMENT, JOIN = "deployment", "join"
LINE = re.compile(
    r"(?P<task>.+?)(?: after (?P<results>\d+) results?)?(?: after (?P<program>\S+) starts)?"
    r" \+ (?P<delay>[\d.]+) s(?:, (?P<off>\S+) off)?"
)


@dataclasses.dataclass(frozen=True)
class KillPoint:
    """When to kill a playbook: a delay after a task's start, results or program.

    The host named `off` loses power then.
    """

    task: str
    results: int = 0
    delay: float = 0.0
    off: str = ""
    program: str = ""

    def __str__(self) -> str:
        """Format the kill point so that `read` can parse it."""
        results = f" after {self.results} results" if self.results else ""
        program = f" after {self.program} starts" if self.program else ""
        return f"{self.task}{results}{program} + {self.delay:.2f} s{f', {self.off} off' if self.off else ''}"

    @classmethod
    def read(cls, words: str) -> KillPoint:
        found = LINE.fullmatch(words.strip())
        if not found:
            raise ValueError(
                f"{words!r} is not a kill point: write it like 'frontend : Stop oned after 1 results + 0.50 s'"
            )
        results, delay = int(found["results"] or 0), float(found["delay"])
        return cls(found["task"], results, delay, found["off"] or "", found["program"] or "")


@dataclasses.dataclass(frozen=True)
class Trial:
    """An operation and the kill points of its successive runs. One more run then completes the operation."""

    of: str
    moments: tuple[KillPoint, ...]

    def __str__(self) -> str:
        """Format the trial so that `read` can parse it."""
        return f"{self.of}: {'; '.join(map(str, self.moments))}"

    @classmethod
    def read(cls, words: str) -> Trial:
        of, _, moments = words.partition(": ")
        if of not in CRITICAL_STEPS:
            raise ValueError(
                f"{words!r} is not a trial: begin with {' or '.join(CRITICAL_STEPS)}, a colon and a kill point"
            )
        return cls(of, tuple(map(KillPoint.read, moments.split(";"))))


@dataclasses.dataclass(frozen=True)
class KillRange:
    """A range of kill points in a task: after a number of its results, or within some seconds of its start."""

    task: str
    results: tuple[int, int] = (0, 0)
    seconds: float = 0.0
    program: str = ""

    def draw(self, rng: random.Random, off: str = "") -> KillPoint:
        results = rng.randint(*self.results)
        return KillPoint(self.task, results, round(rng.uniform(0, self.seconds), 2), off, self.program)


# dpkg runs dpkg-deb for each package that it unpacks.
UNPACKING = KillRange("repository : Install all packages that a new host needs", seconds=4.0, program="dpkg-deb")
# The critical steps in run order: during package installation, after a second server was added to the zone, during the
# dump, and before oned starts. A joining server gets its database copy before its zone entry.
CRITICAL_STEPS = {
    DEPLOYMENT: (
        UNPACKING,
        KillRange("frontend : Add the front-ends to the new zone", results=(2, 3)),
        KillRange("frontend : Copy the first front-end's database", seconds=1.0),
        KillRange("frontend : Write SERVER_ID of the first front-end", results=(1, 1)),
    ),
    JOIN: (
        UNPACKING,
        KillRange("frontend : Copy the zone's database to the joining front-end", seconds=1.0),
        KillRange("frontend : Add the joining front-end to the zone", results=(1, 1)),
        KillRange("frontend : Write SERVER_ID of the joining front-end", results=(1, 1)),
    ),
}


def plan_default_trials(seed: int, machines: Sequence[str]) -> list[Trial]:
    """Return one deployment that is killed at each critical step in turn. At one of them, a host also loses power."""
    rng = random.Random(seed)
    ranges = CRITICAL_STEPS[DEPLOYMENT]
    power_cut_index = rng.randrange(len(ranges))
    off = rng.choice(machines)
    moments = tuple(
        kill_range.draw(rng, off if number == power_cut_index else "") for number, kill_range in enumerate(ranges)
    )
    return [Trial(DEPLOYMENT, moments)]


def plan_random_trials(
    seed: int, count: int, runs: Mapping[str, Sequence[Step]], machines: Sequence[str]
) -> list[Trial]:
    """Return `count` trials with one kill point each: the critical steps, then random steps that changed something.

    In every third trial a host also loses power.
    """
    rng = random.Random(seed)
    ranges = [(of, kill_range) for of, known in CRITICAL_STEPS.items() for kill_range in known]
    for of, steps in runs.items():
        left = [KillRange(step.task, seconds=step.seconds) for step in steps if step.changed]
        wanted = (count - len(ranges)) // (len(runs) - list(runs).index(of))
        ranges += [(of, kill_range) for kill_range in rng.sample(left, min(wanted, len(left)))]
    return [
        Trial(of, (kill_range.draw(rng, rng.choice(machines) if number % 3 == 2 else ""),))
        for number, (of, kill_range) in enumerate(ranges[:count])
    ]
