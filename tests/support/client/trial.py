"""Inject a fault while the client runs: it starts before the fault and keeps observing afterwards."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from tests.support.client.calls import Call, from_lines
from tests.support.client.evaluation import Fault
from tests.support.client.run import Plan

WARM = 10  # successes of each kind before the fault
WATCH = 30.0  # seconds to observe after the fault takes effect
SLACK = 15.0  # extra seconds for the last call and for a busy host


class Running:
    def __init__(self, process: subprocess.Popen[bytes], log: Path, stop: Path) -> None:
        self._process, self._log, self._stop = process, log, stop

    def calls(self) -> list[Call]:
        text = self._log.read_text() if self._log.exists() else ""
        return from_lines(text[: text.rfind("\n") + 1].splitlines())

    def is_running(self) -> bool:
        return self._process.poll() is None

    def stop_at(self, moment: float) -> None:
        whole = self._stop.with_suffix(".new")
        whole.write_text(f"{moment}\n")
        whole.rename(self._stop)

    def ended(self, seconds: float) -> list[Call]:
        """Wait for the client to exit successfully, and return all calls."""
        self._process.wait(seconds)
        assert self._process.returncode == 0, f"the client exited with {self._process.returncode}"
        return self.calls()

    def wait_until_warm(self, kinds: Sequence[str]) -> None:
        """Wait until each kind of call succeeds, because a fault in an idle or broken system proves nothing."""
        end = time.monotonic() + 30
        while time.monotonic() < end and self._process.poll() is None:
            calls = self.calls()
            good = {kind: sum(call.kind == kind and call.outcome == "acknowledged" for call in calls) for kind in kinds}
            if min(good.values()) >= WARM:
                return
            time.sleep(0.1)
        last = [*map(str, self.calls()[-3:])]
        raise AssertionError(f"the client had fewer than {WARM} successes of {kinds} before the fault: {last}")


@contextlib.contextmanager
def client(directory: Path, plan: Plan, kinds: Sequence[str] = ()) -> Iterator[Running]:
    """Start the client and yield it once its calls succeed. It is stopped when the block exits."""
    log, stop = directory / "client.jsonl", directory / "stop"
    command = [sys.executable, "-m", "tests.support.client", str(log), str(stop)]
    with subprocess.Popen(command, cwd=Path(__file__).resolve().parents[3], stdin=subprocess.PIPE) as process:
        try:
            assert process.stdin
            with process.stdin as stream:
                stream.write(json.dumps(dataclasses.asdict(plan)).encode())
            running = Running(process, log, stop)
            running.wait_until_warm(kinds or ("write", "read", *["page"] * bool(plan.web)))
            yield running
        finally:
            process.kill()


def run(
    directory: Path, plan: Plan, inject: Callable[[], object], prove: Callable[[], object], watch: float = WATCH
) -> tuple[list[Call], Fault]:
    """Inject and verify a fault while the client runs. Return the client's log and the times of the fault."""
    with client(directory, plan) as running:
        ordered = time.time()
        inject()
        fault = Fault(ordered=ordered, hit=time.time())
        running.stop_at(fault.hit + watch)
        prove()
        return running.ended(watch + SLACK), fault
