# SPDX-License-Identifier: Apache-2.0
"""The HA manager's invariants under random faults, leader changes and users' commands.

No VM runs twice, none starts against its user's stop, no healthy node is fenced, and no operation is ended while it
progresses. A VM that should run and does not is always reported. Once the faults end, every protected VM that fits
runs, none stays in an operation, and each wrong record is corrected without a stop.
FAILOVER_RUNS sets the number of runs, and FAILOVER_SEED the first seed.
"""

from __future__ import annotations

import os
from collections import Counter

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Action

from tests.support.ha_manager.model.run import Run

DEFAULT_RUNS = 320
RUNS = int(os.environ.get("FAILOVER_RUNS", DEFAULT_RUNS))
FIRST = int(os.environ.get("FAILOVER_SEED", "0"))


def test_ha_manager_invariants_hold_under_random_faults() -> None:
    actions: Counter[Action] = Counter()
    for seed in range(FIRST, FIRST + RUNS):
        run = Run(seed)
        try:
            run.play()
        except AssertionError as error:
            log = "\n".join(run.cloud.log[-200:])
            raise AssertionError(f"FAILOVER_SEED={seed} FAILOVER_RUNS=1: {error}\n{log}") from None
        actions += run.actions
    if RUNS >= DEFAULT_RUNS:
        rare = {Action.UNPAUSE, Action.MIGRATE, Action.UNBLOCK, Action.RESET, Action.RECOUNT, Action.DESTROY}
        # The model has no disk sizes.
        assert set(Action) - set(actions) <= {*rare, Action.GROW}
