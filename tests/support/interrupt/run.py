"""Run a playbook, and kill it when it reaches a given point."""

from __future__ import annotations

import os
import signal
import subprocess
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from tests.support.drift.play import ROOT, TIMEOUT_S
from tests.support.interrupt import processes
from tests.support.interrupt.kill_points import KillPoint
from tests.support.interrupt.processes import MARK, Process
from tests.support.interrupt.progress import due, read

POLL_INTERVAL_S, CONDITION_INTERVAL_S = 0.02, 0.5
# A point in the playbook, or a condition on the hosts.
Moment = KillPoint | Callable[[], object]


class Killed(NamedTuple):
    moment: Moment
    seconds: float  # run time until the kill
    processes: list[Process]

    def __str__(self) -> str:
        remote = ", ".join(sorted({process.command for process in self.processes if process.remote})) or "nothing"
        return f"killed at {self.moment}, after {self.seconds:.0f} s; killed on the hosts: {remote}"


def progress_environment(log: Path) -> dict[str, str]:
    """Return the environment variables that make a run log its progress to this file."""
    return {
        "ANSIBLE_CALLBACK_PLUGINS": str(ROOT / "tests" / "support" / "interrupt" / "callback"),
        "ANSIBLE_CALLBACKS_ENABLED": "nebula.ha.preload,reached",
        "REACHED_LOG": str(log),
    }


def kill(playbook: str, inventory: Path, moment: Moment, directory: Path, *options: str) -> Killed:
    """Run a playbook, and at `moment` kill it with all processes that it started locally and on the hosts."""
    mark = uuid.uuid4().hex
    log, output = directory / f"{mark}.reached", directory / f"{mark}.log"
    log.touch()
    marked = {MARK: mark, "ANSIBLE_SSH_EXTRA_ARGS": f"-o SendEnv={MARK}"}
    began = time.monotonic()
    with output.open("wb") as stream:
        process = subprocess.Popen(
            ["ansible-playbook", f"--inventory={inventory}", playbook, *options],
            cwd=ROOT,
            env={**os.environ, "ANSIBLE_NOCOLOR": "1", **progress_environment(log), **marked},
            stdin=subprocess.DEVNULL,
            stdout=stream,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    started = None
    try:
        while process.poll() is None and time.monotonic() < began + TIMEOUT_S:
            if callable(moment):
                if moment():
                    break
                time.sleep(CONDITION_INTERVAL_S)
                continue
            at = due(read(log.read_text()), moment.task, moment.results, moment.delay)
            if moment.program and at is not None:
                if not started and any(one.command == moment.program for one in processes.of_run(mark).values()):
                    started = time.time()
                at = started + moment.delay if started else None
            if at is not None and time.time() >= at:
                break
            time.sleep(POLL_INTERVAL_S)
        missed = process.poll() is not None or time.monotonic() >= began + TIMEOUT_S
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
        died = processes.kill(mark)
        process.wait()
    assert not missed, f"the run did not reach {moment}: {output.read_text()[-2000:]}"
    return Killed(moment, time.monotonic() - began, died)
