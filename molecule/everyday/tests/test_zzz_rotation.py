"""`passwords` replaces every secret under API and guest writes. The other files' sessions end, so it runs last."""

import dataclasses
import hashlib
import json
import re
import subprocess
import time
from itertools import pairwise

import pytest
from ansible.errors import AnsibleError

from plugins.module_utils._ceph.rotation import MARKER
from tests.support.backup.steps import ask, list_backups, terminate
from tests.support.client.rpc import call
from tests.support.everyday.dead_disk import DeadDisk
from tests.support.everyday.rotation import AGENT_KEY, SSH_KEY, Secrets, Writer, open_vault, read_secrets
from tests.support.guests.client import Answer, Client, parse, parse_disk, pause, wrong
from tests.support.guests.cloud import Guest, Site
from tests.support.guests.hyperconverged import ceph
from tests.support.interrupt.kill_points import KillPoint
from tests.support.interrupt.run import kill
from tests.support.new_inventory import Operator
from tests.support.takeover import once
from tests.support.zone import database
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.usefixtures("backups")
EVERYTHING, WRITER = "--extra-vars=passwords_all=true", "rotation-writer:Lab-0nly-passw0rd"
# Ceph then has the cloud's new key, and no host has it.
WORST_MOMENT = KillPoint("ceph_cluster : Replace the cloud's key", results=1)
MIGRATIONS = KillPoint("passwords : Restart the CephFS client")
NAMES = ("one1", "one2", "one3")


@dataclasses.dataclass
class Before:
    secrets: Secrets
    fsid: str
    ceph_keys: set[str]
    guest: Guest
    backup: str
    records: str


@dataclasses.dataclass
class Rotation:
    prefix: str
    writes: dict[str, float]
    answers: list[Answer]
    began: float
    seconds: float
    # The problems in `nebula-ha status` after the second kill, and half an hour later.
    reports: list[dict[str, str]]


def read_status(site: Site) -> dict[str, str]:
    """Return the message and next step of each problem, by code."""
    problems = json.loads(site.shell("one1", "nebula-ha status --json | cat", 120))["problems"]
    return {problem["code"]: f"{problem['sentence']} {problem['next_step']}" for problem in problems}


def list_ceph_keys(site: Site) -> set[str]:
    return {item["key"] for item in ceph(site, "auth ls")["auth_dump"]}


@pytest.fixture(scope="module")
def disk(operator: Operator, backups: None) -> DeadDisk:
    return once(operator.lab, "dead-disk", lambda: DeadDisk.create(operator))


@pytest.fixture(scope="module")
def before(operator: Operator, disk: DeadDisk) -> Before:
    def prepare() -> Before:
        site = operator.connect()
        guest = site.running("rotated") if "rotated" in site.guests() else site.start("rotated")
        ask(guest, "record")
        records = ask(guest, "records")
        site.shell("one1", "nebula-backup run", 1800)
        site.call("one.user.allocate", *WRITER.split(":"), "core", [0])
        secrets = read_secrets(site, operator.inventory)
        secrets.files.pop((disk.host, f"{disk.directory}/keyring"))
        return Before(
            secrets, ceph(site, "osd dump")["fsid"], list_ceph_keys(site), guest, list_backups(site, guest)[-1], records
        )

    return once(operator.lab, "before-rotation", prepare)


@pytest.fixture(scope="module")
def rotation(operator: Operator, before: Before) -> Rotation:
    """Kill the playbook at two points, and let a third run finish."""
    options = (f"--vault-password-file={operator.inventory}/.vault-password", EVERYTHING)

    def interrupt(moment: KillPoint) -> None:
        with pytest.MonkeyPatch.context() as environment:
            environment.delenv("ANSIBLE_VAULT_PASSWORD_FILE", raising=False)
            kill("nebula.ha.passwords", operator.inventory, moment, operator.lab.folder, *options)

    def read_reports() -> list[dict[str, str]]:
        site = operator.connect()
        first = wait_for(lambda: read_status(site), lambda found: "ceph_rotation_running" in found, 90, 5)
        for name in NAMES:
            site.shell(name, f"touch --no-create --date='-30 min' {MARKER}")
        return [first, wait_for(lambda: read_status(site), lambda found: "ceph_rotation_unfinished" in found, 90, 5)]

    def rotate() -> Rotation:
        began, writer = time.time(), Writer(operator.connect(), WRITER)
        with writer.running(), Client(before.guest.address, 10, 1) as client:
            once(operator.lab, "killed-in-keys", lambda: interrupt(WORST_MOMENT))
            once(operator.lab, "killed-in-migrations", lambda: interrupt(MIGRATIONS))
            reports = once(operator.lab, "reports-of-rotation", read_reports)
            operator.run("passwords", EVERYTHING).must_succeed()
            writer.await_writes(1, 60)
        writes = {write.mark: write.done for write in writer.list_acknowledged()}
        return Rotation(writer.prefix, writes, client.answers, began, time.time() - began, reports)

    return once(operator.lab, "rotation", rotate)


@pytest.fixture(scope="module")
def rotated(operator: Operator, rotation: Rotation, disk: DeadDisk) -> Site:
    """The cloud, with its new password and CA. The dead OSD has returned once, and `site` has retired it."""
    once(operator.lab, "returned-disk", lambda: disk.revive(operator.connect()))
    once(operator.lab, "retired-disk", lambda: disk.retire(operator))
    return operator.connect()


@pytest.fixture(scope="module")
def after(rotated: Site, operator: Operator) -> Secrets:
    return read_secrets(rotated, operator.inventory)


def run_with(site: Site, host: str, secret: str, command: str) -> str:
    """Run a command that reads a secret from the file $secret. Return `accepted`, or its error."""
    script = f"secret=$(mktemp); trap 'rm $secret' EXIT; cat > $secret <<'END'\n{secret}\nEND\n"
    return site.shell(host, f"{script}if {command} 2>&1 > /dev/null < /dev/null; then echo accepted; fi", 120)


def test_interrupted_rotation_shows_in_status_until_it_is_finished(rotation: Rotation, operator: Operator) -> None:
    for report, code in zip(rotation.reports, ("ceph_rotation_running", "ceph_rotation_unfinished"), strict=True):
        assert re.search(r"must end by [\d :-]+ UTC.* -e passwords_all=true", report[code])
    site = operator.connect()
    assert wait_for(lambda: not any("rotation" in code for code in read_status(site)), bool, 90, 5)


def test_rotation_passes_with_a_dead_osd_that_site_then_retires(rotated: Site, disk: DeadDisk) -> None:
    osds = {osd["osd"]: osd["up"] for osd in ceph(rotated, "osd dump")["osds"]}
    assert (disk.osd in osds, sum(osds.values())) == (False, 3)


def test_no_api_write_is_lost(rotation: Rotation, rotated: Site, figures: list[str]) -> None:
    gap = max(later - earlier for earlier, later in pairwise(rotation.writes.values()))
    figures.append(f"rotation: {rotation.seconds:.0f} s, {len(rotation.writes)} writes, longest pause {gap:.0f} s")
    for machine in rotated.machines.values():
        assert set(rotation.writes) <= set(database.documents(machine, rotation.prefix))
    assert len(rotation.writes) > rotation.seconds / 10
    assert gap < 60


def test_vm_keeps_running_and_writing(rotation: Rotation, before: Before, figures: list[str]) -> None:
    figures.append(f"rotation: {len(rotation.answers)} guest writes, longest pause {pause(rotation.answers):.0f} s")
    latest = parse(ask(before.guest, "record"))
    disk = parse_disk(ask(before.guest, "records"))
    assert wrong(rotation.answers, disk) == []
    assert {record.boot for record in disk} == {latest.boot}
    assert len(rotation.answers) > rotation.seconds / 10
    assert pause(rotation.answers) < 60


def test_cephfs_clients_kept_their_monitors(rotation: Rotation, rotated: Site) -> None:
    """Without its monitor, ceph-fuse hangs in statfs, and so do the agent and the probes."""
    for name in NAMES:
        journal = rotated.shell(name, f"journalctl --unit=nebula-cephfs --since=@{rotation.began:.0f}")
        assert "Started" in journal
        assert "handle_auth_bad_method" not in journal
    held = ("mon_client_ping_timeout", "mon_lease")
    assert {item["section"] for item in ceph(rotated, "config dump") if item["name"] in held} == {"global"}


def test_every_secret_has_changed(before: Before, after: Secrets) -> None:
    old = before.secrets
    assert [key for key, text in old.files.items() if after.files[key].split() == text.split()] == []
    in_use = [name for name in old.vault if not name.startswith("retired_")]
    assert [name for name in in_use if after.vault[name] == old.vault[name]] == []
    retired = [value for name, value in sorted(after.vault.items()) if name not in old.vault]
    assert retired == [old.vault["one_backup_password"], old.vault_password.decode()]


def test_old_vault_password_is_refused(before: Before, after: Secrets, operator: Operator) -> None:
    with pytest.raises(AnsibleError, match="Decryption failed"):
        open_vault(operator.inventory, before.secrets.vault_password)


def test_old_passwords_are_refused(before: Before, after: Secrets, rotated: Site) -> None:
    for secrets, works in ((before.secrets, False), (after, True)):
        session = f"oneadmin:{secrets.vault['one_oneadmin_password']}"
        for endpoint in rotated.endpoints.values():
            assert (call(endpoint, "one.system.version", (session,), 30).outcome == "acknowledged") == works
        login = f"[client]\nuser=oneadmin\npassword={secrets.vault['one_db_password']}"
        for name in NAMES:
            result = run_with(rotated, name, login, "mariadb --defaults-file=$secret --execute='SELECT 1'")
            assert ("accepted" if works else "Access denied") in result
        password = secrets.files["one1", "/var/lib/one/.one/sunstone_auth"].strip().partition(":")[2]
        assert (hashlib.sha256(password.encode()).hexdigest() in rotated.call("one.user.info", 1, False)) == works


def test_old_ssh_keys_are_refused(before: Before, after: Secrets, rotated: Site) -> None:
    for secrets, expected in ((before.secrets, "Permission denied"), (after, "accepted")):
        for source in NAMES:
            for target in NAMES:
                login = f"ssh -o BatchMode=yes -o IdentitiesOnly=yes -i $secret oneadmin@{target} true"
                assert expected in run_with(rotated, source, secrets.files[source, SSH_KEY], login)


def test_old_ca_is_not_trusted(before: Before, after: Secrets, rotated: Site) -> None:
    address = rotated.api.removesuffix("/RPC2")
    for secrets, expected in ((before.secrets, "certificate"), (after, "accepted")):
        assert expected in run_with(
            rotated, "one1", secrets.vault["one_ca_certificate"], f"curl -sS --cacert $secret --capath /none {address}"
        )
        for name in NAMES:
            trusted = rotated.shell(name, "cat /etc/ssl/certs/ca-certificates.crt")
            assert (secrets.vault["one_ca_certificate"].strip() in trusted) == (secrets is after)


def test_front_ends_have_the_agents_new_keys(after: Secrets, rotated: Site) -> None:
    for frontend in NAMES:
        for node in NAMES:
            copy = rotated.shell(frontend, f"cat /var/lib/nebula-vm-failover/keys/{node}")
            assert copy.strip() == after.files[node, AGENT_KEY].strip(), (frontend, node)


def test_ceph_keeps_its_id_and_every_client_has_its_new_key(before: Before, rotated: Site) -> None:
    """A restart of each monitor makes every client log in again, and an OSD reads its disk's label when it starts."""
    count = "cat /var/log/ceph/ceph-mon.*.log | awk '/unexpected key/ {n++} END {print n + 0}'"
    refusals = [rotated.shell(name, count) for name in NAMES]
    for name in NAMES:
        rotated.shell(name, "rm /var/lib/ceph/osd/*/keyring; systemctl restart ceph-mon.target ceph-osd.target", 180)

        def is_whole() -> bool:
            status = ceph(rotated, "status")
            states = {one["state_name"] for one in status["pgmap"]["pgs_by_state"]}
            return (len(status["quorum"]), status["osdmap"]["num_up_osds"], states) == (3, 3, {"active+clean"})

        assert wait_for(is_whole, bool, 300, 5)
        assert ask(before.guest, "record")
    for name in NAMES:
        rotated.shell(name, "runuser -u oneadmin -- dd if=/dev/zero of=/var/lib/one/datastores/test count=1 conv=fsync")
    rotated.shell("one1", "runuser -u oneadmin -- rm /var/lib/one/datastores/test")
    assert [rotated.shell(name, count) for name in NAMES] == refusals
    assert ceph(rotated, "osd dump")["fsid"] == before.fsid


def test_old_ceph_keys_are_refused(before: Before, after: Secrets, rotated: Site) -> None:
    assert not before.ceph_keys & list_ceph_keys(rotated)
    for secrets, works in ((before.secrets, False), (after, True)):
        keyrings = {text for (_host, path), text in secrets.files.items() if path.endswith("keyring")}
        assert len(keyrings) == 13
        for keyring in keyrings:
            user = re.findall(r"^\[(.*)\]", keyring)[0]
            result = run_with(
                rotated, "one1", keyring, f"rados --no-mon-config --name {user} --keyring $secret lspools"
            )
            assert ("accepted" in result) == works, (user, result)
            assert works or "ermission denied" in result, (user, result)


def test_old_backup_password_and_key_are_refused(before: Before, after: Secrets, rotated: Site) -> None:
    server = rotated.lab.folder / "backup-server/srv"
    repositories = [path.parent for path in (server / "backups").rglob("config")]
    assert len(repositories) >= 2
    for secrets, works in ((before.secrets, False), (after, True)):
        for path in repositories:
            password = secrets.vault["one_backup_password"]
            if path.name != "control-plane":
                password = hashlib.sha256(f"vms:{password}".encode()).hexdigest()
            command = ["restic", f"--repo={path}", "--no-cache", "--no-lock", "cat", "config"]
            done = subprocess.run(command, input=password, text=True, capture_output=True, check=False)
            assert done.returncode == 0 if works else "wrong password" in done.stderr
        key = secrets.files["one1", "/etc/nebula-ha/backup/ssh_key"]
        options = "-o BatchMode=yes -o UserKnownHostsFile=/var/lib/one/.ssh/known_hosts -p 2222 -i $secret"
        result = run_with(rotated, "one1", key, f"ssh {options} backup@{rotated.lab.gateway} true")
        assert ("accepted" if works else "Permission denied") in result


def test_earlier_backup_restores(before: Before, rotated: Site) -> None:
    terminate(rotated, before.guest)
    rotated.shell("one1", f"nebula-backup restore-vm {before.guest.number} --backup={before.backup}", 900)
    assert ask(rotated.running(before.guest.name), "records").startswith(before.records)
    rotated.shell("one1", "nebula-backup run", 1800)


def test_site_changes_nothing_afterwards(rotated: Site, operator: Operator) -> None:
    changes = operator.run("site").must_succeed().changes
    # The rotation has reserved memory for the OSD that was retired afterwards.
    assert [change for change in changes if "Register the nodes" not in change.task] == []
    assert not [problem for problem in operator.wait_until_healthy() if "pause" in problem["code"]]
