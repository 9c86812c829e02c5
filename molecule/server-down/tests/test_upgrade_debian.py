"""One upgrade from Debian 12 to 13, which is killed three times and loses a host.

The stages run in order. Each can be run with -k on the lab that the one before has left.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from lab.hosts import access, machines
from lab.hosts.cgroups import groups
from lab.hosts.plan import Host, Lab
from tests.support import upgrade
from tests.support.drift.play import ROOT, TIMEOUT_S
from tests.support.faults.watch import first_process
from tests.support.guests.cloud import Site, provide
from tests.support.interrupt.run import Killed, kill
from tests.support.new_inventory import Operator
from tests.support.status import read_status
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.soak
OPTIONS = (upgrade.CONFIRM, upgrade.TO_DEBIAN_13, upgrade.declare(upgrade_debian_require_backup=False))
AWAY = ("leaving", "installing", "returning", "rebooting")


@pytest.fixture
def site(operator: Operator) -> Site:
    return operator.connect()


def interrupt(operator: Operator, is_due: Callable[[], object]) -> Killed:
    """Run the upgrade until a condition holds, and kill it with its processes on the hosts."""
    logs = ROOT / "tests/output/debian-killed"
    logs.mkdir(parents=True, exist_ok=True)
    access.close_masters(operator.lab.masters)  # an earlier connection would not pass on the run's marker
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(operator.inventory / ".vault-password"))
        return kill("nebula.ha.upgrade", operator.inventory, is_due, logs, *OPTIONS)


def require_report(lab: Lab, code: str = "upgrade_unfinished") -> None:
    """Require that status reports a problem, on a host that is in service."""
    name = next(name for name, phase in upgrade.read_debian_phases(lab).items() if phase not in AWAY)
    assert wait_for(lambda: code in [one["code"] for one in read_status(lab, name)["problems"]], bool, 120, 5), code


def watch_reboots(lab: Lab) -> Callable[[], list[Host]]:
    """Return a function that lists the hosts which have gone down since."""
    inits = {host: Path(f"/proc/{first_process(host)}") for host in lab.hosts}
    return lambda: [host for host, init in inits.items() if not init.exists()]


def test_1_site_deploys_on_debian_12(operator: Operator, lab: Lab) -> None:
    assert upgrade.list_debian_releases(lab) == {"12"}, "create the lab with LAB_DEBIAN=12"
    operator.init_with_guest()
    provide(lab)
    operator.run("site").must_succeed()


def test_2_run_is_killed_inside_dpkg(operator: Operator, lab: Lab) -> None:
    def list_unpacking() -> list[Host]:
        """This package is large, so dpkg is still at work when the signal arrives."""
        return [host for host in lab.hosts if " upgrade ceph-common:" in (host.root / "var/log/dpkg.log").read_text()]

    killed = interrupt(operator, list_unpacking)
    assert "dpkg" in {process.command for process in killed.processes}
    (host,) = list_unpacking()
    assert list((host.root / "var/lib/dpkg/updates").iterdir()), "dpkg has left no journal"
    require_report(lab)


def test_3_next_run_is_killed_between_the_monitors(operator: Operator, site: Site, lab: Lab) -> None:
    def has_new_monitor() -> bool:
        are_installed = set(upgrade.read_debian_phases(lab).values()) == {"installed"}
        return are_installed and 18 in upgrade.read_ceph_releases(site)["mon"]

    interrupt(operator, has_new_monitor)
    assert upgrade.list_debian_releases(lab) == {"13"}
    assert upgrade.read_ceph_releases(site)["mon"] == {16, 18}
    require_report(lab)
    require_report(lab, "ceph_upgrade_unfinished")


def test_4_killed_osd_waits_for_the_last_monitor(site: Site) -> None:
    def read(name: str) -> int:
        return int(site.shell("one1", f"systemctl show --value --property={name} 'ceph-osd@*.service'"))

    pid, attempts = read("MainPID"), read("NRestarts") + 3
    assert pid
    site.shell("one1", f"kill -KILL {pid}")
    assert wait_for(lambda: read("NRestarts"), attempts.__le__, 300, 5) >= attempts, "the OSD has started"
    assert "is held back" in site.shell("one1", "journalctl --unit='ceph-osd@*' --lines=100")
    releases = upgrade.read_ceph_releases(site)
    assert (releases["mon"], releases["osd"]) == ({16, 18}, {16})


def test_5_next_run_is_killed_in_the_first_reboot(operator: Operator, site: Site, lab: Lab) -> None:
    list_down = watch_reboots(lab)
    interrupt(operator, list_down)
    (host,) = list_down()
    access.wait_until_answering(lab, host, 300)
    assert upgrade.read_ceph_releases(site)["overall"] == {18}
    require_report(lab)


def test_6_next_run_stops_at_a_host_that_does_not_return(operator: Operator, lab: Lab) -> None:
    phases, list_down = upgrade.read_debian_phases(lab), watch_reboots(lab)

    def list_next() -> list[Host]:
        return [host for host in list_down() if phases[host.name] != "rebooting"]

    with ThreadPoolExecutor() as pool:
        run = pool.submit(operator.run, "upgrade", *OPTIONS, upgrade.declare(maintain_reboot_timeout_s=300))
        wait_for(lambda: list_next() or run.done(), bool, TIMEOUT_S, 0.1)
        assert list_next(), run.result().failures
        (lost,) = list_next()
        machines.raze(lost, groups())
    assert f"{lost.name} IS NOT BACK IN SERVICE" in " ".join(run.result().failures)
    assert sorted(upgrade.read_debian_phases(lab).values()) == ["configured", "rebooted"], "one host must be waiting"
    require_report(lab)


def test_7_site_deploys_a_blank_debian_13_host_in_its_place(operator: Operator, lab: Lab, inventory: Path) -> None:
    survivors = upgrade.read_debian_phases(lab)
    hosts = tuple(host if host.name in survivors else dataclasses.replace(host, debian="13") for host in lab.hosts)
    machines.create(dataclasses.replace(lab, hosts=hosts), inventory)
    done = operator.run("site")
    assert not done.returncode or "Check that the cloud is healthy" in done.failures[-1], done.failures
    assert "This run is incomplete" not in " ".join(done.debug_lines), done.failures
    require_report(lab)


def test_8_next_run_ends_healthy(operator: Operator) -> None:
    operator.run("upgrade", *OPTIONS).must_succeed()
    upgrade.require_debian_13(operator)


def test_9_site_changes_nothing_afterwards(operator: Operator) -> None:
    assert not operator.run("site").must_succeed().changes
