# SPDX-License-Identifier: Apache-2.0
"""Checks of Ceph."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import ceph

from ..clouds import Fault, all_of, check, check_texts, fails, says
from ..probing import ask

FAULTS: dict[str, Fault] = {
    "a Ceph that hangs": (
        fails("node2", "ceph", "no response within 5 s"),
        ["ceph_silent"],
        "degraded",
        ("node2", "degraded", "Ceph unresponsive"),
    ),
    "a running host whose storage address is blocklisted": (
        all_of(
            says("node2", "addresses", addresses=["10.1.0.2", "fe80::1"]),
            says("node2", "blocklist", networks=["10.1.0.2", "10.1.0.0/30", "10.1.0.20"]),
        ),
        ["ceph_blocklisted"],
        "degraded",
        ("node2", "degraded", "blocklisted in Ceph"),
    ),
    "a blocklisted address of no running host": (
        says("node2", "blocklist", networks=["10.1.0.20"]),
        [],
        "healthy",
        ("node2", "healthy", ""),
    ),
    "a full pool": (
        says("node2", "ceph", pool="one", used=96, free=4),
        ["ceph_full"],
        "degraded",
        ("node2", "degraded", "Ceph pool full"),
    ),
    "a pool at the free-space limit": (
        says("node2", "ceph", pool="one", used=95, free=5),
        [],
        "healthy",
        ("node2", "healthy", ""),
    ),
}
# Output of `ceph df` in 16.2.15, without the other pools.
DF = """echo '{"stats": {}, "pools": [{"name": "one", "id": 1, "stats":
{"stored": 19, "objects": 1, "bytes_used": 4096, "percent_used": 5e-07, "max_avail": 7838315520}}]}'"""


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault: str) -> None:
    check(FAULTS[fault])


def test_messages_match_the_recorded_text(fixtures: Path) -> None:
    check_texts(fixtures / "cloud/verdicts/ceph.txt", FAULTS, ceph.KINDS)


@pytest.mark.parametrize(
    ("program", "pool", "failure"),
    [
        (DF, "one", None),
        (DF, "two", "the pool two does not exist"),
        ("echo 'it is broken' >&2; exit 1", "one", "ceph: it is broken"),
    ],
)
def test_ceph_probe_returns_free_space_or_the_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, program: str, pool: str, failure: str
) -> None:
    (tmp_path / "ceph").write_text(f"#!/bin/sh\n{program}\n")
    (tmp_path / "ceph").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    answer = ask(ceph.probe_ceph, conf="/c", user="one", pool=pool, timeout=5)
    assert (answer["failure"], answer.get("free")) == (failure, None if failure else 7838315520)
