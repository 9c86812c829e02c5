# SPDX-License-Identifier: Apache-2.0
"""New disks and images must fit into a quota beside the snapshots."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial
from xml.etree.ElementTree import tostring

import pytest

from lab.standin.tests.conftest import maria  # noqa: F401
from tests.support.pace import wait_until
from tests.unit.plugins.daemons.vm_snapshots.records import CLONE, VOLATILE, build_vm, tag

USER, GROUP, SESSION = 5, 100, "alice:right"
# One snapshot takes 100 MiB in the datastore 100, and 10 MiB of SYSTEM_DISK_SIZE.
VM = tostring(build_vm([{**CLONE, "DISK_TYPE": "RBD"}, VOLATILE], UID=USER, GID=GROUP), "unicode")
IMAGE = {"SIZE": 40, "DATASTORE_ID": 100, "DISK_TYPE": 3}
IMAGES = tag("IMAGE", ID=1, NAME="base", **IMAGE) + tag("IMAGE", ID=2, NAME="own", PERSISTENT=1, **IMAGE)


def set_quota(oned, kind, room, has_snapshots=True):
    """Leave some MiB of both quotas beside the snapshot."""
    quotas = {
        "DATASTORE_QUOTA": tag("DATASTORE", ID=100, SIZE=500 + room, SIZE_USED=400),
        "VM_QUOTA": tag("VM", SYSTEM_DISK_SIZE=30 + room, SYSTEM_DISK_SIZE_USED=20),
    }
    documents = {
        ("user", USER): tag("USER", ID=USER, GID=GROUP, **quotas if kind == "user" else {}),
        ("group", GROUP): tag("GROUP", ID=GROUP, **quotas if kind == "group" else {}),
        ("vm", 7): VM,
        ("image", 1): tag("IMAGE", **IMAGE),
        ("marketapp", 1): tag("MARKETPLACEAPP", SIZE=40),
        ("imagepool", -2): f"<POOL>{IMAGES}</POOL>",
        ("template", 3): tag("VMTEMPLATE", UID=USER, TEMPLATE=tag("DISK", IMAGE="base") + tag("DISK", IMAGE="own")),
    }
    answers = {(f"one.{name}.info", number): text for (name, number), text in documents.items()}
    answers["one.vmpool.infoset", "7"] = f"<POOL>{VM}</POOL>"
    oned.documents = {key: partial(lambda text, _name: [True, text, 0], text) for key, text in answers.items()}
    oned.with_snapshots = [7] * has_snapshots


@pytest.mark.parametrize("kind", ["user", "group"])
@pytest.mark.parametrize(
    ("size", "method", "arguments"),
    [
        (90, "vm.allocate", ("DISK=[IMAGE=BASE] DISK=[IMAGE_ID=1, SIZE=50] DISK=[IMAGE=own]",)),
        (30, "vm.attach", (7, "DISK=[TYPE=fs, SIZE=30]")),
        (40, "template.instantiate", (3, "", False, "", False)),
        (80, "template.instantiate", (3, "", False, "", True)),
        (80, "template.clone", (3, "copy", True)),
        (20, "vm.diskresize", (7, 0, "120")),
        (20, "vm.diskresize", (7, 1, "30")),
        (100, "vm.disksnapshotcreate", (7, 0, "before")),
        (100, "vm.disksaveas", (7, 0, "copy", "", -1)),
        (40, "image.clone", (1, "copy", -1)),
        (30, "image.allocate", ("SIZE=30", 100)),
        (40, "image.allocate", ("FROM_APP=1", 100)),
    ],
)
def test_growth_must_fit_beside_the_snapshots(gate, oned, kind, size, method, arguments):
    set_quota(oned, kind, size - 1)
    message = gate.call(f"one.{method}", SESSION, *arguments)[1]
    assert f"The {kind}'s quota" in str(message) and "lacks 1 MiB" in message
    set_quota(oned, kind, size)
    assert gate.call(f"one.{method}", SESSION, *arguments)[0]


@pytest.mark.parametrize(
    ("size", "kind", "number", "has_snapshots"), [(200, "vm", 8, True), (100, "vm", 8, False), (40, "image", 1, True)]
)
def test_object_from_the_users_other_group_must_fit_with_its_snapshots(gate, oned, size, kind, number, has_snapshots):
    moved = tostring(build_vm([CLONE], ID=8, UID=USER, GID=101), "unicode")

    def move(room, group=GROUP):
        set_quota(oned, "group", room, has_snapshots)
        oned.documents["one.vm.info", 8] = lambda _name: [True, moved, 0]
        return gate.call(f"one.{kind}.chown", SESSION, number, -1, group)

    assert "lacks 1 MiB" in str(move(size - 1)[1])
    assert move(size)[0] and move(-50, group=-1)[0]


def answer(oned, kind, number, text):
    oned.documents[f"one.{kind}.info", number] = lambda _name: [True, text, 0]


@pytest.mark.parametrize(
    ("size", "call"),
    [
        (230, ("vm.chown", 8, USER, -1)),
        (230, ("vrouter.chown", 2, USER, GROUP)),
        (45, ("image.chown", 2, USER, -1)),
        (30, ("vm.allocate", f"AS_UID={USER} DISK=[TYPE=fs, SIZE=30]")),
    ],
)
def test_what_a_groups_administrator_gives_to_a_member_must_fit(gate, oned, size, call):
    moved = build_vm([{**CLONE, "DISK_SNAPSHOT_TOTAL_SIZE": 30}], ID=8, UID=3, GID=GROUP)

    def give(room, session="zoé:right"):
        set_quota(oned, "user", room)
        answer(oned, "vm", 8, tostring(moved, "unicode"))
        answer(oned, "vrouter", 2, tag("VROUTER", VMS="<ID>8</ID>"))
        answer(oned, "image", 2, tag("IMAGE", UID=3, SNAPSHOTS=tag("SNAPSHOT", SIZE=5), **IMAGE))
        return gate.call(f"one.{call[0]}", session, *call[1:])

    assert "The user's quota" in str(give(size - 1)[1])
    assert give(size)[0]
    assert give(0, "oneadmin:right")[0] == call[0].endswith("chown")


def test_refusal_does_not_reveal_the_quota_of_a_stranger(gate, oned):
    set_quota(oned, "user", -50)
    shown = oned.documents["one.user.info", USER]
    oned.documents["one.user.info", USER] = lambda name: shown(name) if name == "oneadmin" else [False, "no", 512]
    assert gate.call("one.image.chown", "zoé:right", 1, USER, -1)[0]


@pytest.fixture(scope="module")
def query_history(maria):  # noqa: F811
    """VM 7 was backed up at 100 s and, with a larger disk, at 200 s. Then it lost both disks."""
    with maria.connect() as connection, connection.cursor() as cursor:
        cursor.execute("CREATE DATABASE restores")
        cursor.execute("USE restores")
        cursor.execute("CREATE TABLE history (vid INTEGER, seq INTEGER, body MEDIUMTEXT, etime INTEGER)")
        for number, (ended, sizes) in enumerate(((100, (30, 20, 9)), (200, (60, 20, 9)), (210, ()), (0, ()))):
            disks = (tag("DISK", DISK_ID=f"<![CDATA[{n}]]>", SIZE=f"<![CDATA[{mib}]]>") for n, mib in enumerate(sizes))
            body = tag("HISTORY", VM=f"<TEMPLATE>{''.join(disks)}</TEMPLATE>")
            cursor.execute("INSERT INTO history VALUES (7, %s, %s, %s)", (number, body, ended))
        yield lambda sql: (cursor.execute(sql), cursor.fetchall())[1]


@pytest.mark.parametrize("kind", ["user", "group"])
@pytest.mark.parametrize(
    ("size", "is_incremental", "options"),
    [(50, False, ""), (20, False, "DISK_ID=1"), (80, True, "INCREMENT_ID=-1"), (50, True, "INCREMENT_ID=0")],
)
def test_restored_disks_must_fit_at_their_size_in_the_backup(
    gate, oned, query_history, kind, size, is_incremental, options
):
    increments = tag("INCREMENT", ID=0, DATE=110) + tag("INCREMENT", ID=1, DATE=210)
    backup = {"REGTIME": 110, "VMS": "<ID>7</ID>", "BACKUP_DISK_IDS": "<ID>0</ID><ID>1</ID>"}

    def restore(room):
        set_quota(oned, kind, room)
        answer(oned, "image", 2, tag("IMAGE", SIZE=1, BACKUP_INCREMENTS=increments * is_incremental, **backup))
        return gate.call("one.image.restore", SESSION, 2, 100, options)

    oned.query_history = query_history
    assert "lacks 1 MiB" in str(restore(size - 1)[1])
    assert restore(size)[0]


def test_vms_of_an_account_without_limits_are_not_read(gate, oned):
    set_quota(oned, "neither", 0)
    oned.documents["one.vmpool.infoset", "7"] = lambda _name: [False, "too slow", 2048]
    assert gate.call("one.image.allocate", SESSION, "SIZE=30", 100)[0]


@pytest.mark.parametrize("kind", ["user", "group"])
def test_account_over_its_quota_can_do_whatever_adds_nothing_to_it(gate, oned, kind):
    set_quota(oned, kind, -50)
    for method, *arguments in (
        ("vm.attach", 7, "DISK=[IMAGE=own]"),
        ("vm.snapshotdelete", 7, 0),
        ("vm.chown", 7, -1, GROUP),
        ("template.clone", 3, "copy", False),
        ("image.allocate", "SIZE=30", 101),
    ):
        assert gate.call(f"one.{method}", SESSION, *arguments)[0], method
    set_quota(oned, kind, -50, has_snapshots=False)
    assert gate.call("one.image.allocate", SESSION, "SIZE=30", 100)[0]


def test_datastore_guard_learns_the_room_for_an_image_of_unknown_size(gate, oned):
    set_quota(oned, "group", 25)
    oned.released.clear()
    with ThreadPoolExecutor() as pool:
        pool.submit(gate.call, "one.image.allocate", SESSION, 'PATH="http://images.invalid/a"', 100)
        wait_until("the call", lambda: oned.received)
        room = gate.send("http://images.invalid/a", "/importing", service=True)[1]
        oned.released.set()
    assert room == b"25"
