# SPDX-License-Identifier: Apache-2.0
"""The patch of tm/ceph/mkimage. Two directories stand in for the pool and its trash, where a file holds its expiry."""

import datetime
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

RBD = """
rbd() {
    case "$1 $2" in
        status*) test -e "$2" && cat "$2" ;;
        rename*) mv "$2" "$3" ;;
        create*) test ! -e "$2" && echo new >"$2" ;;
        "trash ls") for name in $(ls trash); do echo "id-$name $name"; done ;;
        "trash move") rm "$5" && echo "$4" >"trash/${5#one/}" ;;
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
