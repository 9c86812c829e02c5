# SPDX-License-Identifier: Apache-2.0
"""The model of gray failures on three hyperconverged hosts, from single pings to the measures."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from itertools import permutations
from random import Random

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide import holds
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.advice import (
    CephState,
    View,
    advise,
    list_candidates,
)
from ansible_collections.nebula.ha.plugins.module_utils._gray.diagnosis import diagnose
from ansible_collections.nebula.ha.plugins.module_utils._gray.history import PathHistory
from ansible_collections.nebula.ha.plugins.module_utils._gray.model import Disk, Link, Path, Port, Survey, Suspect

HOSTS = ("one1", "one2", "one3")
TICK_S = 4
# The fault "path" can be routed around, and "filter" drops relayed packets too. "loss" has CRC errors.
GRAY = ("path", "flapping path", "filter", "size", "loss", "congestion", "disk")
# "osd" and "oned" are crashes of those daemons.
FAILURES = ("power", "osd", "oned")
# The times until an agent has measured a slow disk, and until a front-end counts a silent node as absent.
NOTICE_S, ABSENT_S = 8, 8
# The limits for relief from a single fault, and for the return of a part that is needed.
RELIEF_S, RETURN_S = 60, holds.LEASE_S + 2 * TICK_S
FAULT_S = 160
ONSET_S = 20


@dataclass(frozen=True)
class Fault:
    """A fault of a host, or of the path between two."""

    kind: str
    hosts: tuple[str, ...]
    network: str
    began: int
    ends: int

    def is_active(self, now: float) -> bool:
        return self.began <= now < self.ends and (self.kind != "flapping path" or (now - self.began) % 20 < 10)


class GrayRun:
    """The hosts, their measures and the faults of one seed."""

    # The round-trip time of the pings from and to one3.
    delay_s = 0.001

    def __init__(self, seed: int) -> None:
        self.random = random = Random(seed)
        names = random.choice((["management"], ["management", "storage"]))
        self.networks = {
            name: {host: f"10.0.{net}.{number}" for number, host in enumerate(HOSTS)} for net, name in enumerate(names)
        }
        self.now, self.log = 0, list[str]()
        self.holds: dict[str, dict[str, holds.Hold]] = {host: {} for host in HOSTS}
        self.taken: Counter[str] = Counter()
        self.faults = [self._draw(random.choice(GRAY), 10)]
        if random.random() < 0.7:
            self.faults.append(self._draw(random.choice((*GRAY, *FAILURES * 3)), random.randrange(10, 100, TICK_S)))
        self.paused = random.random() < 0.1
        self._heard = {(source, host): 0 for source in HOSTS for host in HOSTS}
        self._reports: dict[tuple[str, str], tuple[Survey, frozenset[str]]] = {}
        self._histories: dict[tuple[str, str, str], PathHistory] = defaultdict(PathHistory)
        self._diagnosis: tuple[dict[str, Survey], tuple[Suspect, ...]] = {}, ()
        self._since: dict[object, int] = {}
        self._suspected: dict[str, Mapping[str, float]] = {}

    def _draw(self, kind: str, began: int) -> Fault:
        hosts = sorted(self.random.sample(HOSTS, 2 if kind in ("path", "flapping path", "filter") else 1))
        return Fault(kind, tuple(hosts), self.random.choice(list(self.networks)), began, began + FAULT_S)

    def play(self) -> None:
        """Run until the faults and the measures have ended."""
        end = max(fault.ends for fault in self.faults)
        self.log.append(f"{self.faults}, paused: {self.paused}")
        while self.now < end or any(map(self._in_force, HOSTS)):
            self._tick()
            self._check()
            assert self.now < end + 4 * holds.DISK_HOLD_S, "a measure outlasts its fault"

    def _active(self, *kinds: str) -> list[Fault]:
        return [one for one in self.faults if one.kind in kinds and one.is_active(self.now)]

    def _has(self, host: str, *kinds: str) -> bool:
        return any(host in fault.hosts for fault in self._active(*kinds))

    def _in_force(self, host: str) -> frozenset[str]:
        return frozenset(holds.list_in_force(self.holds[host]))

    def _is_stopped(self, host: str, *kinds: str) -> bool:
        return any(holds.kind_of(measure) in kinds for measure in self._in_force(host))

    def _lasts(self, key: object, condition: bool) -> int:
        """Return for how long a condition has held."""
        if not condition:
            self._since.pop(key, None)
        return self.now - self._since.setdefault(key, self.now) if condition else 0

    def _cuts(self, pair: set[str], network: str) -> list[Fault]:
        faults = self._active("path", "flapping path", "filter")
        return [one for one in faults if set(one.hosts) == pair and one.network == network]

    def _reaches(self, source: str, target: str, network: str = "management") -> bool:
        """Return whether TCP works between two hosts."""
        if self._has(source, "power") or self._has(target, "power"):
            return False
        if not (cuts := self._cuts({source, target}, network)):
            return True
        (relay,) = set(HOSTS) - {source, target}
        one, other, third = (self.networks[network][host] for host in (source, target, relay))
        return (
            all(cut.kind != "filter" for cut in cuts)
            and not self._has(relay, "power")
            and not any(self._cuts({end, relay}, network) for end in (source, target))
            and f"detour {other} {third}" in self._in_force(source)
            and f"detour {one} {third}" in self._in_force(target)
            and f"relay {min(one, other)} {max(one, other)}" in self._in_force(relay)
        )

    def _lose(self, pair: set[str], network: str, size: int, now: float) -> float:
        """Return the probability that a round trip fails."""
        faults = [one for one in self.faults if one.is_active(now) and pair >= set(one.hosts)]
        kinds = {one.kind for one in faults if one.network == network or one.kind == "power"}
        if kinds & {"path", "flapping path", "filter", "power"} or ("size" in kinds and size > 1400):
            return 1
        return 0.36 if kinds & {"loss", "congestion"} else 0

    def _measure_path(self, host: str, peer: str, network: str) -> Path:
        """Send the pings of the last tick."""
        history, pair = self._histories[host, peer, network], {host, peer}
        for now in (quarter / 4 for quarter in range(4 * (self.now - TICK_S), 4 * self.now)):
            number, sizes = history.begin(now, 1500)
            for size in sizes:
                if self.random.random() >= self._lose(pair, network, size, now):
                    history.record(number, size, 1500, self.delay_s if "one3" in pair else 0.001)
            history.settle(now)
        return history.summarize(self.now)

    def _list_ports(self, host: str, network: str) -> tuple[Port, ...]:
        errors = any(one.hosts == (host,) and one.network == network for one in self._active("loss"))
        return (Port("eth0", 0.2 * errors),)

    def _measure_link(self, host: str, network: str) -> Link:
        paths = {peer: self._measure_path(host, peer, network) for peer in HOSTS if peer != host}
        # The migrations fill the host's port.
        return Link("eth0", 1500, paths, 0, "vms" in self._in_force(host), self._list_ports(host, network))

    def _survey(self, host: str) -> Survey:
        links = {name: self._measure_link(host, name) for name in self.networks}
        slow = self._lasts(("slow", host), self._has(host, "disk") and host in self._list_osds()) >= NOTICE_S
        disk = Disk(HOSTS.index(host), latency_ms=900 if slow else 5, samples=10, iops=5)
        return Survey(self.now, links, (disk,) if host in self._list_osds() else ())

    def _list_osds(self) -> set[str]:
        return {one for one in HOSTS if not self._has(one, "power", "osd") and not self._is_stopped(one, "osd", "disk")}

    def _list_monitors(self) -> set[str]:
        return {one for one in HOSTS if not self._has(one, "power") and not self._is_stopped(one, "monitor")}

    def _list_servers(self) -> set[str]:
        return {one for one in HOSTS if not self._has(one, "power", "oned") and not self._is_stopped(one, "zone")}

    def _diagnose(self, surveys: dict[str, Survey]) -> tuple[Suspect, ...]:
        """Reuse the last diagnosis if the front-ends have the same surveys, because it takes most of a run's time."""
        if surveys != self._diagnosis[0]:
            self._diagnosis = surveys, diagnose(self.networks, surveys)
        return self._diagnosis[1]

    def _observe(self, name: str) -> View:
        heard = [host for host in HOSTS if self.now - self._heard[name, host] < ABSENT_S]
        reports = {host: self._reports[name, host] for host in heard if (name, host) in self._reports}
        surveys = {host: survey for host, (survey, _measures) in reports.items()}
        view = View(
            name,
            self.networks,
            frozenset(HOSTS),
            (),
            {host: measures for host, (_survey, measures) in reports.items()},
            frozenset(HOSTS) - set(heard),
            frozenset(self._list_servers() & set(heard)),
            paused=self.paused,
            since=self._suspected.get(name, {}),
        ).with_suspects(self._diagnose(surveys), self.now)
        self._suspected[name] = view.since
        monitors, osds, network = self._list_monitors(), self._list_osds(), list(self.networks)[-1]
        # Monitors that cannot all reach each other may elect forever.
        if len(monitors) < 2 or not all(self._reaches(one, other, network) for one in monitors for other in monitors):
            return replace(view, ceph_silent=True)
        down = frozenset(HOSTS.index(host) for host in HOSTS if host not in osds)
        ceph = CephState({host: [number] for number, host in enumerate(HOSTS)}, down, frozenset(monitors), 3)
        candidates = frozenset(list_candidates(replace(view, ceph=ceph)))
        return replace(view, ceph=replace(ceph, stoppable=candidates if len(candidates | down) < 2 else frozenset()))

    def _tick(self) -> None:
        self.now += TICK_S
        before = {host: self._in_force(host) for host in HOSTS}
        surveys = {host: self._survey(host) for host in HOSTS}
        # All front-ends decide before any node acts, as they may in a race.
        advice = {name: advise(self._observe(name)) for name in HOSTS if not self._has(name, "power")}
        for name, host in self.random.sample(sorted(self._heard), len(self._heard)):
            lossy = any(one.network == "management" and {name, host} & set(one.hosts) for one in self._active("loss"))
            if self._reaches(name, host) and not (lossy and name != host and self.random.random() < 0.2):
                self.holds[host] = holds.follow(self.holds[host], advice[name].get(host, holds.Advice()), self.now)
                self._heard[name, host], self._reports[name, host] = self.now, (surveys[host], self._in_force(host))
        for host in HOSTS:
            self.holds[host] = {} if self._has(host, "power") else holds.expire(self.holds[host], self.now)
            self._check_detours(host)
            for measure in sorted(self._in_force(host) ^ before[host]):
                self.log.append(f"{self.now} {host} {'ends' if measure in before[host] else 'begins'} {measure}")
                self.taken[holds.kind_of(measure)] += 1

    def _fails_check(self, source: str, target: str, network: str) -> bool:
        return not self._reaches(source, target, network)

    def _check_detours(self, host: str) -> None:
        for network, addresses in self.networks.items():
            for peer in HOSTS:
                detours = [one for one in self._in_force(host) if one.startswith(f"detour {addresses[peer]} ")]
                if self._lasts((host, peer, network), bool(detours) and self._fails_check(host, peer, network)) >= 10:
                    self.holds[host] = holds.give_up(self.holds[host], detours[0], self.now)

    def _check(self) -> None:
        assert not (self.paused and self.taken), "a measure is taken while HA is paused"
        for name, running, kinds in (
            ("OSD", self._list_osds(), ("osd", "disk")),
            ("monitor", self._list_monitors(), ("monitor",)),
            ("oned", self._list_servers(), ("zone",)),
        ):
            stopped = {host for host in HOSTS if self._is_stopped(host, *kinds)}
            assert self._lasts(name, len(running) < 2 and bool(stopped)) <= RETURN_S, f"a needed {name} stays stopped"
        blamed = {host for fault in self.faults if fault.kind in set(GRAY) - {"congestion"} for host in fault.hosts}
        for host in set(HOSTS) - blamed:
            assert not self._is_stopped(host, "edge", "zone", "monitor", "osd", "disk"), f"the healthy {host} is out"
        first = self.faults[0]
        alone = all(self.now < other.began for other in self.faults[1:])
        if alone and not self.paused and first.began + RELIEF_S <= self.now < first.ends:
            assert self._is_relieved(first), "the fault still holds the others back"

    def _is_relieved(self, fault: Fault) -> bool:
        host, addresses = fault.hosts[-1], self.networks[fault.network]
        if fault.kind == "disk":
            return host not in self._list_osds()
        if measure := {"size": "mtu {} 1400", "congestion": "resend {}"}.get(fault.kind):
            ends = [pair for pair in permutations(HOSTS, 2) if host in pair]
            return all(measure.format(addresses[other]) in self._in_force(one) for one, other in ends)
        if fault.kind in ("path", "flapping path"):
            return self._reaches(fault.hosts[0], host, fault.network)
        in_ceph = fault.network == list(self.networks)[-1] and host in self._list_osds() | self._list_monitors()
        return not in_ceph and not (fault.network == "management" and host in self._list_servers())


class PingRun(GrayRun):
    """A cloud with one network and a given loss of pings. Every check of a detour fails, as it may under load."""

    def __init__(self, seed: int, loss: Callable[[set[str], int, float], float], delay_s: float = 0.001) -> None:
        """`loss` gives the probability that a round trip fails, from its hosts, its size and the time."""
        super().__init__(seed)
        self.networks, self.faults, self.paused = {"management": self.networks["management"]}, [], False
        self._loss, self.delay_s = loss, delay_s
        # The seconds in which anything was suspect.
        self.suspected_s = 0
        # The ports of one3, which its migrations fill.
        self.ports = [Port("eth0")]

    def play_for(self, seconds: int) -> None:
        """Run, after some faultless seconds."""
        while self.now < seconds:
            self._tick()
            self.suspected_s += TICK_S * bool(self._diagnosis[1])

    def _lose(self, pair: set[str], network: str, size: int, now: float) -> float:
        return self._loss(pair, size, now) if now >= ONSET_S else 0

    def _list_ports(self, host: str, network: str) -> tuple[Port, ...]:
        return tuple(self.ports) if host == "one3" else ()

    def _fails_check(self, source: str, target: str, network: str) -> bool:
        return True
