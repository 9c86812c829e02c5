"""Simulate a cloud's probe results over time, and evaluate them as a front-end's exporter does."""

from __future__ import annotations

from dataclasses import asdict
from pathlib import Path

from ansible_collections.nebula.ha.plugins.daemons.lib.events import Event
from ansible_collections.nebula.ha.plugins.daemons.lib.health.collector import evaluate
from ansible_collections.nebula.ha.plugins.daemons.lib.health.config import Config
from ansible_collections.nebula.ha.plugins.daemons.monitoring.evaluator import Evaluator
from ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection import VmStatus

from tests.unit.plugins.module_utils._health.clouds import NOW, VIP, Scenario, all_of, probe_returns

ROOT = Path(__file__).resolve().parents[5]
FILES = ROOT / "roles" / "monitoring" / "files"
STEP_S = 10


def vms(*found: VmStatus):
    status = {"mode": "act", "paused": False, "conflicts": [], "node_problems": [], "vms": list(map(asdict, found))}
    return all_of(
        probe_returns("fe1", "ha_manager", mode="act", state="active"),
        probe_returns("fe1", "protection", status=status),
    )


def down(*names):
    return lambda scene: scene.unreachable(*names)


def configure(directory: Path, **changes) -> Config:
    scene = Scenario()
    files = {name: directory / f"{name}.json" for name in ("results", "login", "state", "events", "shared")}
    hosts = {name: {"address": scene.address[name], "groups": groups} for name, groups in scene.groups.items()}
    probes = {"settings": {"floating_address": VIP, "share": "nas:/one"}, "monitoring": {"servers": True}}
    return Config(
        **{"name": "fe1", "hosts": hosts, "probes": probes, "servers": [], "agent_port": 0, **files, **changes}
    )


class Timeline:
    """A simulated cloud that advances in steps of STEP_S seconds. `history` has the metrics of each step."""

    def __init__(self, directory: Path) -> None:
        self.config = configure(directory)
        self.evaluator = Evaluator(self.config)
        self.events: list[Event] = []
        self.history: list[str] = []

    @property
    def seconds(self) -> int:
        return STEP_S * len(self.history)

    def record(self, host: str, message: str, vm: str = "") -> None:
        self.events.append(Event(NOW + self.seconds, host, message, vm))

    def run(self, seconds: int, *faults) -> Timeline:
        scene = Scenario()
        all_of(*faults)(scene)
        scene.probes("fe1")["zone"] = {"failure": None, **scene.zone()}
        scene.results["fe1"]["events"] = list(map(asdict, self.events))
        snapshot = None
        for _step in range(seconds // STEP_S):
            snapshot = evaluate(self.config, scene.results, NOW + self.seconds)
            self.evaluator.publish(snapshot, scene.results)
            self.history.append(self.evaluator.metrics)
        self.snapshot, self.results = snapshot, scene.results
        return self

    def series(self, metric: str) -> list[str]:
        """Return the current series of a metric."""
        return [line for line in self.history[-1].splitlines() if line.startswith(f"{metric}{{")]
