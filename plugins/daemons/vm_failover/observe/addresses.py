# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track which IP addresses belong to which host, so that fencing blocklists the failed host and no other.

A failed host cannot be asked, so every front-end polls all hosts beforehand and stores the result on disk.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

from ...lib import process, ssh
from ...lib.journal import WARNING, log
from ..ceph import Ceph
from ..env import env

POLL_S = 300.0
RETRY_S = 10.0
# The name under which a front-end records itself.
LOCAL = "localhost"
# NAT bridges of libvirt and container engines get the same address on every host.
NAT_BRIDGE = re.compile(r"(virbr|docker|lxcbr|lxdbr|incusbr|podman|cni|cni-podman)\d+|br-[0-9a-f]{12}")
HOST_PREFIX = {"inet": 32, "inet6": 128}
LINK_DOWN = ("DOWN", "LOWERLAYERDOWN")


@dataclass(frozen=True)
class HostAddresses:
    """A host's routable addresses: those that stay with it, and those that another host may take over."""

    fixed: tuple[str, ...] = ()
    movable: tuple[str, ...] = ()
    # The interface of each fixed address, and the interfaces that have no link.
    interfaces: Mapping[str, str] = field(default_factory=dict)
    down: tuple[str, ...] = ()

    @property
    def all(self) -> frozenset[str]:
        """Both kinds of addresses."""
        return frozenset(self.fixed + self.movable)

    def update(self, found: HostAddresses) -> HostAddresses:
        """Return a newer result, plus the addresses that the host has lost with a link and will get back with it.

        systemd-networkd and NetworkManager remove those, but Ceph's clients resume their writes from them.
        """
        kept = {address: name for address, name in self.interfaces.items() if name in found.down}
        return replace(found, fixed=tuple(sorted({*kept, *found.fixed})), interfaces={**kept, **found.interfaces})


def parse(output: str) -> HostAddresses:
    """Parse one line of `ip -json address`, followed by a line of `ip -json route get` for each Ceph monitor.

    Leases, secondary addresses and /32 addresses are how DHCP, Pacemaker and keepalived move an address between hosts.
    They count as fixed only if the host connects to Ceph from them.
    """
    links, *routes = (json.loads(line) for line in output.splitlines() if line.startswith("[{"))
    sources = {route[0].get("prefsrc") for route in routes}
    fixed: dict[str, str] = {}
    movable: set[str] = set()
    for link in links:
        for item in link.get("addr_info", ()):
            if item.get("scope") not in ("global", "site") or NAT_BRIDGE.fullmatch(link["ifname"]):
                continue
            moves = item.get("dynamic") or item.get("secondary") or item["prefixlen"] == HOST_PREFIX[item["family"]]
            if moves and item["local"] not in sources:
                movable.add(item["local"])
            else:
                fixed[item["local"]] = link["ifname"]
    down = tuple(link["ifname"] for link in links if link.get("operstate") in LINK_DOWN)
    return HostAddresses(tuple(sorted(fixed)), tuple(sorted(movable)), fixed, down)


def probe(host: str, monitors: Iterable[str] = ()) -> HostAddresses | None:
    """Read a host's addresses. Return None if it does not respond."""
    command = "ip -json address show || exit" + "".join(f"; ip -json route get {shlex.quote(ip)}" for ip in monitors)
    try:
        done = (
            env().run("sh", "-c", command, timeout=ssh.TIMEOUT_S, accepted=process.ANY_STATUS)
            if host == LOCAL
            else env().ssh.run(host, command)
        )
        return parse(done.stdout) if done else None
    except (OSError, ValueError):
        return None


class AddressBook:
    """The last known addresses of all nodes and front-ends."""

    def __init__(self, path: Path, inventory: Mapping[str, str], virtual_ips: Collection[str]) -> None:
        self._path = path
        self._inventory = inventory
        self._virtual_ips = virtual_ips
        self._lock = env().lock()
        self._known: dict[str, HostAddresses] = {}
        self.hosts = frozenset({*inventory, LOCAL})
        with suppress(OSError, ValueError):  # the next poll rebuilds a missing or damaged file
            self._known = {
                name: HostAddresses(tuple(item["fixed"]), tuple(item["movable"]), item.get("interfaces", {}))
                for name, item in json.loads(env().read_bytes(path)).items()
                if name in self.hosts
            }

    def seen_on(self, hosts: Collection[str]) -> set[str]:
        """Return every address that the hosts had when they were last polled."""
        polled = {address for name, known in self._known.items() if name in hosts for address in known.all}
        return polled | {address for name, address in self._inventory.items() if name in hosts}

    def exclusive_to(self, host: str) -> list[str]:
        """Return the addresses that no other host has or can take, starting with the one in the inventory."""
        main = self._inventory[host]
        excluded = {main, *self._virtual_ips, *self.seen_on(self.hosts - {host})}
        return [main, *sorted(set(self._known.get(host, HostAddresses()).fixed) - excluded)]

    def refresh(self, hosts: Collection[str], ceph: Ceph) -> frozenset[str]:
        """Poll the hosts, and return those that did not respond. They keep their last known addresses."""
        monitors = sorted(ceph.monitors())
        results = env().gather(lambda host: probe(host, monitors), sorted(hosts), 16)
        with self._lock:
            polled = {host: self._known.get(host, found).update(found) for host, found in results.items() if found}
            known = {**self._known, **polled}
            if known != self._known:
                self._known = known
                self._save()
        return frozenset(host for host, found in results.items() if not found)

    def poll_forever(self, ceph: Ceph) -> None:
        """Keep the addresses current, retrying unresponsive hosts sooner."""
        while True:
            pending, deadline = self.hosts, env().now() + POLL_S
            while env().now() < deadline:
                if pending:
                    pending = self.refresh(pending, ceph)
                env().sleep(RETRY_S)

    def _save(self) -> None:
        try:
            env().write_json(self._path, {name: asdict(one) for name, one in self._known.items()})
        except OSError as error:
            log(f"Cannot store the hosts' addresses: {error}", WARNING)
