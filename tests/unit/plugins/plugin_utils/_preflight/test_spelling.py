# SPDX-License-Identifier: Apache-2.0
"""Preflight's warnings for misspelt variables and groups."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.spelling import (
    warn_about_groups,
    warn_about_variables,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS


def test_unknown_variable_warning_suggests_the_closest_name() -> None:
    known = [*SETTINGS, "one_db_password_before"]
    typos = {
        "one_datastore_sorce": "one_datastore_source",
        "one_ntp_server": "one_ntp_servers",
        "one_api_prot": "one_api_port",
        "ONE_VERSION": "one_version",
        "one-timezone": "one_timezone",
        "one_time_zone": "one_timezone",
        "one_servicename": "one_service_name",
    }
    for name, suggestion in typos.items():
        (message,) = warn_about_variables([name, "onerous", "common_packages", *known], known)
        assert f" {name};" in message and f"did you mean {suggestion}?" in message
    (message,) = warn_about_variables(["one_xyz"], known)
    assert "one_xyz" in message and "did you mean" not in message


@pytest.mark.parametrize(
    ("name", "suggestion"),
    [("hypervisors", "nodes"), ("Compute_Nodes", "nodes"), ("haproxy", "balancers"), ("web", "one_web_hosts")],
)
def test_group_named_with_a_synonym_gets_a_warning_with_the_expected_name(name: str, suggestion: str) -> None:
    (message,) = warn_about_groups({"frontends": ["a"], name: ["b"]})
    assert name in message and f"did you mean {suggestion}?" in message
    assert warn_about_groups({"frontends": ["a"], name: ["b"], suggestion: ["b"]}) == []
    assert warn_about_groups({"frontends": ["a"], name: []}) == []


@pytest.mark.parametrize(
    ("name", "ending"),
    [
        ("one_backup_keep_years", "one_backup_keep_months: 84 for 7 years."),
        ("one_backup_keep_yearly", "one_backup_keep_months: 84 for 7 years."),
        ("one_backup_keep_weekly", "one_backup_keep_weeks?"),
        ("one_backup_keep_last", "convert the value."),
        ("one_backup_bandwidth_mb", "convert the value."),
    ],
)
def test_suggestion_does_not_change_the_unit_silently(name, ending):
    assert warn_about_variables([name], SETTINGS)[0].endswith(ending)
