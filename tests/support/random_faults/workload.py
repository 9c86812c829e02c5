"""Tenants who write through the API and inside guests, and operate VMs."""

from __future__ import annotations

import contextlib
import itertools
import random
import secrets
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from tests.support.client.rpc import call
from tests.support.everyday import tenant
from tests.support.everyday.backups import find_datastore
from tests.support.everyday.settings import GROUPS
from tests.support.gray.load import ApiWriter
from tests.support.guests.client import Client
from tests.support.guests.cloud import CALL_S, IMAGE, Site
from tests.support.pace import in_background
from tests.support.random_faults.checkers import RUNNING
from tests.support.random_faults.generator import deal
from tests.support.random_faults.history import History, Operation, Vm
from tests.support.random_faults.observe import ERRORS, list_vms, read_term
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for

OPERATIONS = ("create", "migrate", "snapshot", "backup", "terminate")
TERMINATING = ("SHUTDOWN", "EPILOG", "EPILOG_FAILURE")
OFF = ("POWEROFF", "UNDEPLOYED", "STOPPED")
# These VMs idle in their firmware, which costs no CPU time.
IDLE = "NAME=idle\nCPU=0.1\nMEMORY=96\nDISK=[IMAGE_ID={}]\nNIC=[NETWORK_ID={},MODEL=virtio]"
# A tenant's pause between operations, and how long it watches one during the faults and in a healthy cloud.
PAUSE_S, PATIENCE_S, CALM_PATIENCE_S = 10, 40, 180


def start_guests(site: Site) -> list[tenant.Vm]:
    """Start a guest for a new tenant of each group. This deletes the previous run's tenants with all that they own."""

    def start(group: str) -> tenant.Vm:
        return tenant.create_tenant(site, f"random-{group}-{secrets.token_hex(2)}", group).start("writer")

    earlier = [number for name, number in list_ids(site, "user").items() if name.startswith("random-")]
    with ThreadPoolExecutor(len(earlier) + len(GROUPS)) as pool:
        deleted, guests = pool.map(partial(tenant.delete_user, site), earlier), pool.map(start, GROUPS)
        list(deleted)
        return list(guests)


def repeating(actions: Sequence[Callable[[], object]], pause_s: float) -> contextlib.AbstractContextManager[None]:
    """Repeat each action in a thread of its own during the block. An action fails if the cloud does not respond."""

    def repeat(action: Callable[[], object], ends: threading.Event) -> None:
        while not ends.is_set():
            with contextlib.suppress(*ERRORS):
                action()
            ends.wait(pause_s)

    return in_background(*(partial(repeat, action) for action in actions))


class TemplateWriter(ApiWriter):
    """A tenant may create VM templates, but no documents."""

    method, options, interval_s = "one.template.allocate", (), 2.0


class Owner:
    """A tenant with a guest that writes throughout, and with VMs that come and go."""

    def __init__(self, site: Site, writer: tenant.Vm, history: History, seed: str) -> None:
        self.site, self.api, self.history = site, writer.owner.api, history
        self.name, self.writer, self.guest = writer.owner.name, writer, writer.guest
        idle = IDLE.format(writer.owner.find("image", IMAGE), writer.owner.find("vn", "lan"))
        self.template, self.datastore = self.api.call("one.template.allocate", idle), find_datastore(site)
        self.hosts = {name: number for name, (number, *_) in site.hosts().items()}
        self.rng, self.kinds = random.Random(seed), deal(random.Random(seed), OPERATIONS)
        self.numbers, self.resumed = itertools.count(), dict[str, Operation]()
        history.operations.append(
            Operation(time.monotonic(), self.guest.name, "create", True, "acknowledged", "", True)
        )

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        writer = TemplateWriter(self.api)
        with writer.running(), Client(self.guest.address, 10, 1) as client:
            self.history.api_writes[self.name] = writer.writes
            self.history.guest_writes[self.guest.number] = client.answers
            yield

    def choose(self, kind: str, draw: int, node: str = "") -> Vm | None:
        """The owner leaves a VM alone that does not run or that it has terminated, because a repetition would help."""
        if kind == "create":
            return Vm(-1, f"{self.name}-{next(self.numbers)}", "", "")
        ended = {one.vm for one in self.history.operations if (one.kind, one.outcome) == ("terminate", "acknowledged")}
        vms = [vm for vm in list_vms(self.api) if vm.state == RUNNING and vm.name not in ended]
        vms = [vm for vm in vms if node in ("", vm.node) and (kind, vm.id) != ("terminate", self.guest.number)]
        return vms[draw % len(vms)] if vms else None

    def build(self, kind: str, vm: Vm, target: str = "", calm: bool = False) -> Callable[[], Operation]:
        """Return a function that sends one request, and records it."""
        user = self.site if kind == "migrate" else self.api  # only an administrator may migrate
        method, *arguments = {
            "create": ("one.template.instantiate", self.template, vm.name, False, "", False),
            "migrate": ("one.vm.migrate", vm.id, self.hosts.get(target), True, False, -1, 0),
            "snapshot": ("one.vm.snapshotcreate", vm.id, "random"),
            "backup": ("one.vm.backup", vm.id, self.datastore, False),
            "terminate": ("one.vm.action", "terminate-hard", vm.id),
            "undeploy": ("one.vm.action", "undeploy-hard", vm.id),
            "resume": ("one.vm.action", "resume", vm.id),
        }[kind]

        def send() -> Operation:
            operation = Operation(time.monotonic(), vm.name, kind, calm, doubtful=kind == "terminate")
            self.history.operations.append(operation)
            answer = call(user.api, str(method), (user.session, *arguments), CALL_S, user.ca)
            operation.outcome, operation.reason = answer.outcome, answer.reason
            return operation

        return send

    def choose_target(self, vm: Vm, draw: int) -> str:
        return random.Random(draw).choice(sorted(self.hosts.keys() - {vm.node}))

    def prepare(self, kind: str, draw: int, node: str = "") -> Callable[[], Operation] | None:
        """Return a request that a fault is to hit, or None without a suitable VM. Nobody watches for its effect."""
        vm = self.choose(kind, draw, node)
        return self.build(kind, vm, self.choose_target(vm, draw)) if vm else None

    def operate(self, kind: str = "", calm: bool = False) -> None:
        """Request an operation once, and watch for its effect."""
        kind, draw = kind or next(self.kinds), self.rng.getrandbits(32)
        if (vm := self.choose(kind, 0 if calm else draw)) is None:
            return
        target, term = self.choose_target(vm, draw), read_term(self.site) if kind == "terminate" else ""
        operation = self.build(kind, vm, target, calm)()

        def has_effect() -> bool:
            now = next((one for one in list_vms(self.api) if one.name == vm.name), None)
            if now is None or now.state in TERMINATING:
                operation.doubtful = False
            if now is None or now.state != RUNNING:
                return now is None and kind == "terminate"
            operation.made = sorted(one for one in now.saved - vm.saved if one.startswith(kind))
            if kind == "migrate":  # oned shows the target while the VM still runs on its source
                guest = tenant.Vm(self.writer.owner, vm.id).guest
                return guest.came and guest.node == target
            return kind == "create" or bool(operation.made)

        if operation.outcome == "acknowledged":
            operation.succeeded = wait_for(has_effect, bool, CALM_PATIENCE_S if calm else PATIENCE_S, 2)
            operation.doubtful = operation.doubtful and read_term(self.site) != term

    def resume(self, everything: bool) -> None:
        """Resume the VMs that are listed as off: all, or those that the owner has asked to undeploy."""
        undeployed = {one.vm for one in self.history.operations if one.kind == "undeploy"}
        for vm in list_vms(self.api):
            if vm.state in OFF and (everything or vm.name in undeployed):
                self.resumed[vm.name] = self.build("resume", vm)()
            elif vm.state == RUNNING and (operation := self.resumed.pop(vm.name, None)):
                operation.succeeded = operation.outcome == "acknowledged"

    def try_every_operation(self) -> None:
        for kind in OPERATIONS:
            self.operate(kind, calm=True)
