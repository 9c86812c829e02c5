"""site.yml with --check on new hosts."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from testinfra.host import Host as Machine

from lab.hosts import disks
from tests.support.drift.play import run


def test_check_mode_shows_the_plan_and_touches_nothing(inventory: Path, machines: Mapping[str, Machine]) -> None:
    done = run("playbooks/site.yml", inventory, "--check").must_succeed()
    for name, host in machines.items():
        assert f"{name}: Create an OSD on {disks.path_of(1)} (12 GiB)" in done.debug_lines
        assert host.run("cmp --bytes 1M %s /dev/zero", disks.path_of(1)).succeeded
        assert not host.file("/etc/ceph").exists
        assert not host.interface("br0").exists
