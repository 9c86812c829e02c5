"""The calls that create, read and command VMs."""

from __future__ import annotations

import ipaddress
import time
from dataclasses import replace
from xml.etree import ElementTree

from . import cloud, lifecycle
from .api import ACTION, INTERNAL, Refused, Request, find, page, pick, sql_insert, sql_last_id, updated
from .capacity import find_shortage, fits, residents
from .cloud import MONITORED, Datastore, Host, hosts
from .disks import access, inherited
from .guests import ACTIVE, HOLD, PROLOG, SHUTDOWN_POWEROFF, SYSTEM_DS, TABLE, Guest, guests, save
from .release import RELEASE
from .resources import IMAGES, LOCKED, NETWORKS, READY, TEMPLATES, Kind, Resource
from .template import Template, merge, without
from .wire import Scalar

FIRST_VNC_PORT = 5900
# Operations of one.vm.recover.
FAILURE, SUCCESS, RETRY = 0, 1, 2
# The attributes that oned moves from a VM's USER_TEMPLATE to its TEMPLATE.
_OWN = ("CPU", "CPU_MODEL", "VCPU", "MEMORY", "OS", "NIC", "DISK", "GRAPHICS", "CONTEXT", "VMGROUP")


def _guest(request: Request, position: int = 0) -> Guest:
    return Guest.read(find(request, TABLE, "virtual machine", request.number(position)))


def _begin(request: Request, guest: Guest) -> int:
    """Store the VM's new state, and start the driver action that the state waits for."""
    request.node.write(save(guest))
    request.node.drive(guest.oid)
    return guest.oid


def _wrong_state(what: str, guest: Guest) -> Refused:
    return Refused(ACTION, f"{what} is not available for state {guest.state}", guest.oid)


def vm_info(request: Request) -> Scalar:
    return _guest(request).render()


def vmpool_info(request: Request) -> Scalar:
    """Handle one.vmpool.info. As in the real oned, it returns only the last history record of each VM."""
    first, last, state = (request.number(position) for position in (1, 2, 3))
    found = page(request, [guest for guest in guests(request.store) if state < 0 or guest.state[0] == state])
    if last >= 0:
        found = [guest for guest in found if first <= guest.oid <= last]
    return f"<VM_POOL>{''.join(replace(guest, history=guest.history[-1:]).render() for guest in found)}</VM_POOL>"


def _named(request: Request, kind: Kind, name: str) -> Resource:
    for found in kind.all(request.store):
        if found.name == name and found.state == READY:
            return found
    raise Refused(INTERNAL, f"There is no {kind.tag} {name} that is ready")


def _lease(request: Request, wanted: dict[str, str], taken: set[str]) -> dict[str, str]:
    """Return the NIC with its bridge and address: the requested address, or the first free one."""
    network = dict(_named(request, NETWORKS, wanted["NETWORK"]).template)
    leases = network["AR"]
    first = ipaddress.IPv4Address(leases["IP"]) if isinstance(leases, dict) else ipaddress.IPv4Address(0)
    free = (str(first + number) for number in range(256) if str(first + number) not in taken)
    address = ipaddress.IPv4Address(wanted.get("IP") or next(free))
    mac = ":".join(f"{byte:02x}" for byte in (2, 0, *address.packed))
    driver: dict[str, str] = {
        name: str(value) for name, value in network.items() if name in ("VN_MAD", "BRIDGE", "PHYDEV", "VLAN_ID")
    }
    return {**wanted, **driver, "IP": str(address), "MAC": mac}


def _image(request: Request, oid: int) -> Resource:
    return Resource.read(find(request, IMAGES.table, "image", oid))


def image_delete(request: Request) -> Scalar:
    """Delete an image that no VM uses. Its data stays in the datastore."""
    image = _image(request, request.number(0))
    if image.state == LOCKED and request.args[1:] != (True,):
        raise Refused(INTERNAL, "The image is locked, and the deletion is not forced")
    users = [one for one in guests(request.store) if any(disk["SOURCE"] == image.source for disk in one.all_of("DISK"))]
    if users:
        raise Refused(ACTION, f"Cannot delete image. There are {len(users)} VMs using it.")
    request.node.write(f"DELETE FROM {IMAGES.table} WHERE oid = {image.oid}")
    return image.oid


def _disk(request: Request, disk: dict[str, str]) -> dict[str, str]:
    """Return the attributes that a disk gets from its image, which it names by ID or by name."""
    image = _image(request, int(disk["IMAGE_ID"])) if "IMAGE_ID" in disk else _named(request, IMAGES, disk["IMAGE"])
    store = Datastore.read(find(request, "datastore_pool", "datastore", image.datastore))
    return {"SOURCE": image.source, "DRIVER": image.format, **access(image.image_type), **inherited(store)}


def _membership(request: Request, wanted: dict[str, str]) -> dict[str, str]:
    """Add the ID of the VM group, which a template may give by name."""
    for group in map(ElementTree.fromstring, request.store.bodies("vmgroup_pool")):
        key = "NAME" if "VMGROUP_NAME" in wanted else "ID"
        roles = [role.text for role in group.findall("ROLES/ROLE/NAME")]
        if group.findtext(key) == wanted.get(f"VMGROUP_{key}") and wanted.get("ROLE") in roles:
            return {**wanted, "VMGROUP_ID": group.findtext("ID", "")}
    raise Refused(INTERNAL, "There is no such VM group or role")


def template_instantiate(request: Request) -> Scalar:
    known = Resource.read(find(request, TEMPLATES.table, "template", request.number(0)))
    _own, more = pick(request.template(3), "NAME")
    return _make(request, request.text(1), known.name, merge(known.template, more), bool(request.args[2]))


def vm_allocate(request: Request) -> Scalar:
    name, wanted = pick(request.template(0), "NAME")
    return _make(request, name, "one", wanted, request.args[1:] == (True,))


def _make(request: Request, name: str, prefix: str, wanted: Template, hold: bool) -> int:
    """Create a VM. Unless it is held, deploy it on the host with the fewest VMs that has the capacity."""
    others = guests(request.store)
    taken = {nic["IP"] for one in others for nic in one.all_of("NIC")}
    oid = request.store.next_id(TABLE, 0)
    disks = [value for key, value in wanted if key == "DISK" and isinstance(value, dict)]
    own: Template = [
        ("AUTOMATIC_REQUIREMENTS", RELEASE.automatic_requirements),
        *(("DISK", {**disk, "DISK_ID": str(at), **_disk(request, disk)}) for at, disk in enumerate(disks)),
    ]
    for key, value in without(wanted, "DISK"):
        if key == "NIC" and isinstance(value, dict):
            own.append((key, _lease(request, value, taken)))
        elif key == "GRAPHICS" and isinstance(value, dict):
            own.append((key, {**value, "PORT": str(FIRST_VNC_PORT + oid)}))
        elif key == "CONTEXT" and isinstance(value, dict):
            own.append((key, {**value, "DISK_ID": str(len(disks))}))
            if value.get("TOKEN", "").upper() == "YES":
                own.append(("CREATED_BY", str(request.caller.uid)))
        elif key == "VMGROUP" and isinstance(value, dict):
            own.append((key, _membership(request, value)))
        elif key in _OWN:
            own.append((key, value))
    guest = Guest(oid, request.caller, name or f"{prefix}-{oid}", HOLD, own, without(wanted, *_OWN), ())
    if not hold:
        able = [host for host in hosts(request.store) if host.state == MONITORED and fits(guest, host, others)]
        if not able:
            raise Refused(ACTION, "No monitored host has the capacity")
        guest = _deployed(request, guest, min(able, key=lambda host: (len(residents(host, others)), host.oid)))
    request.node.write(sql_last_id(TABLE, oid))
    request.node.write(sql_insert(TABLE, oid, guest.name, guest.render(), state=guest.state[0]))
    request.node.drive(oid)
    return oid


def _deployed(request: Request, guest: Guest, host: Host) -> Guest:
    system = Datastore.read(find(request, "datastore_pool", "datastore", SYSTEM_DS))
    return replace(guest, state=PROLOG).on(host.oid, host.name, system.tm_mad, int(time.time()))


def _target(request: Request, guest: Guest, enforce: bool) -> Host:
    host = Host.read(find(request, "host_pool", "host", request.number(1)))
    if host.oid in guest.hosts:
        raise Refused(ACTION, f"VM {guest.oid} is already on host {host.oid}", guest.oid)
    if enforce and (shortage := find_shortage(guest, host, guests(request.store))):
        raise Refused(ACTION, f"VM [{guest.oid}] does not fit in host [{host.oid}]. Not enough {shortage}", guest.oid)
    return host


def vm_deploy(request: Request) -> Scalar:
    guest = _guest(request)
    if guest.state != HOLD:
        raise _wrong_state("Deploy", guest)
    return _begin(request, _deployed(request, guest, _target(request, guest, request.args[2:] == (True,))))


def vm_migrate(request: Request) -> Scalar:
    guest = _guest(request)
    host = _target(request, guest, bool(request.args[3]))
    moved = lifecycle.apply_migration(
        guest, host.oid, host.name, bool(request.args[2]), request.caller.uid, int(time.time())
    )
    if moved is None:
        raise _wrong_state("Migrate", guest)
    return _begin(request, moved)


def vm_action(request: Request) -> Scalar:
    guest, action = _guest(request, 1), request.text(0)
    new = lifecycle.apply_action(guest, action, request.caller.uid, int(time.time()))
    if new is None:
        raise _wrong_state(action, guest)
    return _begin(request, new)


def vm_recover(request: Request) -> Scalar:
    """Declare the pending driver action a failure or a success, or repeat it. A repeated poweroff is always hard."""
    guest, operation = _guest(request), request.number(1)
    if guest.state[0] != ACTIVE or operation not in (FAILURE, SUCCESS, RETRY):
        raise _wrong_state("Recover", guest)
    if operation == FAILURE and guest.state in lifecycle.BUSY:
        return _begin(request, lifecycle.failed(guest, int(time.time())))
    if operation == FAILURE:
        return guest.oid
    if operation == SUCCESS:
        return _begin(request, lifecycle.succeeded(guest, int(time.time())))
    if guest.state in lifecycle.RETRIES:
        return _begin(request, replace(guest, state=lifecycle.RETRIES[guest.state]))
    request.node.drive(guest.oid, hard=guest.state == SHUTDOWN_POWEROFF)
    return guest.oid


def host_rename(request: Request) -> Scalar:
    """Handle one.host.rename. As in the real oned, the host's VMs get the new name in their last history record."""
    oid = cloud.host_rename(request)
    for guest in guests(request.store):
        if guest.history and guest.history[-1].host == oid:
            last = replace(guest.history[-1], name=request.text(1))
            request.node.write(save(replace(guest, history=(*guest.history[:-1], last))))
    return oid


def vm_update(request: Request) -> Scalar:
    guest = _guest(request)
    request.node.write(save(replace(guest, user_template=updated(request, guest.user_template))))
    return guest.oid
