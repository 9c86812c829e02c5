# SPDX-License-Identifier: Apache-2.0
"""Which hosts the maintain role selects, and which services it stops on them."""

import pytest
import yaml

from tests.unit.roles.simulated_hosts import ROOT, run_play

PLAY = """
- hosts: frontends
  gather_facts: false
  serial: 1
  roles:
    - {role: nebula.ha.maintain, maintain_stage: host, maintain_update: true}
"""
SELECT = """
- hosts: localhost
  gather_facts: false
  roles: [nebula.ha.maintain]
- hosts: maintained
  gather_facts: false
  tasks:
    - ansible.builtin.ping:
"""
INVENTORY = """
[storage]
nas
[nodes]
node1
old
[balancers]
lb1
[one_web_hosts]
web1
[caches]
cache1
[all:vars]
ansible_connection=simulated
ansible_python_interpreter=/usr/bin/python3
one_leaving=["old"]
"""


def run_in_cloud(tmp_path, play, variables):
    inventory = tmp_path / "more.ini"
    inventory.write_text(INVENTORY)
    return run_play(
        tmp_path, play, {"fe1": {}, "fe2": {}}, {"all": {}}, "--check", "-i", str(inventory), "-e", variables
    )


@pytest.mark.parametrize(
    ("named", "selected"),
    [("all", {"fe1", "fe2", "node1", "lb1", "web1", "cache1"}), ("storage,old", {"nas", "old"})],
)
def test_maintain_selects_a_host_outside_the_cloud_only_if_it_is_named(tmp_path, named, selected):
    calls = run_in_cloud(tmp_path, SELECT, f"maintain_host={named}")
    assert {host for host, _module, _given in calls} == selected


@pytest.mark.parametrize(("address", "stopped"), [("", []), ("192.0.2.10", ["keepalived"])])
def test_keepalived_is_stopped_only_where_there_is_a_virtual_ip(tmp_path, address, stopped):
    play = PLAY.replace("frontends", "balancers")
    calls = run_in_cloud(tmp_path, play, f"maintain_update=false one_virtual_ip={address}")
    assert [given["name"] for _host, _module, given in calls if given.get("state") == "stopped"] == stopped


def test_only_hosts_with_a_pending_restart_are_taken_out_of_service(tmp_path):
    missing = {"stat": {"exists": False}}
    results = {
        "all": {
            "apt": [{"changed": False}],
            "package_repair": [{"changed": False}],
            "stat": [missing],
            "command": [{"stdout": "NEEDRESTART-VER: 3.6"}],
        },
        "repaired": {"package_repair": [{"changed": True}]},
        "earlier": {"stat": [missing, missing, {"stat": {"exists": True}}]},
        "kernel": {"stat": [missing, {"stat": {"exists": True}}, missing]},
        "library": {"command": [{"stdout": "NEEDRESTART-VER: 3.6\nNEEDRESTART-SVC: mariadb.service"}]},
    }
    pending = ["earlier", "kernel", "library", "repaired"]
    calls = run_play(tmp_path, PLAY, {host: {} for host in ["current", *pending]}, results, "--check")
    assert [host for host, _module, given in calls if given.get("state") == "stopped"] == pending
    assert {given.get("cache_valid_time", 0) for _host, _module, given in calls if given.get("update_cache")} == {0}
    # apt cannot simulate an upgrade on a host with broken packages, whose repair check mode only predicts.
    simulated = [host for host, _module, given in calls if given.get("upgrade")]
    assert (simulated.count("kernel"), simulated.count("repaired")) == (1, 0)


def test_node_that_relays_a_broken_path_stays_in_service(tmp_path):
    inventory = tmp_path / "more.ini"
    inventory.write_text(INVENTORY)
    results = {"all": {"command": [{"stdout": '{"done": {"relay 192.0.2.1 192.0.2.2": "is relayed"}}'}]}}
    options = "--check", "-i", str(inventory), "-e", "maintain_update=false maintain_reboot=true"
    run_play(tmp_path, PLAY.replace("frontends", "node1"), {"fe1": {}, "fe2": {}}, results, *options, status=2)
    assert "node1 relays the traffic of two hosts" in (tmp_path / "output").read_text()


@pytest.mark.parametrize("outdated", [[], [7]])
def test_node_whose_vms_run_a_replaced_qemu_is_evacuated(tmp_path, outdated):
    inventory = tmp_path / "more.ini"
    inventory.write_text(INVENTORY)
    results = {
        **{module: [{"changed": False}] for module in ("apt", "package_repair")},
        "stat": [{"stat": {"exists": False}}],
        "command": [{"stdout": "NEEDRESTART-VER: 3.6"}, {"stdout": '{"done": {}, "holds": {"relay a b": {}}}'}],
        "qemu_info": [{"outdated": outdated}],
        "evacuation": [{"moved": {}, "stays": {}}],
    }
    play, hosts = PLAY.replace("frontends", "node1"), {"fe1": {}, "fe2": {}}
    calls = run_play(tmp_path, play, hosts, {"all": results}, "--check", "-i", str(inventory))
    assert any(module == "evacuation" for _host, module, _given in calls) == bool(outdated)


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ("maintain_return=true", [("evacuated", True), ("returned", None)]),
        ("maintain_done=false", [("evacuated", False), ("returned", None)]),
        ("maintain_done=true", [("returned", None)]),
    ],
)
def test_evacuated_vms_are_recorded_on_request_and_moved_back_by_any_run(tmp_path, variables, expected):
    inventory = tmp_path / "more.ini"
    inventory.write_text(INVENTORY)
    results = {"all": {"evacuation": [{"changed": True, "moved": {"web (5)": "node1"}, "stays": {}}]}}
    options = ("--check", "-i", str(inventory), "-e", f"maintain_update=false {variables}")
    calls = run_play(tmp_path, PLAY.replace("frontends", "node1"), {"fe1": {}, "fe2": {}}, results, *options)
    evacuations = [given for _host, module, given in calls if module.endswith("evacuation")]
    assert [(given.get("state", "evacuated"), given.get("remember")) for given in evacuations] == expected


NODE = """
- hosts: fe1
  gather_facts: false
  any_errors_fatal: true
  roles:
    - {role: nebula.ha.maintain, maintain_stage: host, maintain_reboot: true, maintain_nodes: [fe1]}
"""
PLAN = {"changed": True, "moved": {}, "stays": {}, "was_enabled": True}
FAILURE = {"failed": True, "msg": "The cause."}


def fail_maintenance(tmp_path, **results):
    """Return the module calls and the output of a run that fails on a front-end that is also a node."""
    usual = {"ping": [{"ping": "pong"}], "alert_silence": [{"silenced": True}], "evacuation": [PLAN]}
    hosts = {"fe1": {}, "fe2": {}}
    calls = run_play(tmp_path, NODE, hosts, {"all": {**usual, **results}}, status=2, one_monitoring=True)
    return [(module, given) for _host, module, given in calls if module != "ping"], (tmp_path / "output").read_text()


def test_check_mode_checks_the_zone_once(tmp_path):
    inventory = tmp_path / "more.ini"
    inventory.write_text("[ceph_hosts]\nfe1\nfe2\n")
    results = {"all": {"evacuation": [PLAN], "stat": [{"stat": {"exists": False}}]}}
    options = "--check", "-i", str(inventory)
    calls = run_play(tmp_path, NODE, {"fe1": {}, "fe2": {}}, results, *options, one_monitoring=True)
    modules = [module for _host, module, _given in calls]
    assert [modules.count(name) for name in ("zone_health", "alert_silence", "maintenance_record")] == [1, 0, 0]


def test_site_ends_the_maintenance_of_its_hosts_in_one_call(tmp_path):
    play = yaml.safe_load((ROOT / "playbooks/site_steps/health.yml").read_text())[0]
    play = yaml.safe_dump([{**play, "hosts": "fe2,fe3", "become": False, "tasks": play["tasks"][1:]}])
    calls = run_play(tmp_path, play, {"fe1": {}, "fe2": {}, "fe3": {}}, {"all": {"maintenance_record": [FAILURE]}})
    assert [(host, given["name"], given["state"]) for host, _module, given in calls] == [
        ("fe2", ["fe2", "fe3"], "started")
    ]


def test_vm_that_cannot_migrate_is_refused_before_any_change(tmp_path):
    calls, output = fail_maintenance(tmp_path, evacuation=[{**PLAN, "stays": {"gpu (7)": "uses a PCI device"}}])
    assert [module for module, _given in calls] == ["zone_health", "command", "evacuation"]  # the command reads a file
    assert "Nothing was changed. fe1 cannot be evacuated: gpu (7) uses a PCI device" in output


def test_failed_evacuation_shows_its_progress_and_leaves_the_node_enabled_and_unsilenced(tmp_path):
    report = {"progress": "web (5): 3 MiB sent", "resume": {"was_enabled": True}}
    calls, output = fail_maintenance(tmp_path, evacuation=[PLAN, report, FAILURE, PLAN])
    assert [given["duration"] for module, given in calls if module == "alert_silence"] == [900, 900, 10]
    *_before, resumed, cancelled = (given for module, given in calls if module == "evacuation")
    assert (resumed["resume"], resumed["wait"]) == (report["resume"], 0)
    assert (cancelled["state"], cancelled["enable"]) == ("cancelled", True)
    assert output.index("If this run is interrupted") < output.index("web (5): 3 MiB sent")
    assert "The cause. The maintenance was cancelled, and fe1 is in service as before." in output


@pytest.mark.parametrize(("new", "states"), [(True, ["present", "absent"]), (False, ["present"])])
def test_cancelled_maintenance_deletes_only_its_own_record(tmp_path, new, states):
    calls, _output = fail_maintenance(tmp_path, evacuation=[PLAN, FAILURE, PLAN], maintenance_record=[{"changed": new}])
    assert [given["state"] for module, given in calls if module == "maintenance_record"] == states


def test_failed_handover_restarts_oned_and_reports_what_cannot_be_undone(tmp_path):
    calls, output = fail_maintenance(tmp_path, zone_health=[{}, {}, FAILURE], evacuation=[PLAN, PLAN, FAILURE])
    modules = [module for module, _given in calls]
    assert modules.index("leader_operations") < modules.index("systemd_service") < modules.index("unit_started")
    assert dict(calls)["unit_started"]["wait"] == 300, "oned may take as long to start as its unit allows"
    assert "WARNING: fe1 IS NOT BACK IN SERVICE: it may be disabled" in output


def test_quorum_that_is_lost_during_the_last_wait_keeps_oned_running(tmp_path):
    hosts = {"fe1": {}, "fe2": {}}
    results = {"evacuation": [PLAN], "zone_health": [{}, {}, FAILURE], "leader_operations": [{}, {"waited": True}]}
    calls = run_play(tmp_path, NODE, hosts, {"all": {"ping": [{"ping": "pong"}], **results}}, status=2)
    modules = [module for _host, module, _given in calls]
    assert (modules.count("zone_health"), modules.count("leader_operations")) == (3, 2)
    assert "systemd_service" not in modules


def test_host_that_does_not_boot_stays_out_of_service_and_raises_alerts(tmp_path):
    # The simulated host has no distribution, so the reboot fails.
    calls, output = fail_maintenance(tmp_path, setup=[FAILURE])
    assert (calls[-1][0], calls[-1][1]["duration"]) == ("alert_silence", 10)
    assert "is not fenced; opennebula may be stopped. Fix the cause, then run: nebula.ha.maintain -e" in output


def test_every_wait_for_a_booting_host_uses_the_reboot_timeout():
    tasks = ROOT / "roles/maintain/tasks"
    work = yaml.safe_load((tasks / "work.yml").read_text())
    (reboot,) = filter(None, (task.get("ansible.builtin.reboot") for task in work))
    wait = yaml.safe_load((tasks / "return.yml").read_text())[0]["ansible.builtin.wait_for_connection"]
    assert reboot["reboot_timeout"] == "{{ maintain_reboot_timeout_s }}"
    assert wait["timeout"] == "{{ [maintain_reboot_timeout_s | int, maintain_wait_s | int] | max }}"
    assert yaml.safe_load((tasks.parent / "defaults/main.yml").read_text())["maintain_reboot_timeout_s"] >= 1200


def test_returned_host_has_its_silence_shortened_before_its_vms_migrate_back(tmp_path):
    results = {"ping": [{"ping": "pong"}], "evacuation": [PLAN]}
    play = NODE.replace("maintain_reboot", "maintain_done")
    results["cpu_model_info"] = [{"virt_type": "kvm", "cpu": {}}]
    results["cpu_model"] = results["host"] = [{"errors": {}, "messages": []}]
    results["host_names"] = [{"errors": {}, "ids": {}, "renamed": {}}]
    calls = run_play(tmp_path, play, {"fe1": {}, "fe2": {}}, {"all": results}, one_monitoring=True)
    steps = [given.get("duration", module) for _host, module, given in calls]
    assert [step for step in steps if step in (14400, "host", 300, "evacuation")] == [14400, "host", 300, "evacuation"]


def test_no_monitor_stops_while_vms_may_have_an_old_ceph_key(tmp_path):
    (tmp_path / "ceph.ini").write_text("[ceph_hosts]\nfe1\n")
    hosts, given = {"fe1": {}, "fe2": {}, "fe3": {}}, "-emaintain_update=false secrets_rotation_began=20270103T120000Z"
    with pytest.raises(AssertionError, match="First finish the rotation"):
        run_play(tmp_path, PLAY, hosts, {"all": {}}, f"--inventory={tmp_path / 'ceph.ini'}", "--limit=fe1", given)
