"""Kill a first deployment at its most critical moment. `converge` then finishes it.

The scenario `interrupted-deploy` covers the other moments, and a second run that changes nothing.
"""

from __future__ import annotations

from pathlib import Path

from lab.hosts.plan import Lab
from tests.support.interrupt.kill_points import plan_default_trials
from tests.support.interrupt.trial import SITE, interrupt

# With this random seed, a host loses power while the database is copied to it.
SEED = 5


def test_first_deployment_can_be_killed_during_the_database_copy(
    lab: Lab, inventory: Path, tmp_path: Path, figures: list[str]
) -> None:
    """Both ansible-playbook and the processes that it started on the hosts are killed."""
    (trial,) = plan_default_trials(SEED, [host.name for host in lab.of("frontends")])
    (moment,) = [moment for moment in trial.moments if moment.off]
    figures.append(str(interrupt(SITE, lab, inventory, moment, tmp_path, "--limit", "frontends")))
