"""The cloud as whoever strikes it sees it: its virtual machines, its nodes, and what it waits for."""

from __future__ import annotations

import dataclasses
import subprocess
import xml.etree.ElementTree as ET
from collections.abc import Mapping
from typing import Any

from testinfra.host import Host as Machine

from lab.guest import image
from lab.hosts import access
from lab.hosts.plan import BRIDGE, NODE, Host, Lab
from tests.client.rpc import call
from tests.guests import client
from tests.guests.board import Boards
from tests.zone import ask, raft

NETWORK, IMAGE, TEMPLATE = "guests", "records", "recorder"
# Where a guest's kernel is on every node, and its empty disk on every front-end.
KERNEL, DISK = "srv/guest", "var/tmp/guest.img"
EVERYBODYS, ALL = -2, -1
RUNNING, POWEROFF = (3, 3), (8, 0)
# The first while it is looked at again.
MONITORED = ("1", "2")
CALL_S = 20.0
WAITS = "/run/nebula-vm-failover/waits"


def provide(lab: Lab) -> None:
    """Put the guest's files where the templates look for them."""
    built = image.built()
    for host in lab.of(NODE):
        for name in ("kernel", "initrd"):
            access.put(lab, host, f"{KERNEL}/{name}", (built / name).read_bytes())
    for host in lab.of("frontends"):
        access.put(lab, host, DISK, (built / "disk").read_bytes())


def resources(lab: Lab, datastore: str = "default") -> dict[str, Any]:
    """What an inventory has for them: a network, an image, a template."""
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
                "OS": {"KERNEL": f"/{KERNEL}/kernel", "INITRD": f"/{KERNEL}/initrd", "KERNEL_CMD": "quiet"},
            }
        },
    }


def boards_of(boards: Boards, user: str, password: str) -> dict[str, Any]:
    """What it has for nodes with a board each."""
    address, port = boards.server_address[:2]
    board = {"agent": "fence_redfish", "ip": str(address), "ipport": port, "username": user, "password": password}
    return {
        "vm_failover_mode": "act",
        "vm_failover_board": {
            **board,
            "ssl_insecure": 1,
            "systems_uri": "/redfish/v1/Systems/{{ inventory_hostname }}",
        },
    }


@dataclasses.dataclass(frozen=True)
class Guest:
    """A virtual machine as the zone has it."""

    number: int
    name: str
    state: tuple[int, int]
    node: str
    address: str
    # Whether it has left each node before this one. The document of a pool does not say so.
    came: bool
    # The number of history records: one more for each migration, and for each start from POWEROFF.
    records: int = 0

    @classmethod
    def read(cls, item: ET.Element) -> Guest:
        """Read its document."""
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
    """What a trial acts on."""

    lab: Lab
    api: str
    ca: str
    session: str
    endpoints: Mapping[str, str]
    machines: Mapping[str, Machine]
    boards: Boards | None = None
    # Seconds in which a VM has to reach the state RUNNING.
    timeout: float = 120

    def call(self, method: str, *arguments: object) -> Any:
        """Give the payload of a call at the floating address, which has to succeed."""
        answer = call(self.api, method, (self.session, *arguments), CALL_S, self.ca)
        assert answer.outcome == "acknowledged", f"{method}{arguments}: {answer.reason}"
        return answer.payload

    def guests(self) -> dict[str, Guest]:
        """Give all that did not end, by name."""
        pool = ET.fromstring(self.call("one.vmpool.infoextended", EVERYBODYS, ALL, ALL, ALL))
        return {guest.name: guest for guest in map(Guest.read, pool.iter("VM"))}

    def shell(self, host: str, script: str, timeout: float = 60) -> str:
        """Run a script as root over a new ssh connection, and return its output. The script has to succeed."""
        command = access.ssh(self.lab, self.lab.host(host), "sudo", "sh", "-e")
        done = subprocess.run(command, input=script, capture_output=True, text=True, timeout=timeout, check=False)
        assert done.returncode == 0, f"{host}: `{script}` ended with {done.returncode}: {done.stderr}"
        return done.stdout

    def create(self, name: str, wishes: str = "", node: str = "") -> None:
        """Create a VM from the template. If a node is given, deploy it there regardless of capacity."""
        pool = ET.fromstring(self.call("one.templatepool.info", EVERYBODYS, ALL, ALL))
        template = next(int(one.findtext("ID", "")) for one in pool if one.findtext("NAME") == TEMPLATE)
        number = self.call("one.template.instantiate", template, name, bool(node), wishes, False)
        if node:
            self.call("one.vm.deploy", number, self.hosts()[node][0], False, -1, "")

    def instantiate(self, name: str, wishes: str = "", node: str = "") -> Guest:
        """Create a VM from the template, and wait until its qemu runs."""
        self.create(name, wishes, node)
        return self.running(name, node)

    def reaches(self, guest: Guest, state: tuple[int, int], node: str = "", timeout: float = 120) -> Guest:
        """Wait until a VM has a state, on a certain node if one is given."""

        def there(found: Guest) -> bool:
            return found.state == state and node in ("", found.node)

        found = ask.wait_for(lambda: self.guests()[guest.name], there, timeout)
        assert there(found), found
        return found

    def power_off(self, guest: Guest, action: str = "poweroff-hard") -> Guest:
        """Power a VM off as a user."""
        self.call("one.vm.action", action, guest.number)
        return self.reaches(guest, POWEROFF)

    def start(self, name: str, wishes: str = "", node: str = "") -> Guest:
        """Create a VM from the template, and wait until it responds."""
        found = self.instantiate(name, wishes, node)
        assert ask.wait_for(lambda: client.ask(found.address, "record"), bool, 60), f"{found} does not answer"
        return found

    def kept(self) -> Guest:
        """Give the one that shall survive, which an earlier test may have started."""
        return self.running("kept") if "kept" in self.guests() else self.start("kept")

    def running(self, name: str, node: str = "") -> Guest:
        """Wait until it runs, on a certain node if one is given."""
        number = self.guests()[name].number

        def there(guest: Guest) -> bool:
            return guest.state == RUNNING and guest.came and node in ("", guest.node)

        found = ask.wait_for(
            lambda: Guest.read(ET.fromstring(self.call("one.vm.info", number, False))), there, self.timeout
        )
        assert there(found), found
        return found

    def move(self, guest: Guest, node: str) -> Guest:
        """Move it live, unless it is there."""
        if guest.node != node:
            self.call("one.vm.migrate", guest.number, self.hosts()[node][0], True, False, -1, 0)
        return self.running(guest.name, node)

    def hosts(self) -> dict[str, tuple[int, bool, str]]:
        """Give number, whether it is monitored, and the failover's mark of each node."""
        pool = ET.fromstring(self.call("one.hostpool.info"))
        return {
            one.findtext("NAME", ""): (
                int(one.findtext("ID", "")),
                one.findtext("STATE") in MONITORED,
                one.findtext("TEMPLATE/NEBULA_HA_FENCED") or "",
            )
            for one in pool.iter("HOST")
        }

    def leader(self) -> Host:
        """Give the front-end that leads."""
        leads = raft.leader(ask.servers(list(self.endpoints.values()), self.session))
        return next(self.lab.host(name) for name, endpoint in self.endpoints.items() if endpoint == leads)

    def waits(self) -> str:
        """Give what the leading front-end says that a person has to do."""
        told = self.machines[self.leader().name].file(WAITS)
        return str(told.content_string) if told.exists else ""

    def wait_for_api(self, seconds: float = 180) -> None:
        """Wait until all front-ends follow a leader that responds at the virtual IP."""

        def outcome() -> str:
            return call(self.api, "one.system.version", (self.session,), CALL_S, self.ca).outcome

        assert ask.wait_until_whole(list(self.endpoints.values()), self.session, seconds) == []
        assert ask.wait_for(outcome, "acknowledged".__eq__, seconds) == "acknowledged"

    def whole(self, seconds: float = 180) -> None:
        """Wait until every node serves and nothing is left to do for it."""
        self.wait_for_api(seconds)
        found = ask.wait_for(
            self.hosts, lambda hosts: all(serves and not mark for _number, serves, mark in hosts.values()), seconds
        )
        assert all(serves and not mark for _number, serves, mark in found.values()), found
