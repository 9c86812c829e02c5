# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run: carry out the steps of a round, and record the results in the zone."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from dataclasses import replace

from ...module_utils._api.client import CallError
from ...module_utils._backup.advice import find_lack_of_space
from ...module_utils._backup.schedule import last_start
from ..lib.cloud import uefi
from ..lib.cloud.model import FULL, INCREMENT, Vm
from ..lib.cloud.system import CloudError
from ..lib.cloud.transfer import Progress
from ..lib.cloud.zone import Zone
from ..lib.journal import ERROR, WARNING, log
from . import catalog, control_plane, datastore, pace, retention, upkeep, vm_backups, vm_plan
from .access import explained_errors
from .config import Config
from .database import Database
from .restic import Repository
from .rounds import Candidate, Failure, Round, Step
from .run_progress import Meter
from .state import REQUEST_ATTRIBUTE, STATE_ATTRIBUTE, State
from .status import RunProgress
from .vm_backups import Transfer, TransferError, VmBackups

# The pauses of a run that waits.
PAUSES = {Step.AWAIT_VM: 5.0, Step.AWAIT_LARGE: 10.0, Step.AWAIT_WINDOW: 30.0}


def open_repository(config: Config, create: bool) -> tuple[Repository, str]:
    """Return the control plane's repository and its ID. Raise CloudError if it is unusable or another cloud's."""
    repository = Repository.of(config)
    with explained_errors(config):
        repository_id = repository.identify(create)
    catalog.require_own(repository.snapshots(), Database(config.socket, config.database).identify())
    return repository, repository_id


class Run:
    """A run on the leader. `failures` outlasts it, so that the next run of the same round leaves those VMs alone."""

    def __init__(self, config: Config, zone: Zone, failures: dict[int, Failure]) -> None:
        self._config = config
        self._zone = zone
        attributes = zone.attributes()
        self._state = State.parse(attributes.get(STATE_ATTRIBUTE, ""))
        self._began = int(time.time())
        self._request = self._state.find_request(attributes.get(REQUEST_ATTRIBUTE, ""))
        if self._request and self._request != self._state.accepted:
            failures.clear()
            self._record(accepted=self._request, asked=self._began, control_run=0, cleaned=0)
        asked = self._state.asked if self._request else 0
        began = max(asked, int(last_start(config.schedule, self._began)))
        control, cleaned = self._state.control_run, self._state.cleaned
        self._round = Round(config.schedule, config.window, began, asked, control, cleaned, failures=failures)
        self._round.images_deferred = bool(self._state.images_deferred)
        self._repository, self._repository_id = Repository.of(config), ""
        self._vms: VmBackups | None = None
        self._candidates: list[Candidate] = []
        self._renewals: set[int] = set()
        self._meter = Meter(config.window)
        self._vm_began = time.monotonic()
        # The error that has ended the VMs' part of the run, and those of the last save and cleanup.
        self._obstacle = ""
        self._errors: dict[Step, list[str]] = {}
        self._may_make_room = bool(self._request)
        self.progress = RunProgress(self._began, "opening the repository")

    def execute(self) -> None:
        """Take steps until the round ends, or until a new request begins another."""
        log("Backup started")
        try:
            # A repository that has vanished, as with an unmounted disk, is created again only on request.
            create = bool(self._request) or self._state.location != self._config.location_digest
            self._repository, self._repository_id = open_repository(self._config, create)
            self._repository.unlock()
        except CloudError as error:
            self._finish(control_error=str(error), control_run=0, finished=int(time.time()))
            return
        if self._round.is_control_plane_due(time.time()):
            self._save_control_plane()
        self._prepare_vms()
        while not self._is_superseded():
            if vms := self._vms:
                for transfer in vms.poll():
                    self._finish_vm(vms, transfer, full=True)
            self._survey()
            step, vm = self._round.decide(self._candidates, time.time(), self._vms.background if self._vms else ())
            if step is Step.FINISH:
                self._conclude()
                return
            self._take(step, vm)

    def _take(self, step: Step, vm: int) -> None:
        if step is Step.CONTROL_PLANE:
            self._save_control_plane()
        elif step is Step.IMAGES:
            self._round.images_tried = True
            self._save_control_plane(large_images=True)
        elif step is Step.CLEAN_UP:
            self._clean_up()
        elif step is Step.VM and self._vms:
            self._save_vm(self._vms, vm)
        else:
            self._show(step.value)
            time.sleep(PAUSES[step])

    def _is_superseded(self) -> bool:
        return self._state.find_request(self._zone.attributes().get(REQUEST_ATTRIBUTE, "")) not in ("", self._request)

    def _save_control_plane(self, large_images: bool = False) -> None:
        self._show((Step.IMAGES if large_images else Step.CONTROL_PLANE).value)
        began, database = time.time(), Database(self._config.socket, self._config.database)
        try:
            saved, errors, self._round.images_deferred = control_plane.save(
                self._zone,
                database,
                self._repository,
                self._repository.snapshots(),
                report=self._show_image,
                on_saved=lambda moment: self._record(saved=moment, location=self._config.location_digest),
                large_images=large_images,
            )
        except (CloudError, CallError) as error:
            if self._make_room(str(error)):
                self._save_control_plane(large_images)
                return
            self._round.record_control_plane(began, time.time(), failed=True)
            self._record_errors(Step.CONTROL_PLANE, [str(error)], control_run=0)
        else:
            self._round.record_control_plane(began, time.time(), failed=False)
            self._record_errors(
                Step.CONTROL_PLANE,
                errors,
                saved=saved,
                images_deferred=saved if self._round.images_deferred else 0,
                control_run=self._round.control,
                location=self._config.location_digest,
            )

    def _clean_up(self) -> None:
        self._show(Step.CLEAN_UP.value)
        self._round.record_clean_up(time.time())
        try:
            uefi.remove_unused(self._config, self._zone)
            errors = retention.clean_up(
                self._config,
                self._zone,
                self._repository,
                self._repository_id,
                has_time=self._has_time,
                is_requested=lambda: bool(self._request) or self._is_superseded(),
            )
        except (CloudError, CallError) as error:
            errors = [str(error)]
        self._record_errors(Step.CLEAN_UP, errors, cleaned=self._round.cleaned)

    def _has_time(self) -> bool:
        is_awaited = self._is_superseded() or any(vm.is_backing_up or vm.is_restoring for vm in self._zone.vms())
        return not is_awaited and self._round.has_spare_time(time.time())

    def _make_room(self, error: str) -> bool:
        """Prune once if an operator's run lacks space. Scheduled runs would erode a full repository unnoticed."""
        if not self._may_make_room or any(vm.is_backing_up for vm in self._zone.vms()):
            return False
        stored = self._zone.attributes().get(upkeep.PRUNING_ATTRIBUTE, "")
        records = upkeep.parse(stored, self._repository_id, upkeep.Pruning)
        if not upkeep.needs_room(error, records.values(), self._config.retention_days):
            return False
        self._may_make_room = False
        with contextlib.suppress(CloudError, CallError):
            retention.clean_up(self._config, self._zone, self._repository, self._repository_id, make_room=True)
        return True

    def _prepare_vms(self) -> None:
        chosen = {True: INCREMENT, False: FULL, None: self._state.mode}[self._config.incremental]
        mode = chosen or vm_backups.read_default_mode(self._zone)
        if mode != self._state.mode:
            self._record(mode=mode)
        if not vm_backups.is_needed(self._zone):
            datastore.offer(self._config, self._zone, self._repository_id)
            return
        try:
            self._vms = VmBackups(self._config, self._zone, self._repository_id, mode, self._state.since)
            self._survey()
            self._vms.resume(self._tick)
        except (CloudError, CallError) as error:
            self._vms, self._obstacle = None, str(error)
            return
        self._survey()
        self._round.unsaved = any(vm.saved >= self._state.saved for vm in self._candidates if vm.saved)
        timings = pace.parse_timings(self._state.timings)
        schedule, window = self._config.schedule, self._config.window
        self._renewals = pace.select_renewals(self._vms.chains, timings, schedule, window, time.time())

    def _survey(self) -> None:
        self._candidates = self._vms.survey() if self._vms else []

    def _is_full(self, vms: VmBackups, vm: int) -> bool:
        return vm not in vms.chains or vm in self._renewals

    def _save_vm(self, vms: VmBackups, vm: int) -> None:
        full, self._vm_began, transfer = self._is_full(vms, vm), time.monotonic(), None
        self._show(f"{Step.VM.value} {vm}")
        with self._recording_failure(vms, vms.members[vm]):
            self._meter.sizes[vm] = vms.check(vm, full)
            # The check can take minutes. An owner's backup that has begun since would name the job's repository.
            if vm_plan.is_idle(self._zone.vm(vm)):
                transfer = vms.begin(vm, full)
        if transfer and vm not in vms.background:
            self._finish_vm(vms, transfer, full)

    def _finish_vm(self, vms: VmBackups, transfer: Transfer, full: bool) -> None:
        vm, is_parallel = transfer.vm.id, transfer.vm.id in vms.background
        with self._recording_failure(vms, transfer.vm):
            vms.finish(transfer, self._tick)
            seconds = transfer.seen - transfer.began if is_parallel else time.monotonic() - self._vm_began
            log(f"VM {transfer.vm} was backed up in {seconds:.0f} s")
            # The timings add up to the duration of a round.
            seconds /= vms.count_lanes() if is_parallel else 1
            self._round.record_vm(vm, time.time())
            self._renewals.discard(vm)
            self._meter.add(vm, seconds)
            timings = pace.parse_timings(self._state.timings)
            timings[vm] = timings.get(vm, pace.Timing()).update(seconds, transfer.is_first, full)
            self._record(timings=pace.format_timings(timings), vms_error=self._list_vm_errors())

    @contextlib.contextmanager
    def _recording_failure(self, vms: VmBackups, vm: Vm) -> Iterator[None]:
        try:
            yield
        except TransferError as failure:
            # The VM's own error has the driver's whole script, which is not for an attribute that all users can read.
            lack = find_lack_of_space(failure.output)
            error = f"The backup of VM {vm} failed{f' ({lack})' if lack else ''}: see its log"
            self._diagnose(failure.output)
        except CloudError as refusal:
            error = f"VM {vm} was not backed up: {refusal}"
        except CallError as refusal:
            error = f"VM {vm} was not backed up: {refusal}"
            # The backup may have begun, and may yet succeed.
            vms.resume(self._tick)
            self._round.unsaved = True
        else:
            return
        log(error, WARNING)
        self._round.record_vm(vm.id, time.time(), error)
        self._record(vms_error=self._list_vm_errors())

    def _diagnose(self, output: str) -> None:
        """End the VMs' part if the repository is gone, since every further attempt would only cost a VM its chain."""
        try:
            open_repository(self._config, create=False)
        except CloudError as error:
            self._vms, self._obstacle = None, str(error)
        else:
            self._make_room(output)

    def _tick(self, vm: int, sent: int) -> None:
        """Use the time of a VM's backup to save the control plane, and to measure another VM for the estimate."""
        if self._round.is_control_plane_due(time.time()):
            self._save_control_plane()
        unknown = [one.id for one in self._round.list_pending(self._candidates) if one.id not in self._meter.sizes]
        if unknown and self._vms:
            self._meter.sizes[unknown[0]] = 0
            with contextlib.suppress(CloudError, CallError):
                self._meter.sizes[unknown[0]] = self._vms.measure(unknown[0], self._is_full(self._vms, unknown[0]))
        self._show(f"{Step.VM.value} {vm}", sent, time.monotonic() - self._vm_began)

    def _show(self, step: str, sent: int = 0, elapsed: float = 0) -> None:
        pending, total = [vm.id for vm in self._round.list_pending(self._candidates)], len(self._candidates)
        for transfer in self._vms.background.values() if self._vms else ():
            sent, elapsed = sent + transfer.sent, max(elapsed, transfer.seen - transfer.began)
        estimate = self._meter.estimate(pending, sent, elapsed)
        self.progress = RunProgress(self._began, step, total - len(pending), total, *estimate)

    def _show_image(self, image: int, progress: Progress) -> None:
        self._show(f"saving image {image}: {progress}")

    def _list_vm_errors(self) -> str:
        """Return the errors of the VMs that have had no backup since they failed."""
        failures = self._round.failures
        failed = (vm.id for vm in self._round.list_pending(self._candidates) if vm.id in failures)
        return self._obstacle or ". ".join(failures[vm].error for vm in failed)

    def _conclude(self) -> None:
        """Record the round's result. What is left to do is tried again after an hour, or by the next round."""
        members = self._vms.members if self._vms else {}
        pending = (vm.id for vm in self._round.list_pending(self._candidates) if vm.id not in self._round.failures)
        busy = (f"VM {members[vm]} was not backed up: it is in another operation or state" for vm in pending)
        error = ". ".join(filter(None, (self._list_vm_errors(), *busy)))
        is_complete = not self._obstacle and self._round.is_complete(self._candidates)
        timings, now = pace.parse_timings(self._state.timings), int(time.time())
        is_overtaken = last_start(self._config.schedule, now) > self._round.began
        self._finish(
            vms_error=error,
            vms_run=self._round.began if is_complete else 0,
            finished=0 if is_overtaken or (is_complete and not self._round.control_failed) else now,
            timings=pace.format_timings({vm: one for vm, one in timings.items() if vm in members or self._obstacle}),
        )

    def _finish(self, **changes: int | str) -> None:
        self._record(request=self._request or self._state.request, **changes)
        if self._state.error:
            log(f"Backup failed: {self._state.error}", ERROR)
        else:
            log(f"Backup completed in {time.time() - self._began:.0f} s")

    def _record_errors(self, step: Step, errors: list[str], **changes: int | str) -> None:
        self._errors[step] = errors
        self._record(control_error=". ".join(error for own in self._errors.values() for error in own), **changes)

    def _record(self, **changes: int | str) -> None:
        self._state = replace(self._state, **changes)  # type: ignore[arg-type]
        self._zone.set_attributes({STATE_ATTRIBUTE: self._state.serialize()})
