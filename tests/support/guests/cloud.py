"""The cloud as fault injection tests see it: its VMs, its nodes, and problems that need an operator."""

from __future__ import annotations

import dataclasses
import subprocess
import xml.etree.ElementTree as ET
from collections.abc import Callable, Mapping
from ipaddress import IPv4Address
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from testinfra.host import Host as Machine

from lab.guest import image
from lab.hosts import access
from lab.hosts.arp import holders
from lab.hosts.plan import BRIDGE, NODE, Host, Lab
from tests.support.client.rpc import BALANCED_BY, call, request
from tests.support.guests import client
from tests.support.guests.redfish import BmcServer
from tests.support.zone import api as ask
from tests.support.zone import raft

NETWORK, IMAGE, TEMPLATE = "guests", "records", "recorder"
# The paths of the guest's kernel on every node, and of its empty disk on every front-end.
KERNEL, DISK = "srv/guest", "var/tmp/guest.img"
ALL_OWNERS, ALL = -2, -1
# On a busy host, the timer test of an emulated kernel can fail, and the guest panics.
CMDLINE = "quiet no_timer_check"
RUNNING, POWEROFF = (3, 3), (8, 0)
IMAGE_READY, IMAGE_ERROR = "1", "5"
# State 1 is a monitored host that is being probed again.
MONITORED = ("1", "2")
CALL_S, OBJECT_S = 20.0, 300.0
WAITS = "/run/nebula-vm-failover/waits"


def provide(lab: Lab, variant: Path | None = None) -> None:
    """Copy the files of the guest, or of a variant, to the paths that the templates use."""
    built = variant or image.built()
    for host in lab.of(NODE):
        for name in ("kernel", "initrd"):
            access.put(lab, host, f"{KERNEL}/{name}", (built / name).read_bytes())
    for host in lab.of("frontends"):
        access.put(lab, host, DISK, (built / "disk").read_bytes())


def resources(lab: Lab, datastore: str = "default") -> dict[str, Any]:
    """Return inventory variables that declare the guests' network, image and template."""
    image = {"PATH": f"/{DISK}", "TYPE": "DATABLOCK", "FORMAT": "raw", "DEV_PREFIX": "vd", "DATASTORE": datastore}
    return {
        "one_networks": {
            NETWORK: {
                "VN_MAD": "bridge",
                "BRIDGE": BRIDGE,
                "AR": {"TYPE": "IP4", "IP": str(lab.subnet[130]), "SIZE": 20},
            }
        },
        "one_images": {IMAGE: image},
        "one_templates": {
            TEMPLATE: {
                "CPU": 0.1,
                "MEMORY": 96,
                "DISK": {"IMAGE": IMAGE},
                "NIC": {"NETWORK": NETWORK, "MODEL": "virtio"},
                "OS": {"KERNEL": f"/{KERNEL}/kernel", "INITRD": f"/{KERNEL}/initrd", "KERNEL_CMD": CMDLINE},
            }
        },
    }


def hyperconverged_resources(lab: Lab) -> dict[str, Any]:
    """Declare an image that names no datastore and a template with a context CD, like inventories/hyperconverged."""
    declared = resources(lab)
    del declared["one_images"][IMAGE]["DATASTORE"]
    declared["one_templates"][TEMPLATE]["CONTEXT"] = {"NETWORK": True}
    return declared


def bmc_variables(bmcs: BmcServer, user: str, password: str) -> dict[str, Any]:
    address, port = bmcs.server_address[:2]
    bmc = {"agent": "fence_redfish", "ip": str(address), "ipport": port, "username": user, "password": password}
    return {
        "vm_failover_mode": "act",
        "vm_failover_bmc": {
            **bmc,
            "ssl_insecure": 1,
            "systems_uri": "/redfish/v1/Systems/{{ inventory_hostname }}",
        },
    }


@dataclasses.dataclass(frozen=True)
class Guest:
    number: int
    name: str
    state: tuple[int, int]
    node: str
    address: str
    # Whether the VM has left all its earlier nodes, which OpenNebula's VM pool listing does not show.
    came: bool
    # The number of history records: one more for each migration, and for each start from POWEROFF.
    records: int = 0

    @classmethod
    def read(cls, item: ET.Element) -> Guest:
        stays = item.findall("HISTORY_RECORDS/HISTORY")
        return cls(
            int(item.findtext("ID", "")),
            item.findtext("NAME", ""),
            (int(item.findtext("STATE", "")), int(item.findtext("LCM_STATE", ""))),
            stays[-1].findtext("HOSTNAME", "") if stays else "",
            item.findtext("TEMPLATE/NIC/IP", ""),
            all(stay.findtext("ETIME") != "0" for stay in stays[:-1]),
            int(stays[-1].findtext("SEQ", "")) + 1 if stays else 0,
        )


@dataclasses.dataclass
class Site:
    lab: Lab
    api: str
    ca: str
    session: str
    endpoints: Mapping[str, str]
    machines: Mapping[str, Machine]
    bmcs: BmcServer | None = None
    # Seconds in which a VM has to reach the state RUNNING.
    timeout: float = 120

    @property
    def web(self) -> str:
        return f"https://{urlsplit(self.api).hostname}"

    def call(self, method: str, *arguments: object, timeout: float = CALL_S) -> Any:
        """Call the API at the VIP, require success, and return the payload."""
        answer = call(self.api, method, (self.session, *arguments), timeout, self.ca)
        assert answer.outcome == "acknowledged", f"{method}{arguments}: {answer.reason}"
        return answer.payload

    def read(self, kind: str, number: int) -> ET.Element:
        return ET.fromstring(self.call(f"one.{kind}.info", number))

    def wait(self, kind: str, number: int, condition: Callable[[ET.Element], bool]) -> ET.Element:
        """Wait until an object's document meets a condition, and return it."""
        found = ask.wait_for(lambda: self.read(kind, number), condition, OBJECT_S, 1)
        assert condition(found), ET.tostring(found, encoding="unicode")
        return found

    def wait_for_copy(self, image: int) -> ET.Element:
        """Wait until an image is ready or has failed."""
        return self.wait("image", image, lambda found: found.findtext("STATE") in (IMAGE_READY, IMAGE_ERROR))

    def wait_for_image(self, image: int) -> ET.Element:
        found = self.wait_for_copy(image)
        assert found.findtext("STATE") == IMAGE_READY, found.findtext("TEMPLATE/ERROR")
        return found

    def guests(self) -> dict[str, Guest]:
        """Return all VMs that are not terminated, by name."""
        pool = ET.fromstring(self.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL))
        return {guest.name: guest for guest in map(Guest.read, pool.iter("VM"))}

    def shell(self, host: str, script: str, timeout: float = 60) -> str:
        """Run a script as root over a new ssh connection, and return its output. The script has to succeed."""
        command = access.ssh(self.lab, self.lab.host(host), "sudo", "sh", "-e")
        done = subprocess.run(command, input=script, capture_output=True, text=True, timeout=timeout, check=False)
        assert done.returncode == 0, f"{host}: `{script}` exited with {done.returncode}: {done.stderr}"
        return done.stdout

    def read_log(self, guest: Guest) -> str:
        """Return the end of a VM's log on the leader, which has none if it has not handled the VM yet."""
        return self.shell(
            self.leader().name, f"find /var/log/one -maxdepth 1 -name {guest.number}.log -exec tail -n 40 {{}} +"
        )

    def create(self, name: str, extra_template: str = "", node: str = "") -> None:
        """Create a VM from the template. If a node is given, deploy it there regardless of capacity."""
        pool = ET.fromstring(self.call("one.templatepool.info", ALL_OWNERS, ALL, ALL))
        template = next(int(one.findtext("ID", "")) for one in pool if one.findtext("NAME") == TEMPLATE)
        number = self.call("one.template.instantiate", template, name, bool(node), extra_template, False)
        if node:
            self.call("one.vm.deploy", number, self.hosts()[node][0], False, -1, "")

    def instantiate(self, name: str, extra_template: str = "", node: str = "") -> Guest:
        """Create a VM from the template, and wait until its qemu runs."""
        self.create(name, extra_template, node)
        return self.running(name, node)

    def reaches(self, guest: Guest, state: tuple[int, int], node: str = "", timeout: float = 120) -> Guest:
        """Wait until a VM has a state, on a certain node if one is given."""

        def there(found: Guest) -> bool:
            return found.state == state and node in ("", found.node)

        found = ask.wait_for(lambda: self.guests()[guest.name], there, timeout)
        assert there(found), found
        return found

    def power_off(self, guest: Guest, action: str = "poweroff-hard") -> Guest:
        self.call("one.vm.action", action, guest.number)
        return self.reaches(guest, POWEROFF)

    def start(self, name: str, extra_template: str = "", node: str = "") -> Guest:
        """Create a VM from the template, and wait until it responds."""
        found = self.instantiate(name, extra_template, node)
        assert ask.wait_for(lambda: client.ask(found.address, "record"), bool, 60), f"{found} does not respond"
        return found

    def kept(self) -> Guest:
        """Return the VM named "kept", starting it unless an earlier test has."""
        return self.running("kept") if "kept" in self.guests() else self.start("kept")

    def running(self, name: str, node: str = "") -> Guest:
        """Wait until a VM runs, on a certain node if one is given."""
        number = self.guests()[name].number

        def there(guest: Guest) -> bool:
            return guest.state == RUNNING and guest.came and node in ("", guest.node)

        found = ask.wait_for(lambda: Guest.read(self.read("vm", number)), there, self.timeout)
        assert there(found), found
        return found

    def move(self, guest: Guest, node: str) -> Guest:
        """Live-migrate a VM to a node, unless it is already there."""
        if guest.node != node:
            self.call("one.vm.migrate", guest.number, self.hosts()[node][0], True, False, -1, 0)
        return self.running(guest.name, node)

    def hosts(self) -> dict[str, tuple[int, bool, str]]:
        """Return each node's ID, whether it is monitored, and its fencing marker."""
        pool = ET.fromstring(self.call("one.hostpool.info"))
        return {
            one.findtext("NAME", ""): (
                int(one.findtext("ID", "")),
                one.findtext("STATE") in MONITORED,
                one.findtext("TEMPLATE/NEBULA_HA_FENCED") or "",
            )
            for one in pool.iter("HOST")
        }

    def servers(self, but: str = "") -> dict[str, raft.Server | None]:
        """Return each server's own status by name, except for the server `but`."""
        asked = {name: endpoint for name, endpoint in self.endpoints.items() if name != but}
        return dict(zip(asked, ask.servers(list(asked.values()), self.session).values(), strict=True))

    def wrong(self, seconds: float) -> list[str]:
        """Wait for the zone to be healthy, and return the remaining problems."""
        return ask.wait_until_healthy(list(self.endpoints.values()), self.session, seconds)

    def leader(self) -> Host:
        name = raft.leader(self.servers())
        assert name, "the zone has no leader"
        return self.lab.host(name)

    def wait_for_other_leader(self, old: Host) -> None:
        assert ask.wait_for(lambda: raft.leader(self.servers(but=old.name)), bool, 120)

    def replace_leader(self) -> None:
        """Stop the leader's oned until another host leads."""
        old = self.leader()
        try:
            self.shell(old.name, "systemctl stop opennebula", 180)
            self.wait_for_other_leader(old)
        finally:
            self.shell(old.name, "systemctl start opennebula", self.timeout)
        self.wait_for_api()

    def active(self) -> str:
        """Return the name of the balancer that responds at the virtual IP."""
        return request("GET", self.web, 3, ca=self.ca).headers[BALANCED_BY]

    def holders(self) -> list[str]:
        return sorted(holders(self.lab, IPv4Address(urlsplit(self.api).hostname), 2.0).values())

    def waits(self) -> str:
        """Return the problems that the leader reports as needing an operator."""
        told = self.machines[self.leader().name].file(WAITS)
        return str(told.content_string) if told.exists else ""

    def wait_for_api(self, seconds: float = 180) -> None:
        """Wait until all front-ends follow a leader that responds at the virtual IP."""

        def outcome() -> str:
            return call(self.api, "one.system.version", (self.session,), CALL_S, self.ca).outcome

        assert self.wrong(seconds) == []
        assert ask.wait_for(outcome, "acknowledged".__eq__, seconds) == "acknowledged"

    def wait_until_healthy(self, seconds: float = 180) -> None:
        """Wait until every node is monitored and has no fencing marker."""
        self.wait_for_api(seconds)
        found = ask.wait_for(
            self.hosts, lambda hosts: all(serves and not mark for _number, serves, mark in hosts.values()), seconds
        )
        assert all(serves and not mark for _number, serves, mark in found.values()), found
