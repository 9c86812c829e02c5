# SPDX-License-Identifier: Apache-2.0
"""VM restarts outlast storage that comes up late, and starts that fail."""

from __future__ import annotations

import re

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import service, ssh

from tests.failover import test_service
from tests.failover.test_service import POWEROFF, RUNNING

site = test_service.site
BOOT_POWEROFF = (3, 20)


def mount(monkeypatch, mounted):
    monkeypatch.setattr(ssh, "has_storage", lambda _node: mounted)


def test_a_restart_on_a_returned_node_waits_for_its_storage(site, monkeypatch):
    site.cloud.marks, site.cloud.guests[7] = {0: "on 7"}, (POWEROFF, 0)
    mount(monkeypatch, False)
    site.turns(40)
    assert (site.cloud.changes, "node0 has not mounted" in site.waits) == ([], True)
    mount(monkeypatch, True)
    site.turns(4)
    assert (site.cloud.guests[7], site.cloud.marks, site.waits) == ((RUNNING, 0), {0: ""}, "")


def test_a_failing_restart_is_retried_and_then_reported(site, capsys):
    site.cloud.marks = {0: "on 7"}
    for state in (POWEROFF, BOOT_POWEROFF) * 20:
        site.cloud.guests[7] = (state, 0)
        site.turns(1)
    assert (site.cloud.calls.count("vm.action"), site.cloud.marks) == (service.MAX_RESUMES, {0: ""})
    assert "host.status" not in site.cloud.calls
    assert "onevm show 7" in capsys.readouterr().err


def test_a_moved_vm_waits_for_storage_without_keeping_the_fenced_node_off(site, monkeypatch):
    document, moved = site.cloud._vm, f"<STIME>{site.now:.0f}"
    monkeypatch.setattr(site.cloud, "_vm", lambda *given: re.sub(r"<STIME>\d+", moved, document(*given)))
    monkeypatch.setattr(service.time, "time", lambda: site.now)
    site.silent, site.cloud.dead, site.cloud.locked = {"node0"}, {0}, 1
    mount(monkeypatch, False)
    site.turns(40)
    assert (site.cloud.marks, "node1 has not mounted" in site.waits) == ({0: "on"}, True)
    mount(monkeypatch, True)
    site.turns(2)
    assert site.cloud.guests[7] == (RUNNING, 1)


@pytest.mark.parametrize(("in_fstab", "mounted"), [(True, True), (True, False), (False, False)])
def test_storage_is_missing_if_it_is_in_fstab_and_not_mounted(tmp_path, monkeypatch, in_fstab, mounted):
    path = "/" if mounted else tmp_path
    (tmp_path / "fstab").write_text(f"nas:/one {path if in_fstab else '/other'} nfs hard 0 0\n")
    monkeypatch.setenv("LIBMOUNT_FSTAB", str(tmp_path / "fstab"))
    monkeypatch.setattr(ssh, "DATASTORES", path)
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", 'eval "$1"'))
    assert ssh.has_storage("node0") == (mounted or not in_fstab)
