# SPDX-License-Identifier: Apache-2.0
"""The step files of the role frontend use their steps' fields, and run in the order of the plan."""

from __future__ import annotations

import copy
import re
import subprocess
from dataclasses import fields
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._raft import steps

from tests.unit.plugins.plugin_utils._raft.test_planner import endpoint, fresh, healthy, moved, servers, stopped
from tests.unit.roles.simulated_hosts import Call, role_play, run_play

ROLE = Path(__file__).resolve().parents[3] / "roles" / "frontend"
FILES = {path.stem: path for path in (ROLE / "tasks" / "steps").glob("*.yml")}
CLASSES = [one for one in vars(steps).values() if isinstance(one, type) and one.__module__ == steps.__name__]
KINDS = {kind.__name__.lower(): kind for kind in CLASSES if kind.__mro__[1:-1]}
VARIABLES = yaml.safe_load((ROLE / "vars/main.yml").read_text(encoding="utf-8"))
# The fields that every step of the front-end planner has, including its name in the log.
COMMON = {"do", "hosts", "name", "seed", "seed_address"}


def read_with_includes(path: Path) -> str:
    """Return the text of a task file, the files that it includes, and their templates."""
    text = re.sub(r'"\{\{ role_path }}/tasks/(.*)"', r"\1", path.read_text(encoding="utf-8"))
    tasks = re.findall(r"(?:import|include)_tasks: ([\w./]+\.yml)", text)
    for directory, choice in re.findall(r"include_tasks: ([\w./]*)\{\{(.*)}}\.yml", text):
        tasks += [f"{directory}{name}.yml" for name in re.findall(r"'(\w+)'", choice)]
    templates = re.findall(r"lookup\('[\w.]+.template', '([\w.-]+)'\)", text)
    others = [ROLE / "tasks" / name for name in tasks] + [ROLE / "templates" / name for name in templates]
    return "\n".join([text, *map(read_with_includes, others)])


def list_host_state(text: str) -> set[str]:
    """Return the private variables in a text. Those of vars/main.yml are replaced with the ones that they use."""
    names = set(re.findall(r"\b__frontend_\w+", text))
    return names.difference(VARIABLES).union(
        *(list_host_state(str(VARIABLES[name])) for name in names & set(VARIABLES))
    )


def test_every_step_of_the_front_end_planner_has_a_task_file() -> None:
    assert set(FILES) == set(KINDS)


@pytest.mark.parametrize("name", sorted(FILES))
def test_task_file_of_a_planner_step_uses_exactly_that_steps_fields(name: str) -> None:
    read = set(re.findall(r"\bstep\.(\w+)", read_with_includes(FILES[name])))
    known = {field.name for field in fields(KINDS[name])}
    assert read - COMMON == known - COMMON
    assert read <= known | {"do"}


@pytest.mark.parametrize("name", sorted(FILES))
def test_task_file_of_a_planner_step_uses_no_private_variable_of_another_file(name: str) -> None:
    """A step's tasks may use only role variables and their own results, as any step may run on any host."""
    text = read_with_includes(FILES[name])
    found = list_host_state(text)
    own = set(re.findall(r"register: (\w+)", text)) | set(re.findall(r"^ *(__frontend_\w+):", text, re.MULTILINE))
    assert found - own == set()


PLAY = """
- name: Run the role on simulated hosts
  hosts: frontends
  gather_facts: false
  any_errors_fatal: true
  pre_tasks:
    - name: Set the facts of preflight
      ansible.builtin.set_fact:
        packages_outdated: [opennebula]
        cacheable: true
  roles:
    - role: nebula.ha.frontend
"""
RESULTS: dict[str, Any] = {
    "zone_health": [{"leader": {"name": "fe1"}}],
    "zone_credentials": [{"files": {}}],
    "zone_server": [{"server": {"id": 7}}],
    "stat": [{"stat": {"exists": False}}],
}


def run_steps(directory: Path, members: list[dict[str, Any]], **variables: Any) -> list[Call]:
    """Return the calls after planning, each as host, module and arguments."""
    hosts = {member["name"]: {"one_address": f"10.0.0.{rank + 1}"} for rank, member in enumerate(members)}
    found = {member["name"]: {"zone_member": [{"member": member}]} for member in members}
    calls = run_play(directory, PLAY, hosts, {"all": RESULTS, **found}, **variables)
    planned = max(number for number, call in enumerate(calls) if call[1] == "zone_member") + 1
    return calls[planned:]


def test_planned_front_end_steps_run_on_their_hosts_in_plan_order(tmp_path: Path) -> None:
    """A stale zone entry is removed, a follower gets a database copy, and the leader restarts last."""
    found = [healthy(rank, 4) for rank in range(3)]
    found[0]["stale"] = found[1]["stale"] = True
    found[2]["database"]["skipped"] = 1
    found[2]["outdated"] = True
    calls = run_steps(
        tmp_path, found, frontend_remove_servers=["fe4"], frontend_zone_name="", frontend_db_copy_timeout_s=9000
    )
    steps = (call for call in calls if call[1] not in ("zone_health", "stat"))
    actual = [(host, module, given.get("state", "")) for host, module, given in steps]
    assert actual == [
        ("fe1", "zone_server", "absent"),
        ("fe3", "systemd_service", "stopped"),
        # The package upgrade takes minutes, so it comes before the zone relies on this server.
        ("fe3", "copy", ""),
        ("fe3", "service_policy", "present"),
        ("fe3", "apt", "latest"),
        ("fe3", "service_policy", "absent"),
        # `onecfg upgrade` runs, and the marker file of the pending upgrade is removed.
        ("fe3", "command", ""),
        ("fe3", "file", "absent"),
        # The new packages lack the drivers' patches.
        ("fe3", "service", ""),
        ("fe3", "patches", ""),
        ("fe1", "zone_credentials", ""),
        ("fe3", "zone_credentials", ""),
        ("fe3", "database_clone", ""),
        ("fe3", "oned_conf", ""),
        ("fe3", "unit_started", ""),
        ("fe1", "zone_server", "reset"),
        ("fe2", "systemd_service", "stopped"),
        ("fe2", "unit_started", ""),
        ("fe1", "leader_operations", ""),
        ("fe1", "systemd_service", "stopped"),
        ("fe1", "unit_started", ""),
    ]
    # oned is disabled during the database copy: started at boot without its server ID, it would run solo on the copy.
    assert ("fe3", "systemd_service", {"name": "opennebula", "state": "stopped", "enabled": False}) in calls
    assert [given["timeout"] for _, module, given in calls if module == "database_clone"] == [9000]
    gates = [given for _, module, given in calls if module == "zone_health"]
    assert {given["host"] for given in gates} == {"10.0.0.1"}
    assert [given.get("missing") for given in gates if given.get("stopping")] == [[endpoint(3), endpoint(2)]]
    assert calls[-1][1] == "zone_health"


def list_join_calls(directory: Path, members: list[dict[str, Any]]) -> list[str]:
    """Return the modules that copy a database, change the zone or wait for it."""
    calls = run_steps(directory, members, frontend_zone_name="")
    watched = ("zone_health", "database_clone", "zone_server", "oned_conf")
    assert {given.get("state") for _host, module, given in calls if module == "zone_server"} == {None, "replicated"}
    return ["zones" if given.get("only_zones") else module for _host, module, given in calls if module in watched]


def test_joining_server_knows_its_own_entry_before_it_gets_its_id(tmp_path: Path) -> None:
    calls = list_join_calls(tmp_path, [healthy(0, 1), fresh(1), fresh(2)])
    assert calls[:6] == ["zone_health", "zone_health", "database_clone", "zone_server", "zones", "oned_conf"]


def test_interrupted_join_of_a_second_server_does_not_wait_for_a_quorum_without_it(tmp_path: Path) -> None:
    second = stopped(1, 2) | {"server_id": -1, "own": []}
    calls = list_join_calls(tmp_path, [healthy(0, 2), second, fresh(2)])
    assert calls[:3] == ["database_clone", "oned_conf", "zone_server"]


def test_recover_skips_hosts_without_the_zones_database(tmp_path: Path) -> None:
    """Recovery would fail on a host without the zone's database, and the next site.yml could not add that host."""
    log = {"sentence": "fe1 has the log up to record 40.", "term": 2, "index": 40, "lost": servers(3)[1:]}
    members = [stopped(0), fresh(1), fresh(2)]
    hosts = {member["name"]: {"one_address": f"10.0.0.{rank + 1}"} for rank, member in enumerate(members)}
    results: dict[str, Any] = {member["name"]: {"zone_member": [{"member": member}]} for member in members}
    results["all"] = {**RESULTS, "zone_survivor": [log]}
    play = PLAY.replace("nebula.ha.frontend", "nebula.ha.recover")
    calls = run_play(tmp_path, play, hosts, results, "--check")
    assert [host for host, module, _ in calls if module == "zone_survivor"] == ["fe1"]


def test_address_change_updates_the_database_endpoints_last(tmp_path: Path) -> None:
    """Old endpoints in the database tell the next run that this one was killed, so agents may have the wrong address.

    A manually installed zone, or a new host, has neither an agent nor its user yet.
    """
    hosts: dict[str, Any] = {}
    results: dict[str, Any] = {"all": {**RESULTS, "unit_info": [{"state": "active"}]}}
    for rank in range(3):
        old = moved(stopped(rank))
        new = copy.deepcopy(old)
        new["database"]["servers"] = [moved(server) for server in servers(3)]
        hosts[old["name"]] = {"one_address": f"198.51.100.{rank + 1}"}
        results[old["name"]] = {"zone_member": [{"member": old}, {"member": new}]}
    results["fe3"]["unit_info"] = [{"state": "absent"}]
    calls = run_play(tmp_path, PLAY, hosts, results, frontend_zone_name="")
    planned = [number for number, call in enumerate(calls) if call[1] == "zone_member"]
    step = calls[planned[2] + 1 : planned[3]]
    assert [module for _, module, _ in step[-3:]] == ["zone_endpoints"] * 3
    assert {host for host, _, given in step if given.get("name") == "nebula-health-agent" and "state" in given} == {
        "fe1",
        "fe2",
    }


def test_no_server_is_removed_while_another_servers_state_is_unreadable(tmp_path: Path) -> None:
    """remove.yml continues without a host that failed, so the plan would wrongly treat that host, fe2, as removed."""
    members = [healthy(rank, 4) for rank in range(4)]
    hosts = {member["name"]: {"one_address": f"10.0.0.{rank + 1}"} for rank, member in enumerate(members)}
    results: dict[str, Any] = {member["name"]: {"zone_member": [{"member": member}]} for member in members}
    results["all"] = RESULTS
    results["fe2"] = {"zone_member": [{"failed": True, "msg": "MariaDB does not run here."}]}
    play = """
- name: Remove a front-end
  hosts: frontends
  gather_facts: false
  tasks:
    - name: Remove it from the zone
      ansible.builtin.include_role:
        name: nebula.ha.frontend
        tasks_from: leave.yml
"""
    with pytest.raises(AssertionError, match="fe2 failed earlier in this run"):
        run_play(tmp_path, play, hosts, results, frontend_remove_servers=["fe4"])
    assert "zone_server" not in (tmp_path / "calls").read_text()


def test_frontend_role_makes_only_eight_module_calls_per_host_if_nothing_changes(tmp_path: Path) -> None:
    members = [healthy(rank, 3) for rank in range(3)]
    hosts = {member["name"]: {"one_address": f"10.0.0.{rank + 1}"} for rank, member in enumerate(members)}
    results = {"all": {}, **{member["name"]: {"zone_member": [{"member": member}]} for member in members}}
    calls = run_play(tmp_path, role_play("frontend"), hosts, results, frontend_zone_name="", frontend_packages=[])
    own = [(module, given) for host, module, given in calls if host == "fe1"]
    assert [module for module, _ in own] == [
        "service",
        "stat",
        "service",
        "patches",
        "zone_size_info",
        "oned_conf",
        "zone_schema",
        "zone_member",
    ]
    assert own[0][1]["secret_files"]["/var/lib/one/.one/one_auth"]["content"] == f"oneadmin:{'a' * 32}\n"
    assert dict(own)["oned_conf"]["files"][-1] == {"path": "/etc/one/defaultrc", "variables": {"PRIORITY": 0}}


def test_check_mode_configures_only_the_hosts_that_have_opennebula(tmp_path: Path) -> None:
    hosts = {"fe1": {"one_address": "10.0.0.1"}, "fe2": {"one_address": "10.0.0.2"}}
    results = {
        "all": {},
        "fe1": {"stat": [{"stat": {"exists": True}}], "zone_member": [{"member": healthy(0, 1)}]},
        "fe2": {"stat": [{"stat": {"exists": False}}]},
    }
    calls = run_play(tmp_path, role_play("frontend"), hosts, results, "--check", frontend_zone_name="")
    assert {"patches", "oned_conf"} <= {module for host, module, _ in calls if host == "fe1"}
    assert [module for host, module, _ in calls if host == "fe2"] == ["stat"]


def test_new_zone_gets_a_random_key_before_oned_first_starts(tmp_path: Path) -> None:
    tasks = yaml.safe_load(FILES["bootstrap"].read_text())
    first = next(task for task in tasks if "block" in task)["block"][0]["ansible.builtin.shell"]
    assert first["creates"] == "/var/lib/one/.one/one_key"
    command = first["cmd"].replace("/var/lib/one/.one", str(tmp_path))
    key, seen = tmp_path / "one_key", set()
    for _zone in range(2):
        subprocess.run(["sh", "-c", command], check=True)
        seen.add(key.read_text().strip())
    assert ([len(text) for text in seen], key.stat().st_mode & 0o777) == ([64, 64], 0o600)
