# SPDX-License-Identifier: Apache-2.0
"""allow_list_info reads the gate's own log, and an oned's pools."""

from collections import defaultdict

import pytest
from ansible_collections.nebula.ha.plugins.daemons.api_gate.audit import UNLISTED, AuditLog, Entry
from ansible_collections.nebula.ha.plugins.module_utils._resources.account_plan import FINGERPRINT
from ansible_collections.nebula.ha.plugins.module_utils._resources.ownership import DECLARED_OWNER

from tests.support.doubles.oned import SESSION, ApiDispatcher

from .test_preflight_facts import write_file

ADMIN, ALICE = 0, 5
LOADER = "<OS><BOOTLOADER>{}</BOOTLOADER></OS>".format


class Pools(ApiDispatcher):
    def __init__(self):
        super().__init__()
        user = "<USER><ID>{}</ID><GROUPS><ID>{}</ID></GROUPS></USER>".format
        self.pools = defaultdict(list, user=[user(ADMIN, 0), user(ALICE, 100)])

    def __getattr__(self, name):
        pool = self.pools[name[1:].partition("pool_")[0]]
        return lambda _owners=None, offset=0, *_rest: f"<POOL>{''.join(pool[offset:])}</POOL>"

    def add(self, kind, owner, template):
        pool = self.pools[kind]
        pool.append(f"<O><ID>{len(pool)}</ID><UID>{owner}</UID><TEMPLATE>{template}</TEMPLATE></O>")


@pytest.fixture
def oned(tmp_path):
    with Pools() as zone:
        write_file(tmp_path, "etc/one/oned.conf", f"PORT = {zone.port}\n")
        write_file(tmp_path, "var/lib/one/.one/one_auth", SESSION)
        yield zone


@pytest.fixture
def inspect(run, oned, tmp_path):
    return lambda version="7.4.1-1", **options: run("allow_list_info", root=str(tmp_path), version=version, **options)


def test_recorded_requests_are_listed_once_also_from_a_rotated_log(inspect, tmp_path):
    directory = tmp_path / "var/log/nebula-api-gate"
    directory.mkdir(parents=True)
    log = AuditLog(directory)
    for user, result in (("alice", UNLISTED), ("alice", UNLISTED), ("bob", UNLISTED), ("carl", "refused")):
        log.write(Entry("192.0.2.1", "api", user, "vm.exec", result=result, message="No."))
    rotated = (directory / "refusals.jsonl").rename(directory / "refusals.jsonl.3")
    rotated.write_text(rotated.read_text() + '{"result": "unlisted", "cut')
    result = inspect()
    assert (result["unlisted"], result["error"]) == ({"No.": ["a request of alice", "a request of bob"]}, "")


def test_stored_value_is_listed_unless_an_administrator_has_set_it(inspect, oned):
    oned.add("template", ADMIN, LOADER("given"))
    oned.add("template", ALICE, LOADER("secret"))
    for owner, template, value in (
        (ADMIN, 1, "secret"),
        (ALICE, 0, "given"),
        (ALICE, 0, "secret"),
        (ALICE, 1, "secret"),
    ):
        oned.add("vm", owner, f"<TEMPLATE_ID>{template}</TEMPLATE_ID>{LOADER(value)}")
    ((objection, sources),) = inspect()["unlisted"].items()
    assert ("OS/BOOTLOADER" in objection, "secret" in objection) == (True, False)
    assert sources == ["template 1", "vm 2", "vm 3"]
    assert inspect(extra={"vm/OS/BOOTLOADER": "word"})["unlisted"] == {}


def test_marks_of_declared_users_and_their_resources_are_not_listed(inspect, oned):
    oned.add("user", ALICE, f"<{FINGERPRINT}>ab:12</{FINGERPRINT}>")
    for kind in ("template", "secgroup", "vmgroup"):
        oned.add(kind, ALICE, f"<{DECLARED_OWNER}>alice</{DECLARED_OWNER}>")
    oned.add("template", ALICE, "<NEBULA_HA_PRIORITY>1</NEBULA_HA_PRIORITY>")
    assert list(inspect()["unlisted"].values()) == [["template 1"]]


def test_unresponsive_oned_is_reported_without_failing(inspect, oned):
    oned.trouble["vmpool.infoextended"] = "lose"
    result = inspect()
    assert not result["failed"] and "incomplete" in result["error"]


def test_series_that_only_records_is_not_read(inspect, oned):
    assert "unlisted" not in inspect("6.10.5-1")
    assert oned.calls == []
