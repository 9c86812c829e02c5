"""The steps of `make test`, `make test-release`, `make test-all` and `make soak`. tools/test.py runs them."""

from __future__ import annotations

import os
import sys
import zlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

import yaml

from lab.molecule.earlier import read_formats

ROOT = Path(__file__).resolve().parent.parent
# pytest's marker expressions for the scenarios' tests. molecule/conftest.py defines the markers.
QUICK, ONCE, EVERY = "not slow and not soak", "not soak", "soak or not soak"
UNIT_DIRECTORIES = ("tests/unit", "tests/support", "tests/contract")
# These directories of UNIT_DIRECTORIES have time limits, so each is a step of its own at normal priority.
TIMED_DIRECTORIES = {
    "fireedge": "tests/unit/roles/fireedge",
    "clients": "tests/support/client",
    "agent": "tests/unit/plugins/daemons/health_agent",
    "balancer": "tests/unit/roles/balancer",
    "gateway": "tests/unit/roles/gateway",
}
# One more than there are CPUs, because many tests wait for servers. Each reserves a range of tests/support/ports.py.
WORKERS = min((os.cpu_count() or 1) + 1, 8)
DEBIAN_12, DEBIAN_13 = "LAB_DEBIAN=12", "LAB_DEBIAN=13"


@dataclass(frozen=True)
class Step:
    name: str
    command: list[str]
    alone: bool = False  # uses lab hosts and has time limits, so only one such step runs at a time
    waits: bool = False  # mostly waits for hosts or programs
    yields: bool = False  # CPU-bound without time limits, so it runs at low priority
    needs: tuple[str, ...] = ()  # earlier steps; if one of them fails in the same run, this one does not start
    probe: Sequence[str] = ()  # a command that fails if what the step has left for later ones is gone or damaged


def python(*arguments: str) -> list[str]:
    return [sys.executable, *arguments]


def pytest(*arguments: str) -> list[str]:
    return python("-m", "pytest", "-q", "--color=no", "-p", "no:cacheprovider", *arguments)


def background(name: str, command: list[str]) -> Step:
    return Step(name, ["nice", "-n", "19", *command], yields=True)


def parallel(name: str, *arguments: str) -> Step:
    """Return a step that uses all CPUs before any step with time limits. A file's tests share one worker's fixtures."""
    return Step(name, pytest(f"--numprocesses={WORKERS}", "--dist=loadfile", *arguments))


def simulate(name: str, seeds: int) -> Step:
    """Return a step that runs the HA manager's simulator with new seeds."""
    return background(name, python("-m", "tests.support.ha_manager.model", str(seeds)))


def timed(name: str) -> Step:
    return Step(name, pytest(TIMED_DIRECTORIES[name]), waits=True)


def scenario(name: str, *environment: str, suffix: str = "", markers: str = ONCE, needs: tuple[str, ...] = ()) -> Step:
    command = ["env", f"NEBULA_MARKERS={markers}", *environment, "molecule", "test", "--scenario-name", name]
    return Step(f"{name}-{suffix}" if suffix else name, command, alone=True, needs=needs)


def scenario_of(step: Step) -> str:
    """Return the scenario that a step runs, or an empty string."""
    return step.command[-1] if "--scenario-name" in step.command else ""


def list_scenarios() -> list[str]:
    return sorted(path.parent.name for path in ROOT.glob("molecule/*/molecule.yml"))


def list_play_files() -> list[str]:
    """Return the roles' test files that run Ansible on simulated hosts, at seconds of CPU time for each play."""
    files = sorted(ROOT.glob("tests/unit/roles/test_*.py"))
    return [str(path.relative_to(ROOT)) for path in files if "run_play" in path.read_text(encoding="utf-8")]


LINT = [
    background("yamllint", ["yamllint", "--strict", "."]),
    background("ruff", ["ruff", "check", "."]),
    background("mypy", ["mypy"]),
    background("imports", ["lint-imports", "--no-cache"]),
    background("ansible-lint", ["ansible-lint", "--nocolor", "--format=pep8"]),
    background("changelog", ["antsibull-changelog", "lint"]),
    background("build", python("tools/build.py")),
    background("docsite", python("-m", "tools.docsite")),
    background("own-checks", pytest("tests/lint")),
]
PLAY_FILES = list_play_files()
UNIT = [
    parallel(
        "unit-tests", *UNIT_DIRECTORIES, *(f"--ignore={path}" for path in (*TIMED_DIRECTORIES.values(), *PLAY_FILES))
    ),
    timed("fireedge"),
    timed("clients"),
]
PLAYS = parallel("plays", *PLAY_FILES)
DAEMONS = [
    timed("agent"),
    timed("balancer"),
    timed("gateway"),
]
STANDIN = [
    Step("standin", pytest("lab/standin", "--ignore=lab/standin/tests/simulated"), waits=True),
    # Use one process: on all CPUs, this would break other steps' time limits even at the lowest priority.
    background("simulated", ["env", "STANDIN_PROCESSES=1", *pytest("lab/standin/tests/simulated")]),
]
WITHOUT_HOSTS = [
    *UNIT,
    *LINT,
    background("lab", pytest("lab/tests", "-m", "not lab")),
]
SANITY = background("sanity", python("-m", "tools.sanity"))
OWN_KERNEL = scenario("own-kernel", DEBIAN_13)
HYPERCONVERGED = scenario("hyperconverged", markers=QUICK)
FORMATS = sorted(read_formats())

# The scenarios that start from the snapshot that `default` saves.
FROM_DEFAULT = ("separate-hosts", "control-plane-failover", "vm-failover", "rolling-change")
# Those that start from a hyperconverged snapshot. The first of them deploys and saves it.
FROM_HYPERCONVERGED = ("ceph-operations", "vm-operations")

TEST = [*WITHOUT_HOSTS, HYPERCONVERGED]
TEST_ALL = [
    Step("contract", python("-m", "tests.contract", "--quick"), waits=True),
    *DAEMONS,
    background("images", ["env", DEBIAN_13, *python("-m", "lab.molecule.images")]),
    *WITHOUT_HOSTS,
    PLAYS,
    *STANDIN,
    background("preflight", pytest("molecule/preflight")),
    SANITY,
    scenario("hyperconverged", suffix="checks"),
    *map(scenario, FROM_HYPERCONVERGED),
    scenario("default"),
    *(scenario(name, needs=("default",)) for name in FROM_DEFAULT),
    scenario("interrupted-deploy"),
    scenario("install-from-tarball"),
    scenario("first-install"),
    scenario("server-down"),
    scenario("everyday"),
    scenario("adoption"),
    scenario("adoption", "NEBULA_ADOPTED=sqlite", suffix="sqlite"),
    OWN_KERNEL,
    scenario("takeover", f"NEBULA_FORMAT={FORMATS[-1]}"),
]


def other_scenarios(steps: Iterable[Step]) -> list[Step]:
    """Return a step for each scenario that none of these steps runs, so that a new scenario is in make soak."""
    known = set(map(scenario_of, steps))
    return [scenario(name, markers=EVERY) for name in list_scenarios() if name not in known]


# On slow clocks the NAS is 50 minutes late, so Debian 13 tests monitoring and backups instead.
RACK_WITH_MONITORING = ("LAB_RACK_MONITORING=1", "PYTEST_ADDOPTS=-k 'not nas_boots_late'")
SOAK = [
    Step("simulated-often", ["env", "STANDIN_RUNS=10000", *pytest("lab/standin/tests/simulated")]),
    simulate("ha-seeds-often", 10000),
    Step("lab-hosts", pytest("lab/tests", "-m", "lab"), alone=True),
    Step("contract-whole", python("-m", "tests.contract"), alone=True),
    scenario("hyperconverged", suffix="checks-soak", markers=EVERY),
    *(scenario(name, suffix="soak", markers=EVERY) for name in (*FROM_HYPERCONVERGED, *FROM_DEFAULT)),
    scenario("everyday", suffix="soak", markers=EVERY),
    scenario("server-down", "PYTEST_ADDOPTS=-k 'not test_upgrade_debian'", suffix="soak", markers=EVERY),
    scenario("first-install", suffix="soak", markers=EVERY),
    scenario("own-kernel", "NEBULA_SNAPSHOT=converged", suffix="soak", markers=EVERY),
    scenario("control-plane-failover", "DRILL_PROFILES=fast", suffix="fast", markers=EVERY),
    scenario("interrupted-deploy", "KILLED_TRIALS=20", suffix="often"),
    *other_scenarios([*TEST, *TEST_ALL]),
    *(scenario("takeover", f"NEBULA_FORMAT={number}", suffix=str(number), markers=EVERY) for number in FORMATS),
    scenario("takeover", f"NEBULA_FORMAT={FORMATS[-1]}", "NEBULA_HANDWRITTEN=1", suffix="handwritten"),
    scenario("random-faults", "LAB_STORAGE_NETWORK=1", "PYTEST_ADDOPTS=-k 'test_0 or host1'", suffix="storage"),
    scenario("random-faults", "FAULT_SEEDS=new new new new new", "PYTEST_ADDOPTS=-k 'test_0 or seeds'", suffix="often"),
    scenario("server-down", DEBIAN_12, "PYTEST_ADDOPTS=-x -k test_upgrade_debian", suffix="upgrade", markers=EVERY),
    scenario("hyperconverged", DEBIAN_12, suffix="debian-12"),
    scenario("own-kernel", DEBIAN_12, suffix="debian-12"),
    scenario("default", DEBIAN_13, suffix="debian-13"),
    scenario("separate-hosts", DEBIAN_13, suffix="debian-13"),
    scenario("host-network", DEBIAN_13, suffix="debian-13"),
    scenario("rack", DEBIAN_13, *RACK_WITH_MONITORING, suffix="debian-13"),
]

PREPARATION = "release/test_cloud.py::test_cloud_is_healthy_and_empty"
BROKEN_PATH = "test_cloud_names_the_fault_and_works_again_within_a_minute[path-follower-host0]"
# make test-release runs these tests, below molecule/, in this order on the cloud that `takeover` leaves.
REUSES = {
    "everyday": ("everyday/tests/test_vms.py", "everyday/tests/test_storage.py"),
    "boundaries": tuple(
        f"everyday/tests/test_{name}.py" for name in ("api_gate", "boundary_accounts", "secrets", "z_drill")
    ),
    "defaults": tuple(
        f"everyday/tests/test_defaults_{name}.py"
        for name in ("zone", "isolation", "gate", "secrets", "restore", "failover")
    ),
    "restore": ("everyday/tests/test_owner.py",),
    "database-crash": ("release/test_cloud.py::test_database_crash_of_a_follower_causes_no_election",),
    "second-copy": tuple(f"random-faults/tests/test_1_{name}.py" for name in ("disk_lock", "second_copy")),
    "refused-writes": ("random-faults/tests/test_1_writes.py",),
    "random-faults": ("random-faults/tests/test_2_seeds.py",),
    "bad-link": (f"random-faults/tests/test_4_gray_faults.py::{BROKEN_PATH}",),
    # Last, because a failure leaves two zones, on which no other step could run.
    "quorum": ("server-down/tests/test_1_lost_for_good.py::test_2_old_hosts_rejoin_after_a_loss_of_quorum",),
}
ON_THE_DOUBLE = ("bad-link", "quorum")
LEFT_OUT = (
    "This run used the test double, which is not enough for a release. It left out the steps "
    f"{', '.join(name for name in REUSES if name not in ON_THE_DOUBLE)}, and the takeover's tenant and restores. "
    "Set ONE_SOURCE to OpenNebula's packages to run them."
)


def list_release_steps(real: bool) -> list[Step]:
    """Return the steps of make test-release. Those on the cloud are named so that the double's do not count as real."""
    kind = "real" if real else "double"
    version = yaml.safe_load((ROOT / "galaxy.yml").read_text(encoding="utf-8"))["version"]
    environment = [
        *("env", "NEBULA_FROM_TARBALL=1", f"NEBULA_MARKERS={ONCE}", f"NEBULA_FORMAT={FORMATS[-1]}"),
        f"NEBULA_INVENTORY=molecule/takeover/format{FORMATS[-1]}/inventory",
        # Each release has a seed of its own, which a second attempt repeats.
        *(f"FAULT_SEEDS={zlib.crc32(version.encode()) % 10**6}", "FAULT_SECONDS=300"),
    ]

    def on_cloud(*tests: str) -> list[str]:
        return [*environment, *pytest("--durations=10", *(f"molecule/{test}" for test in (PREPARATION, *tests)))]

    def step(name: str, command: list[str], after: Iterable[Step] = (), probe: Sequence[str] = ()) -> Step:
        return Step(f"{kind}-{name}", command, alone=True, needs=tuple(one.name for one in after), probe=probe)

    destroy = "molecule destroy --scenario-name takeover"
    deploy = [*environment, "sh", "-ec", f"{destroy}; molecule test --destroy=never --scenario-name takeover"]
    cloud = [step("takeover", deploy, probe=on_cloud())]
    if real:
        declare = on_cloud("release/test_cloud.py::test_site_adds_the_tenants_of_the_other_scenarios")
        declared = ["test", "-e", "/var/lib/nebula-lab/takeover/inventory/group_vars/all/release.yml"]
        cloud.append(step("tenants", declare, cloud, declared))
    reuses = [step(name, on_cloud(*tests), cloud) for name, tests in REUSES.items() if real or name in ON_THE_DOUBLE]
    first = scenario("hyperconverged", "ONE_SOURCE=standin", suffix="double", markers=QUICK)
    last = step("destroy", [*environment, "sh", "-ec", destroy], reuses)
    return [*WITHOUT_HOSTS, PLAYS, *DAEMONS, SANITY, simulate("ha-seeds", 1000), first, *cloud, *reuses, last]


REAL = os.environ.get("ONE_SOURCE", "") not in ("", "standin")
# What a suite says before its result.
NOTES = {} if REAL else {"test-release": LEFT_OUT}
SUITES = {
    "test": TEST,
    "test-release": list_release_steps(REAL),
    "test-all": TEST_ALL,
    "soak": SOAK,
    "lint": LINT,
    "unit": [*UNIT, PLAYS, *DAEMONS, *STANDIN],
    "molecule": [HYPERCONVERGED, OWN_KERNEL],
}
STEPS = {step.name: step for steps in SUITES.values() for step in steps}
