# SPDX-License-Identifier: Apache-2.0
"""A node drops the files of VMs that left long ago, and nothing that a VM needs."""

from __future__ import annotations

import hashlib
import os

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import leftovers

GONE, RUNNING, RECENT, CHANGED, UNCOPIED = range(5)


def test_only_old_and_redundant_files_of_stopped_vms_are_deleted(tmp_path, monkeypatch):
    for name in ("LOG_DIRECTORY", "NVRAM_DIRECTORY", "STATUS_DIRECTORY"):
        monkeypatch.setattr(leftovers, name, tmp_path)
    files = dict.fromkeys((f"one-{RUNNING}.xml", f"one-{GONE}.log.0", "other.log"), "")
    files |= {f"one-{vm}.log": "" for vm in (GONE, RUNNING, RECENT)}
    files |= {f"one-{vm}_VARS.fd": "new" if vm == CHANGED else "copied" for vm in range(5)}
    files |= {f".one-{vm}_VARS.fd.sha256": hashlib.sha256(b"copied").hexdigest() for vm in range(5) if vm != UNCOPIED}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
        if f"one-{RECENT}" not in name:
            os.utime(tmp_path / name, (0, 0))
    leftovers.delete_old()
    assert {path.name for path in tmp_path.iterdir()} == {name for name in files if f"one-{GONE}" not in name}
