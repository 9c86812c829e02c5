"""Kill a first deployment, which `converge` then finishes. `interrupted-deploy` has the other moments, on 7.4."""

from lab.hosts import machines
from tests.support.interrupt.kill_points import plan_default_trials
from tests.support.interrupt.run import kill


def test_first_deployment_reaches_the_database_copy_and_is_killed(lab, inventory, tmp_path, figures) -> None:
    """With the seed 5, a host loses power while the database is copied to it."""
    (trial,) = plan_default_trials(5, [host.name for host in lab.of("frontends")])
    (moment,) = [moment for moment in trial.moments if moment.off]
    figures.append(str(kill("playbooks/site.yml", inventory, moment, tmp_path, "--limit", "frontends")))
    machines.power_cut(lab.host(moment.off))
    machines.power_on(lab, lab.host(moment.off))
