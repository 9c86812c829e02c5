"""Shared code of the scenario `vm-failover`: fault selection, the VM template, and playbook runs."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest

from lab.hosts import access
from lab.hosts.plan import NODE, Lab
from tests.support.client.rpc import call
from tests.support.drift.play import Run, run
from tests.support.guests import bench, client, cloud, trial
from tests.support.guests.cloud import CALL_S, DISK, IMAGE, POWEROFF, RUNNING, TEMPLATE, Guest, Site
from tests.support.zone.api import wait_for

QCOW2, ISO, GROUP = "var/tmp/guest.qcow2", "installer", "web"
# A VM without a kernel stops in its BIOS. It costs little CPU, never responds, and ignores the power button.
IDLE = 'OS = [ ARCH = "x86_64" ]\n'
# The scenario's vm_failover_restarts. It is below the default to shorten the crash loop.
RESTARTS = 2
# Seconds in which the HA manager would have restarted a VM.
QUIET_S = 15.0
# The VM states RUNNING, POWEROFF, HOLD, UNKNOWN, BOOT_FAILURE and PROLOG_FAILURE.
TERMINABLE = (RUNNING, POWEROFF, (2, 0), (3, 16), (3, 36), (3, 39))

real_only = pytest.mark.usefixtures("real_opennebula")


def faults(known: Iterable[str], once: Iterable[str]) -> list[Any]:
    """Return the faults of one test as parameters. Faults that are not in `once` get the marker `soak`."""
    names = list(known)
    chosen = [fault for fault in bench.faults("guests", names) if fault in names]
    return [pytest.param(fault, marks=() if fault in once else pytest.mark.soak) for fault in chosen]


def provide(site: Site) -> None:
    """Copy the guest's files to the hosts. Only nodes are certain to have qemu-img."""
    cloud.provide(site.lab)
    node = site.lab.of(NODE)[0]
    site.shell(node.name, f"qemu-img create -q -f qcow2 /{QCOW2} 64M")
    for host in site.lab.of("frontends"):
        access.put(site.lab, host, QCOW2, (node.root / QCOW2).read_bytes())


def resources(lab: Lab) -> dict[str, Any]:
    """Declare a template as FireEdge and the marketplace write it, its images, and an anti-affine VM group."""
    declared = cloud.resources(lab)
    declared["one_images"] = {
        IMAGE: {"PATH": f"/{QCOW2}", "TYPE": "OS", "FORMAT": "qcow2", "DEV_PREFIX": "vd"},
        ISO: {"PATH": f"/{DISK}", "TYPE": "CDROM"},
    }
    template = declared["one_templates"][TEMPLATE]
    template["OS"]["ARCH"] = "x86_64"
    template |= {
        "HYPERVISOR": "kvm",
        "SCHED_REQUIREMENTS": "HYPERVISOR=kvm",
        "DISK": [{"IMAGE": IMAGE}, {"IMAGE": ISO}],
        "CONTEXT": {"NETWORK": "YES", "SSH_PUBLIC_KEY": "$USER[SSH_PUBLIC_KEY]"},
        "GRAPHICS": {"TYPE": "VNC", "LISTEN": "0.0.0.0"},  # noqa: S104
        "HOT_RESIZE": {"CPU_HOT_ADD_ENABLED": "NO", "MEMORY_HOT_ADD_ENABLED": "NO"},
        "LOGO": "images/logos/linux.png",
    }
    return {**declared, "one_vm_groups": {GROUP: {"ROLE": [{"NAME": "app", "POLICY": "ANTI_AFFINED"}]}}}


def reset(site: Site) -> None:
    """Undo all faults, and terminate all VMs."""
    assert site.bmcs is not None
    site.bmcs.broken = False
    site.bmcs.defective.clear()
    trial.heal(site)
    for host in (*site.lab.of("frontends"), *site.lab.of(NODE)):
        access.wait_until_answering(site.lab, host)
        mounted = "until [ -e /var/lib/one/datastores/.nebula-share ]; do sleep 0.5; done"
        site.shell(host.name, f"timeout {trial.FAULT_S} sh -c '{mounted}'", trial.FAULT_S + 30)

    def terminate() -> list[Guest]:
        left = list(site.guests().values())
        for guest in left:
            # oned refuses the termination if the HA manager has just changed the VM's state; the next poll repeats it.
            if guest.state in TERMINABLE:
                call(site.api, "one.vm.action", (site.session, "terminate-hard", guest.number), CALL_S, site.ca)
        return left

    assert wait_for(terminate, lambda left: not left, 120) == []
    site.bmcs.fenced.clear()


def shut_down_inside(site: Site, guest: Guest) -> None:
    """Have a guest shut itself down, and wait until libvirt has cleaned up."""
    assert client.ask(guest.address, "shutdown", 10)
    site.shell(
        guest.node, f"timeout 30 sh -c 'while [ -e /run/libvirt/qemu/one-{guest.number}.xml ]; do sleep 0.2; done'"
    )


def responds(guest: Guest) -> bool:
    return bool(wait_for(lambda: client.ask(guest.address, "record", trial.REQUEST_TIMEOUT_S), bool, trial.BACK_WITHIN))


@dataclasses.dataclass(frozen=True)
class Health:
    returncode: int
    problems: list[dict[str, Any]]

    def severity(self, code: str, naming: str = "") -> str:
        """Return the severity of a problem that has to be reported, and whose message has to contain `naming`."""
        found = [one for one in self.problems if one["code"] == code and naming in one["sentence"]]
        assert found, f"no {code} that names {naming!r} in {self.problems}"
        return str(found[0]["severity"])


@dataclasses.dataclass(frozen=True)
class Playbooks:
    lab: Lab
    inventory: Path
    variables: Path

    def run(self, playbook: str, *variables: str) -> Run:
        # A shared ssh connection to a host that has lost power would hang.
        access.close_masters(self.lab.masters)
        return run(playbook, self.inventory, *(f"--extra-vars={one}" for one in (f"@{self.variables}", *variables)))

    def __call__(self, name: str, *variables: str) -> Run:
        """Run one of the collection's playbooks, which has to succeed."""
        return self.run(f"playbooks/{name}.yml", *variables).must_succeed()

    def health(self) -> Health:
        report = self.variables.with_name("health.json")
        report.unlink(missing_ok=True)
        done = self.run("playbooks/health.yml", f"health_report={report}")
        assert report.exists(), done.failures or done.stderr
        return Health(done.returncode, json.loads(report.read_text())["problems"])
