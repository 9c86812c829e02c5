"""The moments at which runs are killed: the delicate ones of the zone, and others drawn from a whole run. Pure."""

from __future__ import annotations

import dataclasses
import random
import re
from collections.abc import Mapping, Sequence

from tests.interrupt.progress import Step

DEPLOYMENT, JOIN = "deployment", "join"
LINE = re.compile(
    r"(?P<task>.+?)(?: after (?P<results>\d+) results?)?(?: after (?P<program>\S+) starts)?"
    r" \+ (?P<delay>[\d.]+) s(?:, (?P<off>\S+) off)?"
)


@dataclasses.dataclass(frozen=True)
class Moment:
    """A delay after a task began, had some results or started a program. The host `off` loses power then."""

    task: str
    results: int = 0
    delay: float = 0.0
    off: str = ""
    program: str = ""

    def __str__(self) -> str:
        """Give it as words that can be given back."""
        results = f" after {self.results} results" if self.results else ""
        program = f" after {self.program} starts" if self.program else ""
        return f"{self.task}{results}{program} + {self.delay:.2f} s{f', {self.off} off' if self.off else ''}"

    @classmethod
    def read(cls, words: str) -> Moment:
        """Read such words."""
        found = LINE.fullmatch(words.strip())
        if not found:
            raise ValueError(f"{words!r} is no moment: write it like 'frontend : Stop oned after 1 results + 0.50 s'")
        results, delay = int(found["results"] or 0), float(found["delay"])
        return cls(found["task"], results, delay, found["off"] or "", found["program"] or "")


@dataclasses.dataclass(frozen=True)
class Trial:
    """What is under way, and the moments at which it is killed: the run, the next one, and so on; then one ends it."""

    of: str
    moments: tuple[Moment, ...]

    def __str__(self) -> str:
        """Give it as words that can be given back."""
        return f"{self.of}: {'; '.join(map(str, self.moments))}"

    @classmethod
    def read(cls, words: str) -> Trial:
        """Read such words."""
        of, _, moments = words.partition(": ")
        if of not in DELICATE:
            raise ValueError(f"{words!r} is no trial: begin it with {' or '.join(DELICATE)}, a colon and a moment")
        return cls(of, tuple(map(Moment.read, moments.split(";"))))


@dataclasses.dataclass(frozen=True)
class Stretch:
    """Where a moment may lie: after one of these results of the task, or within seconds of its beginning."""

    task: str
    results: tuple[int, int] = (0, 0)
    seconds: float = 0.0
    program: str = ""

    def draw(self, dice: random.Random, off: str = "") -> Moment:
        """Choose one."""
        results = dice.randint(*self.results)
        return Moment(self.task, results, round(dice.uniform(0, self.seconds), 2), off, self.program)


# dpkg runs dpkg-deb for each package that it unpacks.
UNPACKING = Stretch("repository : Install all packages that a new host needs", seconds=4.0, program="dpkg-deb")
# In the order of a run: while packages are installed, once the zone took a server in beside the first, during the dump,
# before oned starts. A server that joins has its copy before its entry.
DELICATE = {
    DEPLOYMENT: (
        UNPACKING,
        Stretch("frontend : Add the front-ends to the new zone", results=(2, 3)),
        Stretch("frontend : Copy the first front-end's database", seconds=1.0),
        Stretch("frontend : Write SERVER_ID of the first front-end", results=(1, 1)),
    ),
    JOIN: (
        UNPACKING,
        Stretch("frontend : Copy the zone's database to the joining front-end", seconds=1.0),
        Stretch("frontend : Add the joining front-end to the zone", results=(1, 1)),
        Stretch("frontend : Write SERVER_ID of the joining front-end", results=(1, 1)),
    ),
}


def few(seed: int, machines: Sequence[str]) -> list[Trial]:
    """One deployment that is killed at every delicate moment, one after the other; a machine is off in one of them."""
    dice = random.Random(seed)
    stretches = DELICATE[DEPLOYMENT]
    dark = dice.randrange(len(stretches))
    off = dice.choice(machines)
    moments = tuple(stretch.draw(dice, off if number == dark else "") for number, stretch in enumerate(stretches))
    return [Trial(DEPLOYMENT, moments)]


def many(seed: int, count: int, runs: Mapping[str, Sequence[Step]], machines: Sequence[str]) -> list[Trial]:
    """So many trials of one moment each: the delicate ones, then steps of whole runs that changed something.

    In every third a machine loses its power.
    """
    dice = random.Random(seed)
    stretches = [(of, stretch) for of, known in DELICATE.items() for stretch in known]
    for of, steps in runs.items():
        left = [Stretch(step.task, seconds=step.seconds) for step in steps if step.changed]
        wanted = (count - len(stretches)) // (len(runs) - list(runs).index(of))
        stretches += [(of, stretch) for stretch in dice.sample(left, min(wanted, len(left)))]
    return [
        Trial(of, (stretch.draw(dice, dice.choice(machines) if number % 3 == 2 else ""),))
        for number, (of, stretch) in enumerate(stretches[:count])
    ]
