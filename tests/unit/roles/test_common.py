# SPDX-License-Identifier: Apache-2.0
"""Time synchronisation and name resolution of the role common."""

from __future__ import annotations

import re
from pathlib import Path

from tests.unit.roles.simulated_hosts import role_play, run_play

PLAY = role_play("common")
# Ansible's copy action first calls the module stat, to learn whether its destination exists.
DEFAULTS = {"all": {"stat": [{"stat": {"exists": False}}]}}


def test_time_sync_is_disabled_if_its_variable_is_the_string_no(tmp_path: Path) -> None:
    """INI inventories and -e give strings, and any non-empty string is true in a template."""
    hosts = {"fe1": {"common_time_sync": "no"}, "fe2": {"common_time_sync": "yes"}}
    chrony = {host for host, _module, given in run_play(tmp_path, PLAY, hosts, DEFAULTS) if "chrony" in str(given)}
    assert chrony == {"fe2"}


def test_names_resolve_on_a_cloned_and_renamed_host(tmp_path):
    hosts = {"fe1": {"one_address": "192.0.2.1"}, "fe2": {"one_address": "192.0.2.2", "common_hostname": "rack7"}}
    calls = run_play(tmp_path, PLAY, hosts, DEFAULTS, "--limit=fe2", common_time_sync=False)
    given = {module: arguments for _host, module, arguments in calls}
    assert given["blockinfile"]["block"].splitlines() == ["192.0.2.1 fe1", "192.0.2.2 fe2 rack7"]
    assert list(given).index("blockinfile") < list(given).index("hostname")

    def edit(text):
        return re.sub(given["replace"]["regexp"], given["replace"]["replace"], text, flags=re.MULTILINE)

    kept = "127.0.1.1\tfe2.example.org\tfe2 # was fe1\n127.0.1.1 fe10 cafe1\n127.0.1.10 fe1\n192.0.2.1 fe1\n"
    for stale in ("127.0.1.1\tfe1.example.org\tfe1\n", " 127.0.1.1 FE1 other\r\n", "127.0.1.1 fe1"):
        assert edit(kept + stale) == edit(edit(kept + stale)) == f"{kept}# {stale}"


def test_etc_hosts_is_edited_only_where_loopback_maps_to_another_hosts_name(tmp_path):
    facts = {"own_timezone": "Etc/UTC", "packages": {"tzdata": []}}
    results = {
        host: {"setup": [{"ansible_facts": {**facts, "own_name": host, "loopback_names": ["fe1"]}}]}
        for host in ("FE1", "fe2")
    }
    variables = {"common_time_sync": False, "common_packages": ["tzdata"], "common_timezone": "Etc/UTC"}
    play = PLAY.replace("gather_facts: false", "gather_facts: true")
    calls = run_play(tmp_path, play, {host: {} for host in results}, DEFAULTS | results, **variables)
    assert [module for host, module, _given in calls if host == "FE1"] == ["setup", "blockinfile", "service"]
    assert [host for host, module, _given in calls if module == "replace"] == ["fe2"]
