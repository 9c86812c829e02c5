# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.modules import host as module

from tests.support.doubles.oned import SESSION
from tests.support.doubles.pools import ERROR, INIT, MESSAGE, MONITORED, OFFLINE, Node, Pools
from tests.support.ports import free_port

from .conftest import Run


@pytest.fixture
def auth(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.setattr(module, "MIN_VISIBLE_TIMEOUT_S", 0.6)
    path = tmp_path / "one_auth"
    path.write_text(SESSION + "\n")
    return str(path)


def run_module(run: Run, port: int, auth: str, **arguments: Any) -> dict[str, Any]:
    given = {"host": "127.0.0.1", "port": port, "auth_file": auth, "wait": 60, "name": "kvm1"}
    return run("host", **{**given, **arguments})


def test_new_host_is_added_and_awaited_until_monitored(run: Run, auth: str) -> None:
    with Pools(probes=[INIT, INIT, MONITORED]) as oned:
        result = run_module(run, oned.port, auth, vm_mad="qemu")
        assert (result["failed"], result["changed"]) == (False, True), result
        assert (result["host"]["id"], result["host"]["state"], result["host"]["vm_mad"]) == (7, "MONITORED", "qemu")
        assert result["diff"]["before"] == "" and "kvm1: im_mad kvm, vm_mad qemu" in result["diff"]["after"]
        again = run_module(run, oned.port, auth, vm_mad="qemu")
        assert (again["changed"], again["host"]) == (False, result["host"])
        assert oned.writes == ["host.allocate"]


def test_host_keeps_the_monitoring_driver_qemu(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(0, "kvm1", "qemu", "qemu")]) as oned:
        assert (run_module(run, oned.port, auth, vm_mad="qemu")["changed"], oned.writes) == (False, [])


def test_host_that_stays_in_init_times_out(run: Run, auth: str) -> None:
    with Pools(probes=[INIT]) as oned:
        result = run_module(run, oned.port, auth, wait=0.7)
        assert result["failed"]
        assert "kvm1 is INIT after 0.7 s, not MONITORED" in result["msg"] and "monitor.log" in result["msg"]
        assert run_module(run, oned.port, auth, wait=0)["host"]["state"] == "INIT"


@pytest.mark.parametrize("state", [ERROR, INIT])
def test_unmonitored_host_is_set_offline_and_enabled_to_force_a_new_probe(run: Run, auth: str, state: int) -> None:
    with Pools(nodes=[Node(0, "kvm1", probes=[state])]) as oned:
        result = run_module(run, oned.port, auth)
        assert (result["failed"], result["changed"], result["host"]["state"]) == (False, True, "MONITORED"), result
        assert oned.writes == ["host.status"] * 2, "offline first: only then does oned probe the host at once"
        assert run_module(run, oned.port, auth)["changed"] is False


def test_host_that_stays_in_error_is_reported_with_cause_and_fix(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(0, "kvm1", probes=[ERROR])], probes=[INIT, ERROR]) as oned:
        result = run_module(run, oned.port, auth, wait=30)
        assert result["failed"]
        assert MESSAGE.strip() in result["msg"] and "'ssh kvm1 true'" in result["msg"]
        assert oned.writes == ["host.status"] * 2
    with Pools(probes=[INIT, ERROR]) as oned:
        assert MESSAGE.strip() in run_module(run, oned.port, auth, wait=30)["msg"]
        assert oned.writes == ["host.allocate"] + ["host.status"] * 2, "a new host is probed a second time"


def test_check_mode_predicts_changes_and_writes_nothing(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(3, "kvm2", vms=[5]), Node(4, "kvm3", probes=[ERROR])]) as oned:
        added = run_module(run, oned.port, auth, check=True, cluster="other")
        assert added["changed"] and added["host"]["cluster"] == "other"
        moved = run_module(run, oned.port, auth, check=True, name="kvm2", vm_mad="qemu", state="disabled")
        assert moved["changed"] and "vm_mad qemu, cluster default, disabled" in moved["diff"]["after"]
        assert run_module(run, oned.port, auth, check=True, name="kvm3")["changed"], "the host would be probed again"
        assert run_module(run, oned.port, auth, check=True, name="kvm3", state="absent")["changed"]
        assert (
            "kvm2 still has VMs (5)" in run_module(run, oned.port, auth, check=True, name="kvm2", state="absent")["msg"]
        )
        assert oned.writes == []


def test_drivers_and_cluster_of_a_host_can_change(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(0, "kvm1")]) as oned:
        result = run_module(run, oned.port, auth, vm_mad="qemu", cluster="other")
        assert (result["host"]["vm_mad"], result["host"]["cluster"]) == ("qemu", "other"), result
        assert "vm_mad kvm, cluster default" in result["diff"]["before"]
        assert oned.writes == ["host.update", "cluster.addhost"]
        result = run_module(run, oned.port, auth, vm_mad="qemu", cluster="third")
        assert result["failed"] and "has no cluster third for kvm1 (available: default, other)" in result["msg"]


def test_host_is_disabled_and_enabled_only_on_request(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(0, "kvm1")]) as oned:
        result = run_module(run, oned.port, auth, state="disabled")
        assert (result["changed"], result["host"]["state"]) == (True, "DISABLED")
        assert run_module(run, oned.port, auth, state="disabled")["changed"] is False
        left = run_module(run, oned.port, auth)
        assert (left["changed"], left["host"]["state"]) == (False, "DISABLED"), (
            "state=present keeps a disabled host disabled"
        )
        assert "kvm1 is DISABLED: no VMs are scheduled on it until it is enabled." in left["warnings"]
        result = run_module(run, oned.port, auth, state="enabled")
        assert (result["changed"], result["host"]["state"]) == (True, "MONITORED")
        assert oned.writes == ["host.status"] * 3


def test_host_is_removed_only_without_vms(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(0, "kvm1"), Node(1, "kvm2", vms=[3, 4])]) as oned:
        result = run_module(run, oned.port, auth, name="kvm2", state="absent")
        assert result["failed"] and "kvm2 still has VMs (3, 4)" in result["msg"]
        result = run_module(run, oned.port, auth, state="absent")
        assert (result["changed"], result["host"], result["diff"]["after"]) == (True, None, "")
        assert run_module(run, oned.port, auth, state="absent")["changed"] is False
        assert oned.writes == ["host.delete"]


def test_removal_of_a_dead_node_does_not_advise_live_migration(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(0, "kvm1", vms=[3], probes=[ERROR])]) as oned:
        message = run_module(run, oned.port, auth, state="absent")["msg"]
    assert "--live" not in message and "kvm1 is powered off" in message and "onevm migrate 3 HOST" in message


@pytest.mark.parametrize(
    ("method", "arguments"),
    [
        ("host.allocate", {}),
        ("host.update", {"name": "kvm2", "vm_mad": "qemu"}),
        ("cluster.addhost", {"name": "kvm2", "cluster": "other"}),
        ("host.status", {"name": "kvm2", "state": "disabled"}),
        ("host.delete", {"name": "kvm2", "state": "absent"}),
    ],
)
def test_write_without_a_response_is_verified_and_not_repeated(
    run: Run, auth: str, method: str, arguments: dict[str, Any]
) -> None:
    with Pools(nodes=[Node(0, "kvm2")], trouble={method: "drop"}) as oned:
        result = run_module(run, oned.port, auth, **arguments)
        assert (result["failed"], result["changed"]) == (False, True), result
        assert oned.writes == [method]
    with Pools(nodes=[Node(0, "kvm2")], trouble={method: "lose"}) as oned:
        result = run_module(run, oned.port, auth, **{"wait": 0.5, **arguments})
        assert result["failed"] and "may still be applied" in result["msg"]
        assert oned.writes == [method]


def test_oned_api_error_is_reported(run: Run, auth: str) -> None:
    with Pools(trouble={"host.allocate": "NAME is already taken by HOST 1."}) as oned:
        result = run_module(run, oned.port, auth)
        assert result["msg"] == "The zone refused adding kvm1: NAME is already taken by HOST 1.."


def test_unreachable_oned_is_an_error_except_in_check_mode(run: Run, auth: str) -> None:
    result = run_module(run, free_port(), auth, check=True)
    assert (result["failed"], result["changed"], result["host"]["id"]) == (False, True, -1)
    assert any("oned does not respond yet" in text for text in result["warnings"])
    result = run_module(run, free_port(), auth, wait=0)
    assert result["failed"] and "systemctl start opennebula" in result["msg"]
    result = run_module(run, free_port(), auth + ".none")
    assert result["failed"] and "deploy it first" in result["msg"]
    assert run_module(run, free_port(), auth + ".none", check=True)["changed"]


def test_offline_host_satisfies_state_disabled(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(0, "kvm1", probes=[OFFLINE])]) as oned:
        assert run_module(run, oned.port, auth, state="disabled")["changed"] is False
        assert run_module(run, oned.port, auth, state="enabled")["host"]["state"] == "MONITORED"
        assert oned.writes == ["host.status"]


def test_hosts_reserved_memory_is_set_once_and_only_on_request(run: Run, auth: str) -> None:
    with Pools(nodes=[Node(0, "kvm1", reserved_mem="5")]) as oned:
        assert run_module(run, oned.port, auth)["changed"] is False
        assert run_module(run, oned.port, auth, check=True, name="new", reserved_memory_mb=2)["changed"]
        assert run_module(run, oned.port, auth, check=True, reserved_memory_mb=2)["changed"]
        assert oned.nodes[0].reserved_mem == "5"
        assert [run_module(run, oned.port, auth, reserved_memory_mb=2)["changed"] for _time in range(2)] == [
            True,
            False,
        ]
        assert oned.nodes[0].reserved_mem == "2048"


def test_reserve_follows_the_size_that_the_first_probe_reports(run: Run, auth: str) -> None:
    class Empty(Pools):
        def _vmpool_infoextended(self, *_filter: int) -> str:
            return "<POOL/>"

        _vmgrouppool_info = _vmpool_infoextended

    options = {"services": {"estimate": 1024, "ceph": False, "extra": 0}, "cpu_ratio": 4}
    with Empty(nodes=[Node(0, "kvm1", probes=[INIT], memory=2**28)], probes=[INIT, MONITORED]) as oned:
        assert run_module(run, oned.port, auth, **options)["changed"]
        assert (oned.nodes[0].reserved_mem, oned.nodes[0].template["RESERVED_CPU"]) == (str(31232 * 1024), "-300%")
        assert not run_module(run, oned.port, auth, **options)["changed"]


def test_batch_of_hosts_is_registered_before_waiting_with_errors_per_host(run: Run, auth: str) -> None:
    hosts: list[dict[str, Any]] = [{"name": f"kvm{number}"} for number in range(20)]
    hosts[0]["cluster"], hosts[1]["wait"], hosts[3]["vm_mad"] = "missing", 0.5, "kvm"
    with Pools(probes=[INIT] * 25 + [MONITORED], probes_of={"kvm1": [INIT], "kvm2": [INIT, ERROR]}) as oned:
        given = {"host": "127.0.0.1", "port": oned.port, "auth_file": auth, "vm_mad": "qemu"}
        result = run("host", hosts=hosts, **given)
        assert (result["failed"], result["changed"]) == (False, True), result
        assert sorted(result["errors"]) == ["kvm0", "kvm1", "kvm2"]
        assert "no cluster missing" in result["errors"]["kvm0"]
        assert "INIT after 0.5 s" in result["errors"]["kvm1"]
        assert "kvm2 cannot be monitored" in result["errors"]["kvm2"]
        assert oned.writes == ["host.allocate"] * 20 + ["host.status"] * 2
        assert oned.calls.count("hostpool.info") < 60, "one poll serves all hosts"
        assert [(node.vm_mad, node.probes) for node in oned.nodes[3:5]] == [("kvm", [MONITORED]), ("qemu", [MONITORED])]
        again = run("host", hosts=hosts[3:], **given)
        assert (again["changed"], again["errors"]) == (False, {})


def test_only_the_first_unanswered_host_registration_waits_for_the_full_timeout(run: Run, auth: str) -> None:
    with Pools(trouble={"host.allocate": "lose"}) as oned:
        hosts = [{"name": "kvm1"}, {"name": "kvm2"}]
        errors = run("host", host="127.0.0.1", port=oned.port, auth_file=auth, hosts=hosts, wait=1)["errors"]
    assert "after 1 s" in errors["kvm1"] and "after 0.6 s" in errors["kvm2"]
