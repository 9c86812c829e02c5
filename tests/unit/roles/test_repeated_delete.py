# SPDX-License-Identifier: Apache-2.0
"""The patch of tm/ceph/delete, after a delete command that has failed. A directory stands in for the pool."""

import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

DRIVER = f"""
rbd() {{ case $1 in ls) ls "$2" ;; info) test -e "$2" ;; esac; }}
rbd_top_parent() {{ echo "$1"; }}
rbd_rm_r() {{ rm "$1"; }}
onevm() {{ printf '%s\\0' "$TYPE"; }}
xpath() {{ cat; }}
RBD=rbd XPATH=xpath DELETE_CMD=false
. {ROOT}/roles/patches/files/remotes/tm/lib/nebula_repeated_delete.sh
eval "$DELETE_CMD"
"""
OTHERS = ["one-2", "one-2-38-01", "one-2-38-1", "one-2-38-1-0", "one-2-380-0"]


@pytest.mark.parametrize(
    ("source", "kind", "disk", "before", "after", "deleted"),
    [
        pytest.param("one/one-2", "RBD", "one/one-2-38-0", [], [], True, id="gone"),
        pytest.param("one/one-2", "RBD", "one/one-2-38-0", ["one-2-38-0-0:1"], [], True, id="parent is left"),
        pytest.param("one/one-2", "RBD", "one/one-2-38-0", *[["one-2-38-0", "one-2-38-0-1"]] * 2, False, id="in use"),
        pytest.param("one/db", "RBD", "one/db-38-0", *[["db-38-0-1"]] * 2, False, id="foreign name"),
        pytest.param("two/one-2", "RBD", "two/one-2-38-0", [], [], False, id="pool unreadable"),
        pytest.param("", "fs", "one/one-sys-38-0", [], [], True, id="volatile"),
        pytest.param("", "RBD", "one/one-sys-38-0", [], [], False, id="VM was unreadable"),
        pytest.param("", "", "one/one-sys-38-0", [], [], False, id="VM is unreadable"),
    ],
)
def test_delete_succeeds_only_if_nothing_is_left_of_the_disk(tmp_path, source, kind, disk, before, after, deleted):
    (tmp_path / "one").mkdir()
    for name in (*OTHERS, *before):
        (tmp_path / "one" / name).touch()
    variables = {"PATH": "/usr/bin:/bin", "SRC": source, "TYPE": kind, "RBD_SRC": disk}
    done = subprocess.run(["bash", "-c", DRIVER], cwd=tmp_path, env=variables, check=False)
    assert (done.returncode == 0) == deleted
    assert {path.name for path in (tmp_path / "one").iterdir()} == {*OTHERS, *after}


@pytest.mark.parametrize(
    ("state", "reachable", "host"),
    [
        ("6 0", "node2 node3", "node2"),
        ("3 23", "node3", "node3"),
        ("6 0", "node1 node2", "node1"),
        ("6 0", "", "node1"),
        pytest.param("3 11", "node2", "node1", id="epilog"),
        pytest.param("3 15", "node2", "node1", id="recreation"),
        pytest.param("", "node2", "node1", id="VM is unreadable"),
    ],
)
def test_disk_of_a_deleted_vm_is_removed_through_another_host_if_its_node_is_down(state, reachable, host):
    script = f"""
    onevm() {{ printf '%s\\0' {state}; }}
    onedatastore() {{ printf 'node2 node1 node3\\0'; }}
    xpath() {{ cat; }}
    connect() {{ [[ " {reachable} " == *" $2 "* ]]; }}
    SRC=one/one-2 XPATH=xpath SSH=connect DST_HOST=node1
    . {ROOT}/roles/patches/files/remotes/tm/lib/nebula_repeated_delete.sh
    echo "$DST_HOST"
    """
    assert subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=True).stdout == f"{host}\n"
