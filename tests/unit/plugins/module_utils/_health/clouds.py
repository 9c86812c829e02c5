# SPDX-License-Identifier: Apache-2.0
"""The probe results of a healthy cloud, and functions that inject faults into them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import zone_evaluation as zone_judge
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
FLOATING = "10.0.0.100"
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


def good() -> dict[str, Any]:
    return {"failure": None}


def server(backend: str, name: str, state: str = "up", check: str = "L7OK") -> dict[str, str]:
    return {"backend": backend, "server": name, "state": state, "check": check}


def host(name: str, number: int, state: str = "MONITORED", error: str = "") -> dict[str, Any]:
    return {"id": number, "name": name, "state": state, "error": error, "vms": [1] if number == 0 else []}


def follows(service: str, there: bool) -> dict[str, Any]:
    return {"unit": SERVICES[service], "runs": there, "serves": there}


class Scene:
    """The probe results of every host, which a test changes before they are evaluated."""

    def __init__(self, groups: dict[str, tuple[str, ...]] | None = None, floating: str = FLOATING) -> None:
        self.cloud = Cloud(floating_address=floating, share="10.0.0.51:/one")
        self.groups = dict(groups or GROUPS)
        self.address = {name: ADDRESS.get(name, f"10.0.1.{n}") for n, name in enumerate(self.groups, 1)}
        self.results: dict[str, dict[str, Any] | None] = {name: {"looks": {}} for name in self.groups}
        of = zone(len(self.of("frontends")))
        self.answers = [up(0, ServerState.LEADER, of), *(up(n, ServerState.FOLLOWER, of) for n in (1, 2))]
        self.zone_known = True
        for name, parts in self.groups.items():
            own = {**good(), "addresses": ["127.0.0.1", self.address[name]]}
            self.looks(name)["addresses"] = own
            for part in parts:
                self.looks(name).update(getattr(self, f"_{part}")(name))
            if floating and name == next(iter(self.of("balancers")), None):
                own["addresses"].append(floating)

    def of(self, part: str) -> list[str]:
        return [name for name, parts in self.groups.items() if part in parts]

    def looks(self, name: str) -> dict[str, Any]:
        result = self.results[name]
        assert result is not None
        looks: dict[str, Any] = result["looks"]
        return looks

    def _balancers(self, name: str) -> dict[str, Any]:
        ends = {"web": "sunstones", **dict.fromkeys(("api", "api_read", "flow", "gate"), "frontends")}
        servers = [server(end, one) for end, part in ends.items() for one in self.of(part)]
        self.lead(servers, "fe1")
        names = ["cloud.example.org", self.cloud.floating_address or self.address[name]]
        return {
            "haproxy": {**good(), "servers": servers},
            "certificate": {**good(), "not_after": NOW + 800 * DAY, "names": names},
            "units": {**good(), "units": {"keepalived": "active"}},
        }

    @staticmethod
    def lead(servers: list[dict[str, str]], *names: str, ways: tuple[str, ...] = LEADER_BACKENDS) -> None:
        """Set HAProxy's server states as if the named hosts claimed leadership. Only the backend api has checks."""
        for item in servers:
            if item["backend"] in ways:
                up = item["server"] in names
                check = "" if item["backend"] != "api" else "L7OK" if up else "Layer7 wrong status"
                item.update(state="up" if up else "down", check=check)

    def _sunstones(self, name: str) -> dict[str, Any]:
        interface = {**good(), "name": "sunstone"}
        return {"web_interface": interface, **{look: good() for look in ("web", "consoles", "web_cache", "web_zone")}}

    def _caches(self, name: str) -> dict[str, Any]:
        return {"cache": {**good(), "version": "1.6.18"}}

    def _frontends(self, name: str) -> dict[str, Any]:
        hosts = [host(node, number) for number, node in enumerate(self.of("nodes"))]
        return {
            "package": {**good(), "version": "6.10.5-1"},
            "hosts": {**good(), "hosts": hosts},
            "services": {**good(), "services": {service: follows(service, name == "fe1") for service in SERVICES}},
            "login": {**good(), "step": "done"},
            "share": self.share(),
        }

    def _nodes(self, name: str) -> dict[str, Any]:
        return {"libvirt": {**good(), "running": 0}, "share": self.share()}

    @staticmethod
    def share() -> dict[str, Any]:
        return {
            **good(),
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

    def fail(self, name: str, look: str, why: str = "connection refused", **values: Any) -> None:
        self.looks(name)[look] = {"failure": why, **values}

    def unreachable(self, *names: str) -> None:
        for name in names:
            why = "Failed to connect: ssh: connect to host x port 22: No route to host."
            self.results[name] = {"unreachable": True, "msg": why}

    def only(self, names: Iterable[str]) -> None:
        self.results = {name: result if name in names else None for name, result in self.results.items()}

    def machines(self) -> list[Host]:
        return [build_host(name, self.address[name], parts, self.results[name]) for name, parts in self.groups.items()]

    def zone(self) -> dict[str, Any] | None:
        return zone_judge.evaluate_zone(self.answers, expected(3)).as_dict() if self.zone_known else None

    def verdict(self) -> CloudHealth:
        return evaluate_cloud(self.cloud, self.machines(), self.zone(), NOW)

    def view(self) -> View:
        """Return the input of the checks."""
        return View(self.cloud, self.machines(), self.zone(), NOW, "", KINDS)

    def said(self, code: str) -> list[tuple[str | None, str]]:
        """Return the host and message of each problem with this code."""
        return [(item.machine, item.sentence) for item in self.verdict().problems if item.code == code]


# -- fault injection ---------------------------------------------------------------------------------------------------

Break = Callable[[Scene], None]


def all_of(*breaks: Break) -> Break:
    def every(scene: Scene) -> None:
        for one in breaks:
            one(scene)

    return every


def fails(machine: str, look: str, why: str = "connection refused") -> Break:
    """Make a host's probe fail."""
    return lambda scene: scene.fail(machine, look, why)


def says(machine: str, look: str, **values: Any) -> Break:
    """Override values in a host's probe result."""
    return lambda scene: scene.looks(machine).setdefault(look, good()).update(values)


def servers(of: str, *changed: dict[str, str]) -> Break:
    """Replace the given server entries in a balancer's HAProxy statistics."""

    def breaks(scene: Scene) -> None:
        said = scene.looks(of)["haproxy"]["servers"]
        keys = {(item["backend"], item["server"]) for item in changed}
        said[:] = [item for item in said if (item["backend"], item["server"]) not in keys] + list(changed)

    return breaks


def leads(*names: str, ways: tuple[str, ...] = LEADER_BACKENDS, of: str = "lb1") -> Break:
    """Make a balancer see the named hosts as leaders."""
    return lambda scene: scene.lead(scene.looks(of)["haproxy"]["servers"], *names, ways=ways)


def hosts(*found: dict[str, Any]) -> Break:
    """Set the host pool that the front-ends report."""

    def breaks(scene: Scene) -> None:
        for name in scene.of("frontends"):
            scene.looks(name)["hosts"]["hosts"] = list(found)

    return breaks


def login(step: str, *names: str, interface: str = "sunstone") -> Break:
    """Make logins fail at a step, from the named front-ends or from all."""

    def breaks(scene: Scene) -> None:
        for name in names or scene.of("frontends"):
            scene.fail(name, "login", "it says no", step=step, interface=interface)

    return breaks


# -- assertions --------------------------------------------------------------------------------------------------------


class Case(NamedTuple):
    """A change to the healthy cloud, and the health report that it must produce."""

    inject: Break
    # The affected hosts by problem code, in report order. None stands for a problem of the whole cloud.
    problems: dict[str, list[str | None]]
    state: str
    # The name and state of one host, and a part of its status text.
    host: tuple[str, str, str]
    # Phrases that the messages or next steps contain: the cause, and what distinguishes the variants of a message.
    phrases: Sequence[str] = ()

    def evaluate(self) -> CloudHealth:
        scene = Scene()
        self.inject(scene)
        return scene.verdict()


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
