"""Run commands on the lab server, and report failures in one sentence."""

from __future__ import annotations

import contextlib
import fcntl
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from lab.hosts.plan import LabError

# Seconds after which a wait prints what it is waiting for.
NOTICE_AFTER_S = 10


def run(
    command: Sequence[str | Path],
    *,
    stdin: str | None = None,
    env: dict[str, str] | None = None,
    cwd: Path | None = None,
) -> str:
    """Return a command's stdout. If it fails, raise a LabError with its last line of error output."""
    words = [str(word) for word in command]
    # Never inherit stdin: ssh would make the terminal non-blocking, which Ansible rejects.
    done = subprocess.run(words, input=stdin or "", capture_output=True, text=True, check=False, env=env, cwd=cwd)
    if done.returncode != 0:
        lines = [line.strip() for line in (done.stderr or done.stdout).splitlines() if line.strip()]
        raise LabError(
            f"`{' '.join(words[:6])}` failed with exit status {done.returncode}: {lines[-1] if lines else 'no output'}"
        )
    return done.stdout


def succeeds(command: Sequence[str | Path], env: dict[str, str] | None = None) -> bool:
    words = [str(word) for word in command]
    return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, check=False, env=env).returncode == 0


def load_factor() -> float:
    """Return the load per CPU, at least 1: the factor by which work is slower than on an idle server."""
    return max(1.0, os.getloadavg()[0] / (os.cpu_count() or 1))


def wait_for(condition: Callable[[], bool], seconds: float, what: str, advice: str = "", every: float = 0.1) -> None:
    """Wait until `condition` holds. Raise a LabError after `seconds`, extended if the lab server is busy."""
    begun = time.monotonic()
    timeout, announced = seconds, False
    while not condition():
        waited = time.monotonic() - begun
        timeout = max(timeout, seconds * load_factor())
        if waited > timeout:
            raise LabError(f"Timed out after {waited:.0f} s waiting for {what}{advice and f': {advice}'}.")
        if waited > NOTICE_AFTER_S and not announced:
            print(f"\nWaiting for {what}, up to {timeout:.0f} s.", file=sys.stderr, flush=True)
            announced = True
        time.sleep(every)


@contextlib.contextmanager
def locked(path: Path) -> Iterator[None]:
    """Hold an exclusive lock across all processes on the lab server."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("w") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
