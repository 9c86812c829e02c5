# SPDX-License-Identifier: Apache-2.0
"""The patches of tm/ceph/mkimage and clone. Directories stand in for the pool and its trash, with expiry dates."""

import datetime
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

RBD = """
rbd() {
    case "$1 $2" in
        status* | info*) test -e "$2" && cat "$2" ;;
        du*) grep -o '"used_size":[0-9]*' "$4" ;;
        flatten*) sed -i 's/parent: //' "$3" ;;
        rm*) rm "$3" ;;
        rename*) mv "$2" "$3" ;;
        create*) test ! -e "$2" && echo new >"$2" ;;
        "trash ls") for name in $(ls trash); do echo "id-$name $name"; done ;;
        "trash move") ! grep -q parent: "$5" && rm "$5" && echo "$4" >"trash/${5#one/}" ;;
        "trash rm") [[ $(<"trash/${4#one/id-}") < $(date +%F) ]] && rm "trash/${4#one/id-}" ;;
    esac
}
"""
DRIVER = f"""
set -e -o pipefail
RBD=rbd RBD_SOURCE=one/one-sys-7-1 MKIMAGE_CMD='set -e -o pipefail; rbd create one/one-sys-7-1'
. {ROOT}/roles/patches/files/remotes/tm/lib/nebula_repeated_mkimage.sh
bash -s <<END
$(cat rbd.sh)
$MKIMAGE_CMD
END
"""


@pytest.fixture
def create(tmp_path):
    for name in ("one", "trash"):
        (tmp_path / name).mkdir()
    (tmp_path / "rbd.sh").write_text(RBD)
    return lambda: subprocess.run(["bash", "-c", DRIVER], cwd=tmp_path, check=False).returncode == 0


def test_unused_image_stays_in_the_trash_for_a_month(tmp_path, create):
    (tmp_path / "one/one-sys-7-1").write_text("Watchers: none")
    assert create()
    expiry = datetime.date.fromisoformat((tmp_path / "trash/one-sys-7-1.nebula-replaced").read_text().strip())
    assert (expiry - datetime.date.today()).days in (29, 30)


def test_image_in_use_is_left_alone(tmp_path, create):
    (tmp_path / "one/one-sys-7-1").write_text("Watchers: client.4711")
    assert not create()
    assert (tmp_path / "one/one-sys-7-1").read_text() == "Watchers: client.4711"


def test_only_own_expired_images_leave_the_trash(tmp_path, create):
    kept = {"one-sys-1-1": "2020-01-01", "one-sys-2-1.nebula-replaced": "2999-01-01"}
    for name, expiry in {**kept, "one-sys-3-1.nebula-replaced": "2020-01-01"}.items():
        (tmp_path / "trash" / name).write_text(expiry)
    assert create()
    assert {path.name for path in (tmp_path / "trash").iterdir()} == kept.keys()


CLONE = f"""
RBD=rbd RBD_DST=one/one-3-7-0 VM_ID=7 SSH=on_node XPATH=cat
CLONE_CMD='rbd info one/one-3-7-0 >/dev/null || rbd create one/one-3-7-0'
on_node() {{ bash -c ". ./rbd.sh; ${{@: -1}}"; }}
onevm() {{ printf '%s\\0' "${{record[@]}}"; }}
error_message() {{ :; }}
cat() {{ if [[ $1 == /VM/ID ]]; then command cat; else command cat "$@"; fi; }}
record=("$@")
. {ROOT}/roles/patches/files/remotes/tm/lib/nebula_fresh_clone.sh || exit
on_node "$CLONE_CMD"
"""
WRITTEN, UNWRITTEN = (f'Watchers: none\nparent: one-3\n"used_size":{size}' for size in (4096, 0))
# The VM's ID, a history record in which it ran, and whether the disk is being attached.
NEW_VM, OLD_VM, ATTACHING, UNREADABLE = ("7", "", ""), ("7", "0", ""), ("7", "0", "YES"), ("", "", "")


@pytest.mark.parametrize(
    ("vm", "image", "succeeds", "is_new", "is_trashed"),
    [
        (UNREADABLE, None, True, True, False),
        (NEW_VM, WRITTEN, True, True, True),
        (ATTACHING, WRITTEN, True, True, True),
        (NEW_VM, UNWRITTEN, True, True, False),
        (OLD_VM, WRITTEN, True, False, False),
        (NEW_VM, "Watchers: client.4711", False, False, False),
        (UNREADABLE, WRITTEN, False, False, False),
    ],
)
@pytest.mark.usefixtures("create")
def test_only_a_vm_that_has_run_keeps_an_existing_clone(tmp_path, vm, image, succeeds, is_new, is_trashed):
    disk = tmp_path / "one/one-3-7-0"
    if image:
        disk.write_text(image)
    done = subprocess.run(["bash", "-c", CLONE, "clone", *vm], cwd=tmp_path, check=False)
    assert (done.returncode == 0, disk.read_text()) == (succeeds, "new\n" if is_new else image)
    assert any((tmp_path / "trash").iterdir()) is is_trashed
