"""Chrony uses the inventory's time servers. The container shares its host's clock, which chrony must not set."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host

from lab.hosts.plan import Lab
from tests.support.drift.play import Run, run

pytestmark = pytest.mark.soak

NAME = "node3"
SOURCES = "/etc/chrony/sources.d/nebula-ha.sources"
CONTAINER = "/etc/systemd/system/chrony.service.d/container.conf"
# Lets chrony start and run without the capability to set the clock.
ADDITION = r"[Unit]\nConditionCapability=\n[Service]\nExecStart=\nExecStart=!/usr/sbin/chronyd -x\n"


def declare(inventory: Path, server: str) -> Run:
    """Configure one time server, which does not exist in the lab."""
    declared = json.dumps({"common_ntp_servers": [server]})
    return run("molecule/rolling-change/clock.yml", inventory, "--extra-vars", declared).must_succeed()


def time_sources(host: Host) -> set[str]:
    """Return the sources that chrony reports, without the distribution's."""
    sources = {line.split(",")[2] for line in host.check_output("chronyc -N -c sources -a").splitlines()}
    return {name for name in sources if not name.endswith(".org")}


def test_next_run_reloads_chrony_for_time_servers_that_a_killed_run_had_configured(
    inventory: Path, lab: Lab, machines: Mapping[str, Host]
) -> None:
    """The killed run wrote chrony's list of time servers, but did not reload chrony."""
    host = machines[NAME]
    host.check_output(f"mkdir -p {CONTAINER.rpartition('/')[0]} && printf '{ADDITION}' > {CONTAINER}")
    first, second = (str(lab.host(NAME).address + further) for further in (100, 101))
    declare(inventory, first)
    assert time_sources(host) == {first}
    process = host.check_output("systemctl show --property MainPID chrony")
    host.check_output(f"sed -i s/{first}/{second}/ {SOURCES}")
    assert time_sources(host) == {first}
    assert declare(inventory, second).changed[NAME] == 1
    assert time_sources(host) == {second}
    assert declare(inventory, second).changed[NAME] == 0
    assert host.check_output("systemctl show --property MainPID chrony") == process


def test_oned_does_not_wait_for_the_clock_if_time_sync_is_disabled(inventory, lab, machines):
    declare(inventory, str(lab.host(NAME).address + 101))
    assert machines[NAME].service("nebula-clock-wait").is_enabled
    run("molecule/rolling-change/clock.yml", inventory, "--extra-vars", '{"common_time_sync": false}').must_succeed()
    assert not machines[NAME].service("nebula-clock-wait").is_enabled
