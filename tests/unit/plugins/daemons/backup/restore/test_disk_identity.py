"""A restore in place overwrites no disk that has only inherited the ID of one in the backup."""

import contextlib
import sqlite3
from base64 import b64encode
from unittest.mock import Mock
from xml.etree.ElementTree import tostring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import in_place
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import vm as restore
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.in_place_plan import select_backup
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError

from tests.unit.plugins.daemons.backup.documents import RBD, backup, vm

VOLATILE, PERSISTENT = "<TYPE>fs</TYPE>", RBD + "<PERSISTENT>YES</PERSISTENT>"
# The number of disks in each history record, by its start. The backup's record began at 9.
REPLACED = {9: 2, 10: 1, 11: 2}


@pytest.mark.parametrize(
    ("second", "history", "wanted", "context", "expected"),
    [
        (VOLATILE, REPLACED, -1, "", "disk 1 was replaced. Restore as a new VM"),
        (RBD, REPLACED, 1, "", "disk 1 was replaced"),
        (VOLATILE, REPLACED, 0, "", "writing"),
        (PERSISTENT, REPLACED, -1, "", "writing"),
        (VOLATILE, {8: 1, 9: 2, 10: 3, 11: 2}, -1, "", "writing"),
        (VOLATILE, {11: 2}, -1, "", "may differ"),
        (VOLATILE, {9: 2, 10: None, 11: 2}, -1, "", "may differ"),
        (VOLATILE, {11: 2}, -1, "<CONTEXT><DISK_ID>2</DISK_ID></CONTEXT>", "writing"),
    ],
    ids=["volatile", "clone", "other disk", "same image", "other changes", "purged", "gap", "original disks"],
)
def test_only_disks_that_stayed_attached_are_overwritten(monkeypatch, second, history, wanted, context, expected):
    def query(_method, sql):
        with contextlib.closing(sqlite3.connect(":memory:")) as database:
            database.execute("CREATE TABLE history (vid, seq, stime, body)")
            for seq, (began, count) in enumerate(history.items()):
                copy = tostring(vm(7, disks=[RBD, second, RBD][:count])) if count else b""
                database.execute(
                    "INSERT INTO history VALUES (7, ?, ?, ?)", (seq, began, b"<HISTORY>%s</HISTORY>" % copy)
                )
            rows = "".join(f"<ROW><body64>{b64encode(row[0]).decode()}</body64></ROW>" for row in database.execute(sql))
        return f"<SQL_COMMAND><RESULT>{rows}</RESULT></SQL_COMMAND>"

    record = vm(7, disks=[RBD, second], template=context)
    repository = Mock(snapshots=lambda: [Snapshot("s1-0", 0, paths=("/vm.xml", "/disk.0.0", "/disk.1.0"))])
    monkeypatch.setattr(in_place, "Repository", Mock(of=Mock(return_value=repository)))
    monkeypatch.setattr(restore, "run", lambda _command: b64encode(tostring(record)))
    monkeypatch.setattr(in_place, "as_oneadmin", contextlib.nullcontext)
    monkeypatch.setattr(in_place, "NewDisks", lambda *_: Mock(prepare=Mock(side_effect=CloudError("writing"))))
    zone = Mock(call=query, record=lambda _vm: record, vm=lambda _vm: Mock(since=9))
    with pytest.raises(CloudError, match=expected):
        in_place.InPlaceRestore(Mock(), zone, select_backup(Image.parse(backup(1, 7, 9)), 7, -1)).execute(wanted)
