"""Hosts lose their power or their link while each runs a VM that writes synced records."""

import dataclasses
import itertools
import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest

from lab.hosts.plan import Host
from tests.support.doubles.mailbox import Mail, Mailbox
from tests.support.guests import bench, hyperconverged
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import Outage, health
from tests.support.status import read_status
from tests.support.zone import database
from tests.support.zone.api import wait_for

# Generous time limits, which Ceph's default timers would still exceed. make bench measures the actual times.
STALL_S, BACK_S, API_PAUSE_S = 25.0, 150.0, 25.0
MAIL_S, RESOLVED_S, GOSSIP_S = 90.0, 400.0, 2.0
STATUS_S = 45.0

FaultInjector = Callable[[list[Host], str], Outage]


@pytest.fixture
def inject_fault(site: Site, inventory: Path, tmp_path: Path, figures: list[str]) -> FaultInjector:
    """Inject a fault, check that no write is lost, and wait until the cloud recovers by itself."""

    def inject(hosts: list[Host], fault: str) -> Outage:
        survivors, statuses = [host for host in site.lab.of("frontends") if host not in hosts], []

        def ask_survivor() -> None:
            if survivors:
                # While the restarted VM boots, a web login may time out, which counts as no service.
                ask = partial(read_status, site.lab, survivors[0].name)
                statuses.append(wait_for(ask, lambda status: status["exit"] == 1, STATUS_S))

        outage = hyperconverged.inject_fault(site, hosts, fault, tmp_path, ask_survivor)
        figures.append(str(outage))
        bench.store("hyperconverged", dataclasses.asdict(outage))
        assert outage.wrong == []
        hyperconverged.wait_until_healthy(site, inventory)
        for status in statuses:
            assert (status["exit"], status["down"]) == (1, [host.name for host in hosts]), status["problems"]
            assert status["leader"] in [host.name for host in survivors]
        return outage

    return inject


@pytest.fixture
def fail_host(
    site: Site, inject_fault: FaultInjector, mailbox: Mailbox, figures: list[str]
) -> Callable[[Host, str], None]:
    """Inject a fault into one host, and require a brief outage and one prompt mail that reports the failover."""

    def inject(host: Host, fault: str) -> None:
        # Wait for the mails about earlier failures: an Alertmanager that is cut off while one is due sends it late.
        assert wait_for(lambda: list_unresolved(mailbox), [].__eq__, RESOLVED_S) == []
        outage = inject_fault([host], fault)
        assert outage.stall < STALL_S
        assert outage.back < BACK_S
        assert outage.api_pause < API_PAUSE_S
        assert_virtual_ip_is_announced(site)
        subject = f"] {host.name} has failed"
        mails = wait_for(lambda: mailbox.since(outage.injected_at, subject), bool, MAIL_S)
        # After a host's earlier failure, some Alertmanagers still have its alert group, so mails may be duplicated.
        failed_before = mails != mailbox.since(0, subject)
        (mail,) = drop_copies(mails) if failed_before else mails
        figures.append(f"{fault} of {host.name}: first mail after {mail.at - outage.injected_at:.0f} s")
        assert mail.at - outage.injected_at < MAIL_S
        assert f"These VMs ran on it: on-{host.name} (" in mail.text

    return inject


def assert_virtual_ip_is_announced(site: Site) -> None:
    """Check the ARP cache for the VIP. A stale entry could go unnoticed, because the nodes forward packets."""
    neighbor = subprocess.check_output(["ip", "neighbor", "show", str(site.lab.floating)], text=True)
    script = f"if ip address show br0 | grep -qw {site.lab.floating}; then cat /sys/class/net/br0/address; fi"
    (holder,) = filter(None, (site.shell(host.name, script).strip() for host in site.lab.of("balancers")))
    assert holder in neighbor


def drop_copies(mails: list[Mail]) -> list[Mail]:
    """Drop duplicates: mails that a second Alertmanager sent before the first one's gossip could reach it."""
    pairs = itertools.pairwise(mails)
    return mails[:1] + [new for old, new in pairs if new.subject != old.subject or new.at - old.at > GOSSIP_S]


def drop_quorum_reports(mails: list[Mail]) -> list[Mail]:
    """Drop the "no quorum" mails of a long-isolated front-end. Only the host that failed last may send them."""
    kept, failed = [], ""
    for mail in mails:
        reporter, no_quorum, _rest = mail.subject.partition(" reaches no quorum")
        resolved = "Resolved" in mail.subject
        if no_quorum:
            assert resolved or reporter == failed, mail.subject
            continue
        kept.append(mail)
        if not resolved:
            failed = mail.subject.removesuffix(" has failed")
    return kept


def list_unresolved(mailbox: Mailbox) -> list[str]:
    """Return the hosts whose last mail reports a failure."""
    subjects = [mail.subject for mail in mailbox.since(0, " has failed")]
    return [host for host, subject in {one.split()[-3]: one for one in subjects}.items() if "Resolved" not in subject]


def test_cloud_survives_power_loss_of_the_leaders_host(site: Site, fail_host: Callable[[Host, str], None]) -> None:
    fail_host(site.leader(), "power")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "name"),
    [
        pytest.param(fault, name, marks=() if (fault, name) == ("link", "one2") else pytest.mark.soak)
        for fault in ("power", "link")
        for name in ("one1", "one2", "one3")
    ],
)
def test_cloud_survives_the_failure_of_any_host(
    site: Site, fail_host: Callable[[Host, str], None], fault: str, name: str
) -> None:
    fail_host(site.lab.host(name), fault)


@pytest.mark.soak
def test_each_host_failure_sends_one_alert_and_one_resolved_mail(mailbox: Mailbox) -> None:
    assert wait_for(lambda: list_unresolved(mailbox), [].__eq__, RESOLVED_S) == []
    received = drop_quorum_reports(mailbox.since(mailbox.since(0, " has failed")[0].at))
    mails = drop_copies(received)
    # Coinciding timers cause an occasional duplicate. Without gossip, every mail would be duplicated.
    assert len(received) - len(mails) <= 2
    resolved = [mail for mail in mails if "Resolved" in mail.subject]
    assert [mail.subject for mail in mails if not mail.subject.endswith(" has failed")] == []
    assert len(mails) == 2 * len(resolved)
    assert len({mail.text for mail in resolved}) == len(resolved)
    assert all("was fenced: it was blocklisted in Ceph" in one.text and "Restarting " in one.text for one in resolved)


@pytest.mark.soak
def test_cloud_recovers_after_all_hosts_lose_power(site: Site, inject_fault: FaultInjector) -> None:
    assert inject_fault(list(site.lab.hosts), "power").back < hyperconverged.BACK_WITHIN_S
    assert database.wait_until_equal(site.machines, 60) == []


@pytest.mark.soak
def test_leader_steps_down_when_its_host_is_blocklisted_in_ceph(site: Site, inventory: Path) -> None:
    """The HA manager does not remove a blocklist entry that an operator added."""
    leader = site.leader()
    other = next(host.name for host in site.lab.hosts if host != leader)
    for guest in hyperconverged.spread(site):
        site.move(guest, other if guest.node == leader.name else guest.node)
    site.shell(other, f"ceph osd blocklist add {leader.address}")
    try:
        journal = "journalctl --unit nebula-vm-failover --since -2min --output cat"
        kill = "Killing oned, because this leader's host is blocklisted"
        assert kill in wait_for(lambda: site.shell(leader.name, journal), lambda log: kill in log, 90)
        site.wait_for_api()
        assert site.leader() != leader
        assert "ceph_blocklisted" in health(inventory)["codes"]
    finally:
        site.shell(other, f"ceph osd blocklist rm {leader.address}")
    hyperconverged.wait_until_healthy(site, inventory)
