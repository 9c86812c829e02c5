"""Further runs of site.yml: without a change, in check mode, and with a setting that stops oned."""

from __future__ import annotations

import dataclasses
import json
import secrets
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from lab.services import PASSWORD
from tests.support.drift.play import Run, run
from tests.support.faults.injectors import main_process
from tests.support.guests.cloud import Site
from tests.support.tenants import users
from tests.support.zone.api import ask


def run_site(inventory: Path, *options: str, **changes: object) -> Run:
    return run("playbooks/site.yml", inventory, users.VARIABLES, f"--extra-vars={json.dumps(changes)}", *options)


def list_oned_processes(site: Site) -> dict[str, object]:
    return {name: main_process(site.machines[name], "opennebula") for name in site.endpoints}


@pytest.mark.usefixtures("vms")
def test_further_settings_are_in_effect(site: Site) -> None:
    for name, endpoint in site.endpoints.items():
        config = ET.fromstring(str(ask(endpoint, site.session, "one.system.config")))
        assert config.findtext("SHOWBACK_ONLY_RUNNING") == "YES"
        assert "900" in site.shell(name, r"grep -E '^\s*SYSTEM_HOST\s*=' /etc/one/monitord.conf")
    guest = site.running("sales-1")
    assert "discard='ignore'" in site.shell(guest.node, f"virsh --connect qemu:///system dumpxml one-{guest.number}")


def test_second_run_changes_nothing_and_keeps_a_users_own_password(site: Site, inventory: Path) -> None:
    number, password = users.list_ids(site, "user")["bob"], secrets.token_hex(16)
    users.log_in(site, "bob").call("one.user.passwd", number, password)
    try:
        assert run_site(inventory).must_succeed().changes == ()
        dataclasses.replace(site, session=f"bob:{password}").call("one.user.info", -1)
    finally:
        site.call("one.user.passwd", number, PASSWORD)


def test_check_mode_shows_each_change_without_secrets(site: Site, inventory: Path) -> None:
    password, processes = secrets.token_hex(16), list_oned_processes(site)
    done = run_site(
        inventory,
        "--check",
        "--diff",
        lab_research_vms=4711,
        lab_web_ports="80,4712",
        lab_more_users={"carol": {"GROUPS": ["sales"], "PASSWORD": password}},
        lab_bind_password=password,
        one_acme_email="other@lab.test",
        one_oned_settings={"SHOWBACK_ONLY_RUNNING": "YES", "MAX_BACKUPS_HOST": 4713},
    ).must_succeed()
    diffs = "\n".join(diff for change in done.changes for diff in change.diffs)
    assert [text for text in ("4711", "4712", "carol", "4713") if text not in diffs] == []
    # These settings are in secret files, which have no diff.
    tasks = "\n".join(change.task for change in done.changes)
    assert "the directories' settings" in tasks
    assert "the certificate renewal" in tasks
    assert password not in repr(done)
    assert PASSWORD not in repr(done)
    assert "carol" not in users.list_ids(site, "user")
    assert list_oned_processes(site) == processes
    assert site.shell("one1", f"grep -rlF -e {password} -e other@lab.test /etc/one /etc/nebula-ha | cat") == ""


def test_setting_that_stops_oned_is_rolled_back_on_the_first_frontend(site: Site, inventory: Path) -> None:
    leader, before = site.leader(), list_oned_processes(site)
    done = run_site(inventory, one_oned_settings={"SHOWBACK_ONLY_RUNNING": "YES", "LOG": {"SYSTEM": "nonsense"}})
    assert any("rolled back" in failure and "LOG" in failure for failure in done.failures), done.failures
    site.wait_until_healthy()
    restarted = [name for name, process in list_oned_processes(site).items() if process != before[name]]
    assert len(restarted) == 1
    assert leader.name not in restarted
    # The other front-ends still have the value in a comment, as a staged setting.
    assert {site.shell(name, "grep '^[^#]*nonsense' /etc/one/oned.conf | cat") for name in site.endpoints} == {""}
