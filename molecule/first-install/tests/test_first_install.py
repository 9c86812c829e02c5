"""The stages of a trial that starts over, in order. Each can be repeated with -k on the existing lab."""

from __future__ import annotations

import re
import secrets
import shlex
from pathlib import Path

import pytest

from tests.support.backup.steps import ask, terminate
from tests.support.guests import cloud
from tests.support.guests.hyperconverged import ceph
from tests.support.new_inventory import Operator

UNINSTALL = ("uninstall", "--extra-vars=uninstall_confirm=yes uninstall_erase=all")


def init(operator: Operator) -> None:
    operator.init_with_guest()
    assert operator.read_settings()["one_subnet"] == str(operator.lab.subnet)
    assert operator.read_settings()["one_monitoring"] is True


def deploy(operator: Operator) -> None:
    """Run `site`, and require a healthy, empty cloud that uses all hosts and disks."""
    cloud.provide(operator.lab)
    operator.run("site").must_succeed()
    operator.wait_until_healthy()
    site = operator.connect()
    site.wait_until_healthy()
    assert sorted(site.hosts()) == [host.name for host in operator.lab.hosts]
    assert ceph(site, "osd", "stat")["num_up_osds"] == len(operator.lab.hosts)
    assert site.guests() == {}


@pytest.mark.soak
def test_0_hardened_hosts_are_refused_until_the_advice_is_followed(operator: Operator) -> None:
    """The later stages then run on these hosts."""
    password, script = secrets.token_hex(8), (Path(__file__).parents[1] / "harden.sh").read_text()
    for machine in operator.machines.values():
        machine.check_output(f"echo {password} | sh -c {shlex.quote(script)}")
    operator.sudo_password.write_text(password)
    refusal = "\n".join(operator.try_init().failures)
    assert "AllowUsers" in refusal and "mounted with noexec" in refusal, refusal
    commands = set(re.findall(r"(?:run|with) `((?:sudo|printf) [^`]*)`", refusal))
    assert len(commands) == 2, refusal
    for machine in operator.machines.values():
        machine.check_output(" && ".join(commands))
        assert "noexec" in machine.mount_point("/var/tmp").options  # noqa: S108


def test_1_init_writes_an_inventory_for_blank_hosts(operator: Operator) -> None:
    init(operator)


def test_2_site_deploys_a_healthy_cloud(operator: Operator) -> None:
    deploy(operator)


def test_3_uninstall_is_refused_while_a_vm_exists(operator: Operator, site: cloud.Site) -> None:
    guest = site.kept()
    records = ask(guest, "records")
    done = operator.run(*UNINSTALL)
    assert done.returncode != 0
    assert f"VMs run on {guest.node}" in "\n".join(done.failures), done.failures
    assert done.changes == ()
    assert ask(site.running(guest.name), "records") == records
    terminate(site, guest)


def test_4_uninstall_leaves_no_service_or_package(operator: Operator) -> None:
    operator.run(*UNINSTALL).must_succeed()
    for name, machine in operator.machines.items():
        assert not machine.package("opennebula").is_installed, name
        units = "systemctl list-units --no-legend --type=service --state=active,activating"
        assert (
            machine.check_output(f"{units} 'opennebula*' 'nebula-*' 'ceph-*@*' haproxy.service keepalived.service")
            == ""
        ), name


def test_5_init_writes_another_inventory(operator: Operator) -> None:
    init(operator)
    assert not operator.read_settings().get("one_adopt")


def test_6_site_deploys_a_healthy_cloud_again(operator: Operator) -> None:
    deploy(operator)
    ask(operator.connect().kept(), "record")
