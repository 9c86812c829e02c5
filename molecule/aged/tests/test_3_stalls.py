"""A short stall passes by itself. A lasting one is reported, and its remedy works."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab.hosts import machines
from tests.support.aged.writer import write_for
from tests.support.aged.years import edit_offline, sql
from tests.support.doubles.mailbox import Mailbox
from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator
from tests.support.zone import database
from tests.support.zone.api import wait_for

# oned waits for its log table while it holds the log's mutex, as during a slow purge. The stall outlasts every
# election timeout, and the next one comes after the servers have caught up.
STALL_S = 7
STALLS = f"DO SLEEP(5); LOCK TABLES logdb READ; DO SLEEP({STALL_S}); UNLOCK TABLES;" * 3


@pytest.mark.parametrize("count", [1, 2, 3], ids=["one-follower", "both-followers", "all-servers"])
def test_short_stalls_cost_no_write_election_or_rebuild(site: Site, count: int) -> None:
    hosts = sorted(site.lab.of("frontends"), key=site.leader().__eq__)
    with ThreadPoolExecutor(1) as pool:
        writing = pool.submit(write_for, site, 42)
        machines.each(lambda host: sql(site, host.name, STALLS), hosts[:count])
    writes = writing.result()
    assert (writes.failures, writes.elections) == ([], 0)
    assert count == 1 or writes.slowest > STALL_S / 2, "the stall must have held up a write"
    assert [index for host in hosts for index in database.unapplied(site.machines[host.name])] == []


@pytest.mark.usefixtures("backup_server")
def test_unreadable_record_is_mailed_and_recover_repairs_it(operator: Operator, site: Site, mailbox: Mailbox) -> None:
    began = time.monotonic()
    edit_offline(site, "UPDATE logdb SET sqlcmd = NULL ORDER BY log_index DESC LIMIT 1")
    mails = wait_for(lambda: [one.text for one in mailbox.since(began) if "[commits_stalled]" in one.text], bool, 420)
    assert mails
    assert "nebula.ha.recover" in mails[0]
    report = operator.read_health()
    assert report["state"] == "no_service"
    assert not (report["protection"] or {}).get("protected")
    operator.run("recover").must_succeed()
    assert write_for(site, 5).failures == []
