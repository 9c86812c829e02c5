# SPDX-License-Identifier: Apache-2.0
"""A declared network, image or template that cannot be created is reported at the end of site.yml."""

import json

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import read_plays

from .simulated_hosts import role_play, run_play

SITE = {play["name"]: play for play in read_plays("site.yml")}
RESOURCES, HEALTH = "Create the declared resources", "Report the cloud's health"
LATER = {"hosts": "frontends", "gather_facts": False, "tasks": [{"ansible.builtin.ping": {}}]}
HOSTS = {"fe1": {"one_address": "10.0.0.1"}, "fe2": {"one_address": "10.0.0.2"}}
FAILURE = "The image debian is in state ERROR: {{ 404 }}."
FAILED = {"failed": True, "msg": FAILURE, "failures": [FAILURE]}
VARIABLES = {"one_images": {"debian": {"PATH": "https://example.org/d"}}, "ansible_become": False}


def run_site(tmp_path, result, status, *options):
    play = json.dumps([SITE[RESOURCES], LATER, SITE[HEALTH]])
    calls = run_play(tmp_path, play, HOSTS, {"all": {"resources": [result]}}, *options, status=status, **VARIABLES)
    return [module for _host, module, _arguments in calls], (tmp_path / "output").read_text()


def test_site_installs_the_balancers_before_it_downloads_images():
    assert list(SITE).index("Install the load balancers") < list(SITE).index(RESOURCES)


def test_site_continues_after_a_failed_resource_and_fails_at_the_end(tmp_path):
    modules, output = run_site(tmp_path, FAILED, 2, "--skip-tags=health")
    assert modules == ["resources", "rebalancing", "ping", "ping"]
    assert FAILURE in output.partition("the next run retries")[2]


@pytest.mark.parametrize(
    ("result", "status", "later"), [({"failures": []}, 0, True), ({"failed": True, "msg": "Cannot query"}, 2, False)]
)
def test_site_stops_at_once_if_the_resources_module_fails_as_a_whole(tmp_path, result, status, later):
    modules, _output = run_site(tmp_path, result, status, "--skip-tags=health")
    assert ("ping" in modules) is later


def test_resources_role_outside_site_fails_at_once_on_a_failed_resource(tmp_path):
    calls = run_play(tmp_path, role_play("resources"), HOSTS, {"all": {"resources": [FAILED]}}, status=2, **VARIABLES)
    assert [module for _host, module, _arguments in calls] == ["resources"]


def test_resources_role_confines_the_default_vdc_when_nothing_is_declared(tmp_path):
    calls = run_play(tmp_path, role_play("resources"), HOSTS, {"all": {"resources": [{}]}}, ansible_become=False)
    assert calls[0][2]["confine_default_vdc"] is True


def test_resources_role_passes_accounts_when_nothing_else_is_declared(tmp_path):
    accounts = {"one_groups": {"red": {"ADMINS": []}}, "one_users": {"bob": {"PASSWORD": "007", "QUOTA": {"VMS": 1}}}}
    results = {"all": {"resources": [{"failures": []}]}}
    calls = run_play(tmp_path, role_play("resources"), HOSTS, results, ansible_become=False, **accounts)
    arguments = calls[0][2]
    assert arguments["groups"] == {"red": {"ADMINS": []}}
    assert arguments["users"] == {"bob": {"PASSWORD": ["007"], "QUOTA": [{"VMS": "1"}]}}
