# SPDX-License-Identifier: Apache-2.0
"""Preflight's checks on an inventory that has the group one_web_hosts under its former name."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.cloud import check_group_names
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.former_names import TypedNames
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts import MEMORY_MB, Limits
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.removal import check_removal
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.spelling import warn_about_groups

GROUPS = {"frontends": ["fe1", "fe2", "fe3"], "sunstones": ["web1"]}


def test_unrelated_group_named_like_one_web_hosts_is_accepted() -> None:
    groups = {**GROUPS, "webhosts": ["blog"]}
    assert (check_group_names(groups), warn_about_groups(groups)) == ([], [])


def test_misspelling_of_the_old_group_name_is_reported_with_the_new_name() -> None:
    (finding,) = check_group_names({"sunstone": ["web1"]})
    assert finding.fix.startswith("rename it to one_web_hosts")


def test_old_and_new_web_groups_with_the_same_hosts_do_not_conflict() -> None:
    typed = TypedNames({"sunstones": ["web1", "web2"], "one_web_hosts": ["web2", "web1"]})
    assert typed.check_conflicts(lambda _name, value: value, ValueError) == []


def test_removal_of_the_last_web_host_names_the_group_as_typed() -> None:
    (finding,) = check_removal(GROUPS, ["web1"])
    assert finding.problem.startswith("the group sunstones would be empty")


def test_minimum_memory_set_under_the_old_group_name_still_applies() -> None:
    assert Limits.needed({"system": 1, "sunstones": 2}, ["one_web_hosts"]) == 3
    assert Limits.needed({**MEMORY_MB, "system": 1, "sunstones": 2}, ["one_web_hosts"]) == 3
