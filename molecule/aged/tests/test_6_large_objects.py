"""An object that has grown past the API gate stops all writes. After `recover`, it can be used, shrunk and deleted."""

from __future__ import annotations

import base64
import random

import pytest

from tests.support.aged.writer import write_for
from tests.support.aged.years import sql
from tests.support.client.rpc import call
from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator
from tests.support.zone import database
from tests.support.zone.api import wait_for

REPLACE, MERGE = 0, 1
STEP_BYTES, MAX_STEPS = 2_000_000, 7


def grow_until_writes_stop(site: Site, template: int) -> list[str]:
    """Add attributes through oned's own port, which has no gate. Return the names of the acknowledged ones."""
    endpoint, names = site.endpoints[site.leader().name], []
    for step in range(MAX_STEPS):
        value = base64.b16encode(random.Random(step).randbytes(STEP_BYTES // 2)).decode()
        answer = call(endpoint, "one.template.update", (site.session, template, f'PART{step}="{value}"', MERGE), 60)
        if answer.outcome != "acknowledged":
            assert answer.outcome == "unknown", answer.reason
            return names
        names.append(f"PART{step}")
    site.call("one.template.delete", template)
    pytest.skip("these hosts replicate the largest object within Raft's timeout")


def read_timeouts(site: Site) -> set[str]:
    command = "grep -oP '^[^#]*XMLRPC_TIMEOUT_MS *= *\"?\\K[0-9]+' /etc/one/oned.conf"
    return {site.shell(name, command).strip() for name in site.endpoints}


@pytest.mark.usefixtures("backup_server", "mailbox")
def test_recover_commits_a_large_record_and_the_object_stays_usable(operator: Operator, site: Site) -> None:
    def list_stalls() -> list[dict[str, str]]:
        return [problem for problem in operator.read_health()["problems"] if problem["code"] == "commits_stalled"]

    usual = read_timeouts(site)
    template = site.call("one.template.allocate", 'NAME = "large"')
    acknowledged = grow_until_writes_stop(site, template)
    (stall,) = wait_for(list_stalls, bool, 180)
    assert "is too large" in stall["sentence"]

    operator.run("recover").must_succeed()
    stored = site.read("template", template)
    assert {attribute.tag for attribute in stored.findall("TEMPLATE/*")}.issuperset(acknowledged)
    site.call("one.template.rename", template, "renamed")
    assert write_for(site, 5).failures == []
    digest = f"SELECT MD5(body) FROM template_pool WHERE oid = {template}"
    digests = wait_for(lambda: {sql(site, name, digest) for name in site.endpoints}, lambda found: len(found) == 1, 60)
    assert len(digests) == 1
    assert [index for name in site.endpoints for index in database.unapplied(site.machines[name])] == []

    site.call("one.template.update", template, 'NOTE = "small"', REPLACE)
    operator.run("site", "--tags=frontends").must_succeed()
    assert read_timeouts(site) == usual
    site.call("one.template.delete", template)


def test_statement_above_mariadbs_default_limit_is_dumped_and_restored(site: Site) -> None:
    script = """
    trap 'mariadb -e "DROP DATABASE large"' EXIT
    mariadb -e "CREATE DATABASE large; CREATE TABLE large.rows_ SELECT REPEAT('x', 30000000) AS body"
    dump=$(mktemp); mariadb-dump large >"$dump"; mariadb large <"$dump"; rm "$dump"
    mariadb --skip-column-names -e 'SELECT LENGTH(body) FROM large.rows_'
    """
    assert site.shell(site.leader().name, script, 120).strip() == "30000000"
