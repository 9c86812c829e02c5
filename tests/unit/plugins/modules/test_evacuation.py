# SPDX-License-Identifier: Apache-2.0
"""A node is either evacuated or left unchanged."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api import long_wait
from ansible_collections.nebula.ha.plugins.module_utils._migration import progress
from ansible_collections.nebula.ha.plugins.module_utils._migration.progress import Job
from ansible_collections.nebula.ha.plugins.module_utils._migration.source_host import LoginError, SourceError
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import host_names
from ansible_collections.nebula.ha.plugins.modules import evacuation as module

from tests.support.doubles.oned import SESSION
from tests.support.doubles.pools import DISABLED, MONITORED, Node, Pools, attributes

from .conftest import Run

MIGRATE, RUNNING, BACKUP = 4, 3, 69


@dataclass
class Guest:
    """A VM. Successive queries return the states and nodes in `states`, and the last one repeats."""

    id: int
    states: list[tuple[int, int]]
    template: str = ""
    # The node on which the VM ran before. Only one.vm.info returns that history record and its end time.
    previous_node: str = ""
    user_template: str = ""
    vm_state: int = 3

    def to_xml(self, with_history: bool = False) -> str:
        state, node = self.states.pop(0) if len(self.states) > 1 else self.states[0]
        left = int(len(self.states) == 1)
        previous_node = (
            f"<HISTORY><HID>{self.previous_node}</HID><ETIME>{left}</ETIME></HISTORY>"
            if self.previous_node and with_history
            else ""
        )
        return (
            f"<VM><ID>{self.id}</ID><NAME>vm{self.id}</NAME><STATE>{self.vm_state}</STATE><LCM_STATE>{state}</LCM_STATE>"
            f"<USER_TEMPLATE>{self.user_template}</USER_TEMPLATE><TEMPLATE>"
            f"<CPU>1</CPU><MEMORY>1024</MEMORY>{self.template}</TEMPLATE><HISTORY_RECORDS>{previous_node}<HISTORY><HID>{node}"
            "</HID><ETIME>0</ETIME></HISTORY></HISTORY_RECORDS></VM>"
        )


@dataclass
class Cloud(Pools):
    """A zone whose live migrations succeed or fail."""

    nodes: list[Node] = field(default_factory=lambda: [Node(number, f"kvm{number}") for number in (1, 2)])
    guests: list[Guest] = field(default_factory=list)
    migration_succeeds: bool = True
    groups: str = ""
    # The VMs to move back to the node kvm1, as its attribute NEBULA_HA_RETURN lists them.
    return_list: str = ""

    def _hostpool_info(self) -> str:
        memory = "<TOTAL_MEM>16777216</TOTAL_MEM><MAX_MEM>9999999</MAX_MEM>"
        share = f"<HOST_SHARE>{memory}<MAX_CPU>800</MAX_CPU></HOST_SHARE><CLUSTER_ID>0</CLUSTER_ID>"
        return_list = f"<TEMPLATE><NEBULA_HA_RETURN>{self.return_list}</NEBULA_HA_RETURN>"
        return super()._hostpool_info().replace("</HOST>", f"{share}</HOST>").replace("<TEMPLATE>", return_list, 1)

    def _host_update(self, number: int, template: str, merge: int) -> int:
        assert (number, merge) == (1, 1)
        self.return_list = attributes(template)["NEBULA_HA_RETURN"]
        return number

    def _hostpool_monitoring(self, seconds: int) -> str:
        assert seconds == 0
        sample = "<MONITORING><ID>3</ID><CAPACITY><FREE_CPU>700</FREE_CPU></CAPACITY></MONITORING>"
        return f"<MONITORING_DATA>{sample}</MONITORING_DATA>"

    def _vmgrouppool_info(self, *_all: int) -> str:
        return f"<VM_GROUP_POOL>{self.groups}</VM_GROUP_POOL>"

    def _vmpool_infoextended(self, *_all: int) -> str:
        return f"<VM_POOL>{''.join(guest.to_xml() for guest in self.guests)}</VM_POOL>"

    def _vm_info(self, number: int, _decrypt: bool) -> str:
        return next(guest for guest in self.guests if guest.id == number).to_xml(with_history=True)

    def _vm_migrate(self, number: int, target: int, live: bool, enforce: bool, datastore: int, kind: int) -> int:
        assert (live, enforce, datastore, kind) == (True, True, -1, 0)
        assert target == 1 or self.nodes[0].probes == [DISABLED], "the node must be disabled before its VMs migrate"
        guest = next(guest for guest in self.guests if guest.id == number)
        ((_state, node),) = guest.states
        guest.previous_node = str(node)
        # As in a real zone, the VM is listed on its target before the migration starts.
        guest.states = [
            (RUNNING, target),
            (MIGRATE, target),
            (MIGRATE, target),
            (RUNNING, target if self.migration_succeeds else node),
        ]
        return number


@pytest.fixture
def auth(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.setattr(module, "PAUSE", 0.01)
    monkeypatch.setattr(module, "read_job", lambda _host, _vm: None)
    path = tmp_path / "one_auth"
    path.write_text(SESSION + "\n")
    return str(path)


def run_module(run: Run, cloud: Cloud, auth: str, **arguments: Any) -> dict[str, Any]:
    given = {"host": "127.0.0.1", "port": cloud.port, "auth_file": auth, "name": "kvm1"}
    return run("evacuation", **{**given, **arguments})


def test_node_is_disabled_and_all_its_vms_migrate(run: Run, auth: str) -> None:
    with Cloud(guests=[Guest(5, [(RUNNING, 1)]), Guest(6, [(RUNNING, 1)]), Guest(7, [(RUNNING, 2)])]) as cloud:
        predicted = run_module(run, cloud, auth, check=True)
        assert (predicted["changed"], predicted["moved"]) == (True, {"vm5 (5)": "kvm2", "vm6 (6)": "kvm2"})
        assert [call for call in cloud.calls if call in ("host.status", "vm.migrate")] == []
        result = run_module(run, cloud, auth)
        assert (result["failed"], result["changed"], result["moved"]) == (False, True, predicted["moved"]), result
        assert run_module(run, cloud, auth)["changed"] is False


def test_booting_vm_is_migrated_once_it_runs(run: Run, auth: str) -> None:
    with Cloud(guests=[Guest(5, [(2, 1), (2, 1), (2, 1), (RUNNING, 1)])]) as cloud:
        assert run_module(run, cloud, auth)["moved"] == {"vm5 (5)": "kvm2"}


@pytest.mark.parametrize(
    ("template", "reason"),
    [("<PCI></PCI>", "uses a PCI device"), ("<TOPOLOGY><PIN_POLICY>CORE</PIN_POLICY></TOPOLOGY>", "pinned")],
)
def test_nothing_changes_if_a_vm_cannot_migrate(run: Run, auth: str, template: str, reason: str) -> None:
    with Cloud(guests=[Guest(5, [(RUNNING, 1)]), Guest(6, [(RUNNING, 1)], template)]) as cloud:
        result = run_module(run, cloud, auth)
        assert result["failed"] and "vm6 (6)" in result["msg"] and reason in result["msg"]
        assert not {"host.status", "vm.migrate"} & set(cloud.calls)
        assert reason in run_module(run, cloud, auth, check=True)["stays"]["vm6 (6)"]


def test_running_vms_migrate_before_one_that_is_in_a_backup(run: Run, auth: str) -> None:
    with Cloud(guests=[Guest(5, [(BACKUP, 1)]), Guest(6, [(RUNNING, 1)])]) as cloud:
        assert "vm5 (5) is in state BACKUP" in run_module(run, cloud, auth, wait=1)["msg"]
        assert cloud.guests[1].states == [(RUNNING, 2)]


def test_failed_migration_stops_the_evacuation(run: Run, auth: str) -> None:
    with Cloud(guests=[Guest(5, [(RUNNING, 1)]), Guest(6, [(RUNNING, 1)])], migration_succeeds=False) as cloud:
        result = run_module(run, cloud, auth)
        assert result["failed"] and "vm5 (5) still runs on kvm1" in result["msg"]
        assert cloud.calls.count("vm.migrate") == 1


def test_partial_evacuation_moves_the_other_vms_and_reports_the_rest(run: Run, auth: str) -> None:
    guests = [Guest(5, [(RUNNING, 1)], "<PCI></PCI>"), Guest(6, [(BACKUP, 1)]), Guest(7, [(RUNNING, 1)])]
    with Cloud(guests=guests) as cloud:
        result = run_module(run, cloud, auth, partial=True, wait=1)
        assert (result["failed"], result["moved"]) == (False, {"vm7 (7)": "kvm2"})
        assert "PCI device" in result["stays"]["vm5 (5)"] and "BACKUP" in result["stays"]["vm6 (6)"]
        assert run_module(run, cloud, auth, partial=True, wait=1)["changed"] is False


def test_partial_evacuation_tries_each_vm_once(run: Run, auth: str) -> None:
    with Cloud(guests=[Guest(5, [(RUNNING, 1)]), Guest(6, [(RUNNING, 1)])], migration_succeeds=False) as cloud:
        result = run_module(run, cloud, auth, partial=True)
        assert (list(result["stays"]), result["warnings"]) == (["vm5 (5)", "vm6 (6)"], [])
        assert cloud.calls.count("vm.migrate") == 2


def test_evacuating_an_unknown_node_is_an_error(run: Run, auth: str) -> None:
    with Cloud() as cloud:
        assert "The zone has no node kvm9 (it has: kvm1, kvm2)" in run_module(run, cloud, auth, name="kvm9")["msg"]


def test_sched_requirements_on_free_cpu_select_the_target_node(run: Run, auth: str) -> None:
    guest = Guest(5, [(RUNNING, 1)], user_template="<SCHED_REQUIREMENTS>FREE_CPU > 100</SCHED_REQUIREMENTS>")
    with Cloud(nodes=[Node(number, f"kvm{number}") for number in (1, 2, 3)], guests=[guest]) as cloud:
        assert run_module(run, cloud, auth)["moved"] == {"vm5 (5)": "kvm3"}
        assert "host.update" not in cloud.calls


def test_evacuation_violates_anti_affinity_unless_the_vm_group_is_strict(run: Run, auth: str) -> None:
    group = (
        "<VM_GROUP><ID>0</ID><NAME>shop</NAME><ROLES><ROLE><NAME>web</NAME><POLICY>ANTI_AFFINED</POLICY><VMS>5,6</VMS>"
        "</ROLE></ROLES><TEMPLATE><NEBULA_HA_STRICT>{}</NEBULA_HA_STRICT></TEMPLATE></VM_GROUP>"
    )
    with Cloud(guests=[Guest(5, [(RUNNING, 1)]), Guest(6, [(RUNNING, 2)])], groups=group.format("YES")) as cloud:
        assert "a rule of the strict VM group shop" in run_module(run, cloud, auth)["msg"]
        cloud.groups = group.format("NO")
        expected = ["vm5 (5) and vm6 (6) share kvm2, but VM group shop wants them on different nodes"]
        assert (
            run_module(run, cloud, auth, check=True)["conflicts"]
            == run_module(run, cloud, auth)["conflicts"]
            == expected
        )


@pytest.mark.parametrize(("services_mb", "warns"), [(1024, False), (8000, True)])
def test_target_without_memory_for_qemu_is_reported(run: Run, auth: str, services_mb: int, warns: bool) -> None:
    with Cloud(guests=[Guest(number, [(RUNNING, 1)]) for number in range(8)]) as cloud:
        cloud.nodes[1].template["NEBULA_HA_HOST_MB"] = str(services_mb)
        found = run_module(run, cloud, auth, check=True)
    expected = ["kvm2 runs out of memory if its guests use all of theirs (docs/sizing.md)"] * warns
    assert (len(found["moved"]), found["conflicts"]) == (8, expected)


def test_migration_started_by_an_interrupted_run_is_awaited(run: Run, auth: str) -> None:
    guest = Guest(5, [*[(MIGRATE, 2)] * 6, (RUNNING, 2)], previous_node="1")
    with Cloud(guests=[guest]) as cloud:
        assert not run_module(run, cloud, auth)["failed"]
        assert guest.states == [(RUNNING, 2)]


def test_evacuated_vms_return_to_their_node(run: Run, auth: str) -> None:
    with Cloud(guests=[*(Guest(number, [(RUNNING, 1)]) for number in (5, 6, 7)), Guest(8, [(RUNNING, 2)])]) as cloud:
        run_module(run, cloud, auth, remember=True)
        assert run_module(run, cloud, auth, remember=True)["changed"] is False
        cloud.guests[1].vm_state = 8
        del cloud.guests[2]
        expected = (True, {"vm5 (5)": "kvm1"}, {"vm6 (6)": "was stopped since the evacuation"})
        predicted = run_module(run, cloud, auth, state="returned", check=True)
        assert (predicted["changed"], predicted["moved"], predicted["stays"]) == expected
        assert (cloud.calls.count("vm.migrate"), cloud.return_list) == (3, "5:0:2 6:0:2 7:0:2")
        assert "is in state DISABLED" in run_module(run, cloud, auth, state="returned")["msg"]
        cloud.nodes[0].probes = [MONITORED]
        result = run_module(run, cloud, auth, state="returned")
        assert (result["changed"], result["moved"], result["stays"]) == expected
        assert run_module(run, cloud, auth, state="returned")["changed"] is False


def test_repeated_evacuation_extends_the_list_of_vms_to_return(run: Run, auth: str) -> None:
    with Cloud(guests=[Guest(5, [(RUNNING, 2)]), Guest(6, [(RUNNING, 1)])], return_list="5:0:2 6:0:3") as cloud:
        run_module(run, cloud, auth, remember=True)
        assert cloud.return_list == "5:0:2 6:0:2"


def test_failed_migration_back_to_the_node_is_reported_without_failing(run: Run, auth: str) -> None:
    with Cloud(guests=[Guest(5, [(RUNNING, 2)])], return_list="5:0:2", migration_succeeds=False) as cloud:
        result = run_module(run, cloud, auth, state="returned")
        assert (result["failed"], result["moved"], cloud.return_list) == (False, {}, "")
        assert "failed to migrate" in result["stays"]["vm5 (5)"]


@dataclass
class SlowCloud(Cloud):
    """A zone in which a migration lasts for `needed` queries of libvirt, 100 s apart, or until its abort."""

    sample: Callable[[int], Job] = lambda count: Job(count << 25, 1 << 20, 64 << 20)
    needed: int = 5
    now: float = 0
    queries: int = 0
    aborted: list[tuple[str, int]] = field(default_factory=list)

    def _vm_migrate(self, number: int, target: int, live: bool, enforce: bool, datastore: int, kind: int) -> int:
        super()._vm_migrate(number, target, live, enforce, datastore, kind)
        self.guest(number).states, self.queries = [(MIGRATE, target)], 0
        return number

    def guest(self, number: int) -> Guest:
        return next(guest for guest in self.guests if guest.id == number)

    def read_job(self, _host: str, vm: int) -> Job:
        self.queries += 1
        if self.queries == self.needed:
            self.guest(vm).states = [(RUNNING, self.guest(vm).states[0][1])]
        return self.sample(self.queries)

    def abort_job(self, host: str, vm: int) -> None:
        self.aborted.append((host, vm))
        self.guest(vm).states = [(RUNNING, int(self.guest(vm).previous_node))]

    def sleep(self, _seconds: float) -> None:
        self.now += 100

    def install(self, monkeypatch: pytest.MonkeyPatch) -> None:
        clock = SimpleNamespace(monotonic=lambda: self.now, sleep=self.sleep)
        for owner in (module, long_wait):
            monkeypatch.setattr(owner, "time", clock)
        monkeypatch.setattr(module, "read_job", self.read_job)
        monkeypatch.setattr(module, "abort_job", self.abort_job)


def run_with_reports(run: Run, cloud: Cloud, auth: str, **arguments: Any) -> tuple[dict[str, Any], list[str]]:
    """Call the module as its action plugin does, and return the result and the progress messages."""
    result: dict[str, Any] = {"resume": {}}
    messages = []
    while "resume" in result:
        result = run_module(run, cloud, auth, report_s=150, resume=result["resume"], **arguments)
        messages += [result["progress"]] if "progress" in result else []
    return result, messages


def test_slow_migrations_are_awaited_and_reported_while_they_make_progress(
    run: Run, auth: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    with SlowCloud(guests=[Guest(5, [(RUNNING, 1)]), Guest(6, [(RUNNING, 1)])]) as cloud:
        cloud.install(monkeypatch)
        result, messages = run_with_reports(run, cloud, auth, wait=0, stall=150, remember=True)
        assert (result["changed"], result["was_enabled"], cloud.aborted) == (True, True, [])
        assert (result["moved"], cloud.calls.count("vm.migrate")) == ({"vm5 (5)": "kvm2", "vm6 (6)": "kvm2"}, 2)
        assert messages[0] == "vm5 (5): to kvm2, 64 MiB sent, 1 of 64 MiB left; 200 s, 0 moved before it"
        cloud.nodes[0].probes = [MONITORED]
        result, _messages = run_with_reports(run, cloud, auth, wait=0, state="returned")
        assert (result["moved"], result["stays"]) == ({"vm5 (5)": "kvm1", "vm6 (6)": "kvm1"}, {})


@pytest.mark.parametrize(
    ("limits", "reason"),
    [({"wait": 0}, "has made no progress for 300 s"), ({"wait": 250, "stall": 9999}, "has not finished in 250 s")],
)
def test_migration_that_exceeds_a_limit_is_aborted(
    run: Run, auth: str, monkeypatch: pytest.MonkeyPatch, limits: dict[str, int], reason: str
) -> None:
    guests = [Guest(5, [(RUNNING, 1)]), Guest(6, [(RUNNING, 1)])]
    with SlowCloud(guests=guests, sample=lambda _count: Job(1, 1, 2), needed=99) as cloud:
        cloud.install(monkeypatch)
        result, _messages = run_with_reports(run, cloud, auth, **limits)
        assert f"vm5 (5) still runs on kvm1: its migration to kvm2 was aborted, because it {reason}" in result["msg"]
        assert (cloud.aborted, cloud.calls.count("vm.migrate")) == ([("kvm1", 5)], 1)


def test_abort_by_the_nodes_agent_is_explained(run: Run, auth: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def sample(count: int) -> Job:
        if count == 3:
            cloud.guest(5).states = [(RUNNING, 1)]
        return Job(count << 30, 1 << 20, 64 << 20, 99)

    with SlowCloud(guests=[Guest(5, [(RUNNING, 1)])], sample=sample, needed=99) as cloud:
        cloud.install(monkeypatch)
        result, _messages = run_with_reports(run, cloud, auth, wait=0)
        assert "was aborted, because it has slowed the guest by 99 % for 300 s" in result["msg"]
        assert cloud.aborted == []


def test_aborted_return_is_not_repeated_and_does_not_fail(run: Run, auth: str, monkeypatch: pytest.MonkeyPatch) -> None:
    with SlowCloud(guests=[Guest(5, [(RUNNING, 2)])], return_list="5:0:2", needed=99) as cloud:
        cloud.install(monkeypatch)
        result, _messages = run_with_reports(run, cloud, auth, wait=250, state="returned")
        assert (result["failed"], cloud.aborted, cloud.return_list) == (False, [("kvm2", 5)], "")
        assert "has not finished in 250 s" in result["stays"]["vm5 (5)"]


def test_evacuation_ends_soon_if_the_node_dies(run: Run, auth: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(_count: int) -> Job:
        raise SourceError("SSH to kvm1 fails")

    with SlowCloud(guests=[Guest(5, [(RUNNING, 1)])], sample=fail, needed=99) as cloud:
        cloud.install(monkeypatch)
        result, _messages = run_with_reports(run, cloud, auth, wait=0)
        assert f"is in state MIGRATE and has been out of reach for {progress.LOST_S:g} s (SSH to" in result["msg"]
        assert cloud.now <= 400


def test_migration_is_awaited_if_its_source_rejects_the_login(
    run: Run, auth: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(_count: int) -> Job:
        raise LoginError("SSH to kvm1 fails: Permission denied (publickey)")

    with SlowCloud(guests=[Guest(5, [(RUNNING, 1)])], sample=fail, needed=9) as cloud:
        cloud.install(monkeypatch)
        result, messages = run_with_reports(run, cloud, auth, wait=0)
        assert (result["moved"], cloud.aborted) == ({"vm5 (5)": "kvm2"}, [])
        assert "Permission denied" in messages[0]


@pytest.mark.parametrize("enable", [True, False])
def test_cancellation_aborts_only_migrations_from_the_node(
    run: Run, auth: str, monkeypatch: pytest.MonkeyPatch, enable: bool
) -> None:
    guests = [Guest(5, [(MIGRATE, 2)], previous_node="1"), Guest(6, [(MIGRATE, 1)], previous_node="2")]
    with SlowCloud(guests=guests) as cloud:
        cloud.install(monkeypatch)
        cloud.nodes[0].probes = [DISABLED]
        assert run_module(run, cloud, auth, state="cancelled", enable=enable, check=True)["changed"]
        assert cloud.aborted == []
        result = run_module(run, cloud, auth, state="cancelled", enable=enable)
        assert (result["stays"], cloud.aborted, cloud.nodes[0].probes != [DISABLED]) == ({}, [("kvm1", 5)], enable)
        assert not run_module(run, cloud, auth, state="cancelled", enable=enable)["changed"]


@pytest.mark.parametrize(("address", "refused"), [("192.0.2.1", True), ("192.0.2.3", False)])
def test_node_that_is_registered_twice_is_not_evacuated(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, address: str, refused: bool
) -> None:
    """Another host with the same host name, but another address, is a clone and no duplicate."""
    monkeypatch.setattr(host_names, "_resolve", lambda name: (name.replace("kvm", "192.0.2."),))
    (tmp_path / "auth").write_text(SESSION)
    with Cloud(nodes=[Node(1, "kvm1", hostname="debian"), Node(0, address, hostname="debian", vms=[4])]) as cloud:
        result = run("evacuation", host="127.0.0.1", port=cloud.port, auth_file=str(tmp_path / "auth"), name="kvm1")
        assert (result["failed"], "host.status" in cloud.writes) == (refused, not refused)
        assert ("onehost delete 1." in result.get("msg", "")) == refused
