# SPDX-License-Identifier: Apache-2.0
"""The filters cloud_health and cloud_report."""

from __future__ import annotations

import json

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.cloud_health import cloud_health
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.cloud_report import cloud_report

from tests.unit.plugins.module_utils._health.reports.samples import CLOUDS


def test_json_health_report_contains_the_clouds_state() -> None:
    for path in ("/x/y.json", ".json"):
        assert json.loads(cloud_report(CLOUDS["healthy"], path))["state"] == "healthy"


def test_unknown_report_format_is_refused() -> None:
    with pytest.raises(AnsibleFilterError, match=r"'cloud\.pdf': use one of the extensions \.html, \.svg, \.json"):
        cloud_report(CLOUDS["healthy"], "cloud.pdf")
    with pytest.raises(AnsibleFilterError, match="cloud_health"):
        cloud_report({"sentence": "of a zone"}, "cloud.svg")


def test_cloud_health_filter_reads_registered_results() -> None:
    groups = {"frontends": ["fe1"], "one_web_hosts": ["fe1"], "caches": ["c1", "old"], "all": ["other"]}
    hostvars = {
        "fe1": {
            "ansible_host": "10.0.0.1",
            "__health_machine": {"looks": {"web": {"failure": None}}},
            "__health_zone": {"msg": "one_auth is missing."},
        },
        "c1": {"one_address": "10.0.0.2", "__health_machine": {"unreachable": True, "msg": "timed out"}},
        "old": {},
    }
    health = cloud_health({"web_port": "443"}, groups, hostvars, leaving=["old"])
    assert [(item["name"], item["address"], item["state"]) for item in health["machines"]] == [
        ("fe1", "10.0.0.1", "healthy"),
        ("c1", "10.0.0.2", "down"),
    ]
    assert health["problems"][0]["sentence"].endswith("(fe1 queried): one_auth is missing.")
    with pytest.raises(AnsibleFilterError, match="hosts in the group frontends"):
        cloud_health({}, {"caches": ["c1"]}, hostvars)
