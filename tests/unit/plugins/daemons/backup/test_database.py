"""Database backups with the real restic and MariaDB, and their reconciliation with the existing VMs."""

import base64
import hashlib
import xml.etree.ElementTree as ET
from dataclasses import replace
from types import SimpleNamespace

import pymysql
import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import catalog, control_plane
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.database import Database, serialize
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Repository, Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import control_plane as restore
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import report, zone_reset
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.merge import Merge
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.survey import Survey
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Vm
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError, Command, run
from ansible_collections.nebula.ha.plugins.module_utils._database import triggers
from ansible_collections.nebula.ha.plugins.modules.zone_schema import list_trigger_changes

from tests.support.doubles.mariadb import Server, needs_mariadb, reject_tls
from tests.support.pace import TIMEOUT_S

from .documents import vm

pytestmark = needs_mariadb
NODES = ("node1", "node2")
NAMED = ("user", "group", "cluster", "datastore", "zone", "host", "image", "network")
VM_COLUMNS = ("uid", "gid", "state", "lcm_state", "resched", "owner_u", "group_u", "other_u")
SCHEMA = [
    *(f"{kind}_pool (oid INT PRIMARY KEY, name VARCHAR(128) UNIQUE, body MEDIUMTEXT)" for kind in NAMED),
    f"vm_pool (oid INT PRIMARY KEY, name TEXT, body TEXT, short_body TEXT, {' INT, '.join(VM_COLUMNS)} INT)",
    "history (vid INT, seq INT, body MEDIUMTEXT, stime INT, etime INT, PRIMARY KEY (vid, seq))",
    "schedaction_pool (oid INT PRIMARY KEY, body MEDIUMTEXT, time INT, done INT)",
    "pool_control (tablename VARCHAR(32) PRIMARY KEY, last_oid BIGINT UNSIGNED)",
    "db_versioning (oid INT PRIMARY KEY, version TEXT, timestamp INT)",
    "acl (oid INT PRIMARY KEY, userset BIGINT, resource BIGINT)",
    "user_quotas (user_oid INT PRIMARY KEY, body MEDIUMTEXT)",
    "plan_pool (cid INT PRIMARY KEY, state INT, body MEDIUMTEXT)",
    "local_db_versioning (oid INT PRIMARY KEY, version TEXT)",
    "logdb (log_index INT PRIMARY KEY, applied BOOLEAN, term INT, timestamp INT)",
    "system_attributes (name VARCHAR(128) PRIMARY KEY, body MEDIUMTEXT)",
]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("backup") / "db")
    yield server
    server.stop()


def add(database, kind, oid, name, body=""):
    body = body or (account(0) if kind == "user" else "<TEMPLATE/>")
    document = f"<X><ID>{oid}</ID><NAME>{name}</NAME>{body}</X>"
    database.write(f"{kind}_pool", {"oid": oid, "name": name, "body": document})


def add_vms(database, *records):
    for record in records:
        parsed = Vm.parse(record)
        database.write("vm_pool", {"oid": parsed.id, "body": serialize(record), "state": parsed.state})
        database.write("pool_control", {"tablename": "vm_pool", "last_oid": parsed.id})


def create(server, name):
    tables = "".join(f"CREATE TABLE {table};" for table in SCHEMA)
    server.sql(f"CREATE OR REPLACE DATABASE {name} CHARACTER SET utf8mb4; USE {name}; {tables}")
    database = Database(str(server.socket), name)
    database.write("db_versioning", {"oid": 0, "version": "7.4.0", "timestamp": 1})
    for kind in ("user", "group", "cluster", "datastore", "zone", "image"):
        add(database, kind, 0, "first")
    for node in NODES:
        add(database, "host", int(node[-1]), node, "<TEMPLATE><NEBULA_HA_FENCED>off</NEBULA_HA_FENCED></TEMPLATE>")
    database.write("pool_control", {"tablename": "host_pool", "last_oid": 2})
    return database


@pytest.fixture
def saved(server):
    return create(server, "saved")


@pytest.fixture
def current(server):
    return create(server, "current")


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    environment = {"RESTIC_PASSWORD": "a-long-password", "RESTIC_CACHE_DIR": str(tmp_path_factory.mktemp("cache"))}
    repository = Repository(str(tmp_path_factory.mktemp("restic")), environment, as_oneadmin=False)
    repository.identify(create=True)
    return repository


def observe(running=(), stored=()):
    """Build a restore's view of the existing VMs from the XML in their directories and the node of each running VM."""
    survey = Survey()
    for oid, node in dict(running).items():
        survey.add_node(node, f"domain {oid:08}-0000-0000-0000-000000000000 one-{oid}\n")
    for record in stored:
        oid = record.findtext("ID")
        survey.add_node("node1", f"directory 0/{oid}/ {base64.b64encode(ET.tostring(record)).decode()}\n")
        survey.add_rbd([f"one/one-0-{oid}-0"])
    return survey


def states(database):
    return {
        oid: (one.state, one.node) for oid, item in database.documents("vm_pool").items() for one in [Vm.parse(item)]
    }


def last_id(database, table):
    return database.query("SELECT last_oid FROM {db}.pool_control WHERE tablename = %s", table)[0]["last_oid"]


def test_backup_is_listed_only_if_its_dump_can_be_read_back(saved, repository):
    add(saved, "user", 5, "Jörg 😀", "<TEMPLATE><APP:TIER>x</APP:TIER></TEMPLATE>")
    control_plane.save_database(saved, repository, ["cloud=a"])
    add(saved, "user", 6, "damaged", "<TEMPLATE>")
    with pytest.raises(CloudError, match="Object 6 in the table user_pool"):
        control_plane.save_database(saved, repository, ["cloud=a"])
    (backup,) = catalog.list_backups(repository.snapshots())
    with saved.scratch_copy("copy", repository.stream(backup.id), 1) as copy:
        assert [user.findtext("NAME") for user in copy.documents("user_pool").values()] == ["first", "Jörg 😀"]
        assert copy.identify() == saved.identify()
    assert not copy.tables()


def test_database_copy_needs_no_tls_which_fails_after_a_clock_step(saved, tmp_path, monkeypatch):
    reject_tls(tmp_path)
    monkeypatch.setattr(system, "PATH", f"{tmp_path}:{system.PATH}")
    with saved.scratch_copy("copy", saved.dump(), 1) as copy:
        assert copy.identify() == saved.identify()


def test_a_database_is_dumped_although_an_option_file_requires_tls(saved, tmp_path):
    (tmp_path / "my.cnf").write_text("[client]\nssl-verify-server-cert = on\n")
    assert b"CREATE TABLE `zone_pool`" in run(replace(saved.dump(), environment={"MARIADB_HOME": str(tmp_path)}))


def test_scratch_database_is_refused_without_enough_disk_space(saved):
    with pytest.raises(CloudError, match="can spare"), saved.scratch_copy("copy", Command(["true"]), 10**9):
        pass


def test_pipeline_fails_if_any_of_its_commands_fails():
    with pytest.raises(CloudError, match="sh failed: disk error"):
        run(Command(["sh", "-c", "echo half; echo disk error >&2; exit 1"]), Command(["cat"]))
    with pytest.raises(CloudError, match="false failed"):
        run(Command(["yes"]), Command(["false"]), timeout=TIMEOUT_S)


def test_database_restore_keeps_the_current_vm_records_and_the_resources_they_use(saved, current):
    nic = "<NIC><NETWORK_ID>{}</NETWORK_ID></NIC>".format
    add_vms(saved, vm(1, template=nic(3)), vm(2))
    add_vms(current, vm(1, "node2", 1, template=nic(3)), vm(2, state=(6, 0)), vm(3, uid=5, template=nic(7)))
    add(saved, "user", 4, "deleted")
    add(saved, "network", 3, "prod")
    for kind, oid, name in (("user", 5, "owner"), ("user", 6, "idle"), ("network", 3, "old"), ("network", 7, "prod")):
        add(current, kind, oid, name)
    saved.write("schedaction_pool", {"oid": 0, "body": "<X/>", "time": 1})
    saved.write("plan_pool", {"cid": -1, "state": 1, "body": "<PLAN><ACTION/></PLAN>"})
    Merge(saved, current, observe({1: "node2", 3: "node1"}, [vm(2)])).execute(NODES, "")
    assert states(saved) == {1: (3, "node2"), 2: (6, "node1"), 3: (3, "node1")}
    assert set(saved.documents("network_pool")) == {3, 7}
    assert not saved.documents("schedaction_pool")
    assert saved.query("SELECT body FROM {db}.plan_pool") == [{"body": "<PLAN><ID>-1</ID><STATE>-1</STATE></PLAN>"}]
    assert last_id(saved, "vm_pool") == 3
    assert list(report.compare(saved, current)) == [
        "Users that are lost: idle (6).",
        "Users that return: deleted (4).",
        "Users that are disabled until you run `oneuser enable`: deleted (4).",
    ]


def account(*groups, password="old", driver="core", enabled=1, token="old", factor=""):  # noqa: S107
    return (
        f"<GID>{groups[0]}</GID><GROUPS>{ids(*groups)}</GROUPS><GNAME>g{groups[0]}</GNAME><PASSWORD>{password}</PASSWORD>"
        f"<AUTH_DRIVER>{driver}</AUTH_DRIVER><ENABLED>{enabled}</ENABLED><LOGIN_TOKEN><TOKEN>{token}</TOKEN></LOGIN_TOKEN>"
        f"<TEMPLATE><FIREEDGE><TWO_FACTOR_AUTH_SECRET>{factor}</TWO_FACTOR_AUTH_SECRET></FIREEDGE></TEMPLATE>"
    )


def ids(*numbers):
    return "".join(f"<ID>{number}</ID>" for number in numbers)


def read_user(database, oid, *paths):
    user = database.documents("user_pool")[oid]
    return [" ".join(one.text for one in user.findall(path)) for path in paths]


@pytest.mark.parametrize(
    "change", [{}, {"password": "new"}, {"driver": "ldap"}, {"enabled": 0}, {"token": "new"}, {"factor": "new"}]
)
def test_restore_keeps_the_current_credentials(saved, current, change):
    for database, body in ((saved, account(1)), (current, account(1, **change))):
        add(database, "group", 1, "g1")
        add(database, "user", 5, "alice", body)
    Merge(saved, current, observe()).execute(NODES, "")
    assert serialize(saved.documents("user_pool")[5]) == serialize(current.documents("user_pool")[5])
    assert not list(report.compare(saved, current))


def test_deleted_user_returns_disabled_and_without_tokens(saved, current):
    add(saved, "user", 5, "alice", account(0))
    Merge(saved, current, observe()).execute(NODES, "")
    assert read_user(saved, 5, "ENABLED", "PASSWORD", "GID", "LOGIN_TOKEN/TOKEN") == ["0", "old", "0", ""]


@pytest.mark.parametrize("loss", ["DELETE FROM {db}.user_pool", "UPDATE {db}.user_pool SET body = '<USER'"])
def test_oneadmin_and_serveradmin_return_enabled(saved, current, loss):
    for oid in (0, 1, 5):
        for database in (saved, current):
            add(database, "user", oid, f"user{oid}", account(0))
    current.query(loss)
    Merge(saved, current, observe()).execute(NODES, "")
    assert [read_user(saved, oid, "ENABLED") for oid in (0, 1, 5)] == [["1"], ["1"], ["0"]]


def test_restore_without_a_current_database_revokes_tokens_and_keeps_users_enabled(saved):
    for oid in (0, 5):
        add(saved, "user", oid, f"user{oid}", account(0))
    Merge(saved, None, observe()).execute(NODES, "")
    assert [read_user(saved, oid, "ENABLED", "PASSWORD", "LOGIN_TOKEN/TOKEN") for oid in (0, 5)] == [
        ["1", "old", ""]
    ] * 2


def test_vault_passwords_replace_those_of_both_databases(saved, current, monkeypatch):
    monkeypatch.setattr(zone_reset, "read_session", lambda _path: "user:vault")
    for oid in (0, 1):
        add(saved, "user", oid, f"user{oid}", account(0))
        add(current, "user", oid, f"user{oid}", account(0, password="new", token="new"))
    Merge(saved, current, observe()).execute(NODES, "")
    zone_reset.keep_passwords(saved)
    expected = [hashlib.sha256(b"vault").hexdigest(), "1", "new"]
    assert [read_user(saved, oid, "PASSWORD", "ENABLED", "LOGIN_TOKEN/TOKEN") for oid in (0, 1)] == [expected] * 2


@pytest.mark.parametrize(
    ("before", "now", "expected"),
    [
        pytest.param((2, 1), (1,), ["g1", "1", "1"], id="removed from a group"),
        pytest.param((1,), (2, 1), ["g1", "1", "1"], id="added to a group"),
        pytest.param((1,), (2,), ["g2", "2", "1"], id="moved"),
        pytest.param((7,), (1,), ["g7", "7", "1"], id="moved out of a deleted group"),
        pytest.param((1,), (9,), ["g1", "1", "0"], id="moved to a group that the restore removes"),
    ],
)
def test_membership_returns_only_with_its_deleted_group(saved, current, before, now, expected):
    for database, own, groups in ((saved, before, (1, 2, 7)), (current, now, (1, 2, 9))):
        add(database, "user", 5, "alice", account(*own))
        for group in groups:
            add(database, "group", group, f"g{group}")
    Merge(saved, current, observe()).execute(NODES, "")
    assert read_user(saved, 5, "GNAME", "GROUPS/ID", "ENABLED") == expected
    assert read_user(saved, 5, "GID") == [expected[1]]


def test_demoted_group_administrator_stays_demoted(saved, current):
    demoted, kept, deleted = 5, 6, 7
    for database, users, admins in ((saved, (5, 6, 7), (5, 6, 7)), (current, (5, 6), (kept,))):
        add(database, "group", 100, "g100", f"<ADMINS>{ids(*admins)}</ADMINS>")
        for user in users:
            add(database, "user", user, f"user{user}", account(100))
    rules = [(demoted, 100), (demoted, 100), (demoted, 101), (kept, 100), (deleted, 100), (demoted, 0)]
    for oid, (user, group) in enumerate(rules):
        for database in (saved, current) if oid in (1, 3) else (saved,):
            database.write("acl", {"oid": oid, "userset": 0x100000000 + user, "resource": 0x10200000000 + group})
    Merge(saved, current, observe()).execute(NODES, "")
    assert [int(one.text) for one in saved.documents("group_pool")[100].find("ADMINS")] == [kept, deleted]
    assert [row["oid"] for row in saved.query("SELECT oid FROM {db}.acl")] == [1, 2, 3, 4]
    assert list(report.compare(saved, current))[-1] == "ACL rules that return: 2, 4."


def test_restore_without_a_current_database_reads_vm_states_from_the_nodes(saved):
    add_vms(saved, vm(1), vm(2), vm(3), vm(4, node="", state=(1, 0)), vm(5, "other9"), vm(6, node="", state=(2, 0)))
    saved.write("schedaction_pool", {"oid": 0, "body": "<X><REPEAT>-1</REPEAT></X>", "time": 1, "done": -1})
    running = {1: "node2", 4: "node1", 7: "node3", 9000: "node1"}
    stored = [vm(1), vm(2), vm(7, "node1", 2, (3, 2), uid=77), vm(8)]
    outcomes = Merge(saved, None, observe(running, stored)).execute([*NODES, "node3"], "")
    assert states(saved) == {
        1: (3, "node2"),  # migrated since the backup
        2: (8, "node1"),  # powered off since the backup
        3: (6, "node1"),  # deleted since the backup
        4: (6, ""),  # deployed since the backup, with unreadable XML: it must not be deployed again
        5: (3, "other9"),  # the VM's host cannot be observed
        6: (2, ""),
        7: (3, "node3"),  # created since the backup, on a node that was added since
        8: (8, "node1"),
    }
    assert saved.documents("vm_pool")[7].findtext("UID") == "0"
    assert [row["seq"] for row in saved.query("SELECT seq FROM {db}.history WHERE vid = 7")] == [0, 1, 2]
    assert {host.findtext("NAME") for host in saved.documents("host_pool").values()} == {*NODES, "node3"}
    assert "FENCED" not in "".join(map(serialize, saved.documents("host_pool").values()))
    assert saved.query("SELECT done FROM {db}.schedaction_pool")[0]["done"] > 1
    assert last_id(saved, "vm_pool") > 9000
    assert "vm4 (4) on node1, VM (9000) on node1" in list(report.describe_vms(outcomes, False))[-1]


def test_whole_cloud_restore_marks_vms_without_disks_for_recreation(saved, current):
    add_vms(current, vm(1), vm(2, state=(8, 0)), vm(3, state=(8, 0)), vm(4, state=(3, 69)), vm(5, state=(3, 70)))
    survey = observe(stored=[vm(1), vm(3)])
    survey.rbd.remove("one/one-0-1-0")
    Merge(saved, current, survey).execute(NODES, "abcd")
    marks = {oid: one.findtext("TEMPLATE/NEBULA_HA_RECREATE") for oid, one in saved.documents("vm_pool").items()}
    assert marks == {1: "abcd start", 2: "abcd hold", 3: None, 4: "abcd start", 5: "abcd hold"}


def test_restore_is_aborted_if_a_vm_runs_on_two_nodes():
    survey = observe({1: "node1"})
    with pytest.raises(CloudError, match="both node1 and node2"):
        survey.add_node("node2", f"domain {'0' * 36} one-1")


def test_restored_zone_starts_with_ha_paused_and_a_higher_raft_term(saved, current):
    for index, applied in ((1, True), (2, False)):
        saved.write("logdb", {"log_index": index, "applied": applied})
    current.write("system_attributes", {"name": "RAFT_STATE", "body": "<TEMPLATE><TERM>50000</TERM></TEMPLATE>"})
    zone = saved.documents("zone_pool")[0]
    ET.SubElement(zone.find("TEMPLATE"), "NEBULA_HA_MAINTENANCE").text = "a=1"
    saved.update("zone_pool", 0, zone)
    zone_reset.reset_zone(saved, Config("b", {"b": "http://b", "a": "http://a"}), Snapshot("abcd", 5))
    zone_reset.reset_raft(saved, current)
    zone = saved.documents("zone_pool")[0]
    assert [(one.findtext("ID"), one.findtext("NAME")) for one in zone.iter("SERVER")] == [("0", "b"), ("1", "a")]
    assert zone.findtext("TEMPLATE/NEBULA_HA_PAUSED").startswith("operator ")
    assert zone.findtext("TEMPLATE/NEBULA_HA_RESTORED") == "abcd"
    assert zone.find("TEMPLATE/NEBULA_HA_MAINTENANCE") is None
    assert saved.query("SELECT log_index FROM {db}.logdb") == [{"log_index": 1}]
    assert (
        int(ET.fromstring(saved.query("SELECT body FROM {db}.system_attributes")[0]["body"]).findtext("TERM")) > 50000
    )


def apply_triggers(database):
    wanted = {"user": "oned", "keep_applied": True, "keep_term": True, "watch_effects": True}
    connection = pymysql.connect(unix_socket=database.socket, user="root", database=database.name, autocommit=True)
    with connection, connection.cursor() as cursor:
        for statement in list(list_trigger_changes(cursor, wanted)):
            cursor.execute(statement)


def test_restored_zone_accepts_writes_and_forgets_the_backups_gap_and_restarted_term(server, current):
    server.sql("CREATE OR REPLACE USER oned@localhost; GRANT ALL ON current.* TO oned@localhost")
    apply_triggers(current)
    state = f"<TEMPLATE><TERM><![CDATA[5]]></TERM></TEMPLATE>{triggers.TERM_MARK}"
    current.write("system_attributes", {"name": "RAFT_STATE", "body": state})
    current.write(triggers.NO_EFFECT, {"log_index": 1, "term": 5, "gap": True})
    current.query(f"UPDATE {{db}}.{triggers.WATCH} SET first_index = 1, last_index = 9")
    with current.scratch_copy("copy", current.dump(), 1) as restored:
        Merge(restored, current, observe()).execute(NODES, "")
        zone_reset.reset_raft(restored, current)
        current.load(restored.dump())
    apply_triggers(current)
    oned = pymysql.connect(unix_socket=current.socket, user="oned", database=current.name, autocommit=True)
    with oned:
        oned.query("UPDATE system_attributes SET body = '<TEMPLATE><TERM>1000006</TERM></TEMPLATE>'")
        oned.query("REPLACE INTO logdb VALUES (2, FALSE, 1000006, 0)")
    assert "1000006" in current.query("SELECT body FROM {db}.system_attributes")[0]["body"]
    assert not current.query(f"SELECT * FROM {{db}}.{triggers.NO_EFFECT}")


@pytest.mark.parametrize(("lacking", "is_used"), [(triggers.WATCH, True), ("acl", False)])
def test_current_database_counts_as_lost_only_if_it_lacks_a_table_of_oned(saved, current, lacking, is_used):
    saved.query(f"CREATE TABLE IF NOT EXISTS {{db}}.{lacking} (id INT)")
    current.query(f"DROP TABLE IF EXISTS {{db}}.{lacking}")
    chosen = restore.ControlPlaneRestore._choose_current(SimpleNamespace(_database=current), saved)
    assert (chosen is current) == is_used


@pytest.mark.parametrize("collation", ["utf8mb4_uca1400_ai_ci", "latin1_swedish_ci"])
def test_onedb_connects_in_the_databases_character_set(saved, tmp_path, monkeypatch, collation):
    saved.query(f"ALTER DATABASE {{db}} COLLATE {collation}")
    (tmp_path / "onedb").write_text('#!/bin/sh\necho "[UNREPAIRED] $*"; echo Total errors found >&2\n')
    (tmp_path / "onedb").chmod(0o755)
    monkeypatch.setattr(restore, "PATH", f"{tmp_path}:{restore.PATH}")
    for name, path in {"DIRECTORY": tmp_path, "ONED_LOCK": tmp_path / "lock", "FSCK_LOG": tmp_path / "log"}.items():
        monkeypatch.setattr(restore, name, path)
    monkeypatch.setattr(restore, "SERVICE_USER", 0)
    assert f"--dbname saved --encoding {collation.partition('_')[0]} " in restore._recount(saved)[0]
