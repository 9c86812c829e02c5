# SPDX-License-Identifier: Apache-2.0
"""The commands pause, resume and shutdown, against a zone in memory and a simulated clock."""

from __future__ import annotations

import time
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.attributes import OPERATOR

from plugins.daemons.lib import ssh
from plugins.daemons.vm_failover import cli, commands, hosts, pause
from plugins.daemons.vm_failover.act import shutdown
from plugins.daemons.vm_failover.agent.protocol import Report
from plugins.daemons.vm_failover.config import Config
from plugins.daemons.vm_failover.decide.desired import SHUTDOWN_POWEROFF
from plugins.daemons.vm_failover.decide.state import Policy
from plugins.daemons.vm_failover.env import env
from plugins.daemons.vm_failover.observe import leader, vms
from plugins.daemons.vm_failover.observe.agents import Agents, Reply
from plugins.module_utils._api.client import CallError
from plugins.module_utils._api.model import Failure, FailureKind
from plugins.module_utils._migration.kvmrc import build_shutdown_command
from plugins.module_utils._placement.scheduler import POWEROFF, RUNNING, Guest, HistoryRecord, Lock

ONEADMIN, MANAGER, USER = 0, 7, 9
BACKUP = 69


class Zone:
    """VMs on node1, which works, and node2, which is dead. A guest needs 2 s to shut down, unless in `ignores_acpi`."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self.now, self.outage, self.pause = 0.0, range(0), ""
        self.guests: dict[int, Guest] = {}
        self.ignores_acpi: set[int] = set()
        self.stopped_inside: set[int] = set()
        self.armed_until = 0.0
        self.ends: dict[int, float] = {}
        self.actions: list[tuple[int, str, int, float]] = []
        self.over_ssh: list[str] = []

    def add(self, number: int, node: int = 1, state: int = RUNNING, user: int = -1, **more: Any) -> None:
        history = (HistoryRecord(0, node, user=user),)
        self.guests[number] = Guest(number, f"vm{number}", node, state, 1, 1, history=history, **more)

    def change(self, number: int, **values: Any) -> None:
        self.guests[number] = replace(self.guests[number], **values)

    def sleep(self, seconds: float) -> None:
        self.now += seconds
        for number in [number for number, end in self.ends.items() if end <= self.now]:
            state = self.guests[number].state
            self.change(number, **({"state": RUNNING} if state == BACKUP else {"state": 0, "vm_state": POWEROFF}))
            del self.ends[number]

    def call(self, method: str, *arguments: Any, user: int = ONEADMIN) -> str:
        if int(self.now) in self.outage:
            raise CallError("zone", method, Failure(FailureKind.REFUSED, "connection refused"))
        if method == "one.zone.update":
            self.pause = arguments[1].split('"')[1]
        elif method in ("one.vm.lock", "one.vm.unlock"):
            self.change(arguments[0], lock=Lock(arguments[1], ONEADMIN) if method == "one.vm.lock" else None)
        elif method == "one.vm.action":
            action, number = arguments
            assert self.pause
            assert not self.guests[number].lock
            self.actions.append((number, action, user, self.now))
            self.change(number, state=SHUTDOWN_POWEROFF, history=(HistoryRecord(0, 1, user=user),))
            if action == "poweroff-hard" or number not in self.ignores_acpi:
                self.ends[number] = self.now + 2
        return f"<ZONE><TEMPLATE><NEBULA_HA_PAUSED>{self.pause}</NEBULA_HA_PAUSED></TEMPLATE></ZONE>"

    def update_host(self, *_arguments: Any) -> None:
        self.call("one.host.update")

    def report(self, node: str) -> Report | None:
        running = frozenset(self.guests) - self.stopped_inside
        # The watchdog device stays open for a while after the agent has begun to release its lease.
        timeout = 10 if self.now < self.armed_until else 0
        found = Report(running=running, stopped=frozenset(self.stopped_inside), watchdog_timeout=timeout)
        return found if node == "node1" else None

    def run(self, command: Any, *arguments: Any, dry_run: bool = False) -> Any:
        return command(self.config, self, *arguments, dry_run)


@pytest.fixture
def zone(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Zone:
    addresses = {"node1": "192.0.2.1", "node2": "192.0.2.2"}
    config = Config("", tmp_path, addresses, {}, ("fe2", "fe3"), "", Policy(), waits=str(tmp_path / "waits"))
    zone = Zone(replace(config, name="fe1", watchdog=True))
    nodes = [SimpleNamespace(id=number, name=f"node{number}") for number in (1, 2)]
    pool = SimpleNamespace(unlocked={}, nodes=nodes, marks={}, leases={})
    client = SimpleNamespace(call=lambda *arguments: zone.call(*arguments, user=MANAGER))
    account = SimpleNamespace(id=MANAGER, refresh=lambda: None, client=lambda: client)
    monkeypatch.setattr(env(), "now", lambda: zone.now)
    monkeypatch.setattr(env(), "sleep", zone.sleep)
    monkeypatch.setattr(leader, "follow", lambda *_: None)
    monkeypatch.setattr(hosts.HostPool, "read", lambda _oned: pool)
    monkeypatch.setattr(vms, "read_all", lambda _oned: list(zone.guests.values()))
    monkeypatch.setattr(vms, "read", lambda _oned, number: zone.guests[number])
    monkeypatch.setattr(shutdown, "Account", lambda _oned: account)
    monkeypatch.setattr(shutdown, "probe_port", lambda *_: Reply.UNREACHABLE)
    monkeypatch.setattr(Agents, "query", lambda _self, node: zone.report(node))
    monkeypatch.setattr(ssh, "run", lambda _host, command: zone.over_ssh.append(command))
    monkeypatch.setattr(commands, "ENABLED_UNIT", tmp_path / "unit")
    return zone


def test_cloud_shutdown_stops_vms_by_priority_under_the_ha_managers_account_and_is_idempotent(zone: Zone) -> None:
    zone.add(1, priority=5)
    zone.add(2, lock=Lock(1, ONEADMIN))
    zone.add(3)
    zone.add(4, state=0, vm_state=POWEROFF)
    zone.add(5, node=2)
    assert [zone.run(commands.shut_down, 100) for _run in range(2)] == [0, 0]
    assert zone.actions == [(2, "poweroff", MANAGER, 0), (3, "poweroff", MANAGER, 0), (1, "poweroff", MANAGER, 2)]
    assert zone.guests[2].lock
    assert pause.is_shutdown(zone.pause)


def test_guest_that_ignores_shutdown_is_powered_off_hard_without_blocking_others(zone: Zone) -> None:
    zone.add(1)
    zone.add(2, priority=1)
    zone.ignores_acpi = {1}
    assert zone.run(commands.shut_down, 100) == 0
    assert zone.actions[1:] == [(2, "poweroff", MANAGER, 50), (1, "poweroff-hard", MANAGER, 100)]
    assert [command for command in zone.over_ssh if "virsh" in command] == [f"{ssh.VIRSH} shutdown one-1"]


def test_cloud_shutdown_does_not_mark_vms_stopped_by_their_users_for_a_restart(zone: Zone) -> None:
    zone.add(1, state=SHUTDOWN_POWEROFF, user=USER)
    zone.add(2)
    zone.stopped_inside = {2}
    assert zone.run(commands.shut_down, 10) == 0
    assert zone.actions == [(2, "poweroff", ONEADMIN, 0), (1, "poweroff-hard", ONEADMIN, 10)]


def test_cloud_shutdown_waits_for_vm_operations_and_elections(zone: Zone, capsys: pytest.CaptureFixture[str]) -> None:
    zone.add(1, state=BACKUP)
    zone.add(2, state=BACKUP)
    zone.ends, zone.outage = {1: 5}, range(3, 9)
    assert zone.run(commands.shut_down, 20) == commands.INCOMPLETE
    assert zone.actions == [(1, "poweroff", MANAGER, 9)]
    assert capsys.readouterr().err == "These VMs may still be running: vm2 (2).\n"


def test_cloud_shutdown_gives_up_without_a_leader(zone: Zone) -> None:
    zone.outage = range(1000)
    assert (zone.run(commands.shut_down, 600), zone.now) == (commands.INCOMPLETE, leader.ELECTION_S)


def test_ha_pause_by_an_operator_outlasts_a_cloud_shutdown(zone: Zone) -> None:
    zone.pause = "operator 1"
    assert (zone.run(commands.shut_down, 10), zone.pause) == (0, "operator 1")
    assert not pause.has_ended(zone.pause)


def test_shutdown_and_pause_fail_if_the_ha_manager_is_not_running(zone: Zone, tmp_path: Path) -> None:
    zone.config = replace(zone.config, waits=str(tmp_path / "absent/waits"))
    assert [zone.run(commands.shut_down, 10), zone.run(commands.pause_ha), zone.pause] == [2, 2, ""]


@pytest.mark.parametrize(("armed_until", "status", "named"), [(5, 0, ["node2"]), (999, 1, ["node1", "node2"])])
def test_pausing_ha_waits_until_the_watchdogs_are_disarmed(
    zone: Zone, capsys: pytest.CaptureFixture[str], armed_until: float, status: int, named: list[str]
) -> None:
    zone.armed_until = armed_until
    assert (zone.run(commands.pause_ha), zone.now) == (status, min(armed_until, commands.DISARM_S))
    assert [line.split()[3] for line in capsys.readouterr().err.splitlines()] == named


def test_pause_and_resume_distinguish_dry_run_change_and_no_change(
    zone: Zone, capsys: pytest.CaptureFixture[str]
) -> None:
    for command in (commands.pause_ha, commands.resume_ha):
        assert [zone.run(command, dry_run=dry_run) for dry_run in (True, False, False)] == [0, 0, 0]
    lines = capsys.readouterr().out.splitlines()
    assert [line.split()[2] for line in lines] == ["be", "now", "already"] * 2


@pytest.mark.parametrize(
    ("own", "others", "ended"),
    [
        ("a", ["a", "b", "c"], False),
        ("x", ["x", "b", "c"], False),
        ("x", ["x", "", ""], False),
        ("x", ["", "y", ""], True),
        ("a", ["a", "y", "z"], True),
    ],
)
def test_ha_pause_for_a_cloud_shutdown_ends_when_a_quorum_of_front_ends_has_rebooted(
    monkeypatch: pytest.MonkeyPatch, own: str, others: list[str], ended: bool
) -> None:
    monkeypatch.setattr(pause, "read_own_boot", lambda: own)
    monkeypatch.setattr(pause, "read_boots", lambda names: dict(zip(names, others, strict=True)))
    assert pause.has_ended("shutdown 99999999999 fe1=a fe2=b fe3=c") is ended


@pytest.mark.parametrize(("first", "ended"), [("a", False), ("x", True), ("", True)], ids=["up", "rebooted", "dead"])
def test_front_ends_that_were_silent_at_a_cloud_shutdown_do_not_end_its_pause_alone(first: str, ended: bool) -> None:
    assert pause.has_returned({"fe1": "a", "fe2": "", "fe3": ""}, [first, "b", "c"]) is ended


def test_hosts_boot_id_is_the_same_on_every_read() -> None:
    first, second = pause.read_own_boot(), pause.read_own_boot()
    assert (len(first), first) == (12, second)


def test_negative_shutdown_timeout_is_rejected() -> None:
    with pytest.raises(SystemExit, match="2"):
        cli.parse_arguments(["shutdown", "--timeout=-1"])


def test_timed_ha_pause_expires_and_can_be_ended_early(zone: Zone) -> None:
    oned: Any = zone
    commands.pause_ha(zone.config, oned, False, cli.parse_arguments(["pause", "--for", "600"]).seconds)
    assert [pause.has_expired(zone.pause, time.time() + seconds) for seconds in (590, 610)] == [False, True]
    commands.resume_ha(zone.config, oned, False, only_timed=True)
    assert zone.pause == ""


@pytest.mark.parametrize("earlier", ["operator 1", "shutdown 1 fe1=a"])
def test_timed_ha_pause_does_not_replace_another_pause(zone: Zone, earlier: str) -> None:
    oned: Any = zone
    zone.pause = earlier
    commands.pause_ha(zone.config, oned, False, 600)
    commands.resume_ha(zone.config, oned, False, only_timed=True)
    assert (zone.pause, pause.has_expired(zone.pause, time.time())) == (earlier, False)


def test_operators_pause_or_a_cloud_shutdown_replaces_a_timed_ha_pause(zone: Zone) -> None:
    zone.pause = "timed 99999999999"
    zone.run(commands.pause_ha)
    assert zone.pause.startswith(OPERATOR)
    zone.pause = "timed 99999999999"
    zone.run(commands.shut_down, 10)
    assert pause.is_shutdown(zone.pause)


@pytest.mark.parametrize("reachable", [True, False])
def test_shutdown_timeout_above_the_drivers_is_passed_to_the_node_before_the_first_poweroff(
    zone: Zone, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], reachable: bool
) -> None:
    calls = []

    def succeeds(node: str, command: str) -> bool:
        calls.append((node, command, len(zone.actions)))
        return reachable

    monkeypatch.setattr(ssh, "succeeds", succeeds)
    zone.add(1)
    zone.add(2, node=2)
    assert zone.run(commands.shut_down, 900) == 0
    assert calls == [("node1", build_shutdown_command(930), 0)]
    assert ("SHUTDOWN_TIMEOUT of kvmrc" in capsys.readouterr().out) != reachable


def test_cloud_shutdown_waits_beyond_its_limit_while_vms_keep_ending(zone: Zone) -> None:
    for number in (1, 2, 3):
        zone.add(number, state=BACKUP)
    zone.ends = {1: 30, 2: 55, 3: 80}
    assert zone.run(commands.shut_down, 10) == 0
