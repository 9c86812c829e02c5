"""Which control-plane backups can be restored, and which snapshots expire."""

import time

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import catalog
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError

from .samples import DAY, NOW, snapshot


def test_only_old_restic_snapshots_that_no_retained_backup_uses_expire():
    snapshots = [
        snapshot("image", 40),
        snapshot("deleted-image", 40),
        snapshot("old", 30, "verified", "uses=image", "uses=deleted-image"),
        snapshot("interrupted", 3),
        *(snapshot(f"day{days}", days, "verified", "uses=image") for days in (13, 3, 2, 1)),
        snapshot("running", 0.1),
    ]
    assert catalog.find_expired(snapshots, 14, NOW) == {"deleted-image", "old", "interrupted"}
    assert not {"image", "day3", "day2", "day1"} & catalog.find_expired(snapshots, 14, NOW + 999 * DAY)


def test_an_unverified_backup_is_never_restored():
    snapshots = [snapshot("good", 2, "verified"), snapshot("unchecked", 1)]
    assert catalog.select_backup(snapshots, "latest").id == "good"
    with pytest.raises(CloudError, match="no control-plane backup unchecked"):
        catalog.select_backup(snapshots, "unchecked")


def test_backup_repository_of_another_cloud_is_refused():
    catalog.require_own([snapshot("one", 1)], "a")
    with pytest.raises(CloudError, match="another cloud"):
        catalog.require_own([snapshot("one", 1)], "b")


def test_nightly_expiry_leaves_the_last_backup_of_each_week_and_month():
    kept = []
    for day in range(1, 381):
        now = time.mktime((2026, 1, day, 4, 0, 0, 0, 0, -1))
        kept = catalog.list_kept(
            [*kept, catalog.Snapshot(str(day), now, (catalog.VERIFIED,))], 4, now, weeks=2, months=3
        )
    days = " ".join(time.strftime("%m-%d", time.localtime(one.time)) for one in kept)
    assert days == "10-31 11-30 12-31 01-03 01-10 01-12 01-13 01-14 01-15"
