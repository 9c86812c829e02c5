"""Fault injectors. Each is prepared in advance, so that no setup lies between its trigger and its effect."""

from __future__ import annotations

import contextlib
import socket
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

import pytest
from testinfra.host import Host as Machine

from lab.hosts import cgroups, machines, network
from lab.hosts.plan import Host, Lab
from tests.support.zone.api import wait_for

STOPS_WITHIN = 30.0


class Injector(NamedTuple):
    """A prepared fault: functions to inject it, to verify that it took effect, and to undo it."""

    do: Callable[[], object]
    prove: Callable[[], str]
    heal: Callable[[], object]

    @contextlib.contextmanager
    def lasting(self) -> Iterator[None]:
        self.do()
        try:
            yield
        finally:
            self.heal()


def unreachable(host: Host) -> None:
    with pytest.raises(OSError, match=r"timed out|[Nn]o route|unreachable"):
        socket.create_connection((str(host.address), 22), timeout=0.5)


def kill_host(lab: Lab, host: Host) -> Injector:
    def prove() -> str:
        unreachable(host)
        return f"{host.address} is unreachable"

    return Injector(lambda: machines.power_cut(host), prove, lambda: machines.power_on(lab, host))


def cut_link(host: Host) -> Injector:
    """Take the host's link down. The host keeps running with its old view of the zone."""

    def prove() -> str:
        assert not network.carrier(host)
        assert cgroups.groups().running(host)
        unreachable(host)
        return f"{host.name} runs, and its link {host.link} is down"

    return Injector(lambda: network.switch(host, "down"), prove, lambda: network.switch(host, "up"))


def freeze_host(host: Host) -> Injector:
    """Freeze all processes of the host. Its kernel keeps acknowledging packets."""
    ways = cgroups.groups()

    def prove() -> str:
        assert ways.frozen(host)
        with socket.create_connection((str(host.address), 22), timeout=1) as connection:
            connection.settimeout(0.5)
            with pytest.raises(TimeoutError):
                connection.recv(1)
        return f"{host.name} accepts connections but does not respond"

    return Injector(lambda: ways.freeze(host), prove, lambda: ways.freeze(host, thaw=True))


def main_process(machine: Machine, unit: str) -> int:
    pid = int(machine.check_output("systemctl show --property MainPID --value %s", unit))
    assert pid > 1, f"{unit} is not running"
    return pid


def freeze_unit(machine: Machine, unit: str) -> Injector:
    """Freeze all processes of a unit while the rest of the host, including its agent, keeps running."""
    pid = main_process(machine, unit)

    def prove() -> str:
        state = machine.check_output("ps --quick-pid %s --format state=", str(pid)).strip()
        assert state == "T", f"process {pid} of {unit} is in state {state}"
        return f"process {pid} of {unit} is stopped by a signal"

    return Injector(
        lambda: machine.check_output("systemctl kill --signal STOP %s", unit),
        prove,
        lambda: machine.check_output("systemctl kill --signal CONT %s", unit),
    )


def kill_unit(machine: Machine, unit: str) -> Injector:
    """Kill all processes of a unit. Verify that its main process is gone and that systemd logged the signal."""
    pid = str(main_process(machine, unit))
    before = int(time.time())

    def inject() -> None:
        gone = 'systemctl kill --signal KILL "$1"; while [ -d "/proc/$2" ]; do sleep 0.01; done'
        machine.check_output("timeout 5 sh -c %s sh %s %s", gone, unit, pid)

    def prove() -> str:
        told = machine.check_output("journalctl --quiet --unit %s --output cat --since %s", unit, f"@{before}")
        assert "status=9/KILL" in told
        return f"process {pid} of {unit} is gone, killed by signal 9"

    return Injector(inject, prove, lambda: None)  # systemd restarts the unit


def stop_unit(machine: Machine, unit: str, wait: bool = True) -> Injector:
    """Stop a unit as an operator would. Without `wait`, the fault counts from the command, not from the unit's exit."""

    def state() -> str:
        return str(machine.check_output("systemctl show --property ActiveState --value %s", unit))

    def prove() -> str:
        found = wait_for(state, lambda now: now in ("inactive", "failed"), STOPS_WITHIN)
        assert found in ("inactive", "failed"), f"{unit} is {found} after {STOPS_WITHIN:g} s of stopping"
        return f"{unit} is {found}"

    return Injector(
        lambda: machine.check_output("systemctl stop %s" if wait else "systemctl stop --no-block %s", unit),
        prove,
        lambda: machine.check_output("systemctl start %s", unit),
    )


def lock_database(machine: Machine) -> Injector:
    """Hold MariaDB's global read lock, as backup tools do, for at most five minutes."""
    find = "SELECT id FROM information_schema.processlist WHERE info = 'DO SLEEP(300)'"

    def holder() -> str:
        return str(machine.check_output("mariadb -BNe %s", find))

    def inject() -> None:
        machine.check_output("systemd-run --collect mariadb -e %s", "FLUSH TABLES WITH READ LOCK; DO SLEEP(300)")
        assert wait_for(holder, bool, STOPS_WITHIN)

    return Injector(
        inject,
        lambda: f"session {int(holder())} holds the lock",
        lambda: machine.check_output("mariadb -e %s", f"KILL {holder()}"),
    )


def make_database_read_only(machine: Machine) -> Injector:
    """Make MariaDB refuse the writes of all users but root."""

    def prove() -> str:
        assert machine.check_output("mariadb -BNe 'SELECT @@read_only'") == "1"
        return "MariaDB is read-only"

    return Injector(
        lambda: machine.check_output("mariadb -e 'SET GLOBAL read_only = 1'"),
        prove,
        lambda: machine.check_output("mariadb -e 'SET GLOBAL read_only = 0'"),
    )
