"""The runbook's procedures for two lost hosts. Each leaves a healthy cloud, and can be run with -k."""

from pathlib import Path

import pytest

from lab.hosts import machines
from lab.hosts.cgroups import groups
from tests.support.gray.cloud import replace_leader
from tests.support.guests import cloud, trial
from tests.support.guests.hyperconverged import ceph
from tests.support.interrupt.kill_points import KillPoint
from tests.support.interrupt.run import kill
from tests.support.members.runbook import commands
from tests.support.new_inventory import Operator
from tests.support.status import read_status
from tests.support.zone import database, raft
from tests.support.zone.api import servers, wait_for

SURVIVOR, LOST = "one3", ("one1", "one2")
# The survivor has no quorum from then on, until the second server runs.
ZONE_OF_TWO = KillPoint("frontend : Add the joining front-end to the zone", results=1)


def read_osds(site: cloud.Site) -> dict[str, bool]:
    """Return whether each OSD is up, by its UUID."""
    return {osd["uuid"]: bool(osd["up"]) for osd in ceph(site, "osd dump")["osds"]}


def recover_without_two_hosts(operator: Operator, site: cloud.Site) -> None:
    """Power off the leader and a follower, and run the runbook's commands."""
    if site.leader().name == SURVIVOR:
        replace_leader(site)
    for name in LOST:
        trial.off(site.lab.host(name))
    (recover,) = commands("Permanent loss of quorum", {"fe2": SURVIVOR})
    named = f"-e recover_survivor={SURVIVOR}"

    plan = " ".join(operator.run("recover", "--check").must_succeed().debug_lines)
    assert any(f"Writes that reached only {' and '.join(names)} would be lost" in plan for names in (LOST, LOST[::-1]))
    assert f"{SURVIVOR} has the Raft log up to record" in plan
    assert named in plan

    status = wait_for(lambda: read_status(site.lab, SURVIVOR), lambda found: found["down"] == list(LOST), 90)
    assert (status["exit"], status["leader"], status["reaches_quorum"], status["down"]) == (2, None, False, list(LOST))
    assert "no_quorum" in status["codes"]

    refused = operator.run("recover")
    assert named in " ".join(refused.failures)
    assert refused.changes == ()
    assert "run nebula.ha.site to rejoin them" in " ".join(operator.run(*recover).must_succeed().debug_lines)


def test_1_site_deploys_the_proposed_cloud(operator: Operator) -> None:
    operator.deploy({})


def test_2_old_hosts_rejoin_after_a_loss_of_quorum(operator: Operator, site: cloud.Site, writer: None) -> None:
    recover_without_two_hosts(operator, site)
    machines.each(lambda host: machines.power_on(site.lab, host), map(site.lab.host, LOST))
    # They have a quorum of the old zone, whose leader must get no write.
    old_zone = [site.endpoints[name] for name in LOST]
    assert wait_for(lambda: raft.leader(servers(old_zone, site.session)), bool, site.timeout)
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(operator.inventory / ".vault-password"))
        kill("nebula.ha.site", operator.inventory, ZONE_OF_TWO, operator.lab.folder)
    operator.run("site").must_succeed()


def test_3_rejoined_zone_has_equal_databases_and_needs_no_change(operator: Operator, site: cloud.Site) -> None:
    assert operator.run("site").must_succeed().changes == ()
    site.wait_for_api()
    assert database.wait_until_equal(site.machines, 60) == []


@pytest.mark.soak
@pytest.mark.usefixtures("real_opennebula")
def test_4_blank_hosts_replace_two_lost_ones(
    operator: Operator, site: cloud.Site, writer: None, inventory: Path
) -> None:
    before = read_osds(site)
    recover_without_two_hosts(operator, site)
    for name in LOST:
        machines.raze(site.lab.host(name), groups())
    machines.create(site.lab, inventory)
    cloud.provide(site.lab)
    operator.run("site").must_succeed()
    after = read_osds(site)
    assert list(after.values()) == [True] * 3
    assert len(after.keys() - before.keys()) == 2
