# SPDX-License-Identifier: Apache-2.0
"""Health reports a connection tracking table before it is full."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import conntrack

from ..clouds import list_problems


@pytest.mark.parametrize(
    ("values", "codes"),
    [
        ({}, []),
        ({"count": 799, "max": 1000}, []),
        ({"count": 800, "max": 1000}, ["conntrack_nearly_full"]),
        ({"count": 800, "max": 0}, []),
    ],
)
def test_table_is_reported_from_80_percent(monkeypatch, tmp_path, values, codes):
    monkeypatch.setattr(conntrack, "SETTINGS", tmp_path)
    for name, value in values.items():
        (tmp_path / f"nf_conntrack_{name}").write_text(f"{value}\n")
    assert [one["code"] for one in list_problems("conntrack", conntrack.probe_conntrack({}))] == codes
