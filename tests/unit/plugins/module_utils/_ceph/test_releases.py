# SPDX-License-Identifier: Apache-2.0
"""Ceph's versions, and the statistics on which an upgrade's next restart depends."""

import random

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph.releases import describe_unsettled, parse_major

OSD_MAP = {"osds": [{"osd": 0, "up_from": 10}, {"osd": 1, "up_from": 20}]}


def test_any_version_gives_its_release_or_zero():
    generator = random.Random(1)
    for _case in range(500):
        rest, release = (
            "".join(generator.choices("0123456789.-+~g² ", k=generator.randrange(8))),
            generator.randrange(99),
        )
        assert parse_major(f"{release}.{rest}") == release
        assert parse_major(f"Development{rest}") == 0 <= parse_major(rest)


@pytest.mark.parametrize(
    ("state", "up", "epoch", "expected"),
    [
        ("active+clean+scrubbing", [0, 1], 20, ""),
        ("active+remapped+backfilling", [0], 19, ""),
        ("active+clean", [0, 1], 19, "1 placement groups are stale"),
        ("active+recovering+degraded", [0, 1], 21, "1 placement groups are active+recovering+degraded"),
        ("unknown", [], 0, "1 placement groups are unknown"),
    ],
)
def test_group_must_have_reported_all_replicas_since_its_osds_started(state, up, epoch, expected):
    listing = {"pg_ready": True, "pg_stats": [{"state": state, "up": up, "reported_epoch": epoch}]}
    assert describe_unsettled(OSD_MAP, listing) == expected


def test_new_manager_must_have_heard_from_all_osds():
    assert describe_unsettled(OSD_MAP, {"pg_ready": False})
