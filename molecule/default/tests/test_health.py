"""The report of health.yml when only some hosts are checked."""

from __future__ import annotations

from pathlib import Path

from lab.hosts.plan import Lab
from tests.drift.play import run


def test_report_without_front_ends_covers_only_the_checked_hosts(inventory: Path, lab: Lab) -> None:
    asked = [host for host in lab.hosts if "balancers" in host.groups]
    done = run("playbooks/health.yml", inventory, "--limit", "balancers").must_succeed()
    assert f"covers only the {len(asked)} of " in " ".join(done.said)
    assert "version unknown" in " ".join(done.said)
