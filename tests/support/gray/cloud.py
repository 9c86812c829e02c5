"""The roles of a hyperconverged cloud's hosts, and its health as an operator sees it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from lab.hosts import machines
from lab.hosts.plan import Host
from plugins.module_utils._gray.published import RELIEF
from tests.support.guests.cloud import Site
from tests.support.status import read_status
from tests.support.zone.api import wait_for

# A part returns only after it has been good for a time, which grows with each fault.
HEALTHY_WITHIN_S = 900


def list_faults(status: Mapping[str, Any]) -> list[dict[str, Any]]:
    return [problem for problem in status["problems"] if problem["severity"] != "advice"]


def wait_until_healthy(site: Site, seconds: float = HEALTHY_WITHIN_S) -> None:
    status = wait_for(lambda: read_status(site.lab, site.lab.hosts[0].name), lambda found: found["healthy"], seconds, 2)
    assert status["healthy"], status["problems"]


def read_relief(site: Site) -> list[str]:
    """Return each agent's record of its measures, which also has those that have ended."""
    return [site.shell(host.name, f"test ! -e {RELIEF} || cat {RELIEF}") for host in site.lab.hosts]


def forget_relapses(site: Site) -> None:
    """Make trials independent.

    Each earlier fault would double the time that a part stays out of service, and the HA manager would not migrate a
    guest again within ten minutes.
    """
    if any(read_relief(site)):
        units = "nebula-vm-agent nebula-vm-failover"
        script = f"systemctl stop {units}; systemctl start {units}"
        machines.each(lambda host: site.shell(host.name, script, 120), site.lab.hosts)


def find_virtual_ip(site: Site) -> Host | None:
    script = f"ip -o address show to {urlsplit(site.api).hostname}"
    return next((host for host in site.lab.hosts if site.shell(host.name, script)), None)


def replace_leader(site: Site) -> Host:
    """Hand the leadership over, and return the new leader once the cloud is healthy."""
    site.replace_leader()
    wait_until_healthy(site)
    return site.leader()


def give_leader_the_virtual_ip(site: Site) -> Host:
    """Leave the leader as the only candidate for a moment. The others do not take the virtual IP back."""
    # `init` makes only two of the three hosts load balancers.
    balancers = [host for host in site.lab.hosts if site.machines[host.name].service("keepalived").is_running]
    leader = site.leader() if site.leader() in balancers else replace_leader(site)
    if find_virtual_ip(site) != leader:
        others = [host for host in balancers if host != leader]
        try:
            machines.each(lambda host: site.shell(host.name, "systemctl stop keepalived"), others)
            assert wait_for(lambda: find_virtual_ip(site), lambda holder: holder == leader, 30) == leader
        finally:
            machines.each(lambda host: site.shell(host.name, "systemctl start keepalived"), others)
        wait_until_healthy(site)
    return leader


def choose_hosts(site: Site, role: str) -> tuple[Host, Host, Host]:
    """Return a host with this role, then a follower, then the third host."""
    leader = give_leader_the_virtual_ip(site) if role == "leader" else site.leader()
    holder = find_virtual_ip(site)
    first, second = sorted((host for host in site.lab.hosts if host != leader), key=lambda host: host == holder)
    return (leader, first, second) if role == "leader" else (first, second, leader)
