# SPDX-License-Identifier: Apache-2.0
"""The invariants of the measures against gray failures, under a random fault and a second one during it.

A single fault is relieved within a minute. No healthy host is taken out, nothing is while HA is paused, a part that is
needed returns, and every measure ends. FAILOVER_RUNS sets the number of runs, and FAILOVER_SEED the first seed.
"""

from __future__ import annotations

import os
from collections import Counter

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.holds import DESCRIPTIONS

from tests.support.ha_manager.model.gray import GrayRun

DEFAULT_RUNS = 30
RUNS = int(os.environ.get("FAILOVER_RUNS", DEFAULT_RUNS))
FIRST = int(os.environ.get("FAILOVER_SEED", "0"))


def test_gray_failure_invariants_hold_under_random_faults() -> None:
    taken: Counter[str] = Counter()
    for seed in range(FIRST, FIRST + RUNS):
        run = GrayRun(seed)
        try:
            run.play()
        except AssertionError as error:
            log = "\n".join(run.log)
            raise AssertionError(f"FAILOVER_SEED={seed} FAILOVER_RUNS=1: {error} at {run.now} s\n{log}") from None
        taken += run.taken
    if RUNS >= DEFAULT_RUNS:
        assert taken.keys() == DESCRIPTIONS.keys()
