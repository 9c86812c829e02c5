# SPDX-License-Identifier: Apache-2.0
"""The rules for old files, run by the real systemd-tmpfiles below a temporary root."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import jinja2
import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST

ROLES = Path(__file__).resolve().parents[3] / "roles"


def clean(root, rules, old, new=()):
    """Create files, apply the rules, and return the files that remain."""
    for name in (*old, *new):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).touch()
    for path in set(root.rglob("*")) - {root / name for name in new}:
        os.utime(path, (1, 1))
    subprocess.run(
        ["systemd-tmpfiles", f"--root={root}", "--create", "--clean", "-"], input=rules, text=True, check=True
    )
    return {name for name in (*old, *new) if (root / name).exists()}


@pytest.mark.parametrize("days", [365, 0])
def test_only_old_files_of_vms_are_deleted(tmp_path, days):
    rules = jinja2.Template((ROLES / "logs/templates/tmpfiles.conf.j2").read_text()).render(logs_vm_keep_days=days)
    expired = {f"var/log/one/{name}" for name in ("7.log", "7.log-20240101-1", "vms/7.log", "oneflow/1.log")}
    expired |= {"var/lib/one/vms/7/context.sh", "var/lib/one/vms/8/deployment.0"}
    others = {"var/log/one/onegate.error", "var/lib/one/datastores/0/7/disk.0"}
    new = {"var/log/one/8.log", "var/log/one/vms/8.log", "var/lib/one/vms/8/deployment.9"}
    assert clean(tmp_path, rules, expired | others, new) == others | new | (set() if days else expired)
    assert (tmp_path / "var/lib/one/vms/7").exists() == (not days)


def test_files_of_the_monitoring_client_outlast_the_cleanup_of_temporary_files(tmp_path):
    environment = jinja2.Environment(keep_trailing_newline=True)  # noqa: S701
    environment.filters["nebula.ha.of_series"] = lambda field: getattr(NEWEST, field)
    template = environment.from_string((ROLES / "kvm_node/templates/tmpfiles.conf.j2").read_text())
    rules = template.render() + "e /tmp - - - m:10d\ne /var/tmp - - - m:30d\n"
    needed = {"tmp/one-monitord-0.pid", "var/tmp/one_db/etc/monitord.conf"}
    assert clean(tmp_path, rules, {*needed, "tmp/other", "var/tmp/other"}) == needed
