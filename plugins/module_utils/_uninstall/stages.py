# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of an uninstallation. All hosts finish one before any begins the next, and each can be repeated."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from . import database, files, pools, services, storage, watchdog
from .host import BEGUN, DEPLOYED, HOME, Host, is_opennebula
from .refusals import ADOPTION, BACKUPS, CEPH, DATABASE, IMAGES

# The units that fence hosts, send alerts, or start other units.
SUPERVISORS = ("vm-failover.", "alertmanager.", "backup.", "leader-services.", "fence.", "outlived-leader.")
# Transient units, which have no file and would go on writing images.
JOBS = ("nebula-import-*.service", "nebula-restore-*.service")
AGENT = "nebula-vm-agent.service"
# Undoes the agent's routes, and starts the services that it has stopped. It must finish before these stop for good.
RELIEF, RELIEF_RECORD = "nebula-relief.service", "run/nebula-relief/changes.json"
# The units that the shared storage and Ceph need, and the firewall, which protects the other services until they stop.
LATE = ("nebula-cephfs.service", "nebula-firewall.service")
# What oned needs to use its database again, and its logs.
WITH_DATABASE = (
    *(f"{HOME}/{name}" for name in (".one", "config", "one.db", "remotes", "vms")),
    *("etc/one", "var/log/one", "var/log/nebula-api-gate", files.ONED_DROP_IN),
)
DUMPS = ("var/backups/nebula-ha", "var/lib/nebula-backup")
# What an adoption has saved of the former cloud. adoption_directory may be a subdirectory.
ORIGINALS = tuple(f"{top}/**/adoption-*" for top in DUMPS)


@dataclass(frozen=True)
class Request:
    """The data to erase, and the inventory's names for it."""

    erase: Sequence[str] = ()
    databases: Sequence[str] = ()
    database_users: Sequence[str] = ()
    cloud: str = ""
    ceph_disks: Sequence[str] = ()
    ceph_pool: str = ""


def stop_supervisors(host: Host, _request: Request) -> None:
    """Stop whatever would react to the next stages."""
    prefixes = tuple(f"nebula-{name}" for name in SUPERVISORS)
    services.stop(host, [unit for unit in services.list_own_units(host) if unit.startswith(prefixes)] + list(JOBS))


def stop_services(host: Host, _request: Request) -> None:
    """Stop the node agent while the storage can still take its lease back, and then all but the data's services."""
    own = services.list_own_units(host)
    services.stop(host, [unit for unit in own if unit == AGENT])
    watchdog.disarm(host)
    if RELIEF in own and (host.root / RELIEF_RECORD).exists():
        host.change("End the measures against gray failures", "systemctl", "start", RELIEF)
    packaged = [f"{name}.service" for name in services.list_configured(host)]
    services.stop(host, [unit for unit in own if unit not in LATE] + packaged + ["opennebula*"] * host.deployed)
    if host.deployed:
        services.stop_probes(host)


def erase_shared_storage(host: Host, request: Request) -> None:
    """Erase the shared storage, on one host for all."""
    if IMAGES in request.erase:
        storage.erase_shared(host, request.cloud)


def unmount(host: Host, _request: Request) -> None:
    """Unmount while Ceph still runs on all hosts."""
    if host.deployed and not host.begun and host.act(f"Create /{BEGUN}"):
        (host.root / BEGUN).write_text("nebula.ha.uninstall has kept the data of a cloud here.\n", encoding="utf-8")
    pools.record(host)
    services.stop(host, [unit for unit in services.list_own_units(host) if unit == LATE[0]])
    if host.deployed or host.begun:
        storage.unmount(host)


def release_data(host: Host, request: Request) -> None:
    """Stop Ceph and MariaDB, and erase the data that the operator has named."""
    if files.has_header(host.root / files.CEPH_CONF):
        services.stop(host, services.CEPH_UNITS)
    if CEPH in request.erase:
        storage.erase_ceph(host, list(request.ceph_disks))
        host.delete(host.glob(pools.RECORD))
    if database.is_own(host):
        if DATABASE in request.erase:
            database.erase(host, request.databases, request.database_users)
        if not database.serves_others(host, request.databases):
            services.stop(host, [database.UNIT])
        if DATABASE in request.erase:
            host.delete([host.root / files.MARIADB_CONF])
    if IMAGES in request.erase and (host.deployed or host.begun):
        storage.erase_local(host)
    if BACKUPS in request.erase:
        host.delete(host.glob(*DUMPS), keep=[] if ADOPTION in request.erase else host.glob(*ORIGINALS))


def select_packages(host: Host, request: Request) -> dict[str, list[str]]:
    """Return the packages to `remove` and to `purge`. OpenNebula's configuration stays with its database."""
    states = host.list_packages()
    own = [name for name in states if is_opennebula(name) and (host.deployed or host.begun)]
    purged = [name for name in services.list_configured(host) if name in states]
    if DATABASE in request.erase:
        return {"remove": [], "purge": own + purged}
    return {"remove": [name for name in own if states[name][1] != "c"], "purge": purged}


def delete_files(host: Host, request: Request) -> None:
    """Delete the collection's files. Those that identify others go after them."""
    services.stop(host, services.list_own_units(host))
    services.delete_tables(host)
    services.delete_libvirt_secrets(host)
    for name in files.WITH_BLOCKS:
        host.edit(name, files.remove_blocks)
    own = files.find_own(host.root)
    units = [str(path.relative_to(host.root)) for path in own if path.suffix == ".service"]
    host.delete(host.root / name for unit in units for name in files.list_unit_directories(host.read(unit)))
    if host.deployed:
        host.delete(host.glob(*files.UNMARKED))
    host.delete(own)
    if DATABASE in request.erase and (host.deployed or host.begun):
        host.delete(host.glob(*WITH_DATABASE))
    if (host.root / "etc/ssl/certs/nebula-ha.pem").is_symlink():
        host.change("Stop trusting the cloud's CA", "update-ca-certificates", "--fresh")
    if host.deployed or host.actions:
        host.change("Reload systemd", "systemctl", "daemon-reload")
    host.delete(host.glob(DEPLOYED, *([BEGUN] if DATABASE in request.erase else [])))


STAGES: dict[str, Callable[[Host, Request], None]] = {
    "supervisors": stop_supervisors,
    "services": stop_services,
    "shared_storage": erase_shared_storage,
    "mounts": unmount,
    "data": release_data,
    "files": delete_files,
}
