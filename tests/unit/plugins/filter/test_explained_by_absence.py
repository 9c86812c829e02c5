# SPDX-License-Identifier: Apache-2.0
"""Which problems fail a run that has left one1 out."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.explained_by_absence import explained_by_absence


@pytest.mark.parametrize(
    ("state", "problems", "explained"),
    [
        ("degraded", [("ceph_osd_down", "one1", ""), ("ceph_degraded", None, "")], True),
        ("degraded", [("failover_waits", "one2", "one1 is unresponsive and stays blocklisted")], True),
        ("degraded", [("failover_waits", "one2", "one10 has lost Ceph")], False),
        ("degraded", [("ceph_osd_down", "one2", ""), ("ceph_degraded", None, "")], False),
        ("degraded", [("ceph_degraded", None, "")], False),
        ("degraded", [("vm_down", None, "")], False),
        ("no_service", [], False),
    ],
)
def test_only_the_effects_of_the_absence_are_explained(state, problems, explained):
    found = [
        {"code": code, "machine": host, "sentence": message, "severity": "warning"}
        for code, host, message in [("machine_unreachable", "one1", ""), *problems]
    ]
    assert explained_by_absence({"state": state, "problems": found}, ["one1"]) is explained
