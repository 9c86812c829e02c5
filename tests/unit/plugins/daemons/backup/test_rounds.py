"""A simulation of 60 days of the scheduling code, which also yields the sizing table in the role's README."""

import math
from dataclasses import dataclass, field
from functools import cache
from itertools import pairwise
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import pace
from ansible_collections.nebula.ha.plugins.daemons.backup.rounds import CHECKPOINT_S, Candidate, Round, Step
from ansible_collections.nebula.ha.plugins.daemons.backup.state import State, is_due
from ansible_collections.nebula.ha.plugins.daemons.block_backup.index import SAMPLE_RATE
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.diff_stream import SEGMENT
from ansible_collections.nebula.ha.plugins.module_utils._backup.schedule import last_start

from .samples import DAY, HOUR, START

DOCS = Path(__file__).parents[5] / "roles/backup/README.md"
SCHEDULE, DAYS, CHANGE = ["02:00"], 60, 0.02
KIB, MIB, GB = 2**10, 2**20, 10**9
# Assumed: the bytes per second at which a node exports a disk, and at which restic reads the export; the share of
# the link that carries data; the seconds that each VM, a save of the control plane and a cleanup cost besides.
LOCAL, PAYLOAD, VM_S, CONTROL_S, CLEAN_UP_S = 200 * 10**6, 0.95, 30, 60, 600
# A changed extent also dirties the rest of the restic chunks or qcow2 clusters that it touches.
CHUNK, CLUSTER = 1.5 * MIB, 64 * KIB
# A full backup reads each RBD object that has changed. Assumed: the seconds in which it checks and skips any other.
SKIP_S = 0.001
LARGE, SMALL = MIB, 64 * KIB


@dataclass
class Site:
    """VMs of these sizes, which change in extents of one size at random places. Nothing compresses."""

    sizes: tuple
    mbit: int
    incremental: bool
    extent: int
    window: str
    now: float = START
    vms: dict = field(default_factory=dict)
    chains: dict = field(default_factory=dict)
    timings: dict = field(default_factory=dict)
    # The end, the VM, the duration and the kind of each backup, and whether health then reports a slow link.
    backups: list = field(default_factory=list)
    saves: list = field(default_factory=list)

    def simulate(self):
        self.vms = {vm: Candidate(vm, 0, vm) for vm in range(len(self.sizes))}
        state = State(since=START)
        while self.now < START + DAYS * DAY:
            if is_due(state, "", SCHEDULE, self.now):
                state = self._run(state)
            else:
                self.now = last_start(SCHEDULE, self.now + DAY)
        return self

    def _run(self, state):
        plan = Round(SCHEDULE, self.window, int(last_start(SCHEDULE, self.now)), 0, state.control_run, state.cleaned)
        renewals = pace.select_renewals(self.chains, self.timings, SCHEDULE, self.window, self.now)
        while (decision := plan.decide(self.vms.values(), self.now))[0] is not Step.FINISH:
            step, vm = decision
            if step is Step.VM:
                self._back_up(plan, vm, not self.incremental or vm not in self.chains or vm in renewals)
            elif step is Step.CONTROL_PLANE:
                self._save_control_plane(plan)
            elif step is Step.CLEAN_UP:
                plan.record_clean_up(self.now)
                self.now += CLEAN_UP_S
            else:
                self.now += 600
        return State(since=START, vms_run=plan.began, control_run=plan.control, cleaned=plan.cleaned)

    def _save_control_plane(self, plan):
        plan.record_control_plane(self.now, self.now + CONTROL_S, failed=False)
        self.saves.append(self.now)
        self.now += CONTROL_S

    def _compute_seconds(self, vm, full):
        """A full backup shares its chunks with the previous full one, and not with increments."""
        base = self.chains.get(vm, 0) if full else self.vms[vm].saved
        size, days = self.sizes[vm], (self.now - base) / DAY

        def count_touched(unit):
            return size * (1 - math.exp(-CHANGE * (1 + unit / self.extent) * days))

        sent = count_touched(CHUNK if full else CLUSTER)
        upload_s = sent / (self.mbit * 10**6 / 8 * PAYLOAD)
        if not self.incremental:
            check_s = size / SEGMENT * SKIP_S + size / SAMPLE_RATE / LOCAL
            return VM_S + check_s + max(count_touched(SEGMENT) / LOCAL, upload_s)
        read = size if full else sent
        return VM_S + read / LOCAL + max(read / LOCAL, upload_s)

    def _back_up(self, plan, vm, full):
        seconds = self._compute_seconds(vm, full)
        end = self.now + seconds
        while self.now < end:
            if plan.is_control_plane_due(self.now):
                self._save_control_plane(plan)
            self.now = max(self.now, min(self.now + 1800, end))
        plan.record_vm(vm, self.now)
        self.timings[vm] = self.timings.get(vm, pace.Timing()).update(seconds, not self.vms[vm].saved, full)
        self.vms[vm] = Candidate(vm, int(self.now), vm)
        if full:
            self.chains[vm] = int(self.now)
        is_too_slow = pace.measure(self.timings, SCHEDULE, self.window).is_too_slow
        self.backups.append((self.now, vm, seconds, full, is_too_slow))

    @property
    def first_round_s(self):
        return self.backups[len(self.sizes) - 1][0] - START

    def list_missed_days(self):
        """Return the whole days after the first round on which a VM had no backup."""
        saved = {(int((end - START) // DAY), vm) for end, vm, *_rest in self.backups}
        days = range(math.ceil(self.first_round_s / DAY), DAYS)
        return [day for day in days if any((day, vm) not in saved for vm in self.vms)]

    def describe_round(self):
        """Return the mean duration of a round in the last four weeks."""
        recent = [seconds for end, _vm, seconds, *_rest in self.backups if end > START + (DAYS - 28) * DAY]
        return describe(sum(recent) / len(recent) * len(self.sizes))


def describe(seconds):
    return f"{seconds / HOUR:.0f} h" if seconds < 2 * DAY else f"{seconds / DAY:.0f} days"


@cache
def simulate(sizes, mbit, incremental, extent, window=""):
    return Site(sizes, mbit, incremental, extent, window).simulate()


EQUAL = (100 * GB,) * 100
MIXED = (2000 * GB, *(500 * GB,) * 7, *(100 * GB,) * 22, *(33 * GB,) * 70)
SITES = {
    "increments": (EQUAL, 100, True, LARGE),
    "increments of small extents": (EQUAL, 100, True, SMALL),
    "full": (EQUAL, 100, False, LARGE),
    "full of small extents": (EQUAL, 100, False, SMALL),
    "mixed sizes": (MIXED, 100, True, LARGE),
    "window": (EQUAL, 100, True, LARGE, "22:00-06:00"),
}


@pytest.mark.parametrize("name", SITES)
def test_each_vm_has_a_daily_backup_or_the_link_is_reported_as_too_slow(name):
    site = simulate(*SITES[name])
    reported = {int((end - START) // DAY) for end, *_rest, is_too_slow in site.backups if is_too_slow}
    # A round's duration is known when it ends, which is after the day that it has overrun.
    assert [day for day in site.list_missed_days() if not reported & {day, day + 1}] == []


def test_increments_of_the_reference_site_fit_every_day_without_a_warning():
    site = simulate(*SITES["increments"])
    settled = math.ceil(site.first_round_s / DAY) + 3
    assert [day for day in site.list_missed_days() if day >= settled] == []
    assert not any(is_too_slow for end, *_rest, is_too_slow in site.backups if end > START + settled * DAY)


@pytest.mark.parametrize("name", SITES)
def test_no_vm_starves_and_each_backup_is_soon_in_a_saved_control_plane(name):
    site = simulate(*SITES[name])
    order = [vm for _end, vm, *_rest in site.backups]
    assert order == [number % len(site.sizes) for number in range(len(order))]
    assert site.saves[0] == START
    assert max(later - earlier for earlier, later in pairwise(site.saves)) <= DAY + HOUR
    saves = iter(site.saves)
    saved = 0
    for end, *_rest in site.backups:
        while saved < end:
            saved = next(saves)
        assert saved - end <= CHECKPOINT_S + 1800


def test_sizing_table_in_the_manual_is_that_of_the_simulation():
    rows = []
    for count, mbit in ((10, 100), (30, 100), (100, 100), (100, 1000)):
        sites = [simulate(EQUAL[:count], mbit, mode, extent) for mode in (False, True) for extent in (LARGE, SMALL)]
        cells = [f"{count // 10} TB", f"{mbit} Mbit/s", describe(sites[0].first_round_s)]
        rows.append(f"| {' | '.join([*cells, *(site.describe_round() for site in sites)])} |")
    table = "\n".join(rows)
    assert table in DOCS.read_text(encoding="utf-8"), f"\n{table}"
