# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The step `tenant`: use what the collection changes in OpenNebula, and check each effect."""

from __future__ import annotations

import shlex
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from functools import partial

from ...module_utils._api.client import MERGE, CallError
from ...module_utils._api.model import serialize_template
from ...module_utils._network.vm_filter import ENABLED, LEASES, MODE_ATTRIBUTE
from ...module_utils._opennebula.series import series_of
from ...module_utils._placement.vm_pool import POWEROFF
from ...module_utils._punctuation import end_sentence
from ..lib.cloud.config import ZoneConfig
from ..lib.cloud.guest import NAME, TIMEOUT_S, Guest
from ..lib.cloud.model import READY, SHARED_DRIVERS, number
from ..lib.cloud.system import CloudError, Command, remote, run
from ..lib.cloud.zone import Zone, wait_for
from ..lib.ssh import VIRSH
from . import boot_sector, console, guards
from .outage import Api
from .tenant import USERS, NotApplicableError, Tenant

# From a range for benchmarks (RFC 2544), on a bridge without an uplink.
ADDRESS = "198.19.255.10"
FIRST_PORT, SECOND_PORT = 10001, 10002
# A host's STATE during and after a probe.
IN_SERVICE = (1, 2)
REPLACE = 0
GUEST_S = 180
# libvirt takes no snapshot of a raw file. Ceph's driver converts the image back.
_TO_QCOW2 = 'd=$(mktemp -d); trap \'rm -r "$d"\' EXIT; cd "$d"; cat >a; qemu-img convert -f raw -O qcow2 a b; cat b'


@dataclass(frozen=True)
class Options:
    """What the inventory says about the features. `off` is one_workarounds_off."""

    web_port: int
    backups: bool
    off: Collection[str]


def _admit(port: int) -> str:
    return f"RULE=[PROTOCOL=TCP,RULE_TYPE=INBOUND,RANGE={port}]"


class Checks:
    """Start the tenant's VM in a network of its own. Each check that passes leaves it running."""

    def __init__(self, config: ZoneConfig, api: Api, options: Options) -> None:
        self._zone = zone = Zone.of_leader(config)
        self._options, self._web = options, replace(api, port=options.web_port)
        host = next((one for one in zone.read("one.hostpool.info") if number(one, "STATE") in IN_SERVICE), None)
        if host is None:
            raise CloudError("No node is in service")
        self._tenant = tenant = Tenant(zone, api)
        disk = run(Command(["sh", "-ec", _TO_QCOW2], as_oneadmin=True, title="qemu-img"), given=boot_sector.DISK)
        image = Guest(config).create_image(number(host, "ID"), disk)
        zone.call("one.image.chown", image, tenant.id, USERS)
        self._group = int(tenant.call("one.secgroup.allocate", f"NAME={NAME}\n{_admit(FIRST_PORT)}"))
        self._vm = tenant.create_vm(
            OS={"FIRMWARE": "BIOS", "BOOT": "nic0,disk0"},
            DISK={"IMAGE_ID": str(image), "DEV_PREFIX": "vd"},
            NIC={"NETWORK_ID": str(self._create_network(number(host, "CLUSTER_ID"))), "MODEL": "virtio"},
            GRAPHICS={"TYPE": "VNC", "LISTEN": "0.0.0.0", "RANDOM_PASSWD": "YES"},  # noqa: S104
        )
        tenant.settle(self._vm)
        self._await_mark(boot_sector.FIRST_MARK, "its disk")

    def _create_network(self, cluster: int) -> int:
        zone = self._zone
        base = {"NAME": self._tenant.name, "VN_MAD": "fw", "BRIDGE": NAME, "DHCP": "YES"}
        # The role host_network makes the drivers keep empty bridges.
        base["CONF"] = "keep_empty_bridge=false"
        addresses = {"TYPE": "IP4", "IP": ADDRESS, "SIZE": "1", "NETWORK_MASK": "255.255.255.0"}
        network = int(zone.call("one.vn.allocate", serialize_template([*base.items(), ("AR", addresses)]), cluster))
        wait_for(lambda: number(zone.read("one.vn.info", network), "STATE") == READY, "the test network", TIMEOUT_S)
        # A new network always has the group `default`, which admits everything.
        zone.call("one.vn.update", network, f"SECURITY_GROUPS={self._group}", MERGE)
        zone.call("one.vn.chown", network, self._tenant.id, USERS)
        return network

    def _on_node(self, script: str) -> str:
        return run(remote(self._zone.vm(self._vm).node, script), timeout=GUEST_S).decode(errors="replace")

    def _node_has(self, path: object) -> bool:
        return "exists" in self._on_node(f"test ! -e {path} || echo exists").split()

    def _monitor(self, command: str) -> str:
        return self._on_node(f"{VIRSH} qemu-monitor-command one-{self._vm} --hmp {shlex.quote(command)}")

    def _await_mark(self, mark: str, what: str) -> None:
        wait_for(lambda: boot_sector.read_mark(self._monitor) == mark, f"the guest to read {what}", GUEST_S)

    def _write(self, mark: str) -> None:
        wait_for(partial(boot_sector.write_mark, self._monitor, mark), "the guest to write to its disk", GUEST_S)

    def _require(self, *workarounds: str) -> None:
        if off := [name for name in workarounds if name in self._options.off]:
            raise NotApplicableError(f"one_workarounds_off lists {off[0]}")

    def dhcp(self) -> None:
        """The guest gets its address."""
        if self._zone.attributes().get(MODE_ATTRIBUTE) != LEASES:
            raise NotApplicableError("one_vm_isolation is off")

        def has_lease() -> bool:
            return f"{ADDRESS}/" in boot_sector.read_screen(self._monitor)

        # The firmware asks at once and only for seconds, possibly before the network driver has finished.
        if not has_lease():
            self._monitor("system_reset")
        node = self._zone.vm(self._vm).node
        wait_for(has_lease, f"the guest's lease (on {node}: journalctl -u 'nebula-dhcp@*')", GUEST_S)

    def security_group(self) -> None:
        """The node's rules admit only the group's port, also after a change."""
        self._await_rules(FIRST_PORT)
        self._tenant.call("one.secgroup.update", self._group, _admit(SECOND_PORT), REPLACE)
        self._await_rules(SECOND_PORT)
        is_patched = "group_updates" not in self._options.off and self._node_has(ENABLED)
        if is_patched and not self._node_has(f"/run/lock/nebula-groups-{self._vm}"):
            raise CloudError("The network driver has not run the patch group_updates")

    def _await_rules(self, port: int) -> None:
        chain = f"one-{self._vm}-0-i"

        def has_rules() -> bool:
            lines = self._on_node("sudo -n iptables -w -S").splitlines()
            own = [line.split()[-3:] for line in lines if line.startswith(f"-A {chain} ") and "ESTABLISHED" not in line]
            is_used = any(line.endswith(f" -j {chain}") for line in lines)
            return is_used and own == [[str(port), "-j", "RETURN"], [chain, "-j", "DROP"]]

        wait_for(has_rules, f"the node's iptables chain {chain} to admit only port {port}", GUEST_S)

    def console(self) -> None:
        """The web interface shows the guest's screen."""
        series = series_of(self._zone.call("one.system.version"))
        if series and series.web != "fireedge":
            raise NotApplicableError("the web interface is not FireEdge")
        console.check(self._web, self._tenant.name, self._tenant.password, self._vm)

    def snapshot(self) -> None:
        """A revert undoes a later write."""
        vm, change = self._zone.vm(self._vm), partial(self._tenant.change, self._vm)
        if vm.disks[0].in_ceph and vm.driver == "shared":
            self._require("snapshot_pause", "disk_switch")
        elif self._zone.record(vm.id).findtext("TEMPLATE/DISK/DRIVER") != "qcow2":
            raise NotApplicableError("the datastore has no VM snapshots")
        self._write("b")
        snapshot = change("one.vm.snapshotcreate", vm.id, NAME)
        self._write("c")
        change("one.vm.snapshotrevert", vm.id, snapshot)
        self._await_mark("b", "the snapshot's data after the revert")
        change("one.vm.snapshotdelete", vm.id, snapshot)

    def backup(self) -> None:
        """A restore in place undoes a later write."""
        vm, change = self._zone.vm(self._vm), partial(self._tenant.change, self._vm)
        if not self._options.backups or vm.driver not in SHARED_DRIVERS:
            raise NotApplicableError("it needs owners' backups, one_backup_vms and a shared system datastore")
        self._require("owner_backup", "disk_switch")
        own = [oid for oid, one in self._zone.datastores().items() if one.findtext("TEMPLATE/NEBULA_HA_PRUNES")]
        if not own:
            raise CloudError("The backup datastore does not exist yet. On a front-end, run nebula-backup check")
        self._write("d")
        change("one.vm.backup", vm.id, max(own), False)
        backup = next((image for image in self._zone.images() if image.vm == vm.id), None)
        if backup is None:
            raise CloudError(f"No backup was made: see /var/log/one/{vm.id}.log on {self._zone.frontend}")
        if backup.placed is None and "backup_labels" not in self._options.off:
            raise CloudError("The backup has no label, so the driver has not run the patch owner_backup")
        self._write("e")
        change("one.vm.action", "poweroff-hard", vm.id, until=POWEROFF)
        change("one.vm.restore", vm.id, backup.id, -1, -1, until=POWEROFF)
        change("one.vm.action", "resume", vm.id)
        self._await_mark("d", "the backup's data after the restore")

    def guard(self, name: str) -> None:
        """A guard refuses an invalid request."""
        self._require(name)
        guards.check(name, self._tenant, self._vm)


def check_all(config: ZoneConfig, api: Api, options: Options, passed: list[str], skipped: list[str]) -> float:
    """Run all checks, add their names to `passed` or `skipped`, and return the duration. Raise all failures at once."""
    began, checks, failures = time.monotonic(), Checks(config, api, options), []
    # The last two can leave the VM stopped.
    steps: dict[str, Callable[[], None]] = {
        "dhcp": checks.dhcp,
        "security_group": checks.security_group,
        "console": checks.console,
        **{name: partial(checks.guard, name) for name in guards.GUARDS},
        "snapshot": checks.snapshot,
        "backup": checks.backup,
    }
    for name, step in steps.items():
        try:
            step()
        except NotApplicableError as reason:
            skipped.append(f"{name} ({reason})")
        except (CloudError, CallError) as error:
            failures.append(end_sentence(f"Check {name}: {error}"))
        else:
            passed.append(name)
    if failures:
        raise CloudError(" ".join(failures).removesuffix("."))
    return time.monotonic() - began
