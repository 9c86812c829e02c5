"""Backup and restore steps for the scenarios, run through the playbooks."""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
import subprocess
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path

import pytest

from tests.support.drift.play import ROOT, Run, run
from tests.support.guests import client
from tests.support.guests.cloud import Guest, Site
from tests.support.zone.api import wait_for

CONFIG = "/etc/nebula-ha/backup/config.json"
SETTINGS = "molecule/hyperconverged/backup.yml"
SOURCE = Path("/var/lib/nebula-lab/hci/source")
real = pytest.mark.skipif(
    not SOURCE.exists() or json.loads(SOURCE.read_text())["kind"] == "standin",
    reason="needs a real OpenNebula (ONE_SOURCE): the test double has no backup jobs, onedb or persistent images",
)


def back_up(inventory: Path) -> str:
    """Run a backup, and return the ID of the control-plane backup."""
    listed = "\n".join(run("playbooks/backup.yml", inventory).must_succeed().debug_lines)
    return re.findall(r"^  ([0-9a-f]{8}) ", listed, re.MULTILINE)[-1]


def restore(inventory: Path, *options: str, **variables: object) -> Run:
    given = (f"--extra-vars=restore_{name}={value}" for name, value in variables.items())
    return run("nebula.ha.restore", inventory, *given, *options)


@contextlib.contextmanager
def settings(inventory: Path, variables: Mapping[str, str]) -> Iterator[str]:
    """Apply backup variables during the block, and yield the option that gives them to a playbook."""
    option = f"--extra-vars={json.dumps(variables)}"
    try:
        run(SETTINGS, inventory, option).must_succeed()
        yield option
    finally:
        run(SETTINGS, inventory).must_succeed()


def list_backups(site: Site, guest: Guest) -> list[str]:
    """Return the names of a VM's backups, oldest first."""
    listing = site.shell(guest.node, "nebula-backup list", 180).partition(f"VM {guest.name} ({guest.number})")[2]
    return re.findall(r"^  (\d+\.\d+) ", listing.partition("\nVM ")[0], re.MULTILINE)


def restore_copy(site: Site, guest: Guest, backup: str = "latest") -> Guest:
    """Restore a backup of an existing VM, and return the copy, which is on hold."""
    site.shell(guest.node, f"nebula-backup restore-vm {guest.number} --backup={backup}", 900)
    return site.guests()[f"{guest.name}-restored"]


def terminate(site: Site, guest: Guest) -> None:
    site.call("one.vm.action", "terminate-hard", guest.number)
    assert wait_for(lambda: guest.name not in site.guests(), bool, 300), site.guests()[guest.name]


@contextlib.contextmanager
def edited_config(site: Site, expression: str) -> Iterator[None]:
    """Apply a sed expression to the leader's settings, for values that preflight would refuse."""
    leader, restart = site.leader().name, "systemctl restart nebula-backup"
    site.shell(leader, f"cp -p {CONFIG} /root/; sed -i '{expression}' {CONFIG}; {restart}")
    try:
        yield
    finally:
        site.shell(leader, f"cp -p /root/config.json {CONFIG}; {restart}")


def kill_when(moment: Callable[[], object], playbook: str, inventory: Path, *variables: str) -> None:
    """Run a playbook, and kill its controller as soon as a condition holds."""
    command = ["ansible-playbook", f"--inventory={inventory}", playbook, *(f"--extra-vars={one}" for one in variables)]
    with subprocess.Popen(command, cwd=ROOT, start_new_session=True) as controller:
        reached = wait_for(lambda: controller.poll() is not None or moment(), bool, 600)
        assert controller.returncode is None, f"{playbook} finished before the kill point"
        os.killpg(controller.pid, signal.SIGKILL)
    assert reached


def ask(guest: Guest, what: str) -> str:
    """Make a VM write a record ("record"), or return all records on its disk ("records")."""
    answer = wait_for(lambda: client.ask(guest.address, what, 10), bool, 300)
    assert answer, f"{guest} does not respond"
    return answer


def delete_backup(site: Site, image: int, force: bool = False) -> None:
    """Delete an image as the manual describes for a scheduled backup."""
    site.call("one.image.unlock", image)
    site.call("one.image.update", image, "NEBULA_HA_RETAINED=NO", 1)
    site.call("one.image.delete", image, force)


def assert_monitoring_agents_have_their_host_id(site: Site) -> None:
    """Check the host ID of each monitoring agent. With a wrong ID, OpenNebula records running VMs as powered off."""
    for name, (number, *_state) in site.hosts().items():
        script = r"ps -C ruby -o args= | sed -n 's/.*monitord-client.rb [a-z]* //p'"
        assert set(wait_for(partial(site.shell, name, script), bool, 120).splitlines()) == {f"{number} {name}"}
