# SPDX-License-Identifier: Apache-2.0
"""The probe results of a healthy cloud, and functions that inject faults into them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import zone_evaluation
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import KINDS
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.balancer import LEADER_BACKENDS
from ansible_collections.nebula.ha.plugins.module_utils._health.cloud_evaluation import CloudHealth, evaluate_cloud
from ansible_collections.nebula.ha.plugins.module_utils._health.cloud_view import View
from ansible_collections.nebula.ha.plugins.module_utils._health.model import Cloud, Host, build_host
from ansible_collections.nebula.ha.plugins.module_utils._health.problems import Kind
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal import cloud_lines

from .._api.zones import expected, up, zone
from .messages import assert_well_formed, group_hosts, list_unused_steps

NOW = 1_800_000_000.0
DAY = 86400
VIP = "10.0.0.100"
GROUPS = {
    **{f"fe{n}": ("frontends", "sunstones") for n in (1, 2, 3)},
    **{f"lb{n}": ("balancers",) for n in (1, 2)},
    **{f"cache{n}": ("caches",) for n in (1, 2)},
    **{f"node{n}": ("nodes",) for n in (1, 2)},
}
ADDRESS = {name: f"10.0.0.{number}" for number, name in enumerate(GROUPS, 1)}

SERVICES = {
    "OneFlow": "opennebula-flow",
    "OneGate": "opennebula-gate",
    "the hook manager": "opennebula-hem",
    "the showback timer": "opennebula-showback.timer",
}


def success() -> dict[str, Any]:
    return {"failure": None}


def server(backend: str, name: str, state: str = "up", check: str = "L7OK") -> dict[str, str]:
    return {"backend": backend, "server": name, "state": state, "check": check}


def host(name: str, number: int, state: str = "MONITORED", error: str = "") -> dict[str, Any]:
    return {"id": number, "name": name, "state": state, "error": error, "vms": [1] if number == 0 else []}


def service_state(service: str, running: bool) -> dict[str, Any]:
    return {"unit": SERVICES[service], "runs": running, "serves": running}


class Scenario:
    """The probe results of every host, which a test changes before they are evaluated."""

    def __init__(self, groups: dict[str, tuple[str, ...]] | None = None, vip: str = VIP) -> None:
        self.cloud = Cloud(floating_address=vip, share="10.0.0.51:/one")
        self.groups = dict(groups or GROUPS)
        self.address = {name: ADDRESS.get(name, f"10.0.1.{n}") for n, name in enumerate(self.groups, 1)}
        self.results: dict[str, dict[str, Any] | None] = {name: {"looks": {}} for name in self.groups}
        document = zone(len(self.members("frontends")))
        self.responses = [up(0, ServerState.LEADER, document), *(up(n, ServerState.FOLLOWER, document) for n in (1, 2))]
        self.zone_known = True
        for name, parts in self.groups.items():
            own = {**success(), "addresses": ["127.0.0.1", self.address[name]]}
            self.probes(name)["addresses"] = own
            for part in parts:
                self.probes(name).update(getattr(self, f"_{part}")(name))
            if vip and name == next(iter(self.members("balancers")), None):
                own["addresses"].append(vip)

    def members(self, part: str) -> list[str]:
        return [name for name, parts in self.groups.items() if part in parts]

    def probes(self, name: str) -> dict[str, Any]:
        result = self.results[name]
        assert result is not None
        probes: dict[str, Any] = result["looks"]
        return probes

    def _balancers(self, name: str) -> dict[str, Any]:
        backends = {"web": "sunstones", **dict.fromkeys(("api", "api_read", "flow", "gate"), "frontends")}
        entries = [server(backend, one) for backend, part in backends.items() for one in self.members(part)]
        self.set_leaders(entries, "fe1")
        names = ["cloud.example.org", self.cloud.floating_address or self.address[name]]
        return {
            "haproxy": {**success(), "servers": entries},
            "certificate": {**success(), "not_after": NOW + 800 * DAY, "names": names},
            "units": {**success(), "units": {"keepalived": "active"}},
        }

    @staticmethod
    def set_leaders(entries: list[dict[str, str]], *names: str, backends: tuple[str, ...] = LEADER_BACKENDS) -> None:
        """Set HAProxy's server states as if the named hosts claimed leadership. Only the backend api has checks."""
        for item in entries:
            if item["backend"] in backends:
                up = item["server"] in names
                check = "" if item["backend"] != "api" else "L7OK" if up else "Layer7 wrong status"
                item.update(state="up" if up else "down", check=check)

    def _sunstones(self, name: str) -> dict[str, Any]:
        interface = {**success(), "name": "sunstone"}
        return {
            "web_interface": interface,
            **{probe: success() for probe in ("web", "consoles", "web_cache", "web_zone")},
        }

    def _caches(self, name: str) -> dict[str, Any]:
        return {"cache": {**success(), "version": "1.6.18"}}

    def _frontends(self, name: str) -> dict[str, Any]:
        pool = [host(node, number) for number, node in enumerate(self.members("nodes"))]
        return {
            "package": {**success(), "version": "6.10.5-1"},
            "hosts": {**success(), "hosts": pool},
            "services": {
                **success(),
                "services": {service: service_state(service, name == "fe1") for service in SERVICES},
            },
            "login": {**success(), "step": "done"},
            "share": self.storage(),
        }

    def _nodes(self, name: str) -> dict[str, Any]:
        return {
            "libvirt": {**success(), "running": 0},
            "vm_filter": {**success(), "unfiltered": []},
            "share": self.storage(),
        }

    @staticmethod
    def storage() -> dict[str, Any]:
        return {
            **success(),
            "path": "/var/lib/one/datastores",
            "mounted": True,
            "source": "10.0.0.51:/one",
            "sentinel": "ours",
            "wanted": "ours",
            "sentinel_name": ".nebula-share",
            "size": 100 << 30,
            "free": 70 << 30,
            "writable": True,
            "reason": None,
        }

    def fail(self, name: str, probe: str, reason: str = "connection refused", **values: Any) -> None:
        self.probes(name)[probe] = {"failure": reason, **values}

    def unreachable(self, *names: str) -> None:
        for name in names:
            reason = "Failed to connect: ssh: connect to host x port 22: No route to host."
            self.results[name] = {"unreachable": True, "msg": reason}

    def only(self, names: Iterable[str]) -> None:
        self.results = {name: result if name in names else None for name, result in self.results.items()}

    def hosts(self) -> list[Host]:
        return [build_host(name, self.address[name], parts, self.results[name]) for name, parts in self.groups.items()]

    def zone(self) -> dict[str, Any] | None:
        return zone_evaluation.evaluate_zone(self.responses, expected(3)).as_dict() if self.zone_known else None

    def evaluate(self) -> CloudHealth:
        return evaluate_cloud(self.cloud, self.hosts(), self.zone(), NOW)

    def view(self) -> View:
        """Return the scenario's probe results in the form that the health checks take."""
        return View(self.cloud, self.hosts(), self.zone(), NOW, "", KINDS)

    def messages(self, code: str) -> list[tuple[str | None, str]]:
        """Return the host and message of each problem with this code."""
        return [(item.machine, item.sentence) for item in self.evaluate().problems if item.code == code]


# -- fault injection ---------------------------------------------------------------------------------------------------

Injection = Callable[[Scenario], None]


def all_of(*injections: Injection) -> Injection:
    def inject_all(scenario: Scenario) -> None:
        for injection in injections:
            injection(scenario)

    return inject_all


def probe_fails(hostname: str, probe: str, reason: str = "connection refused") -> Injection:
    """Make a host's probe fail."""
    return lambda scenario: scenario.fail(hostname, probe, reason)


def probe_returns(hostname: str, probe: str, **values: Any) -> Injection:
    """Override values in a host's probe result."""
    return lambda scenario: scenario.probes(hostname).setdefault(probe, success()).update(values)


def haproxy_servers(balancer: str, *changed: dict[str, str]) -> Injection:
    """Replace the given server entries in a balancer's HAProxy statistics."""

    def inject(scenario: Scenario) -> None:
        entries = scenario.probes(balancer)["haproxy"]["servers"]
        keys = {(item["backend"], item["server"]) for item in changed}
        entries[:] = [item for item in entries if (item["backend"], item["server"]) not in keys] + list(changed)

    return inject


def haproxy_leaders(*names: str, backends: tuple[str, ...] = LEADER_BACKENDS, on: str = "lb1") -> Injection:
    """Make a balancer see the named hosts as leaders."""
    return lambda scenario: scenario.set_leaders(scenario.probes(on)["haproxy"]["servers"], *names, backends=backends)


def host_pool(*found: dict[str, Any]) -> Injection:
    """Set the host pool that the front-ends report."""

    def inject(scenario: Scenario) -> None:
        for name in scenario.members("frontends"):
            scenario.probes(name)["hosts"]["hosts"] = list(found)

    return inject


def login_fails(step: str, *names: str, interface: str = "sunstone") -> Injection:
    """Make logins fail at a step, from the named front-ends or from all."""

    def inject(scenario: Scenario) -> None:
        for name in names or scenario.members("frontends"):
            scenario.fail(name, "login", "the request failed", step=step, interface=interface)

    return inject


# -- assertions --------------------------------------------------------------------------------------------------------


class Case(NamedTuple):
    """A change to the healthy cloud, and the health report that it must produce."""

    inject: Injection
    # The affected hosts by problem code, in report order. None stands for a problem of the whole cloud.
    problems: dict[str, list[str | None]]
    state: str
    # The name and state of one host, and a part of its status text.
    host: tuple[str, str, str]
    # Phrases that the messages or next steps contain: the cause, and what distinguishes the variants of a message.
    phrases: Sequence[str] = ()

    def evaluate(self) -> CloudHealth:
        scenario = Scenario()
        self.inject(scenario)
        return scenario.evaluate()


def assert_reported(case: Case) -> None:
    """Assert the cloud's state, its problems with their hosts, and that the terminal report shows each problem."""
    health = case.evaluate()
    assert list(group_hosts(health.as_dict()["problems"], "machine").items()) == list(case.problems.items())
    assert (health.state.value, health.as_dict()["healthy"]) == (case.state, case.state == "healthy")
    name, state, status = case.host
    (affected,) = [item for item in health.machines if item.name == name]
    assert (affected.state, status in affected.does) == (state, True), affected.does
    assert_well_formed(health.as_dict(), cloud_lines(health.as_dict()), "machine")
    text = "\n".join(f"{problem.sentence} {problem.next_step}" for problem in health.problems)
    assert [phrase for phrase in case.phrases if phrase not in text] == [], text


def assert_catalog_is_covered(cases: Mapping[str, Case], catalog: Mapping[str, Kind]) -> None:
    """Assert that the cases produce every problem code of a catalog, with each of its next steps."""
    problems = [problem for case in cases.values() for problem in case.evaluate().as_dict()["problems"]]
    assert list_unused_steps(catalog, problems) == []


def list_problems(probe: str, values: Mapping[str, Any] | None, group: str = "nodes") -> list[dict[str, Any]]:
    """Return the problems that one probe result of node1 causes, and assert that they are well-formed."""
    scenario = Scenario()
    scenario.groups["node1"] += (group,)
    probe_returns("node1", probe, **(values or {}))(scenario)
    health = scenario.evaluate().as_dict()
    assert_well_formed(health, cloud_lines(health), "machine")
    return list(health["problems"])
