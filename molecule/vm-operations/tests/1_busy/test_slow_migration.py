"""Live migrations end: they converge, or maintain aborts them and puts the node back into service."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from plugins.module_utils._migration.progress import Job, parse_job
from tests.support.backup.steps import real
from tests.support.drift.play import run
from tests.support.guests import qemu
from tests.support.guests.cloud import Guest, Site
from tests.support.guests.hyperconverged import wait_until_healthy
from tests.support.zone.api import wait_for

NAME = "slow"
VIRSH = "virsh --connect qemu:///system"
OWN_STEPS = 'FEATURES=[ACPI=YES,MIGRATE_AUTO_CONVERGE="30,10"]'


def start_throttled(site: Site, node: str, template: str = "") -> Guest:
    """Start a VM whose migration sends 1 MiB/s."""
    guest = site.start(NAME, template, node)
    site.shell(node, f"{VIRSH} migrate-setspeed one-{guest.number} 1")
    return guest


def list_silences(site: Site) -> list[str]:
    """Return the ends of the active silences."""
    host = site.leader()
    fetch = (
        f"import urllib.request as r; print(r.urlopen('http://{host.address}:2646/api/v2/silences').read().decode())"
    )
    found = json.loads(site.shell(host.name, f'python3 -c "{fetch}"'))
    return [silence["endsAt"] for silence in found if silence["status"]["state"] == "active"]


def read_protection(site: Site, guest: Guest) -> dict[str, object]:
    status = json.loads(site.shell(site.leader().name, "nebula-vm-failover status --json"))
    return dict(next(vm for vm in status["vms"] if vm["id"] == guest.number))


def test_maintain_aborts_a_migration_that_outlasts_its_limit_and_leaves_the_node_protected(
    site: Site, inventory: Path, followers: list[str]
) -> None:
    guest = start_throttled(site, followers[0])
    process = qemu.running(site, guest)

    done = run("playbooks/maintain.yml", inventory, "-e", f"maintain_host={guest.node} maintain_migration_timeout_s=15")
    failures = " ".join(done.failures)
    assert "was aborted, because it has not finished in 15 s" in failures, done.failures
    assert f"{guest.node} is in service as before" in failures, done.failures

    assert "Unbounded" not in site.shell(guest.node, f"{VIRSH} domjobinfo one-{guest.number}")
    assert qemu.processes(site, site.running(NAME, guest.node)) == [process]
    assert wait_for(lambda: site.hosts()[guest.node][1], bool, 120), f"{guest.node} is not enabled and monitored"
    assert wait_for(lambda: list_silences(site), lambda ends: not ends, 60) == []
    protection = wait_for(lambda: read_protection(site, guest), lambda vm: vm["state"] == "protected", 60)
    assert protection["state"] == "protected", protection
    wait_until_healthy(site, inventory)


@real
@pytest.mark.parametrize("template", ["", OWN_STEPS], ids=["default", "own steps"])
def test_live_migration_uses_auto_converge(site: Site, followers: list[str], template: str) -> None:
    guest = start_throttled(site, followers[0], template)
    site.call("one.vm.migrate", guest.number, site.hosts()[followers[1]][0], True, False, -1, 0)
    query = f"{VIRSH} domjobinfo one-{guest.number}"
    job = wait_for(lambda: site.shell(guest.node, query), lambda text: parse_job(text) not in (None, Job()), 90)
    assert (parse_job(job) or Job()).total, job
    command = site.shell(guest.node, "pgrep -a -x virsh | grep 'migrate --live'")
    assert command.split().count("--auto-converge") == 1, command
    site.shell(guest.node, f"{VIRSH} migrate-setspeed one-{guest.number} 10000")
    site.running(NAME, followers[1])
