# SPDX-License-Identifier: Apache-2.0
"""The module release_rollback, with the real dpkg in a directory."""

import errno
import os
from unittest import mock

import pytest

from . import upstream

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="dpkg needs root")
FILES = ("etc/one/edited.conf", "etc/one/plain.conf", "lib/oned")


@pytest.fixture
def root(tmp_path):
    for name in ("var/lib/dpkg", "usr/sbin", "usr/lib"):
        (tmp_path / "root" / name).mkdir(parents=True)
    (tmp_path / "root/lib").symlink_to("usr/lib")
    install(tmp_path / "root", "1")
    (tmp_path / "root" / FILES[0]).write_text("edited")
    return tmp_path / "root"


def install(root, version, name="opennebula", files=FILES):
    tree = root.parent / f"{name}-{version}"
    control = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: test\nDescription: test\n"
    conffiles = "".join(f"/{path}\n" for path in files if path.startswith("etc"))
    for path, text in {
        **dict.fromkeys(files, version),
        "DEBIAN/control": control,
        "DEBIAN/conffiles": conffiles,
    }.items():
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        (tree / path).write_text(text)
    upstream.run("dpkg-deb", "-Znone", "--build", tree)
    upstream.run("dpkg", f"--root={root}", "--log=/dev/null", "--force-confold", "--install", f"{tree}.deb")


def test_rollback_restores_the_release_and_the_next_update_keeps_edited_files(run, root):
    assert run("release_rollback", state="saved", root=str(root))["changed"]
    assert (root / "var/lib/nebula-ha-rollback").stat().st_mode & 0o077 == 0
    install(root, "2", files=(*FILES, "lib/new"))
    install(root, "2", "opennebula-added", ["lib/added"])
    (root / FILES[0]).write_text("migrated")
    (root / "etc/onecfg.conf").write_text("version: 2")
    assert not run("release_rollback", state="saved", root=str(root))["changed"]
    result = run("release_rollback", state="restored", root=str(root))
    assert result.get("packages") == {"opennebula": "1"}, result
    assert [(root / path).read_text() for path in FILES] == ["edited", "1", "1"]
    assert {path.name for path in root.glob("*/lib/*")} == {"oned", "dpkg"}
    assert not (root / "etc/onecfg.conf").exists()
    install(root, "3")
    assert [(root / path).read_text() for path in FILES] == ["edited", "3", "3"]


def test_full_disk_leaves_no_partial_copy(run, root):
    with mock.patch("shutil.copyfileobj", side_effect=OSError(errno.ENOSPC, "No space")):
        assert "cannot be saved: [Errno 28] No space" in run("release_rollback", state="saved", root=str(root))["msg"]
    assert not (root / "var/lib/nebula-ha-rollback").exists()
