"""Make OpenNebula's record of a running VM wrong, and let its owner resume it once it is listed as off."""

from __future__ import annotations

import contextlib
import dataclasses
import re
import time
import xml.etree.ElementTree as ET
from collections import Counter
from collections.abc import Callable

from tests.support.client.rpc import call
from tests.support.everyday.tenant import DONE, RECOVER_DELETE, UNDEPLOYED
from tests.support.guests import client, qemu
from tests.support.guests.cloud import CALL_S, POWEROFF, RUNNING, Guest, Site
from tests.support.random_faults import nemesis, writers
from tests.support.random_faults.checkers import check_single_writers
from tests.support.random_faults.history import Sighting
from tests.support.random_faults.observe import ERRORS
from tests.support.status import read_status
from tests.support.zone.api import wait_for

VIRSH = "virsh --connect qemu:///system"
MIGRATE, RECOVER_SUCCESS = (3, 4), 1
# Seconds for which a record may be wrong before status says so, and before the operator follows its remedy.
NOTICED_S, CORRECTED_S = 30, 150
# Seconds for which the true record must last, and for the whole attempt.
STABLE_S, LIMIT_S = 10, 360
# Seconds for which libvirt is stopped.
STOPPED_S = 30
COMMAND = re.compile(r"(?:sudo -u oneadmin )?(?:onevm|nebula-vm-failover) [a-z-]+(?: --?[a-z-]+| \S*\d)+")


@dataclasses.dataclass
class Attempt:
    """A VM that runs on its `source`. `owner` is the cloud with the credentials of the VM's owner."""

    site: Site
    owner: Site
    guest: Guest
    target: str

    @property
    def source(self) -> str:
        return self.guest.node

    @property
    def domain(self) -> str:
        return f"one-{self.guest.number}"

    def read(self) -> Guest:
        return Guest.read(self.site.read("vm", self.guest.number))

    def list_nodes(self) -> list[str]:
        return [process.node for process in qemu.processes(self.site, self.guest)]

    def is_misplaced(self) -> bool:
        """Return whether the VM runs, but is recorded as off or on another node."""
        record, nodes = self.read(), self.list_nodes()
        return bool(nodes) and record.state != MIGRATE and (record.state[0] != RUNNING[0] or record.node not in nodes)


def undeploy_without_libvirt(attempt: Attempt) -> None:
    site, number = attempt.site, attempt.guest.number
    # The scheduler could otherwise choose the same node again.
    site.call("one.vm.update", number, f'SCHED_REQUIREMENTS="NAME != \\"{attempt.source}\\""', 1)
    with nemesis.stopped_libvirt(site.lab.host(attempt.source)):
        attempt.owner.call("one.vm.action", "undeploy-hard", number)
        time.sleep(STOPPED_S)
    error = site.read("vm", number).findtext("USER_TEMPLATE/ERROR", "")
    assert f"libvirt on {attempt.source} does not respond" in error


def kill_leader_after_it_records_a_migration(attempt: Attempt) -> None:
    site, guest, leader = attempt.site, attempt.guest, attempt.site.leader()
    arguments = (site.session, guest.number, site.hosts()[attempt.target][0], True, False, -1, 0)
    with nemesis.locked_hosts(leader):
        nemesis.kill_during(leader, lambda: call(site.api, "one.vm.migrate", arguments, CALL_S, site.ca), 3)
    site.wait_for_api()
    assert attempt.read().records > guest.records, "the migration was not recorded"


def declare_a_hanging_migration_successful(attempt: Attempt) -> None:
    site, number = attempt.site, attempt.guest.number
    site.shell(attempt.source, f"{VIRSH} migrate-setspeed {attempt.domain} 1")
    site.call("one.vm.migrate", number, site.hosts()[attempt.target][0], True, False, -1, 0)
    job = f"{VIRSH} domjobinfo {attempt.domain}"
    assert "Data processed" in wait_for(lambda: site.shell(attempt.source, job), lambda text: "Data proc" in text, 60)
    site.call("one.vm.recover", number, RECOVER_SUCCESS)
    site.shell(attempt.source, f"{VIRSH} domjobabort {attempt.domain}; {VIRSH} migrate-setspeed {attempt.domain} 10000")


def migrate_with_virsh(attempt: Attempt) -> None:
    command = f"{VIRSH} migrate --live {attempt.domain} qemu+ssh://{attempt.target}/system"
    attempt.site.shell(attempt.source, f"cd /; runuser --user=oneadmin -- {command} </dev/null", 120)


def count_allocations(site: Site) -> Counter[str]:
    """Return the memory in KiB that OpenNebula has allocated on each node."""
    pool = ET.fromstring(site.call("one.hostpool.info"))
    return Counter({one.findtext("NAME", ""): int(one.findtext("HOST_SHARE/MEM_USAGE", "")) for one in pool})


def list_holders(attempt: Attempt) -> list[str]:
    """Return the nodes on which OpenNebula has allocated the VM."""
    pool, number = ET.fromstring(attempt.site.call("one.hostpool.info")), str(attempt.guest.number)
    return [one.findtext("NAME", "") for one in pool if number in (vm.text for vm in one.iterfind("VMS/ID"))]


def ask_status(attempt: Attempt) -> tuple[list[str], list[str]]:
    """Return what status says untruly about a misplaced VM, and the commands of its remedy."""
    status, number = read_status(attempt.site.lab, attempt.source), attempt.guest.number
    states = [vm["state"] for vm in (status["protection"] or {}).get("vms", ()) if vm["id"] == number]
    claims = ["healthy"] * status["healthy"] + ["protected"] * ("protected" in states)
    steps = [one["next_step"] for one in status["problems"] if f"({number})" in one["sentence"]]
    return claims, [command for step in steps[:1] for command in COMMAND.findall(step)]


def follow(attempt: Attempt, sightings: list[Sighting], paused: bool) -> list[str]:
    """Act as the owner and the operator until the record is true. Return the violations."""
    site, found = attempt.site, set[str]()
    began = right_at = unsettled_at = asked_at = time.monotonic()
    resumed = remedied = False
    while not list(check_single_writers(sightings)):
        time.sleep(1)
        now, record, nodes = time.monotonic(), attempt.read(), attempt.list_nodes()
        if record.state != RUNNING or nodes != [record.node]:
            unsettled_at = now
        elif now > unsettled_at + STABLE_S:
            break
        if now > began + LIMIT_S:
            found.add(f"after {LIMIT_S} s the VM runs on {nodes}, and is recorded as {record}")
            break
        if not attempt.is_misplaced():
            right_at = now
        if record.state in (POWEROFF, UNDEPLOYED) and not resumed:
            resumed, owner = True, attempt.owner
            answer = call(owner.api, "one.vm.action", (owner.session, "resume", record.number), CALL_S, owner.ca)
            print(f"{now - began:.0f} s: the owner resumes the VM: {answer.outcome} {answer.reason}", flush=True)
        elif now > right_at + NOTICED_S and now > asked_at + 10:
            asked_at, (claims, commands) = now, ask_status(attempt)
            if attempt.is_misplaced():
                found.update(f"status said {claim} while the record was wrong" for claim in claims)
                is_due = now > right_at + CORRECTED_S or (paused and resumed and record.state == POWEROFF)
                if is_due and commands and not remedied:
                    remedied = True
                    print(f"{now - began:.0f} s: the operator runs {commands}", flush=True)
                    site.shell(site.leader().name, "\n".join(commands), 180)
    print(f"{time.monotonic() - began:.0f} s: the VM runs on {attempt.list_nodes()}", flush=True)
    return sorted(found)


def remove(attempt: Attempt) -> None:
    """Delete the VM with all its QEMUs and allocations, whatever its record says."""
    site, number = attempt.site, attempt.guest.number

    def request(method: str, *arguments: object, until: tuple[int, int]) -> None:
        with contextlib.suppress(*ERRORS):
            site.call(method, *arguments)
            wait_for(lambda: attempt.read().state, until.__eq__, 60, 1)

    def destroy() -> None:
        for node in attempt.list_nodes():
            site.shell(node, f"{VIRSH} destroy {attempt.domain} || ! {VIRSH} domstate {attempt.domain}")

    if attempt.list_nodes() != [attempt.read().node] or list_holders(attempt) != attempt.list_nodes():
        request("one.vm.action", "poweroff-hard", number, until=POWEROFF)
        destroy()
        # A migration releases the recorded node, and a termination then releases the last.
        for node in list_holders(attempt):
            request("one.vm.migrate", number, site.hosts()[node][0], False, False, -1, 0, until=POWEROFF)
    request("one.vm.action", "terminate-hard", number, until=DONE)
    if attempt.read().state != DONE:
        request("one.vm.recover", number, RECOVER_DELETE, until=DONE)
    destroy()


def check(attempt: Attempt, provoke: Callable[[Attempt], None], paused: bool = False) -> list[str]:
    """Return the violations of an attempt. With `paused`, HA is paused, so only status's remedy corrects the record."""
    site, sightings = attempt.site, list[Sighting]()
    (process,) = qemu.processes(site, attempt.guest)
    assert writers.list_writable_disks(process.command), "the watcher would see no disk"
    memory = 1024 * int(site.read("vm", attempt.guest.number).findtext("TEMPLATE/MEMORY", ""))
    others = count_allocations(site) - Counter({attempt.source: memory})
    with client.Client(attempt.guest.address, 10, 1) as guest, writers.watching(site, sightings, 0.5):
        assert wait_for(lambda: guest.answers, bool, 120), "the guest does not write"
        provoke(attempt)
        found = follow(attempt, sightings, paused)
        if twice := list(check_single_writers(sightings)):
            return [*map(str, twice), *found]
        settled = time.monotonic()
        if not wait_for(lambda: guest.answers[-1].at > settled, bool, 120):
            return [*found, "the guest does not write any more"]
        found += guest.end()
    boots = len({answer.record.boot for answer in guest.answers})
    if boots > 1:
        found.append("the guest has restarted")
    node, allocated = attempt.read().node, count_allocations(site)
    if list_holders(attempt) != [node] or +allocated != others + Counter({node: memory}):
        found.append(f"the VM runs on {node}, but is allocated on {list_holders(attempt)}: {allocated}, from {others}")
    return [*map(str, check_single_writers(sightings)), *found]
