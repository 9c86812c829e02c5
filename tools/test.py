"""Run linters, tests and scenarios, and end with the number that passed and failed.

A failed step does not stop the others. Unit tests run first, on all CPUs, and then those that mostly wait. Scenarios
measure time, so they follow one by one. The linters run at low priority from the start, in whatever CPU time is left.
A step's output is in tests/output/NAME.log.
"""

from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))  # for `python tools/test.py`

from tools.resume import Pass, PassedSteps
from tools.steps import NOTES, STEPS, SUITES, Step

ROOT = Path(__file__).resolve().parent.parent
OUTPUT = ROOT / "tests" / "output"
COLOR = re.compile(r"\x1b\[[\d;]*m")
WORD = r"(?:passed|failed|errors?|skipped|deselected|xfailed|xpassed|warnings?)"
# Error lines of pytest, Ansible and the lab, with or without molecule's frame around them.
FAULT = re.compile(r"^[\s│]*((?:FAILED|ERROR|E  |fatal:|\[ERROR\]:) .*\S)", re.MULTILINE)
FAULTS_SHOWN = 15
SUMMARY = re.compile(rf"((?:\d+ {WORD}(?:, )?)+) in [\d.]+s")


@dataclass(frozen=True)
class Outcome:
    passed: int
    failed: int
    faults: tuple[str, ...] = ()
    skipped: bool = False
    seconds: float = 0.0


def counted(text: str, ok: bool) -> Outcome:
    """Sum the pytest results in a step's output. A step without pytest counts as one test."""
    passed = failed = 0
    for line in SUMMARY.findall(COLOR.sub("", text)):
        for number, word in re.findall(r"(\d+) (passed|failed|errors?)\b", line):
            if word == "passed":
                passed += int(number)
            else:
                failed += int(number)
    if ok:
        return Outcome(max(passed, 1), failed)
    return Outcome(passed, max(failed, 1))


def run(step: Step) -> Outcome:
    log = OUTPUT / f"{step.name}.log"
    print(f"{step.name} started at {time.strftime('%H:%M')}; its output is in {os.path.relpath(log)}", flush=True)
    start = time.monotonic()
    with log.open("w", encoding="utf-8") as stream:
        process = subprocess.Popen(step.command, cwd=ROOT, stdout=stream, stderr=subprocess.STDOUT)
        _, ended, used = os.wait4(process.pid, 0)
    status = process.returncode = os.waitstatus_to_exitcode(ended)
    seconds = time.monotonic() - start
    took = f"{seconds:.1f} s, {used.ru_utime + used.ru_stime:.0f} s of CPU time"
    text = log.read_text(encoding="utf-8", errors="replace")
    result = f"failed ({took}, exit status {status})\n{text}" if status else f"ok ({took})"
    print(f"{step.name} {result}", flush=True)
    outcome = counted(text, status == 0)
    return replace(outcome, faults=faults(text) if outcome.failed else (), seconds=seconds)


def is_settled(step: Step, options: argparse.Namespace) -> bool:
    """Return whether an earlier pass of a step counts for this run."""
    passed = PassedSteps(ROOT, OUTPUT / "passed")
    earlier = passed.find(step.name)
    return bool(earlier and (options.remaining or (options.resume and earlier.key == passed.key(step.command))))


def is_missed(step: Step, steps: list[Step], options: argparse.Namespace) -> bool:
    """Return whether a step that has yet to run needs what this one left, and cannot use it any more."""
    awaited = step.probe and any(step.name in other.needs and not is_settled(other, options) for other in steps)
    return bool(awaited and run(Step(f"{step.name}-probe", list(step.probe))).failed)


def run_recorded(step: Step, *, steps: list[Step], options: argparse.Namespace, failed: set[str]) -> Outcome:
    """Run a step unless it can be skipped. A pass counts for this tree only if no file changed while the step ran."""
    passed = PassedSteps(ROOT, OUTPUT / "passed")
    key = passed.key(step.command)
    if is_settled(step, options) and not is_missed(step, steps, options):
        print(f"{step.name} skipped ({describe(passed.find(step.name), key)})", flush=True)
        return Outcome(0, 0, skipped=True)
    passed.discard(step.name)
    if cause := next((name for name in step.needs if name in failed), None):
        outcome = Outcome(0, 1, (f"not started, because {cause} failed",))
    else:
        outcome = run(step)
    if outcome.failed:
        failed.add(step.name)
    else:
        passed.add(step.name, Pass(key if passed.key(step.command) == key else "edited", outcome.seconds))
    return outcome


def describe(earlier: Pass | None, key: str) -> str:
    if earlier is None:
        return "not passed"
    return f"passed in {earlier.seconds:.0f} s" + ("" if earlier.key == key else ", with other files or settings")


def faults(text: str) -> tuple[str, ...]:
    """Return the last error lines of a step's output, without duplicates."""
    found = dict.fromkeys(FAULT.findall(COLOR.sub("", text)))
    return tuple(found)[-FAULTS_SHOWN:]


def run_all(steps: list[Step], run: Callable[[Step], Outcome] = run) -> dict[str, Outcome]:
    """Run all steps, and return their outcomes by name."""
    processors = os.cpu_count() or 1
    alone = [step for step in steps if step.alone]
    others = [step for step in steps if not (step.yields or step.alone)]
    # Steps that mostly wait use under half a CPU each, but have time limits: run only one more than there are CPUs.
    phases = [
        (processors, [step for step in others if not step.waits]),
        (processors + 1, [step for step in others if step.waits]),
        (1, alone),
    ]
    yields = iter([step for step in steps if step.yields])  # low-priority steps, shared by the fill() threads

    def fill() -> dict[str, Outcome]:
        return {step.name: run(step) for step in yields}

    outcomes: dict[str, Outcome] = {}
    with ThreadPoolExecutor(processors) as spare:
        fillers = [spare.submit(fill)]
        for lanes, found in phases:
            with ThreadPoolExecutor(lanes) as pool:
                outcomes |= zip((step.name for step in found), pool.map(run, found), strict=True)
        fillers += [spare.submit(fill) for _ in range(processors - 1)]
    return outcomes | {name: outcome for filler in fillers for name, outcome in filler.result().items()}


def chosen(names: list[str]) -> list[Step]:
    if unknown := [name for name in names if name not in SUITES and name not in STEPS]:
        sys.exit(f"There is no suite or step named {', '.join(unknown)}: choose from {', '.join([*SUITES, *STEPS])}.")
    return [step for name in names for step in SUITES.get(name) or [STEPS[name]]]


def list_steps(steps: list[Step]) -> None:
    passed = PassedSteps(ROOT, OUTPUT / "passed")
    for step in steps:
        earlier = passed.find(step.name)
        print(f"{step.name:<32} {describe(earlier, passed.key(step.command) if earlier else '')}")


def report(results: dict[str, Outcome], seconds: float, notes: list[str]) -> None:
    print()
    for name, result in results.items():
        if not result.skipped:
            print(f"{name:<32} {result.seconds:6.0f} s  {'failed' if result.failed else 'ok'}")
    print(f"{seconds:.0f} s in total; output in tests/output/")
    for name, result in results.items():
        if result.failed:
            print("\n  ".join([f"failed: {name}", *result.faults]))
    if skipped := sum(result.skipped for result in results.values()):
        print(f"{skipped} of {len(results)} steps skipped; delete tests/output/passed to run them again")
    passed, failed = (sum(getattr(result, word) for result in results.values()) for word in ("passed", "failed"))
    print(*notes, f"{passed} passed, {failed} failed", sep="\n")


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="+", metavar="NAME", help="a suite or a step of tools/steps.py")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--list", action="store_true", help="list the steps and their last results")
    mode.add_argument("--resume", action="store_true", help="skip the steps that passed on the same files")
    mode.add_argument("--remaining", action="store_true", help="skip the steps whose last run passed, on any files")
    return parser.parse_args(arguments)


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    OUTPUT.mkdir(parents=True, exist_ok=True)
    os.environ.setdefault("ANSIBLE_CONFIG", str(ROOT / "ansible.cfg"))
    # Keep molecule from wrapping long lines.
    os.environ.setdefault("COLUMNS", "200")
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    if options.list:
        list_steps(chosen(options.names))
        return 0
    start, steps = time.monotonic(), chosen(options.names)
    results = run_all(steps, partial(run_recorded, steps=steps, options=options, failed=set()))
    report(results, time.monotonic() - start, [NOTES[name] for name in options.names if name in NOTES])
    return int(any(result.failed for result in results.values()))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
