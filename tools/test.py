"""Run linters, tests and scenarios, and end with the number that passed and failed.

    python tools/test.py [--resume] NAME...        a key of SUITES, or a single step

A failed step does not stop the others. Tests that mostly wait run first, in parallel. Scenarios measure time, so they
follow one by one, with CPU-bound steps beside them at low priority. A step's output is in tests/output/NAME.log.

--resume skips the steps that have passed on a work tree with the same content.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))  # for `python tools/test.py`

from lab.molecule.earlier import read_formats
from tools.resume import PassedSteps

ROOT = Path(__file__).resolve().parent.parent
OUTPUT = ROOT / "tests" / "output"
COLOR = re.compile(r"\x1b\[[\d;]*m")
WORD = r"(?:passed|failed|errors?|skipped|deselected|xfailed|xpassed|warnings?)"
# Error lines of pytest, Ansible and the lab, with or without molecule's frame around them.
FAULT = re.compile(r"^[\s│]*((?:FAILED|ERROR|E  |fatal:|\[ERROR\]:) .*\S)", re.MULTILINE)
FAULTS_SHOWN = 15
SUMMARY = re.compile(rf"((?:\d+ {WORD}(?:, )?)+) in [\d.]+s")


@dataclass(frozen=True)
class Step:
    name: str
    command: list[str]
    alone: bool = False  # uses lab hosts and has time limits, so only one such step runs at a time
    waits: bool = False  # mostly waits for hosts or programs
    yields: bool = False  # CPU-bound without time limits, so it runs at low priority


@dataclass(frozen=True)
class Outcome:
    passed: int
    failed: int
    faults: tuple[str, ...] = ()
    skipped: bool = False


def python(*arguments: str) -> list[str]:
    return [sys.executable, *arguments]


def pytest(*paths: str) -> list[str]:
    return python("-m", "pytest", "-q", "--color=no", "-p", "no:cacheprovider", *paths)


def behind(name: str, command: list[str]) -> Step:
    return Step(name, ["nice", "-n", "19", *command], yields=True)


def lint() -> Iterator[Step]:
    commands = {
        "yamllint": ["yamllint", "--strict", "."],
        "ruff": ["ruff", "check", "."],
        "mypy": ["mypy"],
        "ansible-lint": ["ansible-lint", "--nocolor", "--parseable"],
        "own-checks": pytest("tests/lint"),
        "changelog": ["antsibull-changelog", "lint"],
        "build": python("tools/build.py"),
    }
    for name, command in commands.items():
        yield behind(name, command)


def unit() -> Iterator[Step]:
    yield Step("fireedge", pytest("tests/fireedge"), waits=True)
    yield Step("clients", pytest("tests/client"), waits=True)
    yield Step("clocked", pytest(*CLOCKED), waits=True)
    ignored = (f"--ignore={path}" for path in CLOCKED)
    yield behind("unit", pytest(*existing(*(f"tests/{name}" for name in UNIT_DIRECTORIES)), *ignored))


def daemons() -> Iterator[Step]:
    yield Step("agent", pytest("tests/agent"), waits=True)
    yield Step("balancer", pytest("tests/balancer"), waits=True)


def images() -> Iterator[Step]:
    yield behind("images", python("-m", "lab.molecule.images"))


def standin() -> Iterator[Step]:
    yield Step("standin", pytest("lab/standin", "--ignore=lab/standin/tests/simulated"), waits=True)
    # Use one process: on all CPUs, this would break other steps' time limits even at the lowest priority.
    yield behind("simulated", ["env", "STANDIN_PROCESSES=1", *pytest("lab/standin/tests/simulated")])


def lab() -> Iterator[Step]:
    # Every scenario creates, breaks and destroys lab hosts, so the tests that need hosts run only in make test-all.
    yield behind("lab", pytest("lab/tests", "-m", "not lab"))


def contract() -> Iterator[Step]:
    yield Step("contract", python("-m", "tests.contract", "--quick"), waits=True)


UNIT_DIRECTORIES = (
    "unit",
    "backup",
    "contract",
    "drift",
    "failover",
    "faults",
    "guests",
    "interrupt",
    "monitoring",
    "simulator",
    "zone",
)
# Unit tests that need a response within a few seconds. They run before the scenarios, because a process at the lowest
# priority can wait that long for a CPU beside a lab.
CLOCKED = (
    "tests/failover/test_liveness.py",
    "tests/monitoring/test_exporter.py",
    "tests/unit/plugins/module_utils/cloud/checks/test_bmc.py",
    "tests/unit/plugins/module_utils/cloud/test_probes.py",
    "tests/unit/plugins/module_utils/zone",
    "tests/unit/plugins/modules/test_machine_info.py",
    *(f"tests/unit/plugins/modules/test_zone_{name}.py" for name in ("health", "log", "member", "password", "server")),
)
# Scenarios without lab hosts.
BARE = {"preflight"}
# The scenarios of make test. All others run in make test-all.
QUICK = {"hyperconverged", "kernel"}
# Only for make bench. The scenario `rolls` covers one trial of each change.
MEASURED = {"planned"}


def scenarios(names: Iterable[str]) -> Iterator[Step]:
    # The scenario `default` creates the snapshot that the others start from.
    for scenario in sorted(names, key=lambda name: (name != "default", name)):
        command = ["molecule", "test", "--scenario-name", scenario]
        name = f"molecule-{scenario}"
        yield behind(name, command) if scenario in BARE else Step(name, command, alone=True)


def every_scenario() -> set[str]:
    return {path.parent.name for path in ROOT.glob("molecule/*/molecule.yml")} - MEASURED


def molecule() -> Iterator[Step]:
    for step in scenarios(every_scenario() & QUICK):
        # The variants of make test-all run the tests that this skips.
        yield replace(step, command=["env", "HCI_QUICK=1", *step.command])


def variant(scenario: str, suffix: str, *environment: str) -> Step:
    (step,) = scenarios({scenario})
    return replace(step, name=f"{step.name}-{suffix}", command=["env", *environment, *step.command])


def takeover() -> Iterator[Step]:
    for number in read_formats():
        yield variant("takeover", str(number), f"NEBULA_FORMAT={number}")


def slow() -> Iterator[Step]:
    yield Step("simulated-often", ["env", "STANDIN_RUNS=10000", *pytest("lab/standin/tests/simulated")])
    yield Step("lab-machines", pytest("lab/tests", "-m", "lab"), alone=True)
    yield Step("contract-whole", python("-m", "tests.contract"), alone=True)
    yield from scenarios(every_scenario() - QUICK - {"takeover"})
    yield from takeover()
    yield variant("killed", "often", "KILLED_TRIALS=20")
    yield variant("drill", "often", "DRILL_WHOLE=1", "DRILL_PROFILES=default,fast")
    yield variant("guests", "often", "GUESTS_WHOLE=1")
    yield variant("hyperconverged", "whole", "HCI_WHOLE=1")
    yield variant("kernel", "whole", "KERNEL_WHOLE=1", "NEBULA_SNAPSHOT=converged")
    yield variant("hyperconverged", "debian-13", "LAB_DEBIAN=13")
    yield variant("kernel", "debian-13", "LAB_DEBIAN=13")
    yield variant("network", "debian-13", "LAB_DEBIAN=13")
    # On slow clocks the NAS is 50 minutes late, so Debian 13 tests monitoring and backups instead.
    rack_tests = ("LAB_RACK_MONITORING=1", "PYTEST_ADDOPTS=-k 'not nas_boots_late'")
    yield variant("rack", "debian-13", "LAB_DEBIAN=13", *rack_tests)
    yield Step("sanity", python("-m", "tools.sanity"))


def measured() -> Iterator[Step]:
    yield from scenarios(MEASURED)


SUITES = {
    "lint": lint,
    "unit": unit,
    "daemons": daemons,
    "images": images,
    "standin": standin,
    "lab": lab,
    "contract": contract,
    "molecule": molecule,
    "slow": slow,
    "measured": measured,
}


def existing(*paths: str) -> list[str]:
    return [path for path in paths if (ROOT / path).exists()]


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
    start = time.monotonic()
    with log.open("w", encoding="utf-8") as stream:
        process = subprocess.Popen(step.command, cwd=ROOT, stdout=stream, stderr=subprocess.STDOUT)
        _, ended, used = os.wait4(process.pid, 0)
    status = process.returncode = os.waitstatus_to_exitcode(ended)
    took = f"{time.monotonic() - start:.1f} s, {used.ru_utime + used.ru_stime:.0f} s of a processor"
    text = log.read_text(encoding="utf-8", errors="replace")
    told = f"failed ({took}, exit status {status})\n{text}" if status else f"ok ({took})"
    print(f"{step.name} {told}", flush=True)
    outcome = counted(text, status == 0)
    return replace(outcome, faults=faults(text)) if outcome.failed else outcome


def run_recorded(step: Step, *, resume: bool) -> Outcome:
    """Run a step unless it can be skipped. A pass is recorded only if no file changed while the step ran."""
    passed = PassedSteps(ROOT, OUTPUT / "passed")
    key = passed.key(step.command)
    if resume and passed.contains(step.name, key):
        print(f"{step.name} skipped (passed earlier on this tree)", flush=True)
        return Outcome(0, 0, skipped=True)
    passed.discard(step.name)
    outcome = run(step)
    if not outcome.failed and passed.key(step.command) == key:
        passed.add(step.name, key)
    return outcome


def faults(text: str) -> tuple[str, ...]:
    """Return the last error lines of a step's output, without duplicates."""
    found = dict.fromkeys(FAULT.findall(COLOR.sub("", text)))
    return tuple(found)[-FAULTS_SHOWN:]


def run_all(steps: list[Step], run: Callable[[Step], Outcome] = run) -> dict[str, Outcome]:
    """Run all steps, and return their outcomes by name."""
    processors = os.cpu_count() or 1
    alone = [step for step in steps if step.alone]
    others = [step for step in steps if not (step.yields or step.alone)]
    # A waiting step uses less than half a CPU but has time limits, so run only one more of them than there are CPUs.
    phases = [
        (processors, [step for step in others if not step.waits]),
        (processors + 1, [step for step in others if step.waits]),
        (1, alone),
    ]
    phases = [phase for phase in phases if phase[1]]
    yields = iter([step for step in steps if step.yields])  # shared by the fillers

    def fill() -> dict[str, Outcome]:
        return {step.name: run(step) for step in yields}

    outcomes: dict[str, Outcome] = {}
    with ThreadPoolExecutor(processors) as spare:
        fillers = []
        for number, (lanes, found) in enumerate(phases, 1):
            if number == len(phases):
                fillers.append(spare.submit(fill))
            with ThreadPoolExecutor(lanes) as pool:
                outcomes |= zip((step.name for step in found), pool.map(run, found), strict=True)
        fillers += [spare.submit(fill) for _ in range(processors - len(fillers))]
    return outcomes | {name: outcome for filler in fillers for name, outcome in filler.result().items()}


def chosen(names: list[str]) -> list[Step]:
    every = {name: list(suite()) for name, suite in SUITES.items()}
    by_name = {step.name: [step] for steps in every.values() for step in steps}
    by_name |= {step.name: [step] for step in scenarios(every_scenario())}
    unknown = [name for name in names if name not in every and name not in by_name]
    if unknown:
        sys.exit(f"There is no suite or step named {', '.join(unknown)}: choose from {', '.join([*every, *by_name])}.")
    return [step for name in names for step in every.get(name) or by_name[name]]


def main(arguments: list[str]) -> int:
    names = [word for word in arguments if word != "--resume"]
    OUTPUT.mkdir(parents=True, exist_ok=True)
    os.environ.setdefault("ANSIBLE_CONFIG", str(ROOT / "ansible.cfg"))
    # Keep molecule from wrapping long lines.
    os.environ.setdefault("COLUMNS", "200")
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    start = time.monotonic()
    results = run_all(chosen(names), partial(run_recorded, resume="--resume" in arguments))
    passed = sum(result.passed for result in results.values())
    failed = sum(result.failed for result in results.values())
    print(f"\n{time.monotonic() - start:.0f} s; output in tests/output/")
    for name, result in results.items():
        if result.failed:
            print("\n  ".join([f"failed: {name}", *result.faults]))
    if skipped := sum(result.skipped for result in results.values()):
        print(f"{skipped} of {len(results)} steps skipped; delete tests/output/passed to run them again")
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
