# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the measures that the node agent requests, and undo the others: nebula-relief.service.

This runs as root, and oneadmin can write the request. It therefore only selects among the cloud's own addresses and
the units that the configuration names.
"""

from __future__ import annotations

import json
import os
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from itertools import permutations
from pathlib import Path

from ...module_utils._ceph import rotation
from ..lib.files import write_json
from ..lib.journal import ERROR, log
from ..lib.oned_kill import ONED, kill_oned
from ..lib.process import ANY_STATUS, run
from .config import Config
from .decide.holds import DETOUR, DISK, MONITOR, MTU, OSD, RELAY, RESEND, select

# What has been changed, so that exactly that is undone.
RECORD = Path("/run/nebula-relief/changes.json")
SYSCTLS = Path("/proc/sys/net/ipv4/conf")
MAX_REQUEST = 1 << 20
MIN_MTU, MAX_MTU = 552, 65535
# TCP for a link that loses packets. Each loss would cost at least 200 ms, which doubles with the next.
LOSSY_TCP = "rto_min 5ms quickack 1"
# CUBIC takes loss for congestion, and all but stops a migration. BBR does not yield to loss, and would worsen real
# congestion, so only new connections to QEMU's migration ports use it.
MIGRATION_TCP = f"{LOSSY_TCP} congctl bbr"
TABLE, MIGRATION_TABLE = 2641, 2642
# Only this host's own packets use the table, so relayed ones cannot loop. Pings skip it, and go on measuring the
# direct path.
RULES = (
    "rule pref 2643 nop",
    "rule pref 2641 iif lo ipproto 1 goto 2643",
    f"rule pref 2640 iif lo ipproto 6 dport 49152-49215 lookup {MIGRATION_TABLE}",
    f"rule pref 2642 iif lo lookup {TABLE}",
)
# Just before the main table. The prohibition follows the local table even where a VRF has moved that.
RELAY_PREFERENCE = 32764, 32765


@dataclass
class Changes:
    """Routes and rules as arguments of `ip`, in the order of their creation; settings below SYSCTLS; stopped units."""

    routing: list[str] = field(default_factory=list)
    sysctls: dict[str, str] = field(default_factory=dict)
    units: list[str] = field(default_factory=list)
    # The units of the last request, including those that were stopped already.
    requested: list[str] = field(default_factory=list)


def read_request(path: str) -> list[str]:
    """Return the requested measures. There are none if the agent has stopped."""
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as handle:
            return sorted(json.loads(handle.read(MAX_REQUEST))["done"].keys())
    except (OSError, ValueError, TypeError, KeyError, AttributeError):
        return []


def select_units(measures: Collection[str], config: Config) -> list[str]:
    """Return the units that are to be stopped."""
    # A VM with Ceph's old key cannot connect to another monitor.
    if MONITOR in measures and rotation.MARKER.exists():
        measures = {*measures} - {MONITOR}
    osds = [words[0] for words in select(measures, OSD, DISK) if words and words[0].isascii() and words[0].isdigit()]
    named = [unit for kind, units in config.relief_units.items() if kind in measures for unit in units]
    return named + [f"ceph-osd@{osd}.service" for osd in osds if config.own_ceph]


def _find_direct_route(address: str) -> dict[str, str]:
    route: dict[str, str] = json.loads(run("ip", "-json", "route", "get", address, "ipproto", "1").stdout)[0]
    return route


def _describe_direct_route(address: str) -> str:
    direct = _find_direct_route(address)
    gateway = f"via {direct['gateway']} " if "gateway" in direct else ""
    return f"{gateway}dev {direct['dev']} src {direct['prefsrc']}"


def _select_pairs(measures: Collection[str], kind: str, known: Collection[str]) -> list[list[str]]:
    return [words for words in select(measures, kind) if len(words) == 2 and set(words) <= set(known)]


def _with_virtual_ips(addresses: Sequence[str], config: Config) -> list[str]:
    """Add the virtual IP, which either end of a broken link may hold, if it is on the same interface."""
    device = _find_direct_route(addresses[0])["dev"]
    shares = addresses[0] in config.addresses.values()
    return [
        *addresses,
        *(ip for ip in config.virtual_ips if shares and _find_direct_route(ip)["dev"] in (device, "lo")),
    ]


def plan_routes(measures: Collection[str], config: Config) -> list[str]:
    """Return this host's routes to its peers, with their rules."""
    known = config.cloud_addresses
    routes = {
        peer: f"{_describe_direct_route(peer)} {LOSSY_TCP}" for peer in sorted(known) if f"{RESEND} {peer}" in measures
    }
    sizes = [words for words in select(measures, MTU) if len(words) == 2 and words[0] in known and words[1].isdecimal()]
    # The smallest size comes last.
    for peer, size in sorted(sizes, key=lambda words: -int(words[1])):
        mtu = min(max(int(size), MIN_MTU), MAX_MTU)
        for address in _with_virtual_ips([peer], config):
            routes[address] = f"{_describe_direct_route(peer)} mtu lock {mtu}"
    for peer, relay in _select_pairs(measures, DETOUR, known):
        direct = _find_direct_route(peer)
        for address in _with_virtual_ips([peer], config):
            routes[address] = f"via {relay} dev {direct['dev']} src {direct['prefsrc']}"
    lines = [f"route {address} {how} table {TABLE}" for address, how in routes.items()]
    lossy = {address: how.replace(LOSSY_TCP, MIGRATION_TCP) for address, how in routes.items() if LOSSY_TCP in how}
    lines += [f"route {address} {how} table {MIGRATION_TABLE}" for address, how in lossy.items()]
    return [*RULES, *lines] if lines else []


def plan_relays(measures: Collection[str], config: Config, before: Changes) -> Changes:
    """Return what makes this host forward between the ends of a broken link, and between no others."""
    found, (allow, prohibit) = Changes(), RELAY_PREFERENCE
    for ends in _select_pairs(measures, RELAY, config.cloud_addresses):
        device = _find_direct_route(ends[0])["dev"]
        forwarding = f"{device}/forwarding"
        # A redirect would send the ends back to the broken link.
        found.sysctls.update({"all/send_redirects": "0", f"{device}/send_redirects": "0", forwarding: "1"})
        if (before.sysctls.get(forwarding) or _read_sysctl(forwarding)) == "0":
            for source, target in permutations(_with_virtual_ips(ends, config), 2):
                found.routing.append(f"rule pref {allow} iif {device} from {source} to {target} lookup main")
            found.routing.append(f"rule pref {prohibit} iif {device} prohibit")
    return found


def _read_sysctl(name: str) -> str:
    return (SYSCTLS / name).read_text(encoding="ascii").strip()


def _is_running(unit: str) -> bool:
    return run("systemctl", "is-active", unit, accepted=ANY_STATUS).stdout.strip() in ("active", "activating")


def _is_removed(unit: str) -> bool:
    """Return whether `site` has removed an OSD with its disk. Its unit would fail and restart forever."""
    return (
        unit.startswith("ceph-osd@") and "disabled" in run("systemctl", "is-enabled", unit, accepted=ANY_STATUS).stdout
    )


class Host:
    """Apply measures. The record, which has the former value of each setting, is written before each change."""

    def __init__(self, config: Config) -> None:
        self._config, self._record = config, Changes()
        self.failed = False
        with suppress(FileNotFoundError):
            self._record = Changes(**json.loads(RECORD.read_text(encoding="utf-8")))

    def apply(self, measures: Collection[str]) -> None:
        """Bring the host in line with the measures."""
        with self._attempt():
            self._apply_units(select_units(measures, self._config))
        with self._attempt():
            wanted = plan_relays(measures, self._config, self._record)
            wanted.routing += plan_routes(measures, self._config)
            self._apply_network(wanted)

    @contextmanager
    def _attempt(self) -> Iterator[None]:
        """Keep an error from preventing the other changes."""
        try:
            yield
        except OSError as error:
            log(str(error), ERROR)
            self.failed = True

    def _save(self) -> None:
        if self._record == Changes():
            RECORD.unlink(missing_ok=True)
        else:
            write_json(RECORD, vars(self._record))

    def _apply_units(self, wanted: Sequence[str]) -> None:
        record = self._record
        for unit in [unit for unit in record.units if unit not in wanted]:
            with self._attempt():
                if not _is_removed(unit):
                    run("systemctl", "start", "--no-block", unit)
                record.units.remove(unit)
        # A unit that runs again was started on purpose, and the agent ends its measure.
        running = [unit for unit in wanted if unit not in (*record.units, *record.requested) and _is_running(unit)]
        record.units, record.requested = sorted({*record.units, *running}), list(wanted)
        self._save()
        if running:
            run("systemctl", "stop", "--no-block", *running)
        if ONED in running:
            kill_oned("its host is taken out of service for a bad link")

    def _apply_network(self, wanted: Changes) -> None:
        record = self._record
        # Forwarding ends before the rules that restrict it, and begins after them.
        for name in record.sysctls.keys() - wanted.sysctls.keys():
            with suppress(FileNotFoundError):
                (SYSCTLS / name).write_text(record.sysctls[name], encoding="ascii")
        for kind, *words in (line.split() for line in reversed(record.routing) if line not in wanted.routing):
            # A route disappears with its interface's address.
            run("ip", kind, "delete", *words, accepted=ANY_STATUS)
        record.routing = wanted.routing
        record.sysctls = {name: record.sysctls.get(name) or _read_sysctl(name) for name in wanted.sysctls}
        self._save()
        for kind, *words in map(str.split, wanted.routing):
            run("ip", kind, "replace" if kind == "route" else "add", *words, harmless="File exists")
        for name, value in wanted.sysctls.items():
            (SYSCTLS / name).write_text(value, encoding="ascii")


def main(config: Config) -> int:
    """Apply the request until it no longer changes. Return 1 on failure."""
    host, applied = Host(config), None
    while (measures := read_request(config.relief_request) if config.relieves else []) != applied:
        host.apply(measures)
        applied = measures
    return int(host.failed)
