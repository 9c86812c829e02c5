"""Pure checks of a run. Each yields all its violations."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from tests.support.guests.client import Record, wrong
from tests.support.random_faults.history import History, Sighting, Snapshot
from tests.support.zone.database import differing

RUNNING, GONE = "RUNNING", "gone"
DHCP = "nebula-dhcp@"


class Finding(NamedTuple):
    check: str
    text: str
    # The unit or the ID of the VM whose logs explain it.
    subject: str | int = ""

    def __str__(self) -> str:
        return f"{self.check}: {self.text}"


def check_units(before: Snapshot, after: Snapshot) -> Iterator[Finding]:
    """Each unit runs on as many hosts as before the faults. Hosts are counted because the leader's services move.

    A unit that ran only beside VMs, as the DHCP server does, may follow them instead.
    """
    had_vms, has_vms = ({name for name, host in one.hosts.items() if host.domains} for one in (before, after))
    for unit in sorted({unit for host in before.hosts.values() for unit in host.units}):
        had = {name for name, host in before.hosts.items() if unit in host.units}
        has = {name for name, host in after.hosts.items() if unit in (*host.units, *host.on_demand)}
        follows_vms = (had == had_vms != set(before.hosts) or unit.startswith(DHCP)) and has and has >= has_vms
        if len(has) < len(had) and not follows_vms:
            yield Finding("units", f"{unit} is down on {', '.join(sorted(had - has))}", unit)


def check_libvirt(cloud: Snapshot) -> Iterator[Finding]:
    nodes = {vm.id: vm.node for vm in cloud.vms if vm.state == RUNNING}
    for name, host in cloud.hosts.items():
        for vm in sorted({*host.domains, *nodes}):
            expected, found = "running" if nodes.get(vm) == name else "absent", host.domains.get(vm, "absent")
            if found != expected:
                yield Finding("libvirt", f"VM {vm} is {found} on {name}, but {expected} according to OpenNebula", vm)


def check_ceph(before: Snapshot, after: Snapshot) -> Iterator[Finding]:
    """Running VMs have their disk and snapshots, and terminated ones have left nothing."""
    known, earlier = ({vm.id for vm in one.vms} for one in (after, before))
    for volume in after.volumes:
        disk = re.fullmatch(r"one-\d+-(\d+)-\d+", volume)
        if disk and int(disk[1]) not in known and (volume not in before.volumes or int(disk[1]) in earlier):
            yield Finding("ceph", f"{volume} belongs to no VM", int(disk[1]))
    for vm in (vm for vm in after.vms if vm.state == RUNNING):
        own = [volume for volume in after.volumes if re.match(rf"one-\d+-{vm.id}-0", volume)]
        listed, stored = sum("snapshot" in one for one in vm.saved), sum("@nebula_vm_" in one for one in own)
        if not own:
            yield Finding("ceph", f"VM {vm.id} has no disk", vm.id)
        elif stored < listed:
            yield Finding("ceph", f"VM {vm.id} lists {listed} snapshots, but has {stored}", vm.id)


def check_filters(before: Snapshot, after: Snapshot) -> Iterator[Finding]:
    """Each running VM's traffic reaches its chains, which end in a drop and still have the rules that they had."""
    earlier = {vm.id: before.hosts[vm.node] for vm in before.vms if vm.state == RUNNING}
    for vm in (vm for vm in after.vms if vm.state == RUNNING):
        nic, host = f"one-{vm.id}-0", after.hosts[vm.node]
        old, chains = earlier.get(vm.id, host), (f"{nic}-i", f"{nic}-o")
        groups = ["-j opennebula", *(f"-j {one}" for one in chains), *(f"-A {one} -j DROP" for one in chains)]
        for family, needed, had, has in (
            ("IPv4", [f"jump {nic}", *groups], old.rules, host.rules),
            ("IPv6", groups, old.ipv6_rules, host.ipv6_rules),
        ):
            for rule in dict.fromkeys([*needed, *re.findall(rf"(?m)^-A {nic}-[io] .*", had)]):
                if rule not in has:
                    yield Finding("filters", f"{vm.node} lacks the {family} rule `{rule}` for VM {vm.id}", vm.id)


def check_owners(history: History, cloud: Snapshot) -> Iterator[Finding]:
    """Each VM is as its owner last asked. A request that was not acknowledged may or may not have had its effect.

    By "Interrupted operations" in docs/vm-ha.md, a leader that fails as it accepts a termination may leave the VM off.
    """
    vms, allowed = {vm.name: vm for vm in cloud.vms}, dict[str, set[str]]()
    for vm in cloud.vms:
        if vms[vm.name] is not vm:
            yield Finding("owners", f"VM {vm.name} was created twice", vm.id)
    for one in history.operations:
        if wanted := {"create": RUNNING, "terminate": GONE}.get(one.kind):
            binding = one.outcome == "acknowledged" and not one.doubtful
            allowed[one.vm] = {wanted} if binding else {wanted, *allowed.get(one.vm, {GONE})}
            if one.doubtful and one.outcome != "failed":
                allowed[one.vm].add("POWEROFF")
    for name, states in allowed.items():
        if (state := vms[name].state if name in vms else GONE) not in states:
            subject = vms[name].id if name in vms else name
            yield Finding("owners", f"VM {name} is {state}, not {' or '.join(sorted(states))}", subject)
    for one in history.operations:
        subject = vms[one.vm].id if one.vm in vms else one.vm
        if one.calm and not one.succeeded:
            yield Finding("operations", f"{one.kind} of {one.vm} failed without a fault: {one.reason}", subject)
        if one.vm in vms and (lost := set(one.made) - vms[one.vm].saved):
            yield Finding("lost writes", f"VM {one.vm} has lost its {', '.join(sorted(lost))}", subject)


def check_convergence(history: History, before: Snapshot, after: Snapshot) -> list[Finding]:
    """Return the violations that may still end by themselves."""
    return [
        *(Finding("health", problem) for problem in after.problems),
        *check_units(before, after),
        *check_libvirt(after),
        *check_ceph(before, after),
        *check_filters(before, after),
        *check_owners(history, after),
    ]


def check_progress(history: History, since: float) -> Iterator[Finding]:
    """Every writer works again."""
    for tenant, writes in history.api_writes.items():
        if not any(write.sent > since and not write.error for write in writes):
            yield Finding("progress", f"the API acknowledges no write of {tenant}: {writes[-1:]}")
    for vm, answers in history.guest_writes.items():
        if not any(answer.at > since for answer in answers):
            yield Finding("progress", f"the guest of VM {vm} does not write", vm)


def check_api_writes(history: History, host: str, templates: Collection[str]) -> Iterator[Finding]:
    acknowledged = {write.mark for writes in history.api_writes.values() for write in writes if not write.error}
    if lost := sorted(acknowledged.difference(templates)):
        yield Finding("lost writes", f"the database of {host} lacks {len(lost)} templates, such as {lost[0]}")


def check_databases(readings: Sequence[Mapping[str, Mapping[str, str]]]) -> Iterator[Finding]:
    """Each table is equal on all front-ends in at least one reading, which has the digests by host and table.

    A write may arrive within a reading. The logs are left out, because each server purges its own.
    """
    for table in sorted(set.intersection(*(set(differing(one)) for one in readings)) - {"logdb"}):
        hosts: dict[str | None, list[str]] = {}
        for host, digests in readings[-1].items():
            hosts.setdefault(digests.get(table), []).append(host)
        yield Finding("databases", f"{table} differs: {' against '.join(map(', '.join, hosts.values()))}")


def check_guest_writes(history: History, vm: int, disk: Sequence[Record]) -> Iterator[Finding]:
    for text in wrong(history.guest_writes[vm], disk):
        yield Finding("ran twice" if "two instances" in text else "lost writes", f"VM {vm}: {text}", vm)


def check_single_writers(sightings: Iterable[Sighting]) -> Iterator[Finding]:
    twice = {
        one.disk: writers for one in sightings if len(writers := [copy for copy in one.copies if copy.can_write]) > 1
    }
    for disk, writers in twice.items():
        names = " and ".join(f"VM {one.vm} on {one.host} ({one.state})" for one in writers)
        yield Finding("ran twice", f"{names} could write to {disk}", writers[0].vm)


def check_no_restarts(history: History) -> Iterator[Finding]:
    for vm, answers in history.guest_writes.items():
        if len({answer.record.boot for answer in answers}) > 1:
            yield Finding("restarts", f"the guest of VM {vm} has restarted", vm)
