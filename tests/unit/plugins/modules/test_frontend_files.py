# SPDX-License-Identifier: Apache-2.0
"""Copies of an operator's files between two root directories."""

from __future__ import annotations

import hashlib
from pathlib import Path

from .conftest import Run

ONED, MONITORD, REMOTES = "etc/one/oned.conf", "etc/one/monitord.conf", "var/lib/one/remotes"
PACKAGE = {
    ONED: "FEDERATION = [ SERVER_ID = -1 ]\n",
    MONITORD: 'NETWORK = [ ADDRESS = "::" ]\n',
    "etc/one/tmrc": "",
    f"{REMOTES}/tm/clone": "7.4.0",
    f"{REMOTES}/im/probe": "7.4.0",
}


def write(root: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return root


def install(root: Path) -> Path:
    """Write the package's files and dpkg's records of them."""
    sums = {name: hashlib.md5(text.encode(), usedforsecurity=False).hexdigest() for name, text in PACKAGE.items()}
    conffiles = [name for name in PACKAGE if name.startswith("etc")]
    records = {
        "status": "Conffiles:\n" + "".join(f" /{name} {sums[name]}\n" for name in conffiles),
        "info/opennebula.md5sums": "".join(f"{sums[name]}  {name}\n" for name in PACKAGE if name not in conffiles),
        "info/opennebula.list": "".join(f"/{name}\n/{Path(name).parent}\n" for name in PACKAGE),
    }
    write(root / "var/lib/dpkg", records)
    return write(root, PACKAGE)


def test_new_front_end_gets_the_operators_changes_and_keeps_its_own_packaged_files(run: Run, tmp_path: Path) -> None:
    changes = {
        ONED: 'FEDERATION = [ SERVER_ID = 2 ]\nMAC_PREFIX = "02:07"\n',
        MONITORD: 'NETWORK = [ ADDRESS = "192.0.2.1" ]\n',
        f"{REMOTES}/hooks/mël/notify": "#!/bin/sh\n",
        "var/lib/one/.ssh/config": "Host *\n",
        "var/lib/one/.ssh/id_rsa": "private",
    }
    old = write(install(tmp_path / "old"), changes)
    (old / REMOTES / "hooks/mël/notify").chmod(0o750)
    (old / REMOTES / "tm/mine").symlink_to("clone")
    (old / REMOTES / "im/probe").unlink()
    new = write(install(tmp_path / "new"), {f"{REMOTES}/tm/clone": "7.4.1"})
    options = {"archive": run("frontend_files", root=str(old))["archive"], "address": "192.0.2.2", "root": str(new)}

    predicted = run("frontend_files", check=True, **options)["paths"]
    assert predicted[-1] == f"/{ONED}"
    assert run("frontend_files", **options)["paths"] == predicted
    assert (new / ONED).read_text() == 'FEDERATION = [ SERVER_ID = -1 ]\nMAC_PREFIX = "02:07"\n'
    assert (new / MONITORD).read_text() == 'NETWORK = [ ADDRESS = "192.0.2.2" ]\n'
    assert (new / REMOTES / "hooks/mël/notify").stat().st_mode & 0o777 == 0o750
    assert (new / REMOTES / "tm/mine").read_text() == "7.4.1"
    assert not (new / REMOTES / "im/probe").exists()
    assert [path.name for path in (new / "var/lib/one/.ssh").iterdir()] == ["config"]
    assert not run("frontend_files", **options)["changed"]
