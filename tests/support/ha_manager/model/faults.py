# SPDX-License-Identifier: Apache-2.0
"""What happens in a run: faults, and the commands of owners and operators."""

from __future__ import annotations

from contextlib import suppress
from random import Random
from typing import NamedTuple

from ansible_collections.nebula.ha.plugins.daemons.vm_failover import commands
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.shutdown import Shutdown
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError

from .cloud import LONG, MIGRATE, MIGRATIONS, OFF, RESIZE, RUNNING, STOPS, UNDEPLOYED, UP, USER
from .frontend import Frontend
from .world import SESSION

FOREVER = 10**6
SETUPS = [("bmc",), ("ceph",), ("watchdog",), ("bmc", "ceph"), ("bmc", "watchdog"), ("ceph", "shared hosts")]
SETUPS += [("bmc", "ceph", "shared hosts"), ("watchdog", "shared hosts")]
OPTIONS = {"group": 0.2, "mitigation": 0.15, "report": 0.03}
# These leave a host healthy.
GRAY = ("slow", "loss", "slow disk")
# "link" cuts a host off from all others, and "route" from the leader only.
HOST_FAULTS = ("power", "link", "route", "hang", "storage", "bmc", "libvirt", "agent", "sshd", *GRAY)
# The ways in which a VM and its record part.
SEPARATIONS = ("virsh", "unbegun", "recover", "undeploy")
FAULTS = (*HOST_FAULTS, *["power", "link", "leader", "leader", "lost responses", "crash"] * 2, "root disk", "reboot")
FAULTS += ("site", "nas", "full", "address", "key", "manager", "driver", "ssh", "agent crash", "broken", "io error")
FAULTS += ("firewall", "leftover", "tokens", "storage", "storage")
# The manager takes a minute or more to react to these.
SLOW = ("storage", "root disk", "broken", "libvirt", "loss", "slow disk")
COMMANDS = (*SEPARATIONS, *["guest shutdown", "poweroff", "resume", "migrate", "operation", "create"] * 2, "terminate")
COMMANDS += ("backup", "resize", "cold migration", "lock", "blind resume")
COMMANDS += ("pause", "timed pause", "disable", "is-off", "cloud shutdown")


class Event(NamedTuple):
    """The default host is the VM's. `writes` counts the moments before and after writes until the event happens."""

    time: int
    kind: str
    vm: int = 1
    seconds: int = FOREVER
    host: int | None = None
    writes: int = 0


def draw(seed):
    """Return a seed's setup and events. It uses few kinds, hosts and VMs, so that they coincide more often."""
    random = Random(seed)
    setup = SETUPS[seed % len(SETUPS)] + tuple(name for name, share in OPTIONS.items() if random.random() < share)
    if not {"ceph", "shared hosts"} <= set(setup):
        setup = tuple(name for name in setup if name != "mitigation")
    kinds = random.sample(FAULTS, random.randint(2, 5)) + random.sample(COMMANDS, random.randint(0, 4))
    kinds += ["loss", "slow disk"] * ("mitigation" in setup)
    vms, time, events = random.sample(range(7), random.randint(1, 3)), 8, []
    for _event in range(random.randint(3, 14)):
        time += random.choice((0, 0, 2, 2, 4, 8, 16))
        vm, seconds = random.choice(vms), random.choice((4, 12, 12, 40, 40, 120, 400))
        writes = random.choice((0, 0, random.randint(1, 12)))
        events.append(
            Event(time, random.choice(kinds), vm, seconds, random.choice((None, random.randrange(4))), writes)
        )
    is_slow = any(event.kind in SLOW and event.seconds > 100 for event in events)
    time += random.choice((2, 20, 100, 130, 240) if is_slow else (2, 2, 2, 20, 20, 60))
    return setup, [*events, Event(time, random.choice(("end", "death")), random.choice(vms))]


def operate(world, command):
    """Run a command on a front-end in the background. The operator gives up when it fails."""

    def run():
        config = world.configure(process.host)
        with suppress(CallError):
            command(config, process.client(config.endpoint, SESSION, 10))

    process = Frontend(world, world.leader)
    process.start(run)


def inject(world, event):
    cloud, kind, end = world.cloud, event.kind, world.cloud.now + event.seconds
    vm = cloud.vms[event.vm % len(cloud.vms)]
    host = cloud.host(vm) if event.host is None else cloud.hosts[event.host % len(cloud.hosts)]
    cloud.note(f"{kind.upper()} ({host.name}, vm{vm.id}, {event.seconds} s)")
    if kind in HOST_FAULTS:
        host.faults[kind] = end
        host.was_gray |= kind in ("loss", "slow disk", "link", "route", "hang", "power")
        host.cut_from = world.leader if kind == "route" and host is not world.leader else host.cut_from
        if kind == "power":
            host.power_off()
    elif kind in ("site", "nas"):
        _fail_site(world, kind, end)
    elif kind in ("lost responses", "full"):
        world.faults[kind] = end
        for one in cloud.vms if kind == "full" and cloud.has_ceph else ():
            one.broken = end
    else:
        _affect_host(cloud, kind, host)
        _affect_qemu(cloud, kind, vm, end)
        if world.leader:
            _affect_zone(world, kind, host, event.seconds)
        if world.leader and vm.locked_by is None:
            before = len(cloud.log)
            _command_vm(cloud, kind, vm, host)
            vm.changed_unseen |= len(cloud.log) > before


def _fail_site(world, kind, end):
    for host in world.hosts:
        # An NFS client that has backed off reconnects late, by at most the length of the outage.
        late = world.random.choice((0, 20, 60))
        host.faults["nas"] = end + (late if kind == "site" else min(late, end - world.cloud.now))
        if kind == "site":
            host.faults["power"] = end + world.random.choice((0, 0, 40))
            host.power_off()


def _affect_host(cloud, kind, host):
    if kind == "root disk" and host.up:
        host.disk_failed = host.disk_failed or cloud.now
    elif kind == "reboot" and host.reachable:
        host.reboots_at = cloud.now + cloud.random.choice((4, 12, 40))
    elif kind == "address" and not host.blocklisted and not host.mark:
        # The host's route to Ceph has changed to an address that no front-end knows.
        host.client = f"203.0.113.{host.id}:0/{host.boots + 1}"
        for vm in host.domains:
            cloud.vms[vm].locker = host, host.client
    elif kind == "key":
        host.key += b"x"
    elif kind == "agent crash" and host.agent:
        host.agent.killed = True
        host.device.abandon()
    elif kind == "firewall":
        host.rules.clear()


def _affect_qemu(cloud, kind, vm, end):
    writer = next((host for host in cloud.writers(vm) if "hang" not in host.faults and not host.held), None)
    if kind == "broken":
        vm.broken = end
    elif kind == "crash" and writer:
        writer.end(vm.id, "failed")
    elif kind == "io error" and writer:
        writer.paused.add(vm.id)
    elif kind == "guest shutdown" and writer and not writer.reboots_at:
        writer.end(vm.id, "stopped")
        vm.stopped, vm.stopped_on, vm.changed_unseen = True, writer, True
        # Until oned has seen a start succeed, nothing tells the guest's shutdown from an earlier one.
        stopping = vm.state in STOPS and vm.last.user == USER
        vm.may_start |= vm.state not in (*UP, MIGRATE, *LONG) and not stopping


def _affect_zone(world, kind, host, seconds):
    cloud, leader = world.cloud, world.leader
    if kind in ("leader", "manager"):
        if kind == "manager" or world.random.random() < 0.7:
            leader.faults["manager"] = cloud.now + 5
            leader.manager.killed = True
        if kind == "leader":
            world.kill_oned(leader, world.random.choice((4, 12)))
    elif kind == "driver":
        cloud.kill_drivers()
    elif kind == "ssh":
        cloud.cut_connections()
    elif kind == "tokens":
        world.api.sessions = {SESSION: FOREVER}
    elif kind in ("pause", "timed pause") and not cloud.pause:
        cloud.set_pause("operator 1" if kind == "pause" else f"timed {cloud.now + seconds}")
    elif kind == "disable" and not host.status:
        host.status = 1
    elif kind == "is-off" and host.faults.get("power", 0) > cloud.now + 30 and not cloud.reports:
        operate(world, lambda config, oned: commands.is_off(config, oned, host.name))
    elif kind == "cloud shutdown" and not cloud.reports and not cloud.stops_all:
        cloud.stops_all = True
        operate(world, lambda config, oned: _shut_down(world, config, oned))


def _shut_down(world, config, oned):
    Shutdown(config, oned, 20).run()
    world.cloud.note("the operator powers the hosts off")
    if world.is_faulty:
        _fail_site(world, "site", world.cloud.now + 4)


def _command_vm(cloud, kind, vm, target):
    writers = cloud.writers(vm)
    target = cloud.hosts[(target.id + (target is cloud.host(vm))) % len(cloud.hosts)]
    if kind == "poweroff" and cloud.poweroff(vm, USER, cloud.random.random() < 0.5):
        vm.want(stopped=True)
    elif kind == "create" and len(cloud.vms) < 9:
        cloud.create()
    elif kind == "terminate" and vm.state in UP:
        cloud.terminate(vm)
        vm.want(stopped=True)
    elif kind == "resume" and vm.state == OFF and not writers:
        vm.want(stopped=False)
        cloud.resume(vm, USER)
    elif kind == "blind resume" and vm.astray and vm.state in (OFF, UNDEPLOYED):
        cloud.resume(vm, USER)
    elif kind == "lock" and vm.state == RUNNING:
        vm.locked_by = vm.lock_owner = USER
    elif kind == "leftover" and vm.state == RUNNING:
        target.leftovers.add(vm.id)
    elif kind in SEPARATIONS and vm.state == RUNNING and writers == [cloud.host(vm)]:
        if cloud.free(target) > 0 and all(
            one.reachable and not one.faults and not one.mark for one in (target, *writers)
        ):
            cloud.separate(vm, target, kind)
            vm.changed_unseen = True
    elif kind in ("backup", "operation", "resize") and vm.state in (OFF, RUNNING):
        # The edit overwrites the record that says why the VM is off, unless the manager has had time to note that.
        vm.may_stay_off |= vm.state == OFF and not vm.template.get("NEBULA_HA_DESIRED")
        state = RESIZE if kind == "resize" else cloud.random.choice([one for one in LONG if LONG[one] == vm.state])
        cloud.back_up(vm) if kind == "backup" else cloud.begin_operation(vm, state)
    elif kind in ("migrate", "cold migration") and vm.state == RUNNING and not target.error:
        cloud.migrate(vm, target, USER, live=kind == "migrate")
        # An owner who migrates a VM expects it to run, whatever happened before.
        vm.may_start |= vm.state in MIGRATIONS
