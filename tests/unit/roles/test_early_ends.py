# SPDX-License-Identifier: Apache-2.0
"""A role ends early only on the hosts that have nothing left to do, and the play goes on for them."""

import json

import yaml

from .simulated_hosts import ROOT, run_play
from .test_balancer import CURRENT
from .test_database import STATE
from .test_repository import POLICY

UNCHANGED = {"changed": False, "missing": [], "started": [], "restart": [], "reload": []}


def import_role(name, **options):
    return {"ansible.builtin.import_role": {"name": f"nebula.ha.{name}", "rolespec_validate": False, **options}}


def read_site_tasks(part):
    plays = yaml.safe_load((ROOT / f"playbooks/site_steps/{part}.yml").read_text())
    return {task["name"]: task for play in plays for task in play.get("tasks", ())}


def run(directory, tasks, hosts, results, *options, **variables):
    """Return the modules that the tasks call on each host. The task after them must run once on every host."""
    play = {
        "hosts": "frontends",
        "gather_facts": False,
        "tasks": [*tasks, {"ansible.builtin.ping": {}, "tags": ["always"]}],
    }
    hosts = {name: {"one_address": f"192.0.2.{number}", **hosts[name]} for number, name in enumerate(hosts, 1)}
    calls = run_play(directory, json.dumps([play]), hosts, results, *options, **variables)
    modules = {name: [module for host, module, _given in calls if host == name] for name in hosts}
    assert [called.pop() for called in modules.values()] == ["ping"] * len(hosts)
    return modules


def set_facts(**facts):
    return {"ansible.builtin.set_fact": {"cacheable": True, **facts}, "tags": ["always"]}


def test_storage_roles_call_nothing_without_ceph_and_shared_storage(tmp_path):
    site = read_site_tasks("nodes")
    names = ("Configure access to Ceph", "Mount the datastore directory", "Set the transfer driver")
    tasks = [import_role("ceph_cluster"), *map(site.get, names), import_role("datastore")]
    assert run(tmp_path, tasks, {"fe1": {}, "fe2": {}}, {"all": {}}) == {"fe1": [], "fe2": []}


def test_each_database_drift_alone_is_repaired(tmp_path):
    drifts = {"none": {}, "setting": {"max_connections": "1"}, "packet": {"max_packet": 1}, "rights": {"has_rights": 0}}
    results = {name: {"mariadb_query": [{"query_result": [[STATE | drift]]}]} for name, drift in drifts.items()}
    results["all"] = {"service": [UNCHANGED], "service_facts": [{"ansible_facts": {"services": {}}}]}
    modules = run(tmp_path, [import_role("database")], {name: {} for name in drifts}, results)
    assert {name: called[2:] for name, called in modules.items()} == {
        "none": [],
        "setting": ["service_facts", "unit_started"],
        "packet": ["mariadb_variables"],
        "rights": ["mariadb_db", "mariadb_user", "mariadb_user"],
    }


def test_source_is_checked_if_it_has_changed_or_a_package_is_outdated(tmp_path):
    facts = set_facts(
        distribution="Debian",
        distribution_major_version="12",
        one_release="6.10.0.1",
        packages={"opennebula-common": []},
        packages_outdated="{{ outdated | default([]) }}",
    )
    hosts = {"current": {}, "rewritten": {}, "outdated": {"outdated": ["opennebula-common"]}}
    results = {
        "all": {"command": [POLICY], "find": [{"files": []}], "repository_source": [{"changed": False, "written": []}]},
        "rewritten": {"repository_source": [{"changed": True, "written": []}]},
    }
    modules = run(tmp_path, [facts, import_role("repository")], hosts, results)
    assert [name for name, called in modules.items() if called[-1] != "repository_source"] == ["rewritten", "outdated"]


def test_running_loopback_proxy_is_stopped_only_where_it_is_not_needed(tmp_path):
    results = {"all": {"service": [UNCHANGED], "unit_info": [{"state": "active"}]}}
    hosts, parts = {"web": {}, "former": {}}, {"loopback_proxy_web_servers": ["web"], "loopback_proxy_balancers": []}
    modules = run(tmp_path, [import_role("loopback_proxy")], hosts, results, "--tags=service", **parts)
    assert modules == {"web": ["service"], "former": ["unit_info", "service"]}


def test_each_reason_alone_keeps_the_balancer_role_going(tmp_path):
    # Only the turns concern all hosts, so each host is given its own group of balancers.
    hosts = {name: {"balancer_hosts": [name]} for name in ("current", "reload", "new", "acme")}
    hosts["new"]["installed"] = ["haproxy"]
    hosts["acme"] |= {"one_acme_directory": "https://ca.example.org/directory", "one_ca_key": "key of the CA"}
    results = {
        "all": {"balancer_info": [CURRENT], "service": [UNCHANGED], "command": [{"stdout": "", "rc": 0}]},
        "reload": {"service": [UNCHANGED | {"reload": ["haproxy"]}]},
    }
    tasks = [set_facts(packages="{{ installed | default(['haproxy', 'keepalived']) }}"), import_role("balancer")]
    modules = run(tmp_path, tasks, hosts, results, "--tags=service", one_version="7.4", one_virtual_ip="192.0.2.9")
    assert {name: called[2:] for name, called in modules.items()} == {
        "current": [],
        "reload": ["command", "unit_started", "unit_ready"],
        "new": ["unit_started", "wait_for"],
        "acme": ["service"],
    }


def test_earlier_code_is_deleted_unless_this_run_has_found_none(tmp_path):
    install = read_site_tasks("hosts")["Install the programs' code"] | {"when": "inventory_hostname != 'unasked'"}
    tasks = [install, read_site_tasks("monitoring")["Delete the code of earlier versions"]]
    results = {"all": {"runtime": [{"has_earlier": False}]}, "updated": {"runtime": [{"has_earlier": True}]}}
    modules = run(tmp_path, tasks, {"current": {}, "updated": {}, "unasked": {}}, results)
    assert modules == {"current": ["runtime"], "updated": ["runtime"] * 2, "unasked": ["runtime"]}
