"""The procedures, in order. Each leaves a healthy cloud, and can be run with -k on the existing lab."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

import pytest

from lab.hosts import disks, machines
from lab.hosts.cgroups import groups
from tests.support.backup.steps import ask
from tests.support.everyday.rotation import Writer
from tests.support.fourth_host import NEW, add_fourth_host, forget_fourth_host
from tests.support.guests import cloud, trial
from tests.support.guests.client import Client, pause
from tests.support.guests.hyperconverged import ceph
from tests.support.interrupt.kill_points import KillPoint
from tests.support.interrupt.run import kill
from tests.support.new_inventory import Operator
from tests.support.zone import database
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.usefixtures("real_opennebula")

SURVIVOR, LOST = "one3", ("one1", "one2")
# The survivor has no quorum from then on, until the second server runs.
ZONE_OF_TWO = KillPoint("frontend : Add the joining front-end to the zone", results=1)


def wait_for_writes(writer: Writer) -> None:
    count = len(writer.acknowledged) + 3
    assert wait_for(lambda: len(writer.acknowledged) >= count, bool, 300), "the API accepts no writes"


def read_osds(site: cloud.Site) -> dict[str, bool]:
    """Return whether each OSD is up, by its UUID."""
    return {osd["uuid"]: bool(osd["up"]) for osd in ceph(site, "osd dump")["osds"]}


@pytest.fixture
def writer(request: pytest.FixtureRequest, site: cloud.Site, figures: list[str]) -> Iterator[Writer]:
    """Write to the API and in a guest during a procedure, and require that no acknowledged write is lost."""
    with Client(site.move(site.kept(), SURVIVOR).address, 10, 1) as client:
        trial.served(client)
        with Writer(site, site.session) as writer:
            wait_for_writes(writer)
            yield writer
            wait_for_writes(writer)
        ask(site.running("kept"), "record")
        assert client.end() == []

    def find_missing() -> set[str]:
        stored = (set(database.documents(machine, writer.prefix)) for machine in site.machines.values())
        return writer.acknowledged.keys() - set.intersection(*stored)

    assert wait_for(find_missing, set().__eq__, 120) == set()
    gap = max(later - earlier for earlier, later in pairwise(writer.acknowledged.values()))
    figures.append(f"{request.node.name}: the API paused for {gap:.0f} s, the guest for {pause(client.answers):.0f} s")


def recover_without_two_hosts(operator: Operator, site: cloud.Site) -> None:
    for name in LOST:
        trial.off(site.lab.host(name))
    plan = operator.run("recover", "--check")
    assert f"recover_survivor={SURVIVOR}" in " ".join([*plan.debug_lines, *plan.failures])
    operator.run("recover", f"--extra-vars=recover_survivor={SURVIVOR}").must_succeed()


def test_1_site_deploys_the_proposed_cloud(operator: Operator) -> None:
    operator.init_with_guest()
    cloud.provide(operator.lab)
    operator.run("site").must_succeed()


def test_2_old_hosts_rejoin_after_a_loss_of_quorum(operator: Operator, site: cloud.Site, writer: Writer) -> None:
    recover_without_two_hosts(operator, site)
    machines.each(lambda host: machines.power_on(site.lab, host), map(site.lab.host, LOST))
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(operator.inventory / ".vault-password"))
        environment.setenv("ANSIBLE_TIMEOUT", "60")
        kill("nebula.ha.site", operator.inventory, ZONE_OF_TWO, operator.lab.folder)
    operator.run("site").must_succeed()


def test_3_replaced_disk_gets_a_new_osd(operator: Operator, site: cloud.Site, writer: Writer) -> None:
    before, host = read_osds(site), site.lab.host("one2")
    trial.off(host)  # a container's disk cannot be swapped while it runs
    disks.detach(host)
    disks.files(host)[0].unlink()
    disks.create(host)
    trial.heal(site)
    operator.run("site").must_succeed()
    after = read_osds(site)
    assert list(after.values()) == [True] * 3
    assert len(after.keys() - before.keys()) == 1


def test_4_added_host_runs_a_vm_and_an_osd(
    operator: Operator, site: cloud.Site, writer: Writer, inventory: Path
) -> None:
    add_fourth_host(operator, inventory)
    operator.run("site").must_succeed()
    assert list(read_osds(site).values()) == [True] * 4
    ask(site.move(site.kept(), NEW), "record")


def test_5_removed_host_leaves_the_zone_and_ceph(operator: Operator, site: cloud.Site, writer: Writer) -> None:
    operator.run("remove", f"--extra-vars=remove_host={NEW} remove_confirm=true").must_succeed()
    forget_fourth_host(operator)
    assert NEW not in site.hosts()
    assert list(read_osds(site).values()) == [True] * 3
    operator.wait_until_healthy()


def test_6_blank_hosts_replace_two_lost_ones(
    operator: Operator, site: cloud.Site, writer: Writer, inventory: Path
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
