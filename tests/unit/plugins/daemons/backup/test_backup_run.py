"""Runs of the service against a model of oned's backup jobs."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import (
    backup_run,
    progress,
    run_progress,
    service,
    staging,
    upkeep,
    vm_backups,
    vm_plan,
)
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.run_progress import PROGRESS_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.backup.state import REQUEST_ATTRIBUTE, STATE_ATTRIBUTE, State
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import zone
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import MIB, CloudError
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError

from .oned import BACKUP, DATASTORE, DISK, LIVE_MIGRATE_ACTION, MANAGER_TIMER, MIGRATE, RUNNING, Guest, Oned
from .samples import DAY, HOUR, START

CONTROL, IMAGES, CLEAN = "control plane", "large images", "cleanup"


class Cloud(Oned):
    """A zone with its backup service, without nodes and a repository."""

    def __init__(self, monkeypatch, guests, settings):
        super().__init__(START + 1, guests)
        self.template[STATE_ATTRIBUTE] = State(since=START - 1).serialize()
        self.config = Config("one1", {}, repository="sftp:me@nas:/srv", **settings)
        self.service = service.Service(self.config)
        # How long the upload of large images takes, if there are any. They change all the time.
        self.images_s = 0
        self.open_repository, self.require_capacity = Mock(return_value=(Mock(), "id")), Mock()
        for module in (backup_run, service, vm_backups, zone):
            monkeypatch.setattr(module, "time", self)
        for module, name, value in (
            (service, "read_term", lambda: "1"),
            (service, "Zone", lambda *_arguments, **_options: self),
            (backup_run, "open_repository", self.open_repository),
            (backup_run, "control_plane", Mock(save=self._save_control_plane)),
            (backup_run, "retention", Mock(clean_up=self._clean_up)),
            (vm_backups, "protection", Mock(reclaim_vms=vm_backups.protection.reclaim_vms)),
            (vm_backups, "datastore", Mock(**{"prepare.return_value": DATASTORE})),
            (staging, "measure", lambda *_arguments: staging.Size(1000, 10)),
            (staging, "require_capacity", self.require_capacity),
            (progress, "read", self._read_progress),
        ):
            monkeypatch.setattr(module, name, value)

    def _save_control_plane(self, *_arguments, on_saved, large_images, **_options):
        self.events.append(IMAGES if large_images else CONTROL)
        if large_images:
            on_saved(int(self.now))
            assert self.state.saved == int(self.now)
            self.now += self.images_s
        self.sleep(5)
        return int(self.now), [], bool(self.images_s) and not large_images

    def _clean_up(self, *_arguments, make_room=False, has_time=None, is_requested=None):
        self.has_time, self.is_requested = has_time, is_requested
        assert BACKUP not in [guest.lcm_state for guest in self.guests.values()]
        self.events.append("room" if make_room else CLEAN)
        return []

    def _read_progress(self, vm):
        share = (self.now - vm.since) / self.guests[vm.id].seconds
        return progress.Sample(progress.UPLOAD, int(share * 1000 * MIB), 1000 * MIB)

    @property
    def state(self):
        return State.parse(self.template[STATE_ATTRIBUTE])

    def run(self, at=0):
        """Let the service do what is due, and return the events."""
        self.now, self.events = max(self.now, at), []
        self.service.back_up()
        return self.events

    def restart(self, **settings):
        self.service = service.Service(replace(self.config, **settings))

    def list_chains(self):
        return [(vm, len(times)) for vm, times in self.backups]


@pytest.fixture(name="cloud_of")
def fixture_cloud_of(monkeypatch):
    return lambda *guests, **settings: Cloud(monkeypatch, guests, settings)


def test_new_cloud_makes_full_backups_between_two_saves_of_the_control_plane(cloud_of):
    cloud = cloud_of(Guest(), Guest(has_snapshots=True))
    assert cloud.run() == [CONTROL, 0, 1, CONTROL, CLEAN]
    assert [guest.mode for guest in cloud.guests.values()] == ["FULL", "FULL"]
    assert (cloud.run(START + 2 * HOUR), cloud.state.error) == ([], "")


@pytest.mark.parametrize("failure", [None, CloudError("no shell")])
def test_run_without_vms_offers_the_datastore_but_does_not_need_it(cloud_of, monkeypatch, failure):
    monkeypatch.setattr(backup_run.datastore, "prepare", prepare := Mock(side_effect=failure))
    monkeypatch.setattr(backup_run, "uefi", Mock())
    cloud = cloud_of(nodes=["node1"])
    assert (cloud.run(), cloud.state.error, prepare.call_count) == ([CONTROL, CLEAN], "", 1)


def test_weekly_backups_are_not_taken_for_a_lowered_retention(cloud_of):
    cloud = cloud_of(keep_weeks=8)
    cloud.template[REQUEST_ATTRIBUTE] = "now"
    cloud.template[upkeep.PRUNING_ATTRIBUTE] = upkeep.serialize({"vms/job_1": upkeep.Pruning(0, 70 * DAY)}, "id")
    backup_run.control_plane.save = Mock(side_effect=CloudError("Connection reset"))
    assert "room" not in cloud.run()


def test_large_images_follow_the_vms_once_in_each_of_overrunning_rounds(cloud_of):
    cloud = cloud_of(Guest(seconds=2 * HOUR), Guest(), schedule=[f"{hour:02}:00" for hour in range(24)])
    cloud.images_s, cloud.sleep = 2 * DAY, lambda seconds: Cloud.sleep(cloud, seconds * 10)
    for _round in range(2):
        events = cloud.run()
        assert events[0] in (CONTROL, 0)
        assert [event for event in events if event not in (CONTROL, CLEAN)] == [0, 1, IMAGES]


def test_next_leader_saves_the_large_images_that_a_round_has_deferred(cloud_of):
    cloud = cloud_of(Guest())
    cloud.images_s, cloud.require_capacity.side_effect = 60, zone.LeadershipLostError
    with pytest.raises(zone.LeadershipLostError):
        cloud.run()
    cloud.guests.clear()
    cloud.restart()
    assert (cloud.run(), cloud.state.images_deferred) == ([IMAGES, CLEAN], 0)


def test_cloud_of_an_earlier_release_keeps_its_chains_until_increments_are_turned_off(cloud_of):
    cloud = cloud_of(Guest(), Guest(), incremental=True)
    cloud.run()
    cloud.template[STATE_ATTRIBUTE] = replace(cloud.state, mode="", timings="").serialize()
    cloud.restart(incremental=None)
    cloud.run(START + DAY)
    assert cloud.list_chains() == [(0, 2), (1, 2)]
    cloud.restart(incremental=False)
    cloud.run(START + 2 * DAY)
    assert (cloud.list_chains()[2:], cloud.guests[0].mode) == ([(0, 1), (1, 1)], "FULL")


def test_chains_of_the_same_age_are_renewed_on_different_nights(cloud_of):
    cloud = cloud_of(Guest(), Guest(), Guest(), incremental=True)
    for day in range(11):
        cloud.run(START + day * DAY)
    assert cloud.list_chains()[:3] == [(0, 7), (1, 8), (2, 9)]


def test_failures_stop_no_other_vm_and_only_a_failed_transfer_ends_a_chain(cloud_of):
    def require_capacity(_zone, vm, _needed_mb):
        if vm.id == 1:
            raise CloudError("its staging needs more")

    cloud = cloud_of(Guest(), Guest(), Guest(), Guest(), incremental=True)
    cloud.run()
    cloud.guests[0].failures, cloud.guests[2].lcm_state = 1, MIGRATE
    cloud.require_capacity.side_effect = require_capacity
    assert cloud.run(START + DAY) == [CONTROL, 0, 3, 0, CONTROL, CLEAN]
    assert cloud.state.error == (
        "VM vm1 (1) was not backed up: its staging needs more. "
        "VM vm2 (2) was not backed up: it is in another operation or state"
    )
    cloud.guests[2].lcm_state, cloud.require_capacity.side_effect = RUNNING, None
    assert (cloud.run(), cloud.run(cloud.now + HOUR)) == ([], [2, CONTROL])
    assert cloud.run(START + 2 * DAY)[1] == 1
    assert (cloud.list_chains(), cloud.state.error) == ([(0, 1), (1, 2), (2, 3), (3, 3), (0, 2)], "")


def test_vm_that_oned_refuses_is_reported_and_costs_no_chain(cloud_of):
    cloud = cloud_of(Guest(), Guest(), incremental=True)
    cloud.run()
    cloud.guests[0].over_quota = True
    cloud.run(START + DAY)
    assert "vm0 (0) was not backed up: OpenNebula did not begin" in cloud.state.error
    assert [guest.chain for guest in cloud.guests.values()] == [0, 1]


def test_operation_that_begins_while_the_job_waits_is_no_failed_backup(cloud_of):
    def call(method, *arguments):
        if method == "one.backupjob.backup":
            guest.lcm_state, guest.since = MIGRATE, int(cloud.now)
            guest.history.append((LIVE_MIGRATE_ACTION, guest.since))
        return Cloud.call(cloud, method, *arguments)

    cloud = cloud_of(guest := Guest(), incremental=True)
    cloud.run()
    cloud.call = call
    cloud.run(START + DAY)
    assert (guest.chain, "did not begin" in cloud.state.error) == (0, True)


def test_owners_backup_that_begins_while_the_vm_is_measured_stays_out_of_the_job(cloud_of):
    def back_up_as_owner(*_arguments):
        guest.lcm_state, guest.since = BACKUP, int(cloud.now)
        cloud.require_capacity.side_effect, cloud._end_backup = None, end_owners_backup

    def end_owners_backup(_vm):
        assert guest.job == -1, "the backup image would name the job's repository"
        guest.lcm_state = RUNNING
        del cloud._end_backup

    cloud = cloud_of(guest := Guest())
    cloud.require_capacity.side_effect = back_up_as_owner
    assert (cloud.run(), cloud.state.error) == ([CONTROL, 0, CONTROL, CLEAN], "")


def test_repository_outage_spares_the_other_chains_and_is_retried_after_an_hour(cloud_of):
    cloud = cloud_of(Guest(), Guest(), incremental=True)
    cloud.run()
    cloud.guests[0].failures = 1
    cloud.open_repository.side_effect = [(Mock(), "id"), CloudError("No route to host"), (Mock(), "id")]
    assert (1 in cloud.run(START + DAY), cloud.state.error) == (False, "No route to host")
    assert (cloud.run(cloud.now + HOUR), cloud.state.error) == ([1, CONTROL, 0, CONTROL], "")


@pytest.mark.parametrize("fails", [False, True])
def test_next_leader_continues_a_request_without_repeating_finished_vms(cloud_of, fails):
    def lose_leadership():
        if cloud.guests[1].lcm_state == BACKUP and cloud.now > cloud.guests[1].since:
            raise zone.LeadershipLostError

    cloud = cloud_of(Guest(), Guest(), Guest(), incremental=True)
    cloud.run()
    cloud.template[REQUEST_ATTRIBUTE], cloud.on_sleep, cloud.guests[1].failures = "now", lose_leadership, int(fails)
    with pytest.raises(zone.LeadershipLostError):
        cloud.run(START + HOUR)
    cloud.on_sleep, cloud.events = lambda: None, []
    cloud.sleep(600)
    assert cloud.events == []
    cloud.restart()
    assert cloud.run() == [*[1] * fails, 2, CONTROL, CLEAN]
    assert cloud.list_chains() == ([(0, 2), (1, 1), (2, 2), (1, 1)] if fails else [(0, 2), (1, 2), (2, 2)])
    assert (cloud.state.request, cloud.state.error) == ("now", "")


@pytest.mark.parametrize("unattended_s", [45, 600])
def test_vm_that_failed_while_its_job_ran_unattended_begins_a_new_chain(cloud_of, unattended_s):
    cloud = cloud_of(Guest(), Guest(), Guest(), incremental=True)
    cloud.run()
    cloud.now = START + DAY + 1
    cloud.guests[1].failures, cloud.guests[2].seconds, cloud.guests[0].seconds = 1, 5, 300
    cloud.call("one.backupjob.backup", 0)
    cloud.sleep(unattended_s)
    cloud.run()
    assert (cloud.list_chains(), cloud.state.error) == ([(0, 2), (1, 1), (2, 2), (1, 1)], "")


def test_vms_that_oned_rejects_while_the_job_is_being_stopped_keep_their_chains(cloud_of):
    def call(method, *arguments):
        """Let oned's timer fire before the first cancellation and after the first retry of each backup."""
        fires = method in pending
        pending.difference_update({method})
        if fires and method == "one.backupjob.cancel":
            cloud.sleep(MANAGER_TIMER)
        result = Cloud.call(cloud, method, *arguments)
        if fires and method == "one.backupjob.retry":
            cloud.sleep(MANAGER_TIMER)
        if method == "one.backupjob.backup":
            pending.update({"one.backupjob.cancel", "one.backupjob.retry"})
        return result

    cloud, pending = cloud_of(Guest(), Guest(), Guest(), incremental=True), set()
    cloud.call = call
    cloud.run()
    assert cloud.run(START + DAY) == [CONTROL, 0, 1, 2, CONTROL, CLEAN]
    assert cloud.list_chains() == [(0, 2), (1, 2), (2, 2)]


def test_job_that_cannot_be_changed_fails_the_request_instead_of_repeating_it(cloud_of):
    def call(method, *arguments):
        if method == "one.backupjob.update":
            raise CallError("one1", method, Mock(detail="the job is locked"))
        return Cloud.call(cloud, method, *arguments)

    cloud = cloud_of(Guest(), incremental=True)
    cloud.run()
    cloud.guests[0].chain, cloud.call, cloud.template[REQUEST_ATTRIBUTE] = -1, call, "now"
    assert cloud.run(START + HOUR) == [CONTROL, CLEAN]
    assert (cloud.state.request, "the job is locked" in cloud.state.error) == ("now", True)


def test_vm_that_stays_busy_does_not_delay_the_next_round_beyond_its_window(cloud_of):
    cloud = cloud_of(Guest(), Guest(lcm_state=MIGRATE), window="02:00-03:00")
    cloud.sleep = lambda seconds: Cloud.sleep(cloud, seconds * 10)
    cloud.run()
    cloud.run(START + 2 * HOUR)
    assert 0 in cloud.run()
    assert START + DAY < cloud.guests[0].since < START + DAY + HOUR


def test_vm_that_outlasts_the_window_finishes_while_the_control_plane_stays_on_schedule(cloud_of):
    cloud = cloud_of(Guest(), Guest(seconds=4 * HOUR), Guest(), schedule=["02:00", "05:00"], window="01:00-03:00")
    cloud.sleep = lambda seconds: Cloud.sleep(cloud, seconds * 10)
    assert cloud.run() == [CONTROL, 0, 1, CONTROL, CONTROL, CONTROL, CLEAN, 2, CONTROL]
    assert START + 23 * HOUR <= cloud.guests[2].since < START + 24 * HOUR


@pytest.mark.parametrize(
    ("logged", "kept_days", "prunes"),
    [
        ("ssh: connection lost", 14, False),
        ("No space left on device @ io_write - disk.0.0", 14, False),
        ("Fatal: unable to save snapshot: sftp: no space left on device", 14, True),
        ("an unknown server's refusal", 30, True),
    ],
)
def test_failed_request_prunes_only_a_full_repository_or_after_lowered_retention(
    cloud_of, monkeypatch, tmp_path, logged, kept_days, prunes
):
    cloud, earlier = cloud_of(Guest(failures=1), keep_days=14), "no space left on device\n"
    monkeypatch.setattr(vm_backups, "LOGS", tmp_path)
    (tmp_path / "0.log").write_text(earlier)
    cloud.on_sleep = lambda: 0 in cloud.events and (tmp_path / "0.log").write_text(earlier + logged)
    cloud.template[upkeep.PRUNING_ATTRIBUTE] = upkeep.serialize({"vms": upkeep.Pruning(START, kept_days * DAY)}, "id")
    cloud.template[REQUEST_ATTRIBUTE] = "now"
    assert cloud.run() == [CONTROL, 0, *["room"] * prunes, 0, CONTROL, CLEAN]


def test_request_begins_outside_the_window(cloud_of):
    cloud = cloud_of(Guest(), window="22:00-01:00")
    cloud.template[REQUEST_ATTRIBUTE] = "now"
    assert cloud.run() == [CONTROL, 0, CONTROL, CLEAN]
    assert cloud.now < START + HOUR


def test_stalled_backup_is_cancelled_and_the_other_vms_go_first(cloud_of):
    cloud = cloud_of(Guest(seconds=float("inf")), Guest())
    assert [event for event in cloud.run() if event not in (CONTROL, CLEAN)] == [0, 1, 0]
    assert cloud.state.error == "The backup of VM vm0 (0) failed: see its log"
    assert HOUR < cloud.now - START < 2 * HOUR


def test_progress_with_an_estimate_is_in_the_zone_only_during_a_run(cloud_of):
    def publish():
        cloud.service.publish()
        seen[cloud.now] = run_progress.parse(cloud.template[PROGRESS_ATTRIBUTE])

    cloud, seen = cloud_of(Guest(seconds=1200), Guest(seconds=1200)), {}
    cloud.on_sleep = publish
    cloud.run()
    middle = seen[START + 1 + 1800]
    assert run_progress.describe(middle).startswith("The backup is saving VM 1, 1 of 2 VMs done, 1.4 GiB of 2.0 GiB")
    assert middle.remaining_s == pytest.approx(cloud.now - START - 1800, abs=120)
    publish()
    assert seen[cloud.now] is None


OWN_SETTINGS = {"KEEP_LAST": "3", "DISK_IDS": "0,2"}


@pytest.mark.parametrize("failures", [0, 2])
def test_owners_settings_outlast_the_run(cloud_of, failures):
    guest = Guest(mode="INCREMENT", settings=dict(OWN_SETTINGS), failures=failures)
    assert 0 in cloud_of(guest).run()
    assert (guest.mode, guest.settings) == ("INCREMENT", OWN_SETTINGS)


def test_next_leader_gives_settings_back_unless_the_owner_has_changed_them(cloud_of):
    cloud = cloud_of(guest := Guest(settings=dict(OWN_SETTINGS), locked=True))
    cloud.run()
    guest.locked, guest.settings["KEEP_LAST"] = False, "5"
    cloud.restart()
    cloud.run(START + DAY + 1)
    assert guest.settings == {**OWN_SETTINGS, "KEEP_LAST": "5"}


def test_settings_that_would_end_a_chain_return_after_it(cloud_of):
    cloud = cloud_of(guest := Guest(settings=dict(OWN_SETTINGS)), incremental=True)
    cloud.run()
    assert (guest.chain, guest.settings["KEEP_LAST"]) == (0, "3")
    cloud.restart(incremental=False)
    cloud.run(START + DAY + 1)
    assert (guest.mode, guest.settings) == ("FULL", OWN_SETTINGS)


def test_owners_backup_does_not_replace_the_scheduled_one(cloud_of):
    cloud = cloud_of(Guest())
    cloud.backups, cloud.by_owners = [(0, [START + 1])], {0}
    assert 0 in cloud.run()


def large(seconds, **given):
    return Guest(seconds, disk=replace(DISK, size_mb=vm_plan.LARGE_MB), **given)


@pytest.fixture(name="ceph_cloud_of")
def fixture_ceph_cloud_of(cloud_of, monkeypatch):
    def build(*guests, **settings):
        cloud = cloud_of(*guests, **settings)
        cloud.sleep = lambda seconds: Cloud.sleep(cloud, seconds * 10)
        return cloud

    monkeypatch.setattr(vm_backups, "read_support", lambda _datastores: vm_plan.Support(True, True, True))
    return build


@pytest.mark.parametrize(("mbit", "ends"), [(0, [3, 2, 0, 1]), (100, [0, 1, 2, 3])])
def test_one_large_vm_of_each_node_runs_beside_the_others_unless_bandwidth_is_limited(ceph_cloud_of, mbit, ends):
    cloud = ceph_cloud_of(large(900), large(300), large(300, node="node2"), Guest(), bandwidth_mbit=mbit)
    assert cloud.run()[-2:] == [CONTROL, CLEAN]
    assert ([vm for vm, _times in cloud.backups], cloud.state.error) == (ends, "")
    assert {guest.job for guest in cloud.guests.values()} == {-1}
    cloud.require_capacity.assert_not_called()


def test_other_vms_keep_their_schedule_while_a_large_one_overruns(ceph_cloud_of):
    cloud = ceph_cloud_of(large(2.5 * HOUR), Guest(), schedule=["02:00", "03:00", "04:00"])
    cloud.run()
    assert ([vm for vm, _times in cloud.backups], cloud.state.error) == ([1, 1, 1, 0], "")


def test_run_ends_although_large_vms_always_overlap(ceph_cloud_of):
    def limit():
        assert cloud.now < START + 12 * HOUR

    hourly = [f"{hour:02}:00" for hour in range(24)]
    cloud = ceph_cloud_of(large(1.5 * HOUR), large(2.5 * HOUR, node="node2"), schedule=hourly)
    cloud.on_sleep = limit
    assert cloud.run()[-1] == CLEAN


def test_new_request_takes_over_a_large_vm_without_waiting_for_it(ceph_cloud_of):
    cloud = ceph_cloud_of(large(1500), Guest())
    cloud.on_sleep = lambda: cloud.now > START + 300 and cloud.template.update({REQUEST_ATTRIBUTE: "now"})
    cloud.run()
    cloud.run()
    assert ([vm for vm, _times in cloud.backups], cloud.state.request) == ([1, 1, 0], "now")


def test_stalled_large_vm_is_cancelled_and_reported(ceph_cloud_of):
    cloud = ceph_cloud_of(large(float("inf")))
    assert (cloud.run().count(0), cloud.state.error) == (2, "The backup of VM vm0 (0) failed: see its log")


def test_vms_that_a_users_job_takes_during_a_run_are_backed_up(cloud_of):
    cloud = cloud_of(Guest(), Guest())
    job = cloud.call("one.backupjob.allocate", 'NAME="mine"')
    cloud.jobs[job].owner = 5

    def take_free_vms(*_arguments):
        free = ",".join(str(vm) for vm, guest in cloud.guests.items() if guest.job in (-1, job))
        cloud.call("one.backupjob.update", job, f'BACKUP_VMS="{free}"')

    cloud.on_sleep = cloud.require_capacity.side_effect = take_free_vms
    assert (cloud.run(), cloud.state.error) == ([CONTROL, 0, 1, CONTROL, CLEAN], "")


def test_prune_yields_to_an_owner_a_request_the_window_and_the_next_round(monkeypatch):
    cloud = Cloud(monkeypatch, [Guest()], {"window": "01:00-06:00"})
    cloud.service.back_up()
    assert cloud.has_time()
    for subject, name, value in (
        (cloud.guests[0], "lcm_state", BACKUP),
        (cloud, "template", {**cloud.template, REQUEST_ATTRIBUTE: "abc"}),
        (cloud, "now", START + 5 * HOUR),
        (cloud, "now", START + DAY + 1),
    ):
        with monkeypatch.context() as patch:
            patch.setattr(subject, name, value)
            assert not cloud.has_time(), name
            assert cloud.is_requested() == (name == "template")
