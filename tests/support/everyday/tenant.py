"""A user who acts through FireEdge, and that user's VMs.

Changes are the requests of FireEdge 7.4's client. State is polled over XML-RPC.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import json
import secrets
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Mapping
from typing import Any
from xml.sax.saxutils import escape

from tests.support.backup.steps import delete_backup
from tests.support.client.fireedge import FireEdgeUser
from tests.support.client.rpc import request
from tests.support.guests.client import run_script
from tests.support.guests.cloud import ALL, POWEROFF, RUNNING, TEMPLATE, Guest, Site
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for, wait_for_user

PENDING, HOLD, STOPPED, SUSPENDED, DONE, UNDEPLOYED = (1, 0), (2, 0), (4, 0), (5, 0), (6, 0), (9, 0)
RECOVER_DELETE = 3
SERVICE, SERVICE_TEMPLATE = 100, 101  # OneFlow's document types
POLL_S = 1.0


class RefusedError(Exception):
    """FireEdge responded with an error."""


def to_xml(attributes: Mapping[str, Any]) -> str:
    """Encode a template as the client's `jsonToXml` does. A list repeats its attribute."""

    def encode(name: str, value: object) -> str:
        if isinstance(value, list):
            return "".join(encode(name, item) for item in value)
        content = "".join(encode(*item) for item in value.items()) if isinstance(value, Mapping) else escape(str(value))
        return f"<{name}>{content}</{name}>"

    return encode("ROOT", attributes)


class Tenant:
    """A logged-in user. `api` is the cloud with this user's credentials."""

    def __init__(self, api: Site, number: int) -> None:
        self.api, self.id = api, number
        self.read, self.wait, self.wait_for_image = api.read, api.wait, api.wait_for_image
        self.name, _, self.password = api.session.partition(":")
        self.url = api.web
        self.web = FireEdgeUser(self.url, api.ca, timeout=api.timeout)
        assert self.web.login(api.session) == 200

    def send(self, method: str, path: str, /, **body: object) -> Any:
        """Send a request to a route below /fireedge/api/, and return its data."""
        response = self.web.send(method, path, body)
        if response.status >= 300:
            raise RefusedError(f"{method} {path}: HTTP {response.status}: {response.body.decode()}")
        return json.loads(response.body or "{}").get("data")

    def find(self, kind: str, name: str) -> int:
        """Return the ID of an object that the user can see."""
        return list_ids(self.api, kind)[name]

    def create(self, name: str, template: str = TEMPLATE, *, hold: bool = False, **attributes: object) -> Vm:
        """Instantiate a template. The attributes replace the template's."""
        path = f"template/instantiate/{self.find('template', template)}"
        number = self.send("PUT", path, name=f"{self.name}-{name}", hold=hold, template=to_xml(attributes))
        return Vm(self, int(number))

    def start_with_context(self, name: str, context: Mapping[str, str]) -> Vm:
        """Start a VM whose guest can read its context from /dev/sr0. It has no driver for a q35 machine's CD."""
        system = self.read("template", self.find("template", TEMPLATE)).iterfind("TEMPLATE/OS/*")
        return self.start(name, OS={**{key.tag: key.text for key in system}, "MACHINE": "pc"}, CONTEXT=context)

    def start(self, name: str, template: str = TEMPLATE, **attributes: object) -> Vm:
        """Instantiate a template, and wait until the guest responds."""
        vm = self.create(name, template, hold=False, **attributes)
        vm.wait_for_state(RUNNING)
        vm.boot_id()
        return vm

    def start_service(self, name: str, template: Mapping[str, object], **merged: object) -> int:
        """Create a service template with these roles and settings, and return the ID of its instance."""
        created = self.send("POST", "service_template", template={"name": name, "deployment": "straight", **template})
        action = {"perform": "instantiate", "params": {"merge_template": {"name": name, **merged}}}
        path = f"service_template/action/{created['DOCUMENT']['ID']}"
        return int(self.send("POST", path, action=action)["DOCUMENT"]["ID"])


@dataclasses.dataclass(frozen=True)
class Vm:
    """A VM with the guest lab/guest/shell."""

    owner: Tenant
    id: int

    def read(self) -> ET.Element:
        return self.owner.read("vm", self.id)

    @property
    def guest(self) -> Guest:
        return Guest.read(self.read())

    def wait_for_state(self, state: tuple[int, int]) -> ET.Element:
        return self.owner.wait("vm", self.id, lambda vm: Guest.read(vm).state == state)

    def send(self, method: str, command: str, /, **body: object) -> Any:
        return self.owner.send(method, f"vm/{command}/{self.id}", **body)

    def change(self, method: str, command: str, /, until: tuple[int, int] = RUNNING, **body: object) -> Any:
        """Send a request, wait for a state, and require that no driver has reported an error meanwhile."""
        earlier = self.read().findtext("USER_TEMPLATE/ERROR")

        def new_error(vm: ET.Element) -> str | None:
            error = vm.findtext("USER_TEMPLATE/ERROR")
            # The spoofing filter reports an earlier test's packets here, some time after it has dropped them.
            return None if error == earlier or "The network drops" in (error or "") else error

        result = self.send(method, command, **body)
        error = new_error(
            self.owner.wait("vm", self.id, lambda vm: Guest.read(vm).state == until or bool(new_error(vm)))
        )
        assert not error, f"{command} {body}: {error}"
        return result

    def act(self, action: str, until: tuple[int, int] = RUNNING) -> None:
        self.change("PUT", "action", until, action=action)

    def boot_id(self) -> str:
        """Wait until the guest responds, and return the ID of its current boot."""
        ask = functools.partial(run_script, self.guest.address, "cat /run/boot", 10)
        found = wait_for(ask, bool, self.owner.api.timeout, POLL_S)
        assert found, f"{self.guest} does not respond"
        return found

    def run(self, script: str) -> str:
        """Run a BusyBox script in the guest once it responds, and return its output and error messages."""
        self.boot_id()
        return request("POST", f"http://{self.guest.address}/cgi-bin/shell", 120, script.encode()).body.decode().strip()

    def expect(self, script: str, output: str) -> None:
        found = wait_for(lambda: self.run(script), output.__eq__, 90, POLL_S)
        assert found == output, f"`{script}` printed {found!r}, not {output!r}"

    def write_mark(self, device: str = "vda") -> str:
        """Write a random text to a disk, behind the guest's records, and return it."""
        mark = secrets.token_hex(8)
        self.run(f"test -b /dev/{device} && echo {mark} | dd of=/dev/{device} bs=4k seek=255 conv=sync,notrunc,fsync")
        assert self.read_mark(device) == mark
        return mark

    def read_mark(self, device: str = "vda") -> str:
        """Read that text, bypassing the guest's cache."""
        return self.run(f"dd if=/dev/{device} bs=4k skip=255 count=1 iflag=direct status=none | tr -d '\\0'")


def delete_user(site: Site, user: int) -> None:
    def list_owned(kind: str) -> list[ET.Element]:
        return list(ET.fromstring(site.call(f"one.{kind}pool.info", user, ALL, ALL, *[ALL] * (kind == "vm"))))

    def wait_until_none(kind: str) -> None:
        left = wait_for(lambda: list_owned(kind), lambda found: not found, site.timeout, POLL_S)
        assert not left, f"user {user} still owns the {kind} {left[0].findtext('ID')}"

    for guest in map(Guest.read, list_owned("vm")):
        if guest.state in (RUNNING, POWEROFF):
            site.call("one.vm.action", "terminate-hard", guest.number)
        else:
            site.call("one.vm.recover", guest.number, RECOVER_DELETE)
    wait_until_none("vm")
    for kind in ("template", "image", "vmgroup", "vn", "secgroup"):
        for item in reversed(list_owned(kind)):
            if item.findtext("TEMPLATE/NEBULA_HA_RETAINED"):
                delete_backup(site, int(item.findtext("ID", "")))
            else:
                site.call(f"one.{kind}.delete", int(item.findtext("ID", "")))
        wait_until_none(kind)
    for document_type in (SERVICE, SERVICE_TEMPLATE):
        for item in ET.fromstring(site.call("one.documentpool.info", user, ALL, ALL, document_type)):
            site.call("one.document.delete", int(item.findtext("ID", "")))
    site.call("one.user.delete", user)


def create_tenant(site: Site, prefix: str, group: str) -> Tenant:
    """Create a member of a group, after deleting the one that a killed run has left."""
    for name, number in list_ids(site, "user").items():
        if name.rpartition("-")[0] == prefix:
            delete_user(site, number)
    # FireEdge remembers logins by the user's name.
    name, password = f"{prefix}-{secrets.token_hex(2)}", secrets.token_hex(16)
    number = site.call("one.user.allocate", name, password, "", [list_ids(site, "group")[group]])
    wait_for_user(site.endpoints.values(), f"{name}:{password}", 60)
    return Tenant(dataclasses.replace(site, session=f"{name}:{password}"), number)


@contextlib.contextmanager
def temporary_tenant(site: Site, prefix: str, group: str) -> Iterator[Tenant]:
    tenant = create_tenant(site, prefix, group)
    try:
        yield tenant
    finally:
        delete_user(site, tenant.id)
