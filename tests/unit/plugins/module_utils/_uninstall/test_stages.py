# SPDX-License-Identifier: Apache-2.0
"""The stages of an uninstallation, on a directory tree with simulated commands."""

from __future__ import annotations

import os
import random
import re
from contextlib import nullcontext
from fnmatch import fnmatch
from pathlib import Path

import pytest

from plugins.module_utils._ceph import devices
from plugins.module_utils._ceph.disks import Device
from plugins.module_utils._ceph.label import Label
from plugins.module_utils._system.marked_blocks import set_blocks
from plugins.module_utils._uninstall import files, storage
from plugins.module_utils._uninstall.host import Host
from plugins.module_utils._uninstall.inspection import inspect
from plugins.module_utils._uninstall.refusals import KINDS
from plugins.module_utils._uninstall.stages import STAGES, Request, select_packages

ROLES = Path(__file__).resolve().parents[5] / "roles"
HEADER = "# Written by nebula.ha.role\n"
UNITS = ("nebula-vm-failover", "nebula-vm-agent", "nebula-cephfs", "nebula-firewall")
SOFTWARE = {
    **{f"etc/systemd/system/{name}.service": f"{HEADER}StateDirectory={name}\n" for name in UNITS},
    "etc/nebula-ha/vm-failover.json": "{}",
    "etc/haproxy/haproxy.cfg": HEADER,
    "etc/haproxy/one.pem.key": "key",
    "etc/apt/auth.conf.d/nebula-ha.conf": "token",
    "usr/local/bin/nebula-vm-failover": f"#!/bin/sh\n{HEADER}",
    "var/lib/nebula-vm-agent/watchdog.json": '["lease", "watchdog0"]',
    "var/lib/one/.ssh/id_rsa": "key",
}
DATA = {
    files.CEPH_CONF: f"{HEADER}fsid = ours\n",
    files.MARIADB_CONF: HEADER,
    files.ONED_DROP_IN: HEADER,
    "etc/one/oned.conf": "DB",
    "var/backups/nebula-ha/one1.sql.gz": "dump",
    "var/lib/ceph/crash/2026-01-01T00:00:00.000000Z_0/meta": "{}",
    "var/lib/ceph/mon/ceph-one1/store.db": "monitor",
    "var/lib/one/.one/one_key": "key",
    "var/lib/one/datastores/1/image": "image",
}
FOREIGN = {
    "etc/ansible/nebula-ha.yml": "inventory",
    "etc/keepalived/keepalived.conf": "the site's",
    "etc/systemd/network/00-nebula-ha-br0.network": HEADER,
    "etc/systemd/system/nebula-vpn.service": "[Unit]",
    "etc/systemd/system/nebula-ha-site.timer": "[Timer]",
    "usr/local/bin/nebula-cert": "program",
    "usr/local/bin/nebula-ha": "the operator's wrapper",
    "var/lib/mysql/opennebula/vm_pool.ibd": "dropped by MariaDB",
    "var/lib/one/debian.iso": "the operator's",
    "sys/class/watchdog/watchdog0/state": "active\n",
}


class KilledError(Exception):
    """The run was killed."""


class Module:
    """Simulate systemd, dpkg and MariaDB, and log the commands that change something."""

    def __init__(self) -> None:
        self.check_mode, self.log, self.commands_left = False, [], 10**6
        others = ("nebula-vpn", "opennebula", "haproxy", "keepalived", "mariadb", "ceph-osd@0")
        self.active = {f"{name}.service" for name in (*UNITS, *others)}
        self.packages = {"opennebula": "ii", "haproxy": "ii", "keepalived": "ii"}

    def get_bin_path(self, name, required=False):
        return name

    def run_command(self, command):
        self.commands_left -= 1
        if self.commands_left < 0:
            raise KilledError
        if command[0] == "dpkg-query":
            return 0, "".join(f"{name} {state} \n" for name, state in self.packages.items()), ""
        if command[0] == "ceph":
            return 0, ".mgr\none\none-fs-data\none-fs-metadata\none-photos\n", ""
        if command[1] == "list-units":
            return 0, "\n".join(unit for unit in self.active if any(fnmatch(unit, p) for p in command[5:])), ""
        if command[1] == "show":
            return 0, "\n\n".join(f"ActiveState={'in' * (u not in self.active)}active" for u in command[4:]), ""
        if command[0] == "mariadb" and "mariadb.service" not in self.active:
            return 1, "", "no socket"
        if "SELECT" in command[-2] or command[1] == "list":
            return 0, "7\n4\n", ""
        self.log.append(" ".join(command))
        if command[1] == "stop":
            self.active -= set(command[2:])
        if command[1] == "start":
            self.active.add(command[2])
        return 0, "", ""


def write(root: Path, tree: dict[str, str]) -> None:
    for name, text in tree.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def read_tree(root: Path) -> dict[str, bytes]:
    return {str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*") if path.is_file()}


def make_host(root: Path) -> Host:
    write(root, {**SOFTWARE, **DATA, **FOREIGN, "dev/watchdog0": ""})
    return Host(Module(), root)


def uninstall(host: Host, *erase: str) -> list[str]:
    host.actions.clear()
    request = Request(erase, ["opennebula"], ["oneadmin"], "lab")
    for name, stage in STAGES.items():
        stage(host, request)
        if name == "data" and not host.module.check_mode:
            selected = select_packages(host, request)
            host.module.packages.update(dict.fromkeys(selected["remove"], "rc"))
            host.module.packages.update(dict.fromkeys(selected["purge"], "un"))
    return host.actions


def mount(host: Host, name: str) -> None:
    write(host.root, {"proc/self/mountinfo": f"1 1 0:1 / {host.root / name} rw - nfs4 nas:/one rw\n"})


@pytest.fixture(name="host")
def fixture_host(tmp_path, monkeypatch):
    monkeypatch.setattr(devices, "find_labelled", list)
    monkeypatch.setattr(storage, "acting_as", nullcontext)
    return make_host(tmp_path / "host")


def test_data_stays_until_a_later_run_erases_it_and_foreign_files_always_stay(host):
    uninstall(host)
    assert set(read_tree(host.root)) == {*DATA, *FOREIGN, "dev/watchdog0", "var/lib/nebula-ha-uninstalled"}
    assert host.module.active == {"nebula-vpn.service", "keepalived.service"}
    assert host.module.packages == {"opennebula": "rc", "haproxy": "un", "keepalived": "ii"}
    assert not any("DROP" in command for command in host.module.log)
    assert uninstall(host) == []
    assert not inspect(host, "opennebula").database_error
    uninstall(host, *KINDS)
    assert set(read_tree(host.root)) == {*FOREIGN, "dev/watchdog0"}
    assert any("DROP DATABASE IF EXISTS `opennebula`" in command for command in host.module.log)
    assert uninstall(host, *KINDS) == []


def test_check_mode_lists_changes_and_makes_none(host):
    before, host.module.check_mode = read_tree(host.root), True
    assert f"Delete {host.root}/etc/one" in uninstall(host, *KINDS)
    assert (read_tree(host.root), host.module.log) == (before, [])


def test_run_killed_at_any_command_is_finished_by_the_next(host, tmp_path):
    uninstall(host, *KINDS)
    for count in range(10**6 - host.module.commands_left):
        killed = make_host(tmp_path / str(count))
        killed.module.commands_left = count
        with pytest.raises(KilledError):
            uninstall(killed, *KINDS)
        killed.module.commands_left = 10**6
        uninstall(killed, *KINDS)
        assert set(read_tree(killed.root)) == set(read_tree(host.root))
        assert (killed.module.active, killed.module.packages) == (host.module.active, host.module.packages)


def test_watchdog_is_stopped_after_the_manager_and_the_agent_and_before_the_storage(host):
    first = ["Stop nebula-vm-failover.service", "Stop nebula-vm-agent.service", "Stop the watchdog watchdog0"]
    assert uninstall(host)[:3] == first
    assert (host.root / "dev/watchdog0").read_bytes() == b"V"


def test_measures_against_gray_failures_end_between_the_agent_and_the_other_services(host):
    write(host.root, {"etc/systemd/system/nebula-relief.service": HEADER, "run/nebula-relief/changes.json": "{}"})
    actions = uninstall(host)
    assert (actions[1], actions[3]) == ("Stop nebula-vm-agent.service", "End the measures against gray failures")


def test_running_import_and_unfinished_adoption_do_not_outlast_the_cloud(host):
    host.module.active.add("nebula-import-1.service")
    (host.root / "var/lib/nebula-ha-adoption").symlink_to(host.root / "var/backups/nebula-ha")
    uninstall(host)
    assert "nebula-import-1.service" not in host.module.active
    assert not (host.root / "var/lib/nebula-ha-adoption").is_symlink()
    assert (host.root / "var/backups/nebula-ha/one1.sql.gz").exists()


def test_saved_state_of_an_adoption_is_erased_only_with_its_own_consent(host):
    top = host.root / "var/backups/nebula-ha"
    saved = {"adoption-20260101T000000Z/one.db": "zone", "old/adoption-20250101T000000Z/one.db": "zone"}
    write(top, saved)
    uninstall(host, *KINDS)
    assert set(read_tree(top)) == set(saved)
    assert uninstall(host, *KINDS) == []
    uninstall(host, "backups", "adoption")
    assert not top.exists()


def test_other_pools_are_still_known_after_an_uninstallation_has_stopped_ceph(host):
    assert inspect(host, "opennebula", "one").other_pools is None
    host.module.active.add("ceph-mon@one1.service")
    assert inspect(host, "opennebula", "one").other_pools == ["one-photos"]
    uninstall(host)
    assert "ceph-mon@one1.service" not in host.module.active
    assert inspect(host, "opennebula", "one").other_pools == ["one-photos"]
    enabled = "etc/systemd/system/ceph-mon.target.wants/ceph-mon@one1.service"
    write(host.root, {enabled: ""})
    assert inspect(host, "opennebula", "one").other_pools is None
    uninstall(host, *KINDS, "other_pools")
    assert set(read_tree(host.root)) == {*FOREIGN, "dev/watchdog0", enabled}


def test_mariadb_with_another_database_keeps_running(host):
    write(host.root, {"var/lib/mysql/wiki/db.opt": ""})
    uninstall(host, *KINDS)
    assert "mariadb.service" in host.module.active


def test_vms_are_found_without_oned_and_libvirtd(host):
    qemu = "/usr/bin/qemu-kvm-one\0-name\0guest=one-3,debug-threads=on\0-S\0"
    write(host.root, {"proc/50/cmdline": qemu, "proc/51/cmdline": f"grep\0{qemu}", "etc/libvirt/qemu/one-5.xml": ""})
    state = inspect(host, "opennebula")
    assert (state.running, state.stopped, state.vms, state.log_index) == (["one-3"], ["one-5"], ["4"], 7)
    host.module.active.clear()
    assert "no socket" in inspect(host, "opennebula").database_error


def test_mount_of_the_site_is_neither_unmounted_nor_erased(host):
    mount(host, "var/lib/one/datastores/1")
    assert inspect(host, "opennebula").other_mounts
    uninstall(host, "images")
    assert (host.root / "var/lib/one/datastores/1/image").exists()
    assert not any("umount" in command for command in host.module.log)


def test_shared_storage_is_erased_only_for_its_own_cloud_and_leaves_fstab(host):
    host.shared, top = True, host.root / "var/lib/one/datastores"
    mount(host, "var/lib/one/datastores")
    write(top, {".nebula-share": "other\n", ".snapshot/daily": ""})
    write(host.root, {"etc/fstab": "/dev/sda1 / ext4 defaults\nnas:/one /var/lib/one/datastores nfs4 hard 0 0\n"})
    with pytest.raises(OSError, match='belongs to the cloud "other"'):
        uninstall(host, "images")
    assert (top / "1/image").exists()
    write(top, {".nebula-share": "lab\n"})
    uninstall(host, "images")
    assert [path.name for path in top.iterdir()] == [".snapshot"]
    assert host.read("etc/fstab") == "/dev/sda1 / ext4 defaults\n"
    assert f"umount --lazy --no-canonicalize {top}" in host.module.log


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")
def test_numbered_directory_of_another_user_stays_on_the_shared_storage(host):
    host.shared, top = True, host.root / "var/lib/one/datastores"
    mount(host, "var/lib/one/datastores")
    write(top, {".nebula-share": "lab\n", "2024/photo": ""})
    os.chown(top / "2024", 1000, 1000)
    uninstall(host, "images")
    assert list(read_tree(top)) == ["2024/photo"]


def test_only_the_disks_of_the_own_cluster_become_blank(host, tmp_path, monkeypatch):
    size = 3 * devices.EDGE
    disks = [Device(str(tmp_path / f"sd{fsid}"), label=Label(f"uuid-{fsid}", fsid)) for fsid in ("ours", "other", "")]
    for disk in disks:
        Path(disk.path).write_bytes(b"x" * size)
    monkeypatch.setattr(devices, "find_labelled", lambda: disks)
    uninstall(host)
    assert Path(disks[0].path).read_bytes() == b"x" * size
    uninstall(host, "ceph")
    ours, *others = (Path(disk.path).read_bytes() for disk in disks)
    assert ours[: devices.EDGE] == ours[-devices.EDGE :] == bytes(devices.EDGE)
    assert others == [b"x" * size] * 2


def test_removing_marked_blocks_restores_any_text():
    generator = random.Random(1)
    lines = ("a\n", "\n", "# END x\n", "# BEGIN y\n", "# BEGIN one1, written by nebula.ha.role\n")
    for _trial in range(200):
        text = "".join(generator.choices(lines, k=generator.randrange(6)))
        marked = set_blocks(text, {"one2": "key", "one3": "a\nb"}, "nebula.ha.role", prepend=generator.random() < 0.5)
        assert files.remove_blocks(marked) == text


def test_every_configuration_directory_of_the_roles_is_covered():
    # The protected copy is on a host outside the cloud, and must outlast it.
    roles = set(ROLES.iterdir()) - {ROLES / "backup_copy"}
    texts = (path.read_text() for role in roles for kind in ("tasks", "vars") for path in role.glob(f"{kind}/*.yml"))
    written = {name for text in texts for name in re.findall(r"(?m)^ +/((?:etc|usr)/[^\s:]+):", text)}
    covered = (*files.SEARCHED, *files.UNMARKED, *files.WITH_BLOCKS, "etc/nebula-ha", "etc/one")
    assert written
    assert [name for name in written if not name.startswith(covered) and not name.startswith("usr/share/OVMF")] == []


@pytest.mark.parametrize("pattern", ["patches/files/lib/*/*", "sunstone/files/nebula_*.rb"])
def test_files_that_the_roles_add_to_opennebulas_libraries_are_recognized(pattern):
    added = sorted(ROLES.glob(pattern))
    assert added
    assert [path.name for path in added if not files.has_header(path)] == []
