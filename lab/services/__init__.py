"""A site's directory servers and ACME server, on a lab host that the collection does not manage."""

from __future__ import annotations

import dataclasses
from pathlib import Path

from lab.hosts import access, machines
from lab.hosts.plan import SERVICES, Host, Lab
from lab.hosts.run import run

SETUP = Path(__file__).with_name("setup")
NUMBER = 20
# The password of every account in both directories.
PASSWORD = "Lab-0nly-passw0rd"  # noqa: S105


def host_of(lab: Lab) -> Host:
    return Host("services", lab.subnet[NUMBER], lab.name, frozenset({SERVICES}), "13")


def shell(lab: Lab, script: str) -> str:
    """Run a script as root on the host, and return its output."""
    return run(access.ssh(lab, host_of(lab), "sudo", "sh", "-e"), stdin=script)


def provide(lab: Lab, inventory: Path) -> None:
    """Add the host to a lab and start its servers, unless they run."""
    host = host_of(lab)
    machines.create(dataclasses.replace(lab, hosts=(*lab.hosts, host)), inventory, [host])
    shell(lab, f"address={host.address} virtual_ip={lab.floating} password={PASSWORD}\n{SETUP.read_text()}")
