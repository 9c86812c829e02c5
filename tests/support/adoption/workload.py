"""A user's VM and objects in a cloud that is to be adopted, and what the user observes meanwhile."""

from __future__ import annotations

import contextlib
import dataclasses
import itertools
import sys
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Sequence
from pathlib import Path

from lab.hosts.plan import BRIDGE, Host
from tests.support.backup.steps import ask
from tests.support.client.rpc import call
from tests.support.faults.watch import first_process, poll
from tests.support.guests import qemu
from tests.support.guests.client import Client, pause
from tests.support.guests.cloud import ALL, ALL_OWNERS, CMDLINE, DISK, KERNEL, Guest, Site, provide
from tests.support.zone.api import states, wait_for

VM, OWNER, PASSWORD = "writer", "alice", "her-own-password"
LOGIN = f"{OWNER}:{PASSWORD}"
ADMINS, USERS, DOCUMENT_TYPE, IMAGE_DATASTORE = 0, 1, 4200, 1
EVERYTHING = (ALL_OWNERS, ALL, ALL)
POOLS = {
    **dict.fromkeys(("user", "group", "datastore"), ()),
    **dict.fromkeys(("image", "vn", "template"), EVERYTHING),
    "vm": (*EVERYTHING, ALL),
}
KEPT_FIELDS = ("ID", "NAME", "UID", "GID", "SOURCE", "BRIDGE", "TM_MAD")
# An emulated VM is slow beside a playbook. A longer pause means that it was unreachable.
PAUSE_S = 60.0


def start_vm(site: Site, node: str, real: bool) -> Guest:
    """Create a network, an image, a template and a user, and start her VM on a node."""
    provide(site.lab)
    addresses = f"AR=[TYPE=IP4,IP={site.lab.subnet[130]},SIZE=20]"
    site.call("one.vn.allocate", f"NAME=office\nVN_MAD=bridge\nBRIDGE={BRIDGE}\n{addresses}", -1)
    disk = f'NAME=records\nPATH="/{DISK}"\nTYPE=DATABLOCK\nFORMAT=raw\nDEV_PREFIX=vd'
    image = site.call("one.image.allocate", disk, IMAGE_DATASTORE, True)
    site.wait_for_image(image)
    template = site.call(
        "one.template.allocate",
        f"NAME=recorder\nCPU=0.1\nMEMORY=96\nDISK=[IMAGE_ID={image}]\nNIC=[NETWORK=office,MODEL=virtio]\n"
        f'OS=[KERNEL="/{KERNEL}/kernel",INITRD="/{KERNEL}/initrd",KERNEL_CMD="{CMDLINE}"]',
    )
    # The test double has no one.vm.chown, and lets only the group of administrators create VMs.
    owner = site.call("one.user.allocate", OWNER, PASSWORD, "", [USERS if real else ADMINS])
    creator = site if real else dataclasses.replace(site, session=LOGIN)
    number = creator.call("one.template.instantiate", template, VM, True, "", False)
    if real:
        site.call("one.vm.chown", number, owner, USERS)
    site.call("one.vm.deploy", number, site.hosts()[node][0], False, -1, "")
    guest = site.running(VM)
    ask(guest, "record")
    return guest


def list_objects(site: Site) -> list[str]:
    """Describe each object by the fields that an adoption has to keep."""
    return [
        " ".join([kind, *(f"{field}={one.findtext(field, '')}" for field in KEPT_FIELDS)])
        for kind, arguments in POOLS.items()
        for one in ET.fromstring(site.call(f"one.{kind}pool.info", *arguments))
        if one.find("ID") is not None
    ]


def list_host_ids(site: Site) -> list[int]:
    return sorted(int(one.findtext("ID", "")) for one in ET.fromstring(site.call("one.hostpool.info")).iter("HOST"))


def oned_listens(host: Host) -> bool:
    """Check for oned's socket in the host's kernel tables, which neither load nor a firewall can distort."""
    addresses = (int.from_bytes(packed, sys.byteorder) for packed in (bytes(4), host.address.packed))
    table = Path(f"/proc/{first_process(host)}/net/tcp").read_text()
    return any(f"{address:08X}:{2633:04X} 00000000:0000 0A" in table for address in addresses)


def write_document(endpoints: Sequence[str]) -> str:
    """Create a document as the user, at the first server that responds. Return its name if that was acknowledged."""
    for endpoint in endpoints:
        name = f"written-{time.time_ns()}"
        if (
            call(endpoint, "one.document.allocate", (LOGIN, f"NAME={name}", DOCUMENT_TYPE), 20).outcome
            == "acknowledged"
        ):
            return name
    return ""


def list_documents(endpoint: str) -> set[str]:
    answer = call(endpoint, "one.documentpool.info", (LOGIN, -3, ALL, ALL, DOCUMENT_TYPE), 20)
    return set(states(str(answer.payload))) if answer.outcome == "acknowledged" else set()


@dataclasses.dataclass
class Observed:
    """What happened during a block. The fields are set when the block ends."""

    # The acknowledged documents, and the longest time between two of them in seconds.
    documents: list[str] = dataclasses.field(default_factory=list)
    api_pause: float = 0.0
    # The hosts on which oned listened, once for each change.
    serving: list[tuple[str, ...]] = dataclasses.field(default_factory=list)


@contextlib.contextmanager
def observe_api(hosts: Sequence[Host], endpoints: Sequence[str]) -> Iterator[Observed]:
    """Write at these endpoints, and record where oned runs."""
    observed = Observed()
    with (
        poll(lambda: tuple(host.name for host in hosts if oned_listens(host)), 0.5) as listening,
        poll(lambda: write_document(endpoints), 3) as writes,
    ):
        yield observed
    acknowledged = [one for one in writes if one.value]
    moments = [writes[0].at, *(one.at for one in acknowledged), time.time()]
    observed.documents = [one.value for one in acknowledged]
    observed.api_pause = max(later - earlier for earlier, later in itertools.pairwise(moments))
    observed.serving = [names for names, _same in itertools.groupby(one.value for one in listening)]


@contextlib.contextmanager
def vm_keeps_writing(site: Site, guest: Guest) -> Iterator[None]:
    """Have the VM write records during the block. It has to keep its process, stay reachable, and lose none."""
    (process,) = qemu.processes(site, guest)
    with Client(guest.address, 30, 2) as client:
        assert wait_for(lambda: client.answers, bool, PAUSE_S), "the VM does not respond"
        yield
        ended = time.monotonic()
        assert wait_for(lambda: client.answers[-1].at > ended, bool, PAUSE_S), "the VM no longer responds"
        assert client.end() == []
    assert qemu.processes(site, guest) == [process]
    assert pause(client.answers) < PAUSE_S
