# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out an import. All that it creates is marked with its key, so it can be continued or removed at any point."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import replace
from functools import cached_property, partial
from typing import TypeVar
from xml.etree.ElementTree import Element

from ...module_utils._api.client import MERGE, CallError
from ...module_utils._api.model import serialize_template, template_text
from ...module_utils._opennebula.import_mark import MARK
from ..lib.cloud import uefi
from ..lib.cloud.config import ZoneConfig
from ..lib.cloud.model import DISABLED, DONE, HOLD, LOCKED, USED_PERSISTENT, Image, Vm, number
from ..lib.cloud.system import MIB, QUICK_S, CloudError, UnresponsiveError, summarize
from ..lib.cloud.transfer import Progress, format_size
from ..lib.cloud.writer import ATTEMPTS, PAUSE_S, set_stage
from ..lib.cloud.zone import Zone, wait_for
from . import disks, hardware, plan, unpack
from .disks import Batch, DiskCopy, TakenOverError
from .files import File
from .model import CancelledError, InputError, Request
from .source import Source

# The stages of the VM. From STARTING on, the guest may have written to its disks, so nothing is removed any more.
CREATING, STARTING, COMPLETE = "creating", "starting", "complete"
# Ceph refuses to delete an image for 30 s after its writer was killed.
REMOVAL_ATTEMPTS = 10

Result = TypeVar("Result")


class VmImport:
    """The import of one state of a source under one name."""

    def __init__(self, config: ZoneConfig, request: Request, source: Source, report: Callable[[str], None]) -> None:
        self._config = config
        self._request = request
        self._source = source
        self._report = report
        self.guest = plan.adapt(source.guest, request, bool(source.variables))
        self._fingerprint = source.fingerprint()
        # The first half identifies what an interrupted import of another state of the source has left.
        self._family = hashlib.sha256(self.guest.name.encode()).hexdigest()[:16]
        self._key = self._family + self._fingerprint[:16]
        self._copy = DiskCopy(config, self._key, lambda progress: report(f"Copying the disks: {progress}"))
        self._zone = Zone.of_leader(config)
        self._release = str(self._zone.call("one.system.version"))
        users = self._zone.read("one.userpool.info").findall("USER")
        user = plan.find_named(users, request.owner or "0", "import_vm_owner")
        groups = [one for one in self._zone.read("one.grouppool.info").findall("GROUP") if _is_member(user, one)]
        group = plan.find_named(groups, request.group or user.findtext("GID", ""), "import_vm_group")
        self._owner = number(user, "ID"), number(group, "ID")

    def preview(self) -> Iterator[str]:
        """Tell what the import would do."""
        if (vm := self._find_vm()) is not None:
            done = _read_stage(vm) == COMPLETE
            yield self._describe_done(vm) if done else f"The import of VM {Vm.parse(vm)} would be completed."
            return
        planned = self._check_nodes(self._plan())
        disks.require_space(lambda: planned.datastore, self._count_remaining(self._find_images()))
        if packed := [file for volume in self._source.volumes if volume.packed for file in volume.files]:
            unpack.require_space(self._request.scratch_dir, sum(file.size for file in packed))
        yield f"VM {self.guest.name} would be imported."
        yield from self._describe(planned)

    def execute(self) -> Iterator[str]:
        """Import the VM. If that fails before its start, remove what was created."""
        unpack.remove_abandoned(self._request.scratch_dir)
        vm, lines = self._find_vm(), list[str]()
        if vm is not None and _read_stage(vm) == COMPLETE:
            yield self._describe_done(vm)
            return
        try:
            with ExitStack() as cleanup:
                if vm is None:
                    self._remove(lambda key: key.startswith(self._family) and key != self._key)
                    planned = self._check_nodes(self._plan())
                    self._source.verify(self._track("Verifying"))
                    self._source = self._source.unpack(self._request, cleanup, self._track("Unpacking"))
                    lines += self._describe(planned)
                record = self._retry(self._create)
        except TakenOverError:
            raise
        except (CloudError, CallError, CancelledError, OSError) as error:
            raise CloudError(self._roll_back(str(error))) from None
        self._retry(partial(self._start, number(record, "ID")))
        yield f"VM {Vm.parse(record)} was imported."
        yield from lines
        if self._request.start:
            self._await_start(number(record, "ID"))
        else:
            yield f"It is on hold. To start it: onevm release {number(record, 'ID')}"

    @cached_property
    def _batches(self) -> list[list[Batch]]:
        self._report("Looking for the data in the disks")
        return [disks.list_batches(volume) for volume in self._source.volumes]

    def _describe_done(self, vm: Element) -> str:
        return f"Nothing to do: {self._request.source} has been imported as VM {Vm.parse(vm)}."

    def _describe(self, planned: plan.Plan) -> Iterator[str]:
        yield from planned.describe()
        for index, (disk, volume) in enumerate(zip(self.guest.disks, self._source.volumes, strict=False)):
            data = format_size(disks.count_bytes(self._batches[index]))
            image = f"{plan.name_image(self.guest, index)} in the datastore {planned.datastore.findtext('NAME')}"
            size = f"{format_size(volume.size)} with {data} of data"
            if volume.packed:
                size = f"an amount of data that is known once it is unpacked in {self._request.scratch_dir}"
            yield f"{disk.label}: {disk.bus}, {size}, as {image}"
        yield from planned.guest.notes
        yield from hardware.list_unsupported(self.guest, self._release)

    def _track(self, activity: str) -> Callable[[File, int], None]:
        began = time.monotonic()
        return lambda file, done: self._report(
            f"{activity} {file.name}: {Progress(done, file.size, time.monotonic() - began)}"
        )

    def _retry(self, step: Callable[[], Result], attempts: int = ATTEMPTS) -> Result:
        """Repeat a step across changes of leader and failures of the host that writes, while it makes progress."""
        failures = 0
        while True:
            before = self._copy.done
            try:
                return step()
            except (CloudError, CallError) as error:
                failures = failures + 1 if self._copy.done == before else 1
                refused = isinstance(error, CallError) and error.refused
                if (
                    refused
                    or isinstance(error, (InputError, TakenOverError, UnresponsiveError))
                    or failures >= attempts
                ):
                    raise
                time.sleep(PAUSE_S)
                self._zone = Zone.of_leader(self._config, QUICK_S)

    def _read_key(self, item: Element) -> str:
        """Return the key of an unfinished VM or image. Users can mark their own objects in any way."""
        text = item.findtext(f"{'USER_' if item.tag == 'VM' else ''}TEMPLATE/{MARK}", "")
        trusted = number(item, "UID") in (0, self._owner[0]) or text.endswith(COMPLETE)
        return text.partition(" ")[0] if trusted else ""

    def _find_vm(self) -> Element | None:
        return next((vm for vm in self._zone.vm_records() if self._read_key(vm) == self._key), None)

    def _find_images(self) -> dict[str, Image]:
        own = (Image.parse(item) for item in self._zone.pool("image") if self._read_key(item) == self._key)
        return {image.name: image for image in own}

    def _plan(self) -> plan.Plan:
        zone = self._zone

        def is_foreign(item: Element) -> bool:
            used = number(item, "STATE") == USED_PERSISTENT
            return used or not self._read_key(item).startswith(self._family)

        cloud = plan.Cloud(
            datastores=list(zone.datastores().values()),
            networks=[zone.read("one.vn.info", number(one, "ID")) for one in zone.pool("vn")],
            vms=zone.vm_records(),
            images=list(filter(is_foreign, zone.pool("image"))),
            user=zone.read("one.user.info", self._owner[0]),
            group=zone.read("one.group.info", self._owner[1]),
        )
        size_mb = sum(-(-volume.size // MIB) for volume in self._source.volumes)
        return plan.make_plan(self.guest, self._request, cloud, size_mb)

    def _check_nodes(self, planned: plan.Plan) -> plan.Plan:
        """Check the nodes' capacity only before the copy begins. A later refusal would discard the copied data."""
        if self._find_images():
            return planned
        note = plan.check_capacity(planned, self._zone.read("one.hostpool.info").findall("HOST"), self._request.start)
        return replace(planned, guest=replace(planned.guest, notes=(*planned.guest.notes, note))) if note else planned

    def _list_missing(self, index: int, image: Image | None) -> list[Batch]:
        return [batch for batch in self._batches[index] if batch[2] > (disks.find_position(image) or 0)]

    def _count_remaining(self, found: dict[str, Image]) -> int:
        names = (plan.name_image(self.guest, index) for index in range(len(self.guest.disks)))
        return sum(disks.count_bytes(self._list_missing(index, found.get(name))) for index, name in enumerate(names))

    def _copy_disks(self) -> list[int]:
        zone, found, datastore = self._zone, self._find_images(), self._plan().datastore
        for name, old in list(found.items()):
            if disks.find_position(old) is None or old.datastore != number(datastore, "ID"):
                zone.delete_image(found.pop(name))
        self._copy.remaining = self._count_remaining(found)
        disks.require_space(lambda: datastore, self._copy.remaining)
        images = []
        for index, volume in enumerate(self._source.volumes):
            name = plan.name_image(self.guest, index)
            image = found.get(name) or self._copy.allocate(zone, name, volume.size, datastore)
            self._copy.write(zone, image, self._list_missing(index, image))
            images.append(image.id)
        if self._source.fingerprint() != self._fingerprint:
            raise InputError("The source has changed during the import. Shut the guest down, or wait for its copy")
        return images

    def _create(self) -> Element:
        """Create the images and the VM on hold, and give them to their owner."""
        zone = self._zone
        if (record := self._find_vm()) is None:
            images = self._copy_disks()
            self._report("Creating the VM")
            # The copy may have taken hours, and others could lease a range that existed meanwhile.
            planned = self._plan()
            for link in (link for link in planned.links if link.new_range):
                addresses = {"TYPE": "ETHER", "SIZE": "1", "MAC": link.nic.mac, MARK: self._key}
                zone.call("one.vn.add_ar", number(link.network, "ID"), serialize_template([("AR", addresses)]))
            for image in self._find_images().values():
                if image.state == DISABLED:
                    zone.call("one.image.enable", image.id, True)
            template = plan.build_template(planned, images, f"{self._key} {CREATING}")
            record = zone.read("one.vm.info", int(zone.call("one.vm.allocate", template, True)))
        vm = Vm.parse(record)
        if _is_unstarted(record):
            if self._source.variables and self.guest.uefi:
                uefi.restore_variables(self._with_nodes(), zone, record, vm, self._source.variables)
            for image in self._find_images().values():
                zone.call("one.image.chown", image.id, *self._owner)
            zone.call("one.vm.chown", vm.id, *self._owner)
            self._set_stage(vm.id, STARTING)
        return record

    def _with_nodes(self) -> ZoneConfig:
        return replace(self._config, nodes=[one.findtext("NAME", "") for one in self._zone.read("one.hostpool.info")])

    def _set_stage(self, vm: int, stage: str) -> None:
        self._zone.call("one.vm.update", vm, template_text({MARK: f"{self._key} {stage}"}), MERGE)

    def _start(self, vm: int) -> None:
        for image in self._find_images().values():
            set_stage(self._zone, image.id)
            self._zone.call("one.image.update", image.id, template_text({MARK: ""}), MERGE)
        if self._request.start and self._zone.vm(vm).state == HOLD:
            self._zone.call("one.vm.action", "release", vm)
        self._set_stage(vm, COMPLETE)

    def _await_start(self, vm: int) -> None:
        self._report("Waiting for the VM to start")
        deadline = time.monotonic() + QUICK_S
        while not Vm.parse(record := self._retry(lambda: self._zone.record(vm))).is_running:
            error = record.findtext("USER_TEMPLATE/ERROR")
            if error or time.monotonic() >= deadline:
                cause = summarize(error or record.findtext("USER_TEMPLATE/SCHED_MESSAGE") or "no node has started it")
                raise CloudError(f"The VM is imported, but does not run: {cause}. See: onevm show {vm}")
            time.sleep(1)
        if self._source.variables:
            uefi.remove_unused(self._with_nodes(), self._zone)

    def _roll_back(self, cause: str) -> str:
        """Remove what this import has created, and return the message for its failure."""
        try:
            self._retry(lambda: self._remove(lambda key: key == self._key), REMOVAL_ATTEMPTS)
            if self._find_vm() is not None:
                return f"The VM exists, and the next run completes its import. {cause}"
        except (CloudError, CallError) as error:
            return f"The import failed, and the next run continues it, because it was not removed ({error}). {cause}"
        return f"Nothing was imported. {cause}"

    def _remove(self, matches: Callable[[str], bool]) -> None:
        zone, kept = self._zone, set()
        for record in (one for one in zone.vm_records() if matches(self._read_key(one))):
            if not _is_unstarted(record):
                kept.add(self._read_key(record))
                continue
            vm = number(record, "ID")
            zone.call("one.vm.action", "terminate-hard", vm)
            wait_for(partial(lambda oid: zone.vm(oid).state == DONE, vm), f"the end of VM {vm}", QUICK_S)
            if self._source.variables:
                uefi.remove_unused(self._with_nodes(), zone)

        def list_images() -> list[Image]:
            keys = ((self._read_key(item), item) for item in zone.pool("image"))
            return [Image.parse(item) for key, item in keys if matches(key) and key not in kept]

        # The driver of a locked image is still creating it.
        wait_for(lambda: all(image.state != LOCKED for image in list_images()), "the new images", QUICK_S)
        for image in list_images():
            self._report(f"Deleting the image {image}")
            zone.delete_image(image)
        for network in zone.pool("vn"):
            for one in network.findall(f"AR_POOL/AR[{MARK}]"):
                if matches(one.findtext(MARK, "")) and not one.findtext("ALLOCATED", "").strip():
                    zone.call("one.vn.rm_ar", number(network, "ID"), number(one, "AR_ID"))


def _is_member(user: Element, group: Element) -> bool:
    return group.findtext("ID") in (one.text for one in user.findall("GROUPS/ID"))


def _read_stage(vm: Element) -> str:
    return vm.findtext(f"USER_TEMPLATE/{MARK}", "").partition(" ")[2]


def _is_unstarted(vm: Element) -> bool:
    return _read_stage(vm) == CREATING and number(vm, "STATE") == HOLD
