"""Timeouts and time limits that also hold on a slow or busy test host."""

from __future__ import annotations

import contextlib
import json
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

# The timeout for anything that is expected to happen. Only a failing test waits this long. At the lowest priority
# beside a lab, a process gets about 1% of a CPU.
TIMEOUT_S = 300.0
# The CPU time of time_workload() on the host where the CPU limits of the tests were set.
REFERENCE_S = 0.0065
SAMPLES = 9


def wait_until(what: str, condition: Callable[[], object], seconds: float = TIMEOUT_S) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"{what}: timed out after {seconds:g} s"
        time.sleep(0.02)


def growing_timeouts(first: float) -> Iterator[float]:
    """Yield doubling timeouts until the caller leaves the loop, and fail if it never does.

    For a test in which one real timeout must expire for a hung peer, but leave a healthy one enough time.
    """
    seconds = first
    while seconds < TIMEOUT_S / 2:
        yield seconds
        seconds *= 2
    raise AssertionError(f"the expected result did not come with any timeout up to {seconds / 2:g} s")


def time_workload() -> float:
    """Return the CPU time of a fixed, typical Python workload."""
    started = time.thread_time()
    for number in range(400):
        text = json.dumps({"index": number, "servers": [str(number)] * 20})
        sorted(json.loads(text)["servers"], key=len)
    return time.thread_time() - started


def slowness() -> float:
    """Return how many times slower this CPU is than the reference, and at least 1."""
    return max(statistics.median(time_workload() for _ in range(SAMPLES)) / REFERENCE_S, 1.0)


def quickest(measure: Callable[[], float], limit: float, tries: int = 5) -> float:
    """Return the shortest of several measurements, stopping at the first one within the limit.

    Other load delays some of them, whereas a fault in the code delays all.
    """
    taken = []
    for _ in range(tries):
        taken.append(measure())
        if taken[-1] < limit:
            break
    return min(taken)


@contextlib.contextmanager
def in_background(*repeats: Callable[[threading.Event], None]) -> Iterator[None]:
    """Run each function in a thread during the block. It gets an event that is set when it has to return."""
    ends = threading.Event()
    with ThreadPoolExecutor(len(repeats)) as pool:
        futures = [pool.submit(repeat, ends) for repeat in repeats]
        try:
            yield
        finally:
            ends.set()
    for future in futures:
        future.result()
