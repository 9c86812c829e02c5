"""Virtual networks, images and templates: the resources that VMs are created from."""

from __future__ import annotations

import base64
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from xml.etree import ElementTree

from . import networks
from .api import (
    INTERNAL,
    RIGHTS,
    Caller,
    Refused,
    Request,
    find,
    getter,
    new_name,
    owner_of,
    owner_xml,
    page,
    permissions,
    pick,
    sql_insert,
    sql_last_id,
    sql_update,
    template_of,
    updated,
)
from .cloud import Datastore
from .disks import image_format, new_source
from .store import Store
from .template import Template, body, of_element, without
from .wire import Scalar

READY, LOCKED, ERROR = 1, 4, 5
_IMAGE_TYPES = ("OS", "CDROM", "DATABLOCK", "KERNEL", "RAMDISK", "CONTEXT", "BACKUP", "FILESYSTEM")
# The attributes that oned removes from a new image's template. PATH is kept for the copy, but rendered outside it.
_IMAGE_PROPERTIES = ("SOURCE", "TYPE", "PERSISTENT", "SIZE", "FORMAT", "FS", "DRIVER")
# The test double encodes a password instead of encrypting it. Clients only notice that the stored value differs from
# what they sent.
_ENCRYPTED = "encrypted:"


def _encrypt(text: str) -> str:
    return text if text.startswith(_ENCRYPTED) else _ENCRYPTED + base64.b64encode(text.encode()).decode()


def _decrypt(text: str) -> str:
    return base64.b64decode(text.removeprefix(_ENCRYPTED)).decode() if text.startswith(_ENCRYPTED) else text


def _convert_password(template: Template, convert: Callable[[str], str]) -> Template:
    context = dict(template).get("CONTEXT")
    if not isinstance(context, dict) or "PASSWORD" not in context:
        return template
    return [*without(template, "CONTEXT"), ("CONTEXT", {**context, "PASSWORD": convert(context["PASSWORD"])})]


@dataclass(frozen=True)
class Resource:
    """A virtual network, image or template."""

    oid: int
    owner: Caller
    name: str
    template: Template
    rights: tuple[str, ...] = ("OWNER_U", "OWNER_M")
    state: int = READY
    # The datastore of an image, and its location in that datastore.
    datastore: int = -1
    source: str = ""
    # The VLAN IDs that were assigned to a network.
    automatic: dict[str, str] = field(default_factory=dict)
    image_type: str = "OS"
    format: str = "raw"

    def render(self, tag: str) -> str:
        own, template = "", without(self.template, "AR")
        if self.source:
            path, template = pick(template, "PATH")
            own = f"<DATASTORE_ID>{self.datastore}</DATASTORE_ID>{body([('SOURCE', self.source), ('PATH', path)])}"
            own += f"<TYPE>{_IMAGE_TYPES.index(self.image_type)}</TYPE>{body([('FORMAT', self.format)])}"
        if tag == "VNET":
            values = {**dict(self.template), **self.automatic}
            for name in networks.VLAN_IDS:
                own += body([(name, values.get(name, "")), (f"{name}_AUTOMATIC", str(int(name in self.automatic)))])
            own += f"<AR_POOL>{body(('AR', item) for item in networks.ranges(self.template))}</AR_POOL>"
        return (
            f"<{tag}>{owner_xml(self.oid, self.owner, self.name)}{permissions(*self.rights)}<STATE>{self.state}</STATE>"
            f"{own}<TEMPLATE>{body(template)}</TEMPLATE></{tag}>"
        )

    @classmethod
    def read(cls, text: str) -> Resource:
        root = ElementTree.fromstring(text)
        get = getter(root)
        rights = tuple(name for name in RIGHTS if get(f"PERMISSIONS/{name}") == "1")
        place = int(get("DATASTORE_ID") or -1), get("SOURCE")
        template = template_of(root) + [item for pool in root.findall("AR_POOL") for item in of_element(pool)]
        template += [("PATH", path.text or "") for path in root.findall("PATH")]
        automatic = {name: get(name) for name in networks.VLAN_IDS if get(f"{name}_AUTOMATIC") == "1"}
        details = *place, automatic, _IMAGE_TYPES[int(get("TYPE") or 0)], get("FORMAT") or "raw"
        return cls(int(get("ID")), owner_of(get), get("NAME"), template, rights, int(get("STATE")), *details)


@dataclass(frozen=True)
class Kind:
    """The API methods for one kind of resource."""

    table: str
    tag: str
    # Whether the leader must copy a file before the resource is usable.
    copied: bool = False

    def pool(self, request: Request) -> Scalar:
        return f"<{self.tag}_POOL>{''.join(page(request, request.store.bodies(self.table)))}</{self.tag}_POOL>"

    def info(self, request: Request) -> Scalar:
        found = Resource.read(find(request, self.table, self.tag.lower(), request.number(0)))
        if request.args[2:] == (True,) and request.caller.admin:
            found = replace(found, template=_convert_password(found.template, _decrypt))
        return found.render(self.tag)

    def allocate(self, request: Request) -> Scalar:
        name, template = pick(request.template(0), "NAME")
        new_name(request, self.table, self.tag, name)
        oid = request.store.next_id(self.table, 0)
        new = Resource(oid, request.caller, name, _convert_password(template, _encrypt))
        if self.copied:
            store = Datastore.read(find(request, "datastore_pool", "datastore", request.number(1)))
            new = replace(new, state=LOCKED, datastore=store.oid, source=new_source(store, oid))
            if (image_type := pick(template, "TYPE")[0].upper()) in _IMAGE_TYPES:
                new = replace(new, image_type=image_type)
            found = image_format(store, pick(template, "PATH")[0])
            new = replace(new, template=without(template, *_IMAGE_PROPERTIES), format=found)
        if self is NETWORKS:
            stored, automatic = networks.create(oid, template)
            new = replace(new, template=stored, automatic=automatic)
        request.node.write(sql_last_id(self.table, oid))
        request.node.write(sql_insert(self.table, oid, name, new.render(self.tag)))
        return oid

    def save(self, resource: Resource) -> str:
        return sql_update(self.table, resource.oid, resource.name, resource.render(self.tag))

    def all(self, store: Store) -> list[Resource]:
        return [Resource.read(text) for text in store.bodies(self.table)]

    def _change(self, request: Request, change: Callable[[Resource], Resource]) -> Scalar:
        new = change(Resource.read(find(request, self.table, self.tag.lower(), request.number(0))))
        request.node.write(self.save(new))
        return new.oid

    def update(self, request: Request) -> Scalar:
        def change(old: Resource) -> Resource:
            new = _convert_password(updated(request, old.template), _encrypt)
            return replace(old, template=networks.update(old.template, new, old.automatic) if self is NETWORKS else new)

        return self._change(request, change)

    def add_range(self, request: Request) -> Scalar:
        return self._change_range(request, networks.add_range)

    def update_range(self, request: Request) -> Scalar:
        return self._change_range(request, networks.update_range)

    def _change_range(self, request: Request, change: Callable[[Template, dict[str, str]], Template]) -> Scalar:
        given = networks.ranges(request.template(1))
        if not given:
            raise Refused(INTERNAL, "The template has no address range")
        return self._change(request, lambda old: replace(old, template=change(old.template, given[0])))

    def chmod(self, request: Request) -> Scalar:
        """Set the permission bits. -1 leaves a bit unchanged."""
        asked = dict(zip(RIGHTS, request.args[1:], strict=True))

        def granted(old: Resource) -> tuple[str, ...]:
            return tuple(name for name, bit in asked.items() if bit == 1 or (bit == -1 and name in old.rights))

        return self._change(request, lambda old: replace(old, rights=granted(old)))


NETWORKS, IMAGES, TEMPLATES = (
    Kind("network_pool", "VNET"),
    Kind("image_pool", "IMAGE", copied=True),
    Kind("template_pool", "VMTEMPLATE"),
)
