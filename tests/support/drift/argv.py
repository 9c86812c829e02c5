"""Watch the command lines of all local processes, which must never contain a secret.

Lab hosts are containers, so their processes are visible too.
"""

from __future__ import annotations

import contextlib
import dataclasses
from collections.abc import Iterator, Sequence
from pathlib import Path

from tests.support.faults.watch import poll


@dataclasses.dataclass
class Watch:
    """Which secret appeared where, as its index and the program's name."""

    seen: set[tuple[int, str]] = dataclasses.field(default_factory=set)
    polls: int = 0


@contextlib.contextmanager
def watching(secrets: Sequence[str]) -> Iterator[Watch]:
    """Poll all command lines during the block, and once after it. A short secret would match everywhere."""
    if not secrets or min(map(len, secrets)) < 8:
        raise ValueError("Watch needs secrets of at least 8 characters")
    watch = Watch()

    def scan() -> None:
        for path in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):  # the process has exited
                line = (path / "cmdline").read_bytes()
                program = line.split(b"\0")[0].decode(errors="replace")
                watch.seen |= {(number, program) for number, secret in enumerate(secrets) if secret.encode() in line}
        watch.polls += 1

    with poll(scan, 0.1):
        yield watch
    scan()
