"""Trials: a VM or its node fails, and the VM responds again with all its records."""

from __future__ import annotations

import dataclasses
import math
import time
from collections.abc import Callable

from lab.hosts import machines, network
from lab.hosts.cgroups import groups
from lab.hosts.plan import SHARE, Host
from tests.support.guests import qemu
from tests.support.guests.client import Client, pause
from tests.support.guests.cloud import Guest, Site
from tests.support.zone.api import wait_for

# Seconds within which the VM must respond again, and seconds of normal service before and after the fault.
BACK_WITHIN = 75.0
STEADY_S = 3.0
# By fault, the additional seconds allowed for the VM's return, because detecting or ending the fault takes longer.
SLOWER = {"hang": 25.0, "storage": 60.0, "disk": 30.0, "reboot": 60.0}
# A fault that is injected on a node ends after this time, unless fencing has ended it.
FAULT_S = 180
AGENT, AGENT_STATE = "nebula-vm-agent", "/var/lib/nebula-vm-agent"
# The timeout of one request. An emulated guest is slow while a node boots.
REQUEST_TIMEOUT_S = 2.0
# The fencing markers of a node that can no longer write: powered off by its BMC, or blocklisted in Ceph.
PROVEN = (["off"], ["shut-out"])


@dataclasses.dataclass
class Trial:
    fault: str
    # Seconds from the fault to the first response of the restarted VM.
    seconds: float
    wrong: list[str]
    records: int
    # Seconds from the fault to the start of the qemu process that responded.
    qemu_seconds: float

    def __str__(self) -> str:
        times = f"qemu runs after {self.qemu_seconds:.1f} s, responds after {self.seconds:.1f} s"
        return f"{self.fault}: {times}, {self.records} records acknowledged"


def off(host: Host) -> None:
    """Cut a host's link and power. It cannot close its connections, so the shared storage keeps its locks for
    a while.
    """
    network.switch(host, "down")
    machines.power_cut(host)


def _node(site: Site, guest: Guest) -> Host:
    return site.lab.host(guest.node)


def power(site: Site, guest: Guest) -> None:
    off(_node(site, guest))


def hang(site: Site, guest: Guest) -> None:
    """The node's processes freeze. Its kernel, which it shares with this host, still answers pings."""
    groups().freeze(_node(site, guest))


def link(site: Site, guest: Guest) -> None:
    """The node loses its link but keeps running."""
    network.switch(_node(site, guest), "down")


def freeze(site: Site, guest: Guest) -> None:
    """The node hangs together with its kernel."""
    link(site, guest)
    hang(site, guest)


def leader(site: Site, guest: Guest) -> None:
    """The node and the leader lose power at the same time."""
    leads = site.leader()
    power(site, guest)
    off(leads)


def recovery(site: Site, guest: Guest) -> None:
    """The leader dies after the node is fenced and before any VM has moved."""
    leads = site.leader()
    power(site, guest)
    # A node with a BMC stays marked only until its VMs have moved, which may take a second.
    assert wait_for(lambda: site.hosts()[guest.node][2].split()[:1], PROVEN.__contains__, 60, every=0.1) in PROVEN
    off(leads)


def storage(site: Site, guest: Guest) -> None:
    """The node alone loses its path to the storage servers."""
    servers = ", ".join(str(server.address) for server in site.lab.of(SHARE))
    drop = f"chain out {{ type filter hook output priority -10; ip daddr {{ {servers} }} drop; }}"
    undo = f"systemd-run --collect --on-active={FAULT_S} nft delete table ip lab_fault"
    site.shell(guest.node, f"{undo}; nft 'table ip lab_fault {{ {drop}; }}'")


def disk(site: Site, guest: Guest) -> None:
    """The file system of the agent's state turns read-only, as ext4 does after an I/O error.

    A container's root cannot be remounted, so the state is first moved to a tmpfs.
    """
    script = f"""
        systemctl stop {AGENT}
        cp -a {AGENT_STATE} /run/lab-fault
        mount -t tmpfs lab-fault {AGENT_STATE}
        cp -a /run/lab-fault/. {AGENT_STATE}
        touch /run/lab-fault
        systemctl start {AGENT}
        systemd-run --collect --on-active={FAULT_S} mount -o remount,rw {AGENT_STATE}
        timeout 20 sh -c 'until find {AGENT_STATE} -newer /run/lab-fault | grep -q .; do sleep 0.2; done'
        timeout 20 sh -c 'until mount -o remount,ro {AGENT_STATE}; do sleep 0.2; done'
    """
    site.shell(guest.node, script)


def reboot(site: Site, guest: Guest) -> None:
    """Reboot the node as an operator would without `maintain`, after a delay that lets the ssh session end."""
    site.shell(guest.node, "systemd-run --on-active=1 --timer-property=AccuracySec=100ms systemctl reboot")


def crash(site: Site, guest: Guest) -> None:
    """The VM's qemu is killed, as by the OOM killer."""
    qemu.kill(site, guest, "KILL")


def sigterm(site: Site, guest: Guest) -> None:
    """The VM's qemu is terminated, which libvirt logs much like a shutdown of the guest."""
    qemu.kill(site, guest, "TERM")


Fault = Callable[[Site, Guest], None]
# The faults that make a node unreachable, and so need no BMC if the disks are in Ceph.
FAULTS: dict[str, Fault] = {"power": power, "freeze": freeze, "link": link, "leader": leader, "recovery": recovery}
# The faults of a node that still answers pings.
PARTIAL: dict[str, Fault] = {"hang": hang, "storage": storage, "disk": disk}
CRASHES: dict[str, Fault] = {"crash": crash, "sigterm": sigterm}


def limit(fault: str) -> float:
    """Return the seconds in which a VM has to respond again."""
    return BACK_WITHIN + SLOWER.get(fault, 0.0)


def heal(site: Site) -> None:
    """Power on, thaw and reconnect all hosts, and wait until the cloud has recovered."""

    def restore(host: Host) -> None:
        if not groups().running(host):
            machines.power_on(site.lab, host)
        elif network.has_link(host.link):  # a host has none for a moment while it boots
            if groups().frozen(host):
                groups().freeze(host, thaw=True)
            network.switch(host, "up")

    machines.each(restore, site.lab.hosts)
    site.wait_until_healthy()


def served(client: Client) -> Client:
    """Return the client after it has received new responses for a while."""
    before = len(client.answers)
    assert wait_for(lambda: client.answers[before:], bool, 60), f"{client.address} does not respond"
    time.sleep(STEADY_S)
    return client


def try_one(site: Site, guest: Guest, fault: str) -> Trial:
    """Inject a fault while a client sends requests to a VM."""
    with Client(guest.address, REQUEST_TIMEOUT_S) as client:
        boot, injected_at = served(client).answers[-1].record.boot, time.monotonic()
        {**FAULTS, **PARTIAL, **CRASHES, "reboot": reboot}[fault](site, guest)

        def back() -> float:
            return next((answer.at - injected_at for answer in client.answers if answer.record.boot != boot), 0.0)

        seconds = wait_for(back, bool, limit(fault) + BACK_WITHIN) or math.inf
        started = min(
            (one.started for one in qemu.processes(site, guest) if one.started > injected_at), default=math.inf
        )
        heal(site)
        time.sleep(STEADY_S)
        return Trial(fault, seconds, client.end(), len(client.answers), started - injected_at)


@dataclasses.dataclass
class Move:
    pause: float
    wrong: list[str]
    restarted: bool


def watched(guest: Guest, during: Callable[[], object]) -> Move:
    """Run an action while a client sends requests to the VM."""
    with Client(guest.address) as client:
        served(client)
        during()
        # After an outage, the disk is unreadable until the node's storage client has reconnected.
        found = served(client).end()
    return Move(pause(client.answers), found, len({answer.record.boot for answer in client.answers}) != 1)
