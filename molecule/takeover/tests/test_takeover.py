"""The current site.yml takes over an earlier release's cloud, and keeps all data and users' settings.

On a standing lab, -k selects any test: the stages that it needs run unless they have succeeded before.
"""

from __future__ import annotations

import contextlib
import json
import re
import shutil
import time
from collections.abc import Callable, Mapping
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
from testinfra.host import Host as Machine

from lab.molecule import releases
from lab.source import replace_packages
from tests.support.backup.steps import ask, restore, terminate
from tests.support.client.web import open_browser
from tests.support.drift.fingerprints import differences, fingerprint
from tests.support.drift.play import Run, run
from tests.support.everyday import backups, gateways, snapshots
from tests.support.everyday.tenant import Tenant, Vm
from tests.support.guests import qemu
from tests.support.guests.client import Client, parse, parse_disk, run_script, wrong
from tests.support.guests.cloud import POWEROFF, TEMPLATE, Guest, Site
from tests.support.guests.hyperconverged import HEALING_INTERVAL_S, TIMEOUT_S, ceph, health, wait_until_healthy
from tests.support.guests.trial import REQUEST_TIMEOUT_S, served
from tests.support.installed import run_site
from tests.support.members.steps import check, under_writes
from tests.support.takeover import (
    AUDITED,
    FIRST_FORMAT,
    FROM_INIT,
    HYPERCONVERGED,
    ONED_OUTDATED,
    SELF_SERVICE,
    Backup,
    Before,
    Published,
    Takeover,
    once,
)
from tests.support.tenants import users
from tests.support.zone.api import wait_for

NAMES = ("one1", "one2", "one3")
VAULT = "group_vars/all/vault.yml"
LATER = "6.10.6" if FIRST_FORMAT else "7.4.1"
# The timeout and the interval of requests to the VM.
GUEST_TIMING_S = (TIMEOUT_S[False], HEALING_INTERVAL_S) if HYPERCONVERGED else (REQUEST_TIMEOUT_S, 1.0)
# The real FireEdge starts a worker and a Ruby process for a request.
WEB_TIMEOUT_S = 60

# By file, the line that a variable under the earlier release's name produces on a host with all roles.
DECLARED = {
    "/etc/haproxy/haproxy.cfg": "timeout server 600s",
    "/etc/memcached.conf": "-m 96",
    "/etc/mysql/mariadb.conf.d/90-opennebula.cnf": "max_connections = 190",
    "/etc/one/monitord.conf": "MONITORING_INTERVAL_HOST *= *60",
    "/etc/timezone": "Europe/Lisbon",
}
if not FROM_INIT:
    DECLARED["/etc/one/oned.conf"] = "LOG_RETENTION *= *200000"
# The users' manual edits: the original line, and its replacement.
EDITED = {
    "/etc/one/oned.conf": ("MONITORING_INTERVAL_DATASTORE = 300", "MONITORING_INTERVAL_DATASTORE = 450"),
}
if FIRST_FORMAT:
    DECLARED["/etc/one/sunstone-server.conf"] = ":memcache_namespace: ours"
    EDITED["/etc/one/sunstone-server.conf"] = (":lang: en_US", ":lang: pt_PT")
else:
    EDITED["/etc/one/fireedge/sunstone/sunstone-server.conf"] = ("currency: EUR", "currency: USD")
# Files that the users have added.
OWN = {
    "/etc/logrotate.d/own": "/var/log/own.log {\n    weekly\n}\n",
    "/etc/mysql/mariadb.conf.d/99-own.cnf": "[mariadbd]\nlong_query_time = 7\n",
    "/var/lib/one/remotes/hooks/own.sh": "#!/bin/sh\nexit 0\n",
}
# Without shared storage, an image is stored only on the front-end that led when it was created.
IMAGE = "/var/lib/one/datastores/1/image-of-{}"
CEPHFS_FILE = "/var/lib/one/datastores/users-file"
# The tenant's data lies behind the guest's records.
DATA_START_MIB, DATA_MIB = 8, 32
CHECKSUM = f"dd if=/dev/vda bs=1M skip={DATA_START_MIB} count={DATA_MIB} iflag=direct status=none | md5sum"
# Read every part of a control-plane backup with the installed program's code. Print the saved database's users.
READ_BACKUP = """
export PYTHONPATH=/usr/local/lib/nebula-ha/runtime/current
cd / && python3 -B - <<END
from nebula_ha.daemons.backup import catalog, config, database, restic
from nebula_ha.daemons.lib.cloud import system
settings = config.Config.read()
repository = restic.Repository.of(settings)
snapshots = repository.snapshots()
backup = catalog.select_backup(snapshots, "{}")
parts = catalog.list_parts(backup, snapshots)
assert len(parts) >= 2, "the backup lacks the files or the image"
assert all(system.run(repository.stream(part.id)) for part in parts)
local = database.Database(settings.socket, settings.database)
with local.scratch_copy("takeover", repository.stream(backup.id), int(backup.value(catalog.SIZE))) as saved:
    saved.verify()
    print(*(user.findtext("NAME") for user in saved.documents("user_pool").values()))
END
"""


def lacking(machine: Machine) -> set[str]:
    """Return the users' settings and files that are missing from a host."""
    wanted = [*DECLARED.items(), *((path, f"^{re.escape(line)}") for path, (_, line) in EDITED.items())]
    wanted += [(path, f"^{re.escape(text)}$") for path, text in OWN.items()]
    return {f"{path}: {text}" for path, text in wanted if not re.search(text, content(machine, path), re.MULTILINE)}


def content(machine: Machine, path: str) -> str:
    """Return a file's contents, or an empty string if it does not exist."""
    return str(machine.run("cat %s", path).stdout)


def packages(machines: Mapping[str, Machine]) -> dict[str, str]:
    """Return the OpenNebula packages of each host. The storage server has none."""
    found = {name: machine.run_test("dpkg-query --show 'opennebula*'").stdout for name, machine in machines.items()}
    assert all(found[name] for name in NAMES)
    return found


def describe_ceph(site: Site) -> dict[str, object]:
    """Return what identifies the cluster, and samples of its data."""
    osd_map = ceph(site, "osd dump")
    return {
        "fsid": osd_map["fsid"],
        "osds": {osd["osd"]: osd["uuid"] for osd in osd_map["osds"]},
        "pools": {pool["pool"]: pool["pool_name"] for pool in osd_map["pools"]},
        "monitors": [(monitor["name"], monitor["addr"]) for monitor in ceph(site, "mon dump")["mons"]],
        "key": site.shell("one1", "key=$(ceph auth get-key client.one); echo $key | sha256sum"),
        "images": sorted(site.shell("one1", "rbd ls one").split()),
        "file": [site.shell(name, f"sha256sum {CEPHFS_FILE}") for name in NAMES],
    }


def list_downtimes(site: Site, name: str, since: float) -> list[tuple[float, float, str]]:
    """Return when systemd began to stop a host's oned and when it had started again, with the host's name."""
    journal = site.shell(name, f"journalctl --unit opennebula --output short-unix --since @{since:.0f} _PID=1")
    found = re.findall(r"^(\S+) [^\n]*: Stopping .*?^(\S+) [^\n]*: Started ", journal, re.MULTILINE | re.DOTALL)
    return [(float(stopped), float(started), name) for stopped, started in found]


def query_prometheus(site: Site, name: str, **parameters: object) -> set[str]:
    """Return the instances in the result of a query to a front-end's Prometheus."""
    response = site.shell(name, f"curl --silent --fail 'http://127.0.0.1:2645/api/v1/query?{urlencode(parameters)}'")
    return {series["metric"]["instance"] for series in json.loads(response)["data"]["result"]}


def make_backup(site: Site) -> str:
    """Make a backup with the installed release, and return the list of all backups."""
    site.shell("one1", "nebula-backup run", 900)
    return site.shell("one3", "nebula-backup list", 120)


def read_audit(site: Site, guest: Guest) -> set[tuple[Any, ...]]:
    """Return the calls on a VM that the API gates have recorded."""
    entries = json.loads(site.shell("one3", f"nebula-ha audit --json --vm {guest.number}", 120))["entries"]
    return {tuple(entry[key] for key in ("time", "host", "user", "address", "action", "result")) for entry in entries}


def log_in(owner: Site) -> Tenant:
    return Tenant(owner, users.list_ids(owner, "user")["alice"])


def overwrite(address: str, mib: int) -> str:
    """Replace the start of the tenant's data, and return the checksum of all of it."""
    write = f"dd if=/dev/urandom of=/dev/vda bs=1M seek={DATA_START_MIB} count={mib} conv=notrunc,fsync status=none"
    checksum = run_script(address, f"{write} && {CHECKSUM}", 300)
    assert re.fullmatch(r"[0-9a-f]{32} +-", checksum), checksum
    return checksum


@pytest.fixture(scope="module")
def owner(site: Site, standin: bool) -> Site:
    """The cloud as the VM's owner sees it."""
    return users.log_in(site, "alice") if FROM_INIT and not standin else site


@pytest.fixture(scope="module")
def guest(site: Site, owner: Site) -> Guest:
    """A running VM whose resources the earlier release created."""

    def start() -> Guest:
        if HYPERCONVERGED and "kept" not in site.guests():
            number = users.instantiate(owner, TEMPLATE, "kept")
            site.call("one.vm.deploy", number, site.hosts()[site.leader().name][0], False, -1, "")
        started = site.kept()
        ask(started, "record")
        return started

    return once(site.lab, "guest", start)


@pytest.fixture(scope="module")
def published(site: Site, owner: Site, standin: bool, backup_server: object) -> Published | None:
    """The tenant's second VM. Its disk, its snapshot and each of its backups have different data."""
    if standin or not SELF_SERVICE:
        return None

    def prepare() -> Published:
        tenant, size = log_in(owner), DATA_START_MIB + DATA_MIB
        network = once(site.lab, "network", lambda: gateways.create_network(site, tenant))
        vm = Vm(tenant, once(site.lab, "private", lambda: tenant.create("published", NIC={"NETWORK_ID": network}).id))
        once(site.lab, "alias", lambda: gateways.publish(vm))
        address = gateways.await_public_address(vm)
        once(site.lab, "resized", lambda: vm.change("PUT", "diskresize", disk=0, size=str(size)))
        gateways.expect(address, "cat /sys/block/vda/size", str(size * 2048))
        in_snapshot, snapshot = overwrite(address, DATA_MIB), snapshots.take(vm)
        overwrite(address, DATA_MIB)
        backups.back_up(site, vm)
        in_backup, image = overwrite(address, 1), backups.back_up(site, vm)
        assert 0 < backups.count_read(site, vm, 0) < DATA_MIB * 2**20 / 2
        overwrite(address, DATA_MIB)
        boot = run_script(address, "cat /run/boot")
        assert boot
        return Published(vm.id, address, boot, snapshot, in_snapshot, image, in_backup)

    return once(site.lab, "published", prepare)


@pytest.fixture
def published_vm(owner: Site, published: Published | None, takeover: Takeover) -> Vm:
    """That VM, after a new login of its owner."""
    if published is None:
        pytest.skip("needs format 5 or later, and a real OpenNebula (ONE_SOURCE)")
    return Vm(log_in(owner), published.id)


@pytest.fixture(scope="module")
def backup(site: Site, guest: Guest, backup_server: object, published: object) -> Backup:
    """Make a backup that has the user `earlier`, and then replace that user with `later`."""

    def back_up() -> Backup:
        records = ask(guest, "records")
        user = site.call("one.user.allocate", "earlier", "a-long-password", "core", [1])
        try:
            listing = make_backup(site)
        finally:
            site.call("one.user.delete", user)
        site.call("one.user.allocate", "later", "a-long-password", "core", [1])
        return Backup(re.findall(r"^  ([0-9a-f]{8}) ", listing, re.MULTILINE)[-1], listing, records)

    return once(site.lab, "backup", back_up)


@pytest.fixture(scope="module")
def before(site: Site, guest: Guest, mailbox: object, backup: Backup) -> Before:
    """Add a VM that its user has powered off and a file in CephFS, and record the state."""

    def record() -> Before:
        site.shell("one1", f"head --bytes 1M /dev/urandom | runuser -u oneadmin -- dd of={CEPHFS_FILE} conv=fsync")
        return Before(backup, describe_ceph(site), qemu.running(site, guest), stopped, site.running(guest.name))

    once(site.lab, "second-guest", lambda: site.create("stopped", node="one3"))
    stopped = once(site.lab, "stopped", lambda: site.power_off(site.running("stopped")))
    return once(site.lab, "before", record)


@pytest.fixture(scope="module")
def audited(site: Site, before: Before) -> set[tuple[Any, ...]]:
    """The earlier release's audit entries of the VM that was powered off."""
    return once(site.lab, "audited", lambda: read_audit(site, before.stopped))


@pytest.fixture(scope="module")
def customized(request, zone, lab, standin, tmp_path_factory) -> None:

    def customize() -> None:
        if not HYPERCONVERGED:
            for name, frontend in zone.frontends.items():
                frontend.run(f"sudo -u oneadmin sh -c 'echo {name} > {IMAGE.format(name)}'")
        root = zone.frontends["one1"].host.root
        for path, text in OWN.items():
            (root / path[1:]).write_text(text)
        for path, (old, new) in EDITED.items():
            file = root / path[1:]
            file.write_text(file.read_text().replace(old, new))
        if standin:  # Publish a later release next to the installed one.
            published = releases.build(LATER, tmp_path_factory.mktemp("release"))
            for package in lab.repository.glob("*.deb"):
                shutil.copy(package, published)
            replace_packages(published, lab.repository)

    if not FIRST_FORMAT:
        request.getfixturevalue("before" if HYPERCONVERGED else "guest")
    if AUDITED:
        request.getfixturevalue("audited")
    once(lab, "customized", customize)


@pytest.fixture(scope="module")
def current_site(from_tarball: Path, inventory: Path, declared: tuple[str, ...]) -> Callable[..., Run]:
    """Provide a function that runs the current release's site.yml, installed from its tarball."""
    return partial(run_site, from_tarball, inventory, *declared)


@pytest.fixture(scope="module")
def takeover(request, customized, lab, zone, machines, inventory) -> Takeover:
    """Run site.yml while clients write to the API and to the VM."""

    def record() -> tuple[bytes, set[str], dict[str, str], float]:
        return (inventory / VAULT).read_bytes(), lacking(machines["one1"]), packages(machines), time.time()

    def take_over() -> Takeover:
        play, original, answers = request.getfixturevalue("current_site"), once(lab, "original", record), []
        with contextlib.ExitStack() as clients:
            if not FIRST_FORMAT:
                client = Client(request.getfixturevalue("guest").address, *GUEST_TIMING_S)
                answers = served(clients.enter_context(client)).answers
            step = under_writes(zone, "takeover-", NAMES, play)
        return Takeover(*original, step, answers, time.time())

    if HYPERCONVERGED:
        zone.write_interval = 0.5  # the hosts also run Ceph and an emulated VM
    return once(lab, "takeover", take_over)


@pytest.fixture(scope="module")
def report(takeover: Takeover, inventory: Path) -> dict[str, Any]:
    return wait_for(lambda: health(inventory), lambda found: found["healthy"] and found["protection"], 180)


# The first two tests need the cloud as the earlier release left it.
def test_earlier_release_deploys_a_working_cloud(customized, site: Site, machines: Mapping[str, Machine]) -> None:
    site.wait_until_healthy()
    assert lacking(machines["one1"]) == set()


@pytest.mark.soak
def test_check_mode_on_an_earlier_releases_cloud_succeeds_and_changes_nothing(
    customized, machines, current_site
) -> None:
    prints = {name: fingerprint(machine) for name, machine in machines.items()}
    current_site("--check", "--diff").must_succeed()
    touched = {name: differences(prints[name], fingerprint(machine)) for name, machine in machines.items()}
    assert not any(touched.values()), touched


def test_collection_upgrade_loses_no_api_write(takeover: Takeover, figures: list[str]) -> None:
    check(takeover.step, f"taken over in {takeover.ended - takeover.began:.0f} s", figures)


@pytest.mark.skipif(FIRST_FORMAT, reason="format 1 cannot declare a VM's resources")
def test_vm_keeps_running_during_the_collection_upgrade(takeover: Takeover, guest: Guest) -> None:
    latest = parse(ask(guest, "record"))
    assert wrong(takeover.answers, parse_disk(ask(guest, "records"))) == []
    assert {answer.record.boot for answer in takeover.answers} == {latest.boot}


def test_collection_upgrade_does_not_upgrade_opennebula(takeover: Takeover, machines: Mapping[str, Machine]) -> None:
    """The inventory pins no OpenNebula release, and the test double's repository offers a later one."""
    assert packages(machines) == takeover.packages


def test_collection_upgrade_preserves_the_operators_settings_and_files(
    takeover: Takeover, machines: Mapping[str, Machine]
) -> None:
    """The operator's settings are variables under the earlier release's names, manual edits, and added files."""
    assert takeover.lacked == set()
    assert lacking(machines["one1"]) == set()


@pytest.mark.skipif(HYPERCONVERGED, reason="this cloud has its images in Ceph")
def test_collection_upgrade_moves_no_image_file(takeover: Takeover, machines: Mapping[str, Machine]) -> None:
    """Without shared storage, each image file stays on the front-end that created it."""
    assert [content(machines[name], IMAGE.format(name)).strip() for name in NAMES] == list(NAMES)


def test_collection_upgrade_does_not_change_the_ansible_vault(takeover: Takeover, inventory: Path) -> None:
    """The current release of the collection needs no additional secrets in the vault."""
    assert (inventory / VAULT).read_bytes() == takeover.vault


def test_second_run_after_the_collection_upgrade_changes_nothing(takeover: Takeover, current_site) -> None:
    current_site().must_change_nothing()


def test_web_session_sticks_to_a_single_web_host(takeover: Takeover, cloud: Any, session: str) -> None:
    """Each chunk of an upload is a separate request, and web hosts do not share chunks."""
    browsers = [open_browser(cloud.web, session, cloud.ca, WEB_TIMEOUT_S) for _ in range(4)]
    assert {browser.login().outcome for browser in browsers} == {"acknowledged"}
    served = [{browser.page().served_by for _ in range(4)} for browser in browsers]
    assert all(len(machines) == 1 for machines in served), served


def test_large_log_is_rotated_and_compressed(takeover: Takeover, machines: Mapping[str, Machine]) -> None:
    """A rotated log is compressed by the following rotation."""
    machine = machines["one1"]
    for _ in range(2):
        machine.check_output("sudo -u oneadmin sh -c 'yes | head --bytes 30M >> /var/log/one/oned.log'")
        machine.check_output("systemctl start nebula-logs")
        # Wait for the next second: rotated logs are named by it, and logrotate refuses a duplicate name.
        machine.check_output("now=$(date +%s); while [ $(date +%s) = $now ]; do sleep 0.1; done")
        assert machine.file("/var/log/one/oned.log").size < 2**20
    assert machine.check_output("ls /var/log/one").count(".gz") == 1


@pytest.mark.skipif(not FIRST_FORMAT, reason="this cloud has shared storage")
def test_missing_shared_storage_is_only_a_warning(takeover: Takeover) -> None:
    """The cloud was deployed without shared storage, and must keep working."""
    assert [line for line in takeover.step.play.debug_lines if "each image is stored only on the front-end" in line]


@pytest.mark.skipif(not HYPERCONVERGED, reason="this format has no Ceph, monitoring or backups")
@pytest.mark.usefixtures("takeover")
class TestHyperconverged:
    """Checks of the upgraded hyperconverged cloud. The last ones crash and restore the VM, so their order matters."""

    def test_collection_upgrade_restarts_the_front_ends_one_at_a_time(self, takeover: Takeover, site: Site) -> None:
        """An oned has to restart if its unit or settings have changed. On one1, the operator has edited oned.conf."""
        downtimes = sorted(downtime for name in NAMES for downtime in list_downtimes(site, name, takeover.began))
        restarted = {name for _, _, name in downtimes}
        assert restarted >= set(NAMES if ONED_OUTDATED else ["one1"])
        assert all(first[1] < second[0] for first, second in pairwise(downtimes)), downtimes
        if FROM_INIT:
            assert len(downtimes) == len(restarted), downtimes

    def test_owner_still_sees_the_vm_and_the_template(self, owner: Site, before: Before) -> None:
        assert owner.running(before.running.name) == before.running
        assert TEMPLATE in users.list_ids(owner, "template")

    def test_collection_upgrade_does_not_restart_the_vms_qemu_process(
        self, before: Before, site: Site, guest: Guest
    ) -> None:
        assert qemu.running(site, guest) == before.process

    def test_ceph_keeps_its_identity_and_data_during_the_collection_upgrade(
        self, before: Before, site: Site, guest: Guest
    ) -> None:
        assert [name for name in before.ceph["images"] if name.endswith(f"-{guest.number}-0")]
        assert describe_ceph(site) == before.ceph
        assert wait_for(lambda: ceph(site, "health")["status"], "HEALTH_OK".__eq__, 120) == "HEALTH_OK"

    def test_vm_is_protected_by_ha_after_the_collection_upgrade(
        self, report: dict[str, Any], guest: Guest, published: Published | None
    ) -> None:
        running = [guest.number, *([published.id] if published else [])]
        assert report["healthy"], report["problems"]
        assert {vm["id"]: vm["state"] for vm in report["protection"]["vms"]} == dict.fromkeys(running, "protected")

    def test_powered_off_vm_stays_off_during_the_collection_upgrade(self, before: Before, site: Site) -> None:
        found = site.guests()[before.stopped.name]
        assert (found.state, found.records) == (POWEROFF, before.stopped.records)

    @pytest.mark.parametrize("name", NAMES)
    def test_prometheus_keeps_its_history_and_gets_new_samples(self, takeover: Takeover, site: Site, name: str) -> None:
        assert query_prometheus(site, name, query='up{job="nebula-health"}', time=takeover.began) == set(NAMES)
        fresh = f"nebula_cloud_healthy == 1 and timestamp(nebula_cloud_healthy) > {takeover.ended}"
        assert wait_for(partial(query_prometheus, site, name, query=fresh), set(NAMES).__eq__, 180, 5) == set(NAMES)
        assert wait_for(partial(query_prometheus, site, name, query="up == 0"), set().__eq__, 90, 5) == set()

    def test_every_frontend_delivers_a_test_alert(self, inventory: Path, mailbox) -> None:
        began = time.monotonic()
        run("nebula.ha.test_alert", inventory).must_succeed()
        subjects = {mail.subject for mail in mailbox.since(began)}
        assert subjects >= {f"[OpenNebula] Test alert from {name}" for name in NAMES}

    def test_backup_made_by_the_earlier_release_is_listed(
        self, takeover: Takeover, backup: Backup, site: Site, report
    ) -> None:
        assert site.shell("one2", "nebula-backup list", 120) == backup.listing
        assert 0 < report["backups"]["saved"] < takeover.began

    @pytest.mark.skipif(not AUDITED, reason="this format has no audit log")
    def test_audit_log_keeps_the_earlier_releases_entries_and_gets_new_ones(
        self, audited: set[tuple[Any, ...]], before: Before, site: Site
    ) -> None:
        assert audited
        site.call("one.vm.update", before.stopped.number, 'NOTE = "after the takeover"', 1)
        assert audited < wait_for(lambda: read_audit(site, before.stopped), audited.__lt__, 30)

    @pytest.mark.skipif(not AUDITED, reason="this format has no labels")
    def test_tenants_backup_keeps_its_label(self, published_vm: Vm, published: Published) -> None:
        """A later test restores this backup, which the label locates."""
        image = published_vm.owner.api.call("one.image.info", published.backup)
        assert re.search(r"<SOURCE>(<!\[CDATA\[)?[0-9a-f]{8}_t\d+", image), image

    def test_tenants_vm_keeps_running_at_its_public_address(self, published_vm: Vm, published: Published) -> None:
        assert gateways.await_public_address(published_vm) == published.address
        gateways.expect(published.address, "cat /run/boot", published.boot)

    def test_tenant_reverts_to_the_earlier_releases_snapshot(self, published_vm: Vm, published: Published) -> None:
        snapshots.revert(published_vm, published.snapshot)
        gateways.expect(published.address, CHECKSUM, published.snapshot_checksum)

    def test_tenant_restores_the_earlier_releases_changed_blocks(self, published_vm: Vm, published: Published) -> None:
        """A restore deletes the VM's snapshots, so it follows the revert."""
        published_vm.act("poweroff-hard", POWEROFF)
        request = {"id": published.id, "imageId": published.backup, "incrementId": -1, "diskId": -1}
        published_vm.owner.send("POST", "vm/restore", **request)
        published_vm.wait_for_state(POWEROFF)
        published_vm.act("resume")
        gateways.expect(published.address, CHECKSUM, published.backup_checksum)

    def test_backup_made_by_the_earlier_release_is_readable_after_a_new_backup(
        self, backup: Backup, site: Site
    ) -> None:
        assert set(backup.listing.splitlines()) < set(make_backup(site).splitlines())
        saved = site.shell("one1", READ_BACKUP.format(backup.id), 300).split()
        assert {"earlier", "later"}.intersection(saved) == {"earlier"}

    def test_the_vm_is_restarted_after_a_crash(self, backup: Backup, site: Site, guest: Guest) -> None:
        crashed = time.monotonic()
        qemu.kill(site, guest)
        qemu.restarted(site, guest, crashed, 180)
        assert ask(guest, "records").startswith(backup.records)

    @pytest.mark.usefixtures("real_opennebula")
    def test_control_plane_backup_made_by_the_earlier_release_can_be_restored(
        self, backup: Backup, site: Site, guest: Guest, inventory
    ) -> None:
        process = qemu.running(site, guest)
        restore(inventory, control_plane=True, backup=backup.id).must_succeed()
        site.wait_until_healthy()
        restore(inventory, confirm=True).must_succeed()
        wait_until_healthy(site, inventory)
        pool = site.call("one.userpool.info")
        assert ["<NAME>earlier</NAME>" in pool, "<NAME>later</NAME>" in pool] == [True, False]
        assert qemu.running(site, guest) == process

    @pytest.mark.usefixtures("real_opennebula")
    def test_vm_backup_made_by_the_earlier_release_can_be_restored(
        self, backup: Backup, site: Site, owner: Site, guest: Guest, inventory
    ) -> None:
        name = backup.listing.partition(f"VM {guest.name} ({guest.number}):")[2].split()[0]
        once(site.lab, "terminated", lambda: terminate(owner, guest))
        once(site.lab, "restored", lambda: restore(inventory, vm=guest.name, backup=name).must_succeed())
        restored = owner.running(guest.name)
        assert restored.address == guest.address
        assert ask(restored, "records").startswith(backup.records)
