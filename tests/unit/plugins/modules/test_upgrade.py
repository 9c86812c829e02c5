# SPDX-License-Identifier: Apache-2.0
"""The modules of the playbook upgrade, with a real MariaDB and a script in place of onedb."""

import shutil
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState

from tests.support.doubles.mariadb import PASSWORD, SCHEMA, needs_mariadb
from tests.support.doubles.oned import SESSION

from .test_evacuation import RUNNING, Guest
from .test_leader_operations import IMAGE, Zone

pytestmark = needs_mariadb
TABLES = f"""{SCHEMA}
INSERT INTO logdb VALUES (41, 2, 1, ''), (42, 2, 1, ''), (43, 2, 0, 'unacknowledged'), (~0, -1, 0, 'vote');
CREATE TABLE vm_pool (oid INT PRIMARY KEY, name TEXT, state INT);
INSERT INTO vm_pool VALUES (1, 'shop', 3), (2, 'wild', 3), (3, 'gone', 6);
CREATE TABLE vm_import (vmid INT); INSERT INTO vm_import VALUES (2), (3);
CREATE TABLE document_pool (oid INT PRIMARY KEY, name TEXT, type INT);
INSERT INTO document_pool VALUES (7, 'service', 100), (8, 'template', 101), (9, 'provider', 102);
"""
CONTENTS = "USE opennebula; SHOW TABLES; SELECT * FROM vm_pool; SELECT * FROM logdb"
BEGUN = {"phase": "begun", "source": "7.4.0", "target": "9.2"}
ADD_COLUMN = "ALTER TABLE vm_pool ADD resched INT"
ONEDB = """for database; do :; done; echo "$@" >> {seen}
if [ "$1" = fsck ]; then mysqldump; echo "{fsck}"; exit {errors}; fi
mariadb --no-defaults --skip-ssl --socket="$MYSQL_UNIX_PORT" --execute "{statement}" "$database"
printf 'It is broken.\\n/usr/lib/one/x.rb:3:in `up\\nThe database will be restored\\n'; exit {status}"""


@pytest.fixture
def host(run, servers, machine, tmp_path):
    server, root = servers[1], tmp_path / "root"
    server.sql(TABLES)
    files = {
        "etc/one/oned.conf": "FEDERATION = [ SERVER_ID = 2 ]",
        "etc/apt/preferences.d/opennebula.pref": "old",
        "var/lib/one/.one/one_auth": PASSWORD,
        "var/lock/one/one": "",
        "var/tmp/file": "",
        "var/lib/dpkg/status": "Package: opennebula-common\nStatus: install ok installed\nVersion: 6.10.5-1\n"
        "Architecture: all\nMaintainer: test\nDescription: test\n",
    }
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    machine.program("systemctl", f'echo "$@" >> {tmp_path}/systemctl; echo ActiveState=inactive')
    machine.program("mysqldump", f"echo dumped >> {machine.seen}")

    def install_onedb(statement=ADD_COLUMN, status=0, fsck="Total errors found: 0", errors=0):
        values = {"statement": statement, "status": status, "fsck": fsck, "errors": errors}
        machine.program("onedb", ONEDB.format(seen=machine.seen, **values))

    places = {"root": str(root), "socket": str(server.socket)}
    return SimpleNamespace(
        root=root,
        directory=root / "var/lib/nebula-ha-upgrade",
        sql=server.sql,
        install_onedb=install_onedb,
        state=lambda **options: run("upgrade_state", **places, **options),
        database=lambda state, **options: run("upgrade_database", state=state, **places, **options),
    )


@pytest.fixture
def begun(host):
    host.state(record=BEGUN)
    return host


def test_survey_changes_nothing_and_lists_what_7_0_would_drop(host):
    result = host.state(survey=True)
    assert (result["changed"], result["record"], result["version"], result["server_id"]) == (
        False,
        None,
        "6.10.5-1",
        "2",
    )
    assert result["survey"]["dropped"] == ["the imported VM wild (2)", "the document provider (9)"]
    assert (result["survey"]["applied"], result["survey"]["is_updating"]) == (42, False)
    assert "applied" not in host.state(survey=True, database="missing")["survey"]
    assert host.state(record=BEGUN, check=True)["changed"]
    assert not host.directory.exists()


def test_survey_reserves_the_space_that_a_ceph_monitor_needs(host):
    assert "reserved_mb" not in host.state(survey=True)["survey"]
    (host.root / "var/lib/ceph/mon/ceph-fe1").mkdir(parents=True)
    total_mb = shutil.disk_usage(host.root).total / 2**20
    assert host.state(survey=True)["survey"]["reserved_mb"] == pytest.approx(total_mb / 20, abs=1)


def test_record_is_merged_and_only_it_is_public(begun):
    record = begun.state(record={"stopped": True}, oned="held")["record"]
    assert record == {**BEGUN, "stopped": True, "resume_ha": False, "applied": -1}
    begun.database("saved")
    public = {path.name for path in begun.directory.iterdir() if path.stat().st_mode & 0o077}
    assert public - {"hold"} == {"record.json"}


def test_isolated_oned_may_start_but_keeps_its_rules(begun, tmp_path):
    unit = begun.root / "etc/systemd/system/nebula-upgrade.service"
    unit.parent.mkdir(parents=True)
    unit.touch()
    begun.state(oned="held")
    assert (begun.directory / "hold").exists()
    begun.state(oned="isolated")
    assert not (begun.directory / "hold").exists() and not (tmp_path / "systemctl").exists()
    begun.state(oned="free")
    assert "disable --now nebula-upgrade.service" in (tmp_path / "systemctl").read_text()
    assert [begun.state(state="absent")["changed"] for _ in range(2)] == [True, False]
    assert not unit.exists() and not begun.directory.exists()


def test_files_return_to_their_state_at_the_first_record(begun):
    pin, added = begun.root / "etc/apt/preferences.d/opennebula.pref", begun.root / "var/lib/one/.one/oneks_auth"
    for path in (pin, added):
        path.write_text("new")
    begun.state(record={"stopped": True})
    begun.state(restore_files=True)
    assert pin.read_text() == "old"
    assert [path.name for path in added.parent.iterdir()] == ["one_auth"]


@pytest.mark.parametrize(
    ("onedb", "message"),
    [
        ({}, None),
        ({"status": 255}, "onedb upgrade failed: It is broken."),
        ({"statement": "DELETE FROM document_pool WHERE oid = 9"}, "lost objects: document_pool from 3 to 2."),
        ({"statement": "UPDATE vm_pool SET state = 6 WHERE oid = 2"}, "not terminated from 2 to 1."),
        ({"fsck": "Version mismatch", "errors": 255}, "onedb fsck failed: Version mismatch"),
    ],
)
def test_rehearsal_judges_the_migrator_and_leaves_the_database_alone(begun, onedb, message):
    before = begun.sql(CONTENTS)
    begun.install_onedb(**onedb)
    result = begun.database("rehearsed")
    assert result["msg"].endswith(message) if message else result["findings"] == []
    assert begun.sql(CONTENTS) == before
    assert "rehearsal" not in begun.sql("SHOW DATABASES")


def test_migration_drops_unapplied_records_and_needs_no_password(begun, machine):
    begun.install_onedb(fsck="Total errors found: 1", errors=1)
    assert "has not been saved" in begun.database("migrated")["msg"]
    assert begun.database("saved")["applied"] == 42
    assert begun.database("migrated", repair=True)["findings"] == ["Total errors found: 1"]
    assert begun.sql("SELECT sqlcmd FROM opennebula.logdb WHERE NOT applied") == "vote"
    assert "resched" in begun.sql("DESCRIBE opennebula.vm_pool")
    assert [line.split()[0] for line in machine.seen.read_text().splitlines()] == ["upgrade", "fsck"]
    assert PASSWORD not in machine.seen.read_text()
    assert not (begun.root / "var/lock/one/one").exists()


def test_damaged_database_is_restored_only_once(begun):
    before = begun.sql(CONTENTS)
    begun.install_onedb("RENAME TABLE vm_pool TO old_vm_pool", status=255)
    begun.database("saved")
    assert begun.database("migrated")["failed"]
    assert begun.database("restored")["changed"]
    assert begun.sql(CONTENTS) == before
    begun.sql("INSERT INTO opennebula.vm_pool VALUES (4, 'later', 3)")
    assert not begun.database("restored")["changed"]
    assert "later" in begun.sql(CONTENTS)


def test_no_dump_is_made_while_oned_runs_or_left_if_it_fails(begun, machine):
    machine.program("mariadb-dump", "echo part; echo No space >&2; exit 1")
    assert "No space" in begun.database("saved")["msg"]
    machine.program("systemctl", "echo ActiveState=active")
    assert "oned is running" in begun.database("saved")["msg"]
    assert not list(begun.directory.glob("database*"))


@pytest.mark.parametrize("state", [ServerState.CANDIDATE, ServerState.LEADER, ServerState.SOLO])
def test_trial_passes_only_for_an_oned_that_cannot_write(run, tmp_path, monkeypatch, state):
    (tmp_path / "auth").write_text(SESSION)
    monkeypatch.setattr(Client, "raft_status", lambda _self: SimpleNamespace(state=state))
    monkeypatch.setattr(Client, "datastores", lambda _self: ())
    monkeypatch.setattr(Client, "zone", lambda _self, _zone_id: SimpleNamespace(servers=()))
    with Zone(guests=[Guest(5, [(RUNNING, 1)])], images=IMAGE) as zone:
        result = run("upgrade_trial", host="127.0.0.1", port=zone.port, auth_file=str(tmp_path / "auth"))
    if state is ServerState.CANDIDATE:
        assert (result["objects"]["vms"], result["objects"]["images"]) == (1, 1)
    else:
        assert "accepts writes" in result["msg"]


def test_trial_of_a_write_reports_the_refusal(run, tmp_path, monkeypatch):
    (tmp_path / "auth").write_text(SESSION)
    with Zone() as zone:
        place = {"host": "127.0.0.1", "port": zone.port, "auth_file": str(tmp_path / "auth"), "write": True}
        assert "one.user.update" in run("upgrade_trial", **place)["msg"]
        monkeypatch.setattr(Zone, "_user_update", lambda *_arguments: 1, raising=False)
        assert not run("upgrade_trial", **place)["failed"]
