"""Random faults. FAULT_SEEDS lists the seeds, in which `new` draws one, and FAULT_SECONDS is the length of each run."""

import os
import secrets

import pytest

from tests.support.guests.cloud import Site
from tests.support.random_faults import nemesis
from tests.support.random_faults.generator import generate
from tests.support.random_faults.run import Run

pytestmark = pytest.mark.usefixtures("real_opennebula", "backup_server")

SEEDS = [secrets.randbelow(10**6) if one == "new" else int(one) for one in os.environ.get("FAULT_SEEDS", "new").split()]
SECONDS = int(os.environ.get("FAULT_SECONDS", "600"))


@pytest.mark.parametrize("seed", SEEDS)
def test_cloud_heals_itself_after_random_faults(site: Site, figures: list[str], seed: int) -> None:
    print(f"\nFAULT_SEEDS={seed} FAULT_SECONDS={SECONDS} replays this run.", flush=True)
    run, schedule = Run(site, f"seed-{seed}"), generate(seed, list(site.endpoints), SECONDS)
    (run.folder / "schedule.txt").write_text("".join(f"{fault}\n" for fault in schedule))
    with run.checked(), run.operating():
        nemesis.carry_out(site, schedule, run.history, run.owners)
    run.require_no_findings(figures)
    missed = [fault for fault in run.history.faults if fault.error]
    assert 2 * len(missed) < len(schedule), missed
