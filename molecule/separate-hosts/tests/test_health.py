"""The reports of health.yml and topology.yml."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from pathlib import Path

from lab.hosts.plan import Lab
from tests.support.drift.play import run


def test_health_report_with_ansible_limit_says_that_it_covers_only_some_hosts(inventory: Path, lab: Lab) -> None:
    asked = [host for host in lab.hosts if "balancers" in host.groups]
    done = run("playbooks/health.yml", inventory, "--limit", "balancers").must_succeed()
    assert f"covers only the {len(asked)} of " in " ".join(done.debug_lines)
    assert "version unknown" in " ".join(done.debug_lines)


def test_topology_playbook_draws_every_host(inventory: Path, lab: Lab, tmp_path: Path) -> None:
    run("playbooks/topology.yml", inventory, f"--extra-vars=topology_file={tmp_path}/cloud.svg").must_succeed()
    drawn = " ".join(ET.parse(tmp_path / "cloud.svg").getroot().itertext()).split()
    groups = {"frontends", "balancers", "caches", "nodes"}
    assert {host.name for host in lab.hosts if host.groups & groups} <= set(drawn)
