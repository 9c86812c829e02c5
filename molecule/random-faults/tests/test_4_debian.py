"""The hosts are upgraded from Debian 12 to 13. Each test after the upgrade can run alone on its result."""

from __future__ import annotations

import contextlib
import json
import os
from pathlib import Path

import pytest

from lab.hosts.plan import Lab
from lab.source import ON_HOST, publish_folder
from tests.support import upgrade
from tests.support.backup.steps import ask
from tests.support.drift import play
from tests.support.drift.fingerprints import differences, fingerprint
from tests.support.guests import client, qemu
from tests.support.guests.cloud import CMDLINE, KERNEL, Guest, Site
from tests.support.interrupt.run import progress_environment
from tests.support.new_inventory import Operator
from tests.support.random_faults.checkers import check_guest_writes
from tests.support.random_faults.run import Run

PACKAGES = os.environ.get("ONE_DEBIAN_SOURCE", "")
pytestmark = [
    pytest.mark.skipif(not PACKAGES, reason="needs OpenNebula's build for Debian 13 (ONE_DEBIAN_SOURCE)"),
    pytest.mark.usefixtures("backup_server"),
]
OUTPUT = play.ROOT / "tests/output"
# libvirt selects the first. The second grows from 2 to 4 MB, and its variable store changes its layout.
FIRMWARE = {"selected": "UEFI", "named": "/usr/share/OVMF/OVMF_CODE.fd"}
BOOT = f'ARCH=x86_64,MACHINE=q35,KERNEL="/{KERNEL}/kernel",INITRD="/{KERNEL}/initrd",KERNEL_CMD="{CMDLINE}"'
# A guest's disk has room for the records of this time.
UPGRADE_TIMEOUT_S = 8000
# With their default periods, OpenNebula's probes take half a core of the two that all hosts share.
SLOW_PROBES = "{PROBES_PERIOD: {STATE_VM: 60, EXEC_VM: 120, MONITOR_VM: 300}}"


@pytest.fixture(scope="module")
def prepared(operator: Operator, lab: Lab) -> None:
    """Follow the manual: run site and backup, and point one_source at the new build."""
    assert upgrade.list_debian_releases(lab) == {"12"}, "create the lab with LAB_DEBIAN=12"
    (operator.inventory / "group_vars/all/probes.yml").write_text(f"one_monitord_settings: {SLOW_PROBES}\n")
    operator.run("site").must_succeed()
    operator.run("backup").must_succeed()
    (lab.repository / upgrade.NEW_BUILD).mkdir(exist_ok=True)
    publish_folder(Path(PACKAGES), lab.repository / upgrade.NEW_BUILD, "OpenNebula")
    (operator.inventory / "group_vars/all/debian.yml").write_text(f"one_source: {ON_HOST}/{upgrade.NEW_BUILD}\n")


@pytest.fixture
def upgraded(site: Site) -> Site:
    assert upgrade.list_debian_releases(site.lab) == {"13"}, "the hosts have not been upgraded"
    return site


def start_with_variable(site: Site, kind: str) -> Guest:
    """Return a running UEFI guest that has set a variable."""
    name = f"uefi-{kind}"
    if name not in site.guests():
        site.create(name, f'MEMORY=256\nOS=[{BOOT},FIRMWARE="{FIRMWARE[kind]}"]')
    guest = site.running(name)
    assert ask(guest, "efivar?kept") == "kept"
    return guest


def list_boots(site: Site) -> set[str]:
    return {site.shell(host.name, "cat /proc/sys/kernel/random/boot_id") for host in site.lab.hosts}


@pytest.mark.usefixtures("prepared")
def test_check_mode_changes_nothing(operator: Operator, site: Site) -> None:
    prints = {name: fingerprint(host) for name, host in site.machines.items()}
    done = operator.run("upgrade", "--check", "--diff", upgrade.TO_DEBIAN_13).must_succeed()
    assert "from Debian 12 to 13" in " ".join(done.debug_lines)
    for name, host in site.machines.items():
        assert differences(prints[name], fingerprint(host)) == {}, name
    assert upgrade.read_debian_phases(site.lab) == {}


@pytest.mark.usefixtures("prepared")
def test_no_write_is_lost_and_no_guest_restarts(
    operator: Operator, site: Site, figures: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(play, "TIMEOUT_S", UPGRADE_TIMEOUT_S)
    for name, value in progress_environment(OUTPUT / "debian-progress.jsonl").items():
        monkeypatch.setenv(name, value)
    guests, boots = [start_with_variable(site, kind) for kind in FIRMWARE], list_boots(site)
    run = Run(site, "debian")
    with contextlib.ExitStack() as stack:
        for guest in guests:
            run.history.guest_writes[guest.number] = stack.enter_context(client.Client(guest.address, 10, 2)).answers
        with run.checked(outages=False):
            operator.run("upgrade", upgrade.CONFIRM, upgrade.TO_DEBIAN_13).must_succeed()
    for guest in guests:
        disk = client.ask(guest.address, "records", site.timeout).replace("\0", "").splitlines()
        run.findings += check_guest_writes(run.history, guest.number, list(map(client.parse, disk)))
    closed = max(map(upgrade.measure_closure, run.history.api_writes.values()))
    pauses = {number: round(client.pause(answers), 1) for number, answers in run.history.guest_writes.items()}
    figures.append(f"the API paused for up to {closed:.0f} s; the longest pause of each VM in seconds: {pauses}")
    (OUTPUT / "debian.jsonl").write_text(json.dumps({"closed": closed, "pause": max(pauses.values())}))
    run.require_no_findings(figures)
    assert boots.isdisjoint(list_boots(site))
    assert max(pauses.values()) < upgrade.GUEST_PAUSE_S


def test_hosts_and_ceph_have_the_new_releases(operator: Operator, upgraded: Site) -> None:
    upgrade.require_debian_13(operator)
    for host in upgraded.lab.hosts:
        depends = upgraded.shell(host.name, "dpkg-query --show --showformat='${Depends}' opennebula-rubygems")
        assert "libruby3.3" in depends, f"{host.name} has kept OpenNebula's old build"


@pytest.mark.parametrize("kind", FIRMWARE)
def test_earlier_uefi_guest_boots_with_its_variables(upgraded: Site, kind: str) -> None:
    guest = upgraded.running(f"uefi-{kind}")
    upgraded.power_off(guest)
    assert qemu.processes(upgraded, guest) == []
    upgraded.call("one.vm.action", "resume", guest.number)
    ask(upgraded.running(guest.name), "record")
    assert client.ask(guest.address, "efivar", 60) == "kept"


@pytest.mark.usefixtures("upgraded")
def test_site_changes_nothing_afterwards(operator: Operator) -> None:
    assert not operator.run("site").must_succeed().changes


@pytest.mark.usefixtures("upgraded")
def test_drill_step_tenant_passes(operator: Operator, tmp_path: Path) -> None:
    upgrade.require_tenant_drill(operator, tmp_path / "drill.html")
