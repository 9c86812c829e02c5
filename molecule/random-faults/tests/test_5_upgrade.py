"""The cloud is upgraded to the packages in ONE_NEXT_SOURCE. Each test after the upgrade can run alone on its result."""

import json
from functools import partial
from pathlib import Path

import pytest
import yaml

from lab.guest import shell
from lab.hosts.inventory import read_lab
from lab.hosts.plan import Lab
from tests.support import upgrade
from tests.support.aged import years
from tests.support.backup.steps import ask
from tests.support.drift.fingerprints import differences, fingerprint
from tests.support.drift.play import ROOT
from tests.support.everyday import snapshots
from tests.support.everyday.backups import back_up, restore_in_place
from tests.support.everyday.settings import GROUP
from tests.support.everyday.tenant import Tenant, Vm, create_tenant
from tests.support.fourth_host import NEW, add_fourth_host
from tests.support.guests import client, qemu, trial
from tests.support.guests.cloud import Site, provide
from tests.support.new_inventory import Operator
from tests.support.random_faults.run import Run
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.usefixtures("real_opennebula", "backup_server")
MERGE = 1


@pytest.fixture(scope="module", autouse=True)
def target(lab: Lab) -> dict[str, str]:
    """The variables that select the next release."""
    return upgrade.publish_next_source(lab)


@pytest.fixture
def upgraded(site: Site, target: dict[str, str]) -> Site:
    assert upgrade.list_releases(site) == {target["one_version"]}, "the cloud has not been upgraded"
    return site


@pytest.fixture
def saved(upgraded: Site) -> Vm:
    """The VM with a snapshot and a backup from before the upgrade, as oneadmin sees it. Its disk has changed since."""
    (number,) = (guest.number for name, guest in upgraded.guests().items() if name.endswith("-saved"))
    vm = Vm(Tenant(upgraded, 0), number)
    vm.write_mark()
    return vm


def test_check_mode_changes_nothing(operator: Operator, site: Site, target: dict[str, str]) -> None:
    prints, objects = {name: fingerprint(host) for name, host in site.machines.items()}, upgrade.list_objects(site)
    release = site.call("one.system.version")
    done = operator.run("upgrade", "--check", "--diff", upgrade.declare(**target)).must_succeed()
    assert f"from OpenNebula {release} to {target['one_version']}" in " ".join(done.debug_lines)
    for name, host in site.machines.items():
        assert differences(prints[name], fingerprint(host)) == {}, name
    assert upgrade.list_objects(site) == objects
    upgrade.require_release(site, release)


@pytest.mark.parametrize("step", upgrade.DAMAGED)
def test_failed_migrator_is_undone(
    operator: Operator, site: Site, target: dict[str, str], figures: list[str], step: str
) -> None:
    processes, play = qemu.list_processes(site), partial(operator.run, "upgrade", upgrade.CONFIRM)
    figures.append(upgrade.require_return(site, step, partial(play, upgrade.declare(**target))))
    assert qemu.list_processes(site) == processes
    assert not [problem for problem in operator.wait_until_healthy(300) if "pause" in problem["code"]]


def test_no_write_is_lost_and_no_guest_stops(
    operator: Operator, site: Site, target: dict[str, str], figures: list[str]
) -> None:
    years.age(site, full_log=False)
    cold = upgrade.measure_cold_start(site)
    vm = create_tenant(site, "upgrade", GROUP).start("saved")
    mark, backup, snapshot = vm.write_mark(), back_up(site, vm), snapshots.take(vm)
    site.call("one.vm.update", vm.id, f'MARK="{mark}" MARK_BACKUP={backup} MARK_SNAPSHOT={snapshot}', MERGE)
    run, settings = Run(site, "upgrade"), operator.inventory / "group_vars/all/upgrade.yml"
    with run.checked(outages=False):
        processes = qemu.list_processes(site)
        settings.write_text(yaml.safe_dump(target))
        operator.run("upgrade", upgrade.CONFIRM).must_succeed()
        survivors = qemu.list_processes(site)
    closed = max(map(upgrade.measure_closure, run.history.api_writes.values()))
    pause = max(map(client.pause, run.history.guest_writes.values()))
    figures.append(f"the API was closed for {closed:.0f} s; the longest pause of a guest was {pause:.0f} s")
    (ROOT / "tests/output/upgrade.jsonl").write_text(json.dumps({"cold": cold, "closed": closed}))
    run.require_no_findings(figures)
    assert survivors == processes
    assert pause < upgrade.GUEST_PAUSE_S
    upgrade.require_release(site, target["one_version"])


@pytest.mark.usefixtures("upgraded")
def test_site_changes_nothing_afterwards(operator: Operator) -> None:
    assert not operator.run("site").must_succeed().changes


@pytest.mark.usefixtures("upgraded")
def test_drill_step_tenant_passes(operator: Operator, tmp_path: Path) -> None:
    upgrade.require_tenant_drill(operator, tmp_path / "drill.html")


def test_earlier_snapshot_reverts(saved: Vm) -> None:
    snapshots.revert(saved, int(saved.read().findtext("USER_TEMPLATE/MARK_SNAPSHOT", "")))
    assert saved.read_mark() == saved.read().findtext("USER_TEMPLATE/MARK")


def test_earlier_backup_restores(saved: Vm) -> None:
    """This deletes the snapshot."""
    mark, backup = (saved.read().findtext(f"USER_TEMPLATE/{name}", "") for name in ("MARK", "MARK_BACKUP"))
    restore_in_place(saved, int(backup))
    assert saved.read_mark() == mark


def test_vms_of_a_host_fail_over(upgraded: Site) -> None:
    guest = upgraded.kept()
    ask(guest, "record")
    records = ask(guest, "records")
    residents = [vm for vm, (process,) in qemu.list_processes(upgraded).items() if process.node == guest.node]

    def list_stranded() -> list[int]:
        """Return the VMs that do not run exactly once, on another host."""
        processes = qemu.list_processes(upgraded)
        return [vm for vm in residents if [one.node != guest.node for one in processes.get(vm, ())] != [True]]

    trial.off(upgraded.lab.host(guest.node))
    try:
        assert wait_for(list_stranded, [].__eq__, upgraded.timeout) == []
        assert ask(guest, "records") == records
    finally:
        trial.heal(upgraded)
    assert len(qemu.processes(upgraded, guest)) == 1


def test_blank_node_joins(operator: Operator, upgraded: Site, target: dict[str, str], inventory: Path) -> None:
    operator.wait_until_healthy(600)
    add_fourth_host(operator, inventory)
    larger = read_lab(inventory, inventory.with_name("fourth.yml"))
    provide(larger, shell.built())
    operator.run("site").must_succeed()
    assert f"Version: {target['one_version']}-" in (larger.host(NEW).root / "var/lib/dpkg/status").read_text()
    ask(upgraded.instantiate("on-the-new-node", node=NEW), "record")
