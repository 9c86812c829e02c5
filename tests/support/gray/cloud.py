"""The roles of a hyperconverged cloud's hosts, and its health as an operator sees it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from lab.hosts import machines
from lab.hosts.plan import Host
from tests.support.guests.cloud import Site
from tests.support.status import read_status
from tests.support.zone.api import wait_for

# A part returns only after it has been good for a time, which grows with each fault.
HEALTHY_WITHIN_S = 900


def list_faults(status: Mapping[str, Any]) -> list[dict[str, Any]]:
    return [problem for problem in status["problems"] if problem["severity"] != "advice"]


def wait_until_healthy(site: Site) -> None:
    status = wait_for(
        lambda: read_status(site.lab, site.lab.hosts[0].name), lambda found: found["healthy"], HEALTHY_WITHIN_S, 5
    )
    assert status["healthy"], status["problems"]


def forget_relapses(site: Site) -> None:
    """Make trials independent: each earlier fault would double the time that a part stays out of service."""
    restart = "systemctl stop nebula-vm-agent; systemctl start nebula-vm-agent"
    script = f"if [ -e /run/nebula-vm-agent/relief.json ]; then {restart}; fi"
    machines.each(lambda host: site.shell(host.name, script), site.lab.hosts)


def find_virtual_ip(site: Site) -> Host | None:
    script = f"ip -o address show to {urlsplit(site.api).hostname}"
    return next((host for host in site.lab.hosts if site.shell(host.name, script)), None)


def give_leader_the_virtual_ip(site: Site) -> Host:
    """Hand over the leadership until the holder of the virtual IP has it."""
    for _attempt in range(10):
        holder, leader = wait_for(lambda: find_virtual_ip(site), bool, 30), site.leader()
        if holder == leader:
            return leader
        if holder and site.machines[leader.name].service("keepalived").is_running:
            site.shell(holder.name, "systemctl stop keepalived")
            wait_for(lambda: find_virtual_ip(site), bool, 30)
            site.shell(holder.name, "systemctl start keepalived")
        else:
            site.shell(leader.name, "systemctl restart opennebula", 180)
        site.wait_for_api()
        wait_until_healthy(site)
    raise AssertionError("the leader did not get the virtual IP")


def choose_hosts(site: Site, role: str) -> tuple[Host, Host, Host]:
    """Return a host with this role, then a follower, then the third host."""
    leader = give_leader_the_virtual_ip(site) if role == "leader" else site.leader()
    holder = find_virtual_ip(site)
    first, second = sorted((host for host in site.lab.hosts if host != leader), key=lambda host: host == holder)
    return (leader, first, second) if role == "leader" else (first, second, leader)
