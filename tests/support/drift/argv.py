"""Watch the command lines of all local processes, which must never contain a secret.

Lab hosts are containers, so their processes are visible too.
"""

from __future__ import annotations

import threading
from collections.abc import Sequence
from pathlib import Path


class Watch:
    """A context manager that polls all command lines. `seen` records which secret appeared where, without its value."""

    def __init__(self, secrets: Sequence[str], pause: float = 0.1) -> None:
        """Watch for these secrets. A short or empty one would match everywhere, and is rejected."""
        if not secrets or min(map(len, secrets)) < 8:
            raise ValueError("Watch needs secrets of at least 8 characters")
        self._secrets = [secret.encode() for secret in secrets]
        self._pause = pause
        self._end = threading.Event()
        self._thread = threading.Thread(target=self._watch)
        self.seen: set[tuple[int, str]] = set()  # index of the secret, name of the program
        self.polls = 0

    def __enter__(self) -> Watch:
        """Start polling."""
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        """Poll once more and stop."""
        self._end.set()
        self._thread.join()

    def _watch(self) -> None:
        known: dict[Path, bytes] = {}
        while True:
            ending = self._end.is_set()
            known = self._scan(known)
            self.polls += 1
            if ending:
                return
            self._end.wait(self._pause)

    def _scan(self, known: dict[Path, bytes]) -> dict[Path, bytes]:
        lines: dict[Path, bytes] = {}
        for process in Path("/proc").glob("[0-9]*"):
            try:
                line = (process / "cmdline").read_bytes()
            except OSError:  # the process has exited
                continue
            lines[process] = line
            if known.get(process) != line:
                program = line.split(b"\0")[0].decode(errors="replace")
                self.seen |= {(number, program) for number, secret in enumerate(self._secrets) if secret in line}
        return lines
