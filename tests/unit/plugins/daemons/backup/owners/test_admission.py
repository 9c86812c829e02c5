"""Which backups of a tenant proceed."""

import xml.etree.ElementTree as ET
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.owners import admission
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image

from tests.unit.plugins.daemons.backup import documents


def record(**settings):
    config = "".join(f"<{key}>{value}</{key}>" for key, value in settings.items())
    return ET.fromstring(f"<VM><ID>7</ID><UID>5</UID><BACKUPS><BACKUP_CONFIG>{config}</BACKUP_CONFIG></BACKUPS></VM>")


def backup(oid, vm=7, owner=5, points=1, retention=""):
    return replace(Image.parse(documents.backup(oid, vm, *range(points))), owner=owner, retention=retention)


CHAIN = {"MODE": "INCREMENT", "INCREMENTAL_BACKUP_ID": 3}
IMAGES = [backup(1), backup(2, retention="YES"), backup(3, points=2), backup(4, vm=8), backup(5, vm=9, owner=6)]


@pytest.mark.parametrize(
    ("settings", "refused"),
    [
        ({}, False),
        ({"KEEP_LAST": 9}, False),
        ({"KEEP_LAST": 3}, False),
        ({"KEEP_LAST": 2}, True),
        ({"KEEP_LAST": 1, **CHAIN}, False),
        ({"KEEP_LAST": 1, "MODE": "INCREMENT"}, True),
    ],
)
def test_keep_last_may_not_reach_a_scheduled_backup(settings, refused):
    assert bool(admission.find_conflict(record(**settings), IMAGES)) == refused


@pytest.mark.parametrize(
    ("settings", "running", "limit", "refused"),
    [
        ({}, [6], 5, False),
        ({}, [], 4, True),
        ({}, [5], 5, True),
        ({}, [6] * 5, 9, True),
        ({}, [], 0, True),
        ({"KEEP_LAST": 3}, [], 4, False),
        ({"KEEP_LAST": 2, **CHAIN}, [], 4, False),
        (CHAIN, [], 4, True),
    ],
)
def test_limit_counts_the_users_own_backups_that_would_remain(settings, running, limit, refused):
    assert bool(admission.find_excess(record(**settings), IMAGES, running, limit)) == refused


@pytest.mark.parametrize(("exempt", "refused"), [([], True), ([900], False), ([IMAGES[0].datastore], False)])
def test_backups_in_the_operators_other_datastores_are_neither_limited_nor_counted(exempt, refused):
    assert bool(admission.find_excess(record(LAST_DATASTORE_ID=900), IMAGES, [], 1, exempt)) == refused
