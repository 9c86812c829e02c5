"""Alerts and the status page of a healthy cloud. The alerts of failed hosts are in test_2_faults.py."""

import contextlib
import os
import signal
import ssl
import time
from base64 import b64encode
from http.client import HTTPSConnection
from pathlib import Path
from urllib.parse import quote

import pytest

from tests.support.backup.steps import terminate
from tests.support.client.browser import Visitor
from tests.support.doubles.mailbox import Mailbox
from tests.support.drift.play import ROOT, run
from tests.support.guests import qemu
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import health, spread
from tests.support.zone.api import wait_for, wait_for_user

IDLE_S = int(os.environ.get("HCI_IDLE_S", "3900"))


@pytest.mark.slow
def test_every_frontend_delivers_a_test_alert(site: Site, inventory: Path, mailbox: Mailbox) -> None:
    began = time.monotonic()
    done = run("playbooks/test_alert.yml", inventory).must_succeed()
    assert done.debug_lines[-1].endswith("arrived: the mail server accepted them.")
    assert sorted(mail.subject for mail in mailbox.since(began)) == [
        f"[OpenNebula] Test alert from {host.name}" for host in site.lab.hosts
    ]


def test_debians_prometheus_units_are_stopped_and_disabled(site: Site) -> None:
    units = "prometheus prometheus-alertmanager prometheus-node-exporter"
    states = site.shell("one1", f"systemctl show --value --property ActiveState,UnitFileState {units}")
    assert set(states.split()) == {"inactive", "disabled"}


def test_only_alertmanager_can_read_the_mail_password(site: Site) -> None:
    found = site.shell("one1", "stat -c '%a %U %G' $(grep -rl auth_password /etc/nebula-ha /etc/systemd/system)")
    assert found.split() == ["640", "root", "nebula-alertmanager"]


def test_the_status_page_requires_an_administrator_login(site: Site) -> None:
    def request(login: str, path: str = "/status/") -> int:
        context = ssl.create_default_context(cafile=site.ca)
        with contextlib.closing(HTTPSConnection(str(site.lab.floating), timeout=30, context=context)) as connection:
            connection.request("GET", path, headers={"Authorization": f"Basic {b64encode(login.encode()).decode()}"})
            return connection.getresponse().status

    logins = {"viewer": "a-long-password-1", "second-admin": "a-long-password-2"}
    users = [
        site.call("one.user.allocate", name, password, "core", [group])
        for (name, password), group in zip(logins.items(), (1, 0), strict=True)
    ]
    try:
        for name, password in logins.items():
            wait_for_user(site.endpoints.values(), f"{name}:{password}")
        found = [request(login) for login in ("", "oneadmin:wrong", *map(":".join, logins.items()))]
        assert found == [401, 401, 401, 200]
        assert request("", "/status/../probes") == 401
    finally:
        for user in users:
            site.call("one.user.delete", user)


@pytest.mark.slow
def test_the_status_page_shows_a_new_vm_and_graphs(site: Site, session: str, tmp_path: Path) -> None:
    """oned rejects HTML in a VM name, so escaping is tested in tests/unit/plugins/daemons/monitoring."""
    with contextlib.closing(Visitor(tmp_path, str(site.lab.floating), site.ca)) as visitor:
        visitor.driver.set_window_size(1200, 3000)
        visitor.driver.get(f"https://{quote(session, safe=':')}@{site.lab.floating}/status/")
        guest = site.instantiate("watched", node="one3")
        try:
            visitor.wait_until("document.querySelector('main').textContent.includes('watched (')")
            has_data = "(chart) => chart.data.datasets.some((line) => line.data.some((value) => value !== null))"
            drawn = f"Object.values(Chart.instances).filter({has_data}).map((chart) => chart.canvas.ariaLabel)"
            wanted = {"Hosts: CPU", "Hosts: Memory", "Hosts: Fullest file system", "Storage for VMs", "Ceph: Latency"}
            # Ceph's rates need two probes, and the page reads the graphs once a minute.
            assert wanted <= wait_for(
                lambda: set(visitor.driver.execute_script(f"return {drawn}")), wanted.issubset, 300
            )
            assert visitor.errors() == []
            visitor.driver.save_screenshot(str(ROOT / "tests" / "output" / "status-page.png"))
        finally:
            terminate(site, site.running(guest.name))


@pytest.mark.soak
def test_health_reports_a_stopped_monitoring_service(site: Site, inventory: Path) -> None:
    site.shell("one2", "systemctl stop nebula-alertmanager")
    try:
        report = health(inventory)
    finally:
        site.shell("one2", "systemctl start nebula-alertmanager")
    assert not report["healthy"]
    assert [one["machine"] for one in report["problems"] if one["code"] == "monitoring_down"] == ["one2"]


@pytest.mark.soak
def test_restart_of_a_crashed_vm_is_reported_by_mail(site: Site, mailbox: Mailbox) -> None:
    guest = site.instantiate("crashes", node="one2")
    began = time.monotonic()
    os.kill(qemu.running(site, guest).pid, signal.SIGKILL)
    (mail,) = wait_for(lambda: mailbox.since(began), bool, 150)
    assert mail.subject == f"[OpenNebula] VM crashes ({guest.number}) was restarted"
    terminate(site, site.running(guest.name))


@pytest.mark.soak
def test_an_idle_cloud_sends_no_mail(site: Site, mailbox: Mailbox) -> None:
    """The test waits for over an hour, after which problems of severity `advice` would be mailed."""
    spread(site)
    began = time.monotonic()
    assert wait_for(lambda: mailbox.since(began), bool, IDLE_S) == []
