"""Failovers, a rebuild and a backup in the aged cloud."""

from __future__ import annotations

import json
import time

import pytest

from tests.support.aged.writer import write_for
from tests.support.aged.years import TERMINATED, sql
from tests.support.backup.steps import ask, list_backups
from tests.support.guests import qemu, trial
from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator
from tests.support.zone import database
from tests.support.zone.api import wait_for


def test_zone_and_vm_survive_the_leaders_host(site: Site, figures: list[str]) -> None:
    leader = site.leader()
    guest = site.move(site.kept(), leader.name)
    records = ask(guest, "records")
    began = time.monotonic()
    trial.off(leader)
    try:
        assert wait_for(lambda: write_for(site, 1).failures, [].__eq__, 120) == []
        assert ask(guest, "records") == records
        figures.append(f"The VM responded {time.monotonic() - began:.0f} s after the leader's host lost power")
    finally:
        trial.heal(site)
    assert len(qemu.processes(site, guest)) == 1


@pytest.mark.usefixtures("backup_server")
def test_backup_saves_the_running_and_the_powered_off_vms(operator: Operator, site: Site) -> None:
    operator.run("backup").must_succeed()
    assert list_backups(site, site.kept())
    assert list_backups(site, site.guests()["off-0"])


@pytest.mark.usefixtures("backup_server", "mailbox")
def test_site_rebuilds_a_follower(operator: Operator, site: Site) -> None:
    follower = next(host.name for host in site.lab.of("frontends") if host != site.leader())
    sql(site, follower, "DELETE FROM vm_pool WHERE state = 6 LIMIT 100")
    operator.run("site", f"--extra-vars={json.dumps({'frontend_replace_databases': [follower]})}").must_succeed()
    assert int(sql(site, follower, "SELECT COUNT(*) FROM vm_pool WHERE state = 6")) > TERMINATED
    assert database.unapplied(site.machines[follower]) == []
