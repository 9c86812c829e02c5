"""The stages of a week without the first host, in order. Each can be run with -k on the existing lab."""

from __future__ import annotations

import secrets
import xml.etree.ElementTree as ET
from pathlib import Path
from typing import Any

import pytest

from lab.hosts import machines
from tests.support.backup.steps import ask, terminate
from tests.support.everyday.settings import propose_backups
from tests.support.fourth_host import NEW, add_fourth_host, forget_fourth_host
from tests.support.guests import cloud, trial
from tests.support.guests.hyperconverged import ceph
from tests.support.new_inventory import Operator, get_source
from tests.support.zone.api import wait_for

DEAD, SURVIVORS = "one1", ("one2", "one3")
QUORUM_PROCESSES = "ps -o pid=,comm= -C mariadbd,ceph-mon,ceph-osd; systemctl show -p InvocationID opennebula"
FILES = "/etc/hosts /etc/ssh/ssh_known_hosts /var/lib/one/.ssh/authorized_keys /etc/haproxy/haproxy.cfg"


def is_real(operator: Operator) -> bool:
    """The test double has neither declared users nor backup jobs."""
    return get_source(operator.lab).kind != "standin"


def list_storing_hosts(site: cloud.Site) -> set[str]:
    nodes = ceph(site, "osd tree", host=SURVIVORS[0])["nodes"]
    up = {node["id"] for node in nodes if node.get("status") == "up"}
    return {node["name"] for node in nodes if node["type"] == "host" and up & set(node["children"])}


def change_settings(operator: Operator) -> None:
    """Declare a setting that oned reads at its start, a user and backups."""
    settings: dict[str, Any] = {"frontend_db_connections": 23}
    if is_real(operator):
        settings["one_users"] = {"newcomer": {"PASSWORD": secrets.token_hex(16)}}
        settings |= propose_backups(operator.lab)
    operator.declare("server_down", settings)


def test_1_vm_of_the_first_host_restarts_after_its_death(site: cloud.Site) -> None:
    guest = site.move(site.kept(), DEAD)
    records = ask(guest, "records")
    trial.off(site.lab.host(DEAD))
    assert ask(guest, "records").startswith(records)
    assert site.running(guest.name).node in SURVIVORS


@pytest.mark.parametrize(
    ("command", "message"),
    [
        (("passwords",), f"{DEAD} is down"),
        (("maintain", "--extra-vars=maintain_host=one2"), "cannot do without one2"),
        (("drill", "--check", "--extra-vars=health_attempts=1"), "is degraded"),
    ],
    ids=["passwords", "maintain", "drill"],
)
def test_2_unsafe_playbook_is_refused(operator: Operator, command: tuple[str, ...], message: str) -> None:
    done = operator.run(*command)
    assert message in " ".join(done.failures)
    assert done.changes == ()


def test_3_site_adds_a_user_and_a_host_without_a_restart(operator: Operator, site: cloud.Site, inventory: Path) -> None:
    add_fourth_host(operator, inventory)
    change_settings(operator)
    script = f"{QUORUM_PROCESSES}; grep {DEAD} {FILES}"
    before = [site.shell(name, script) for name in SURVIVORS]
    done = operator.run("site").must_succeed()
    assert [site.shell(name, script) for name in SURVIVORS] == before
    assert "- one2: the restart that applies the new settings of oned or MariaDB" in done.debug_lines
    assert list_storing_hosts(site) == {*SURVIVORS, NEW}
    ask(site.move(site.kept(), NEW), "record")
    if is_real(operator):
        assert "newcomer" in [name.text for name in ET.fromstring(site.call("one.userpool.info")).iter("NAME")]


@pytest.mark.usefixtures("real_opennebula", "backup_server")
def test_4_deleted_vm_is_restored(operator: Operator, site: cloud.Site) -> None:
    guest = site.kept()
    records = ask(guest, "records")
    operator.run("backup").must_succeed()
    terminate(site, guest)
    operator.run("restore", f"--extra-vars=restore_vm={guest.number}").must_succeed()
    assert ask(site.running(guest.name), "records") == records


def test_5_returned_host_does_no_harm_and_is_reported(operator: Operator, site: cloud.Site) -> None:
    guest = site.move(site.kept(), NEW)
    machines.power_on(site.lab, site.lab.host(DEAD))
    site.wait_until_healthy(600)
    assert ("settings_outdated", DEAD) in [(one["code"], one["machine"]) for one in operator.read_health()["problems"]]
    assert list_storing_hosts(site) == {*SURVIVORS, NEW}
    ask(guest, "record")


@pytest.mark.usefixtures("writer")
def test_6_site_ends_healthy(operator: Operator, site: cloud.Site) -> None:
    done = operator.run("site").must_succeed()
    assert {change.host for change in done.changes if "Stop oned for its restart" in change.task} >= set(SURVIVORS)
    everyone = {DEAD, *SURVIVORS, NEW}
    assert wait_for(lambda: list_storing_hosts(site), everyone.__eq__, 60) == everyone
    ask(site.move(site.kept(), DEAD), "record")


@pytest.mark.soak
@pytest.mark.usefixtures("real_opennebula", "writer")
def test_7_removed_host_leaves_the_zone_and_ceph(operator: Operator, site: cloud.Site) -> None:
    operator.run("remove", f"--extra-vars=remove_host={NEW} remove_confirm=true").must_succeed()
    forget_fourth_host(operator)
    assert NEW not in site.hosts()
    assert [osd["up"] for osd in ceph(site, "osd dump")["osds"]] == [1] * 3
    operator.wait_until_healthy()
