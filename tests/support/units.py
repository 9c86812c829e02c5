# SPDX-License-Identifier: Apache-2.0
"""The services that a lab host runs for the cloud, as the host itself lists them."""

from __future__ import annotations

import re

from testinfra.host import Host

from tests.support.guests.cloud import Site
from tests.support.zone.api import wait_for

RESTARTED_S = 120
# What a blank Debian runs too, and one-off jobs. All else counts, so that a new service is tested without an entry.
OTHERS = re.compile(
    r"(systemd-.*|dbus|.*getty.*|user@.*|cron|polkit|run-.*|lab-.*|nebula-(status|image|cephfs-watcher).*)\.service"
)


def read_units(site: Site, host: str) -> dict[str, dict[str, str]]:
    """Return the properties of each running service of the cloud."""
    properties = "Id,Transient,Restart,RestartPreventExitStatus,StartLimitIntervalUSec,InvocationID"
    running = "systemctl list-units --type=service --state=running --plain --no-legend | cut -d' ' -f1"
    blocks = (
        site.shell(host, f"{running} | xargs -d '\\n' systemctl show --property={properties}").strip().split("\n\n")
    )
    units = (dict(line.split("=", 1) for line in block.splitlines()) for block in blocks)
    return {unit["Id"]: unit for unit in units if unit["Transient"] == "no" and not OTHERS.fullmatch(unit["Id"])}


def has_restarted(site: Site, host: str, before: dict[str, str]) -> bool:
    def read() -> str:
        return read_units(site, host).get(before["Id"], before)["InvocationID"]

    return wait_for(read, before["InvocationID"].__ne__, RESTARTED_S, 1) != before["InvocationID"]


def list_units(site: Site, host: str) -> list[str]:
    return sorted(read_units(site, host))


def assert_retired(host: Host, *units: str) -> None:
    """Require that these units of a removed host are stopped and disabled, and that none of ours is enabled."""
    assert host.run("systemctl list-unit-files --state=enabled --no-legend 'nebula-*'").stdout == ""
    for unit in units:
        assert host.run("systemctl is-active %s", unit).stdout.strip() != "active", unit
        assert host.run("systemctl is-enabled %s", unit).stdout.strip() != "enabled", unit
