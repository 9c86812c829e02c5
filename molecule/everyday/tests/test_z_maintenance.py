"""A host in maintenance and a paused HA are no breakdown. Both affect the whole cloud, so this file runs alone."""

import time

import pytest

from tests.support.status import TIMEOUT_S, read_status
from tests.support.zone.api import wait_for

UNDOING = ("systemctl restart", "onehost enable", "nebula.ha.site", "nebula.ha.recover")


def list_faults(status):
    return [one["code"] for one in status["problems"] if "planned" not in one and one["severity"] != "advice"]


def read_screen(site, host):
    """The exit status 1 means degraded."""
    return site.shell(host, f"nebula-ha status --timeout={TIMEOUT_S} || test $? = 1", 4 * TIMEOUT_S)


@pytest.fixture
def maintained(site, operator, vm):
    """The VM's host, which stays out of service because nobody confirms the end of the work."""
    host = vm.guest.node
    try:
        left = operator.run("maintain", f"--extra-vars=maintain_host={host}")
        assert "stays out of service" in " ".join(left.failures), left.failures
        yield host
    finally:
        back = operator.run("maintain", f"--extra-vars=maintain_host={host} maintain_done=true")
    assert back.returncode == 0, back.failures
    assert read_status(site.lab, host)["planned"] == []
    assert f"The maintenance of {host} has ended" in site.shell(host, "nebula-ha events --since=15m")


def test_status_has_one_line_on_the_maintenance_and_names_a_second_fault(site, vm, maintained):
    other = site.leader().name
    status = wait_for(lambda: read_status(site.lab, other), lambda one: one["headline"] == "in maintenance", 60)
    screen = read_screen(site, other)
    print(screen)
    (work,) = status["planned"]
    assert (work["host"], list_faults(status), status["healthy"], status["exit"]) == (maintained, [], False, 1)
    assert 0 < time.time() - work["since"] < 900
    (line,) = (line for line in screen.splitlines() if "maintain" in line)
    assert f"{maintained} is in maintenance since" in line and "maintain_done=true" in line
    # The remedy of an unrelated problem may name a playbook, after the warning to end the maintenance first.
    advice = [one for one in screen.splitlines() if f"End the maintenance of {maintained} before" not in one]
    assert [one for one in advice if any(command in one for command in UNDOING)] == []
    assert not status["protection"]["protected"] and not status["room"]["memory"]

    events = site.shell(other, "nebula-ha events --since=15m")
    assert f"The maintenance of {maintained} has begun" in events
    assert f"({vm.id}) from {maintained} to {vm.guest.node}" in events

    site.shell(other, "systemctl stop opennebula-guacd")
    try:
        screen = read_screen(site, other)
    finally:
        site.shell(other, "systemctl start opennebula-guacd")
    print(screen)
    assert line in screen and "[consoles_closed]" in screen and ": degraded" in screen


def test_paused_ha_is_one_line_and_does_not_read_healthy(site, vm):
    leader = site.leader().name
    site.shell(leader, "nebula-vm-failover pause", 120)
    try:
        screen = read_screen(site, leader)
    finally:
        site.shell(leader, "nebula-vm-failover resume")
    print(screen)
    (line,) = (line for line in screen.splitlines() if "resume" in line)
    assert "HA is paused since" in line
    assert "healthy (seen" not in screen and "[vm_unprotected]" not in screen
