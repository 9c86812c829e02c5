"""A tenant's images and disks, with the attributes that FireEdge's forms send."""

from __future__ import annotations

import base64
import contextlib
import functools
import http.server
import secrets
from collections.abc import Iterator, Mapping
from pathlib import Path

from lab.hosts import access
from tests.support.client.local_server import served
from tests.support.everyday.tenant import POLL_S, Tenant, Vm, to_xml
from tests.support.guests.cloud import Site
from tests.support.zone.api import wait_for

ISO_TEXT = "read from the ISO"


def make_iso(site: Site, files: Mapping[str, bytes] | None = None, options: str = "") -> bytes:
    """Build an ISO, by default with the file `text`, on a front-end, which has the program for its context CDs."""
    host, directory = site.leader().name, f"var/tmp/iso-{secrets.token_hex(4)}"
    for name, content in (files or {"text": ISO_TEXT.encode()}).items():
        access.put(site.lab, site.lab.host(host), f"{directory}/{name}", content)
    script = f"cd /{directory}; xorriso -as mkisofs -quiet -r {options} . | base64; rm -r /{directory}"
    iso = base64.b64decode(site.shell(host, script))
    assert iso, "xorriso wrote nothing"
    return iso


def serving(directory: Path, address: str) -> contextlib.AbstractContextManager[str]:
    return served(functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(directory)), address)


def create_image(tenant: Tenant, name: str, datastore: str = "default", **attributes: object) -> int:
    template, target = to_xml({"NAME": name, **attributes}), tenant.find("datastore", datastore)
    number = int(tenant.send("POST", "image/allocate", template=template, datastore=target))
    tenant.wait_for_image(number)
    return number


def describe_image(tenant: Tenant, number: int) -> dict[str, object]:
    """Wait until an image is ready, and return the disk that the form "Attach image" makes of it."""
    image = tenant.wait_for_image(number)
    return {
        "IMAGE": image.findtext("NAME"),
        **{key: image.findtext(key) for key in ("DATASTORE", "DATASTORE_ID", "TYPE")},
        **{f"IMAGE_{key}": image.findtext(key) for key in ("ID", "UID", "UNAME", "STATE")},
    }


def list_devices(vm: Vm) -> set[str]:
    return set(vm.run("ls /dev | grep -E '^([sv]d[a-z]|sr[0-9])$'").split())


def wait_for_new_device(vm: Vm, earlier: set[str]) -> str:
    added = wait_for(lambda: list_devices(vm) - earlier, bool, vm.owner.api.timeout, POLL_S)
    assert len(added) == 1, f"the guest has these new disks: {added}"
    return added.pop()


def find_last_disk(vm: Vm) -> int:
    return max(int(disk.findtext("DISK_ID", "")) for disk in vm.read().iterfind("TEMPLATE/DISK"))


@contextlib.contextmanager
def attached(vm: Vm, disk: Mapping[str, object]) -> Iterator[str]:
    """Attach a disk to a running VM during the block, and yield its name in the guest."""
    earlier = list_devices(vm)
    vm.change("PUT", "attach", template=to_xml({"DISK": disk}))
    device, number = wait_for_new_device(vm, earlier), find_last_disk(vm)
    try:
        yield device
    finally:
        vm.change("PUT", "detach", disk=number)
    vm.expect(f"test -e /sys/block/{device} || echo gone", "gone")


def on_cd(device: str, command: str) -> str:
    """Return a script that runs a command in the root directory of a CD."""
    return f"mkdir -p /cd; mount -t iso9660 -o ro /dev/{device} /cd && (cd /cd; {command}); umount /cd"


def read_image(vm: Vm, image: int) -> str:
    with attached(vm, describe_image(vm.owner, image)) as device:
        return vm.read_mark(device)
