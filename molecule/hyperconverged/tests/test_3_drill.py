"""The playbook drill, on a cloud with a VM on each host."""

import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from tests.support.backup.steps import ask, kill_when, real
from tests.support.drift.play import Run, run
from tests.support.guests.cloud import ALL, ALL_OWNERS, Site
from tests.support.guests.hyperconverged import health, spread, wait_until_healthy
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.slow


def drill(inventory: Path, page: Path, *variables: str) -> Run:
    options = (f"--extra-vars={one}" for one in ("drill_confirm=true", f"drill_report={page}", *variables))
    return run("playbooks/drill.yml", inventory, *options)


def assert_nothing_is_left(site: Site) -> None:
    assert "nebula-drill" not in site.call("one.vmpool.info", ALL_OWNERS, ALL, ALL, ALL)
    assert "nebula-drill" not in site.call("one.imagepool.info", ALL_OWNERS, ALL, ALL)
    assert "nebula-drill" not in site.call("one.userpool.info")
    hosts = ET.fromstring(site.call("one.hostpool.info"))
    assert {(host.findtext("STATE"), host.findtext("TEMPLATE/RESERVED_CPU", "")) for host in hosts} <= {
        ("1", "-300%"),
        ("2", "-300%"),
    }


@pytest.mark.soak
@real
@pytest.mark.usefixtures("backup_server", "mailbox")
def test_failover_drill_passes_on_a_healthy_cloud_and_restarts_no_vm(
    site: Site, inventory: Path, tmp_path: Path, figures: list[str]
) -> None:
    boots = {guest: ask(guest, "record").split()[1] for guest in spread(site)}
    done = drill(inventory, tmp_path / "drill.html").must_succeed()
    figures += done.debug_lines[-7:-1]
    assert (tmp_path / "drill.html").read_text().count(">Passed<") == 6
    assert {guest: ask(guest, "record").split()[1] for guest in boots} == boots
    assert [site.running(guest.name).node for guest in boots] == [guest.node for guest in boots]
    assert_nothing_is_left(site)


def test_failover_drill_fails_if_fencing_is_broken(site: Site, inventory: Path, tmp_path: Path) -> None:
    """The HA manager can read Ceph's blocklist but not change it. Only an attempt to fence reveals that."""
    weaken = """sed 's/caps mon = .*/caps mon = "allow r"/' /root/user | ceph auth import -i -"""
    site.shell("one1", f"ceph auth get client.one >/root/user; {weaken}")
    try:
        done = drill(inventory, tmp_path / "drill.html", "drill_steps=fencing", "drill_timeout_s=60")
    finally:
        site.shell("one1", "ceph auth import -i /root/user")
    assert "waiting for the test VM to run on another node" in done.failures[0]
    assert "Failed. Timed out" in (tmp_path / "drill.html").read_text()
    assert_nothing_is_left(site)
    wait_until_healthy(site, inventory)


@pytest.mark.soak
def test_stopped_leader_restarts_by_itself_if_the_drill_is_killed(site: Site, inventory: Path, tmp_path: Path) -> None:
    leader = site.leader().name
    kill_when(
        lambda: site.shell(leader, "systemctl show --value --property MainPID opennebula") == "0\n",
        "playbooks/drill.yml",
        inventory,
        f"drill_confirm=true drill_steps=leader drill_timeout_s=20 drill_report={tmp_path}/drill.html",
    )
    wait_until_healthy(site, inventory)
    assert "The drill ended during this step" in (tmp_path / "drill.html").read_text()


@pytest.mark.soak
def test_isolated_node_rejoins_by_itself_if_the_drill_is_killed(site: Site, inventory: Path, tmp_path: Path) -> None:
    """The isolated node must not hold the virtual IP, through which the test polls the API."""
    report = health(inventory)
    node = next(host.name for host in site.lab.hosts if host.name not in (report["leader"], report["holder"]))
    kill_when(
        lambda: site.shell(node, "systemctl list-units --plain --no-legend 'nebula-drill-fault.*'"),
        "playbooks/drill.yml",
        inventory,
        f"drill_confirm=true drill_steps=fencing drill_node={node} drill_report={tmp_path}/drill.html",
        "drill_timeout_s=60 drill_wait_s=90",
    )
    assert wait_for(lambda: site.hosts()[node][2], bool, 120), f"{node} was not fenced"
    assert wait_for(lambda: "nebula-drill" not in site.call("one.imagepool.info", ALL_OWNERS, ALL, ALL), bool, 300)
    wait_until_healthy(site, inventory)
    assert_nothing_is_left(site)
