"""Tenants who write through the API and inside guests, and operate VMs."""

from __future__ import annotations

import contextlib
import random
import threading
import time
from collections.abc import Callable, Iterator, Sequence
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
from tests.support.zone.api import wait_for

OPERATIONS = ("create", "migrate", "snapshot", "backup", "terminate")
TERMINATING = ("SHUTDOWN", "EPILOG", "EPILOG_FAILURE")
# These VMs idle in their firmware, which costs no CPU time.
IDLE = "NAME=idle\nCPU=0.1\nMEMORY=96\nDISK=[IMAGE_ID={}]\nNIC=[NETWORK_ID={},MODEL=virtio]"
# A tenant's pause between operations, and how long it watches one during the faults and in a healthy cloud.
PAUSE_S, PATIENCE_S, CALM_PATIENCE_S = 10, 40, 180


def start_guests(site: Site) -> list[tenant.Vm]:
    """Start a guest for a new tenant of each group. This deletes the previous run's tenants with all that they own."""
    return [tenant.create_tenant(site, f"random-{group}", group).start("writer") for group in GROUPS]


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

    def operate(self, kind: str = "", calm: bool = False) -> None:
        """Request an operation once, and watch for its effect.

        The owner leaves a VM alone that does not run or that it has terminated, because a repetition would help.
        """
        kind, draw = kind or next(self.kinds), self.rng.getrandbits(32)
        ended = {one.vm for one in self.history.operations if (one.kind, one.outcome) == ("terminate", "acknowledged")}
        vms = [vm for vm in list_vms(self.api) if vm.state == RUNNING and vm.name not in ended]
        if kind == "create":
            vms = [Vm(-1, f"{self.name}-{len(self.history.operations)}", "", "")]
        elif kind == "terminate":
            vms = [vm for vm in vms if vm.id != self.guest.number]
        if not vms:
            return
        vm = vms[0 if calm else draw % len(vms)]
        target = random.Random(draw).choice(sorted(self.hosts.keys() - {vm.node}))
        user = self.site if kind == "migrate" else self.api  # only an administrator may migrate
        method, *arguments = {
            "create": ("one.template.instantiate", self.template, vm.name, False, "", False),
            "migrate": ("one.vm.migrate", vm.id, self.hosts[target], True, False, -1, 0),
            "snapshot": ("one.vm.snapshotcreate", vm.id, "random"),
            "backup": ("one.vm.backup", vm.id, self.datastore, False),
            "terminate": ("one.vm.action", "terminate-hard", vm.id),
        }[kind]
        term = read_term(self.site) if kind == "terminate" else ""
        operation = Operation(time.monotonic(), vm.name, kind, calm, doubtful=bool(term))
        self.history.operations.append(operation)
        answer = call(user.api, str(method), (user.session, *arguments), CALL_S, user.ca)
        operation.outcome, operation.reason = answer.outcome, answer.reason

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

        if answer.outcome == "acknowledged":
            operation.succeeded = wait_for(has_effect, bool, CALM_PATIENCE_S if calm else PATIENCE_S, 2)
            operation.doubtful = operation.doubtful and read_term(self.site) != term

    def try_every_operation(self) -> None:
        for kind in OPERATIONS:
            self.operate(kind, calm=True)
