"""VM groups: their XML and API methods, which are the same in 6.10 and 7.4."""

from __future__ import annotations

from dataclasses import dataclass, replace
from itertools import product
from xml.etree import ElementTree

from .api import (
    ACTION,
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
from .guests import guests
from .template import Template, body, element, without
from .wire import Scalar

TABLE = "vmgroup_pool"

# A role lists its VMs in VMS, as comma-separated IDs.
Role = dict[str, str]


@dataclass(frozen=True)
class VmGroup:
    """A VM group. Its roles are stored outside its template, and the rules between roles inside."""

    oid: int
    owner: Caller
    name: str
    template: Template
    roles: tuple[Role, ...] = ()
    rights: tuple[str, ...] = ("OWNER_U", "OWNER_M")

    def render(self) -> str:
        return (
            f"<VM_GROUP>{owner_xml(self.oid, self.owner, self.name)}{permissions(*self.rights)}"
            f"<ROLES>{''.join(element('ROLE', role) for role in self.roles)}</ROLES>"
            f"<TEMPLATE>{body(self.template)}</TEMPLATE></VM_GROUP>"
        )

    @classmethod
    def read(cls, text: str) -> VmGroup:
        root = ElementTree.fromstring(text)
        get = getter(root)
        roles = tuple({leaf.tag: leaf.text or "" for leaf in role} for role in root.findall("ROLES/ROLE"))
        rights = tuple(name for name in RIGHTS if get(f"PERMISSIONS/{name}") == "1")
        return cls(int(get("ID")), owner_of(get), get("NAME"), template_of(root), roles, rights)

    def with_role(self, given: Role) -> VmGroup:
        oid = max((int(role["ID"]) for role in self.roles), default=-1) + 1
        return replace(self, roles=(*self.roles, {**_without_vms(given), "ID": str(oid)}))

    def check(self, errno: int) -> None:
        """Refuse a group whose roles or rules contradict each other."""
        policies = {role.get("NAME", ""): role.get("POLICY", "").upper() for role in self.roles}
        if "" in policies or len(policies) < len(self.roles):
            raise Refused(errno, "Each role needs a NAME of its own")
        together, apart = (
            [{name.strip() for name in str(value).split(",")} for key, value in self.template if key == kind]
            for kind in ("AFFINED", "ANTI_AFFINED")
        )
        if any(rule - set(policies) for rule in (*together, *apart)):
            raise Refused(errno, "A rule names an undefined role")
        if any(policies[name] == "ANTI_AFFINED" for rule in together for name in rule):
            raise Refused(errno, "An AFFINED rule names an ANTI_AFFINED role")
        if any(len(one & other) > 1 for one, other in product(together, apart)):
            raise Refused(errno, "Roles are both AFFINED and ANTI_AFFINED")


def _without_vms(role: Role) -> Role:
    return {key: value for key, value in role.items() if key != "VMS"}


def _roles(template: Template) -> list[Role]:
    return [value for key, value in template if key == "ROLE" and isinstance(value, dict)]


def _with_vms(request: Request, text: str) -> VmGroup:
    """Read a group, and list each role's VMs. oned stores that list, and omits it if it is empty."""
    group = VmGroup.read(text)
    members = {vm.oid: member for vm in guests(request.store) for member in vm.all_of("VMGROUP")}
    roles = []
    for role in map(_without_vms, group.roles):
        key = (str(group.oid), role["NAME"])
        vms = sorted(vm for vm, member in members.items() if (member["VMGROUP_ID"], member["ROLE"]) == key)
        roles.append({**role, "VMS": ",".join(map(str, vms))} if vms else role)
    return replace(group, roles=tuple(roles))


def _group(request: Request) -> VmGroup:
    return _with_vms(request, find(request, TABLE, "vm group", request.number(0)))


def _given_role(request: Request, position: int) -> Role:
    roles = _roles(request.template(position))
    if not roles:
        raise Refused(ACTION, "The template has no ROLE")
    return roles[0]


def _unused_role(request: Request, group: VmGroup) -> Role:
    role = next((role for role in group.roles if int(role["ID"]) == request.number(1)), None)
    if role is None or role.get("VMS"):
        raise Refused(ACTION, f"Role {request.number(1)} {'has VMs' if role else 'does not exist'}")
    return role


def _save(request: Request, group: VmGroup, errno: int = ACTION) -> int:
    group.check(errno)
    request.node.write(sql_update(TABLE, group.oid, group.name, group.render()))
    return group.oid


def pool_info(request: Request) -> Scalar:
    groups = "".join(_with_vms(request, text).render() for text in page(request, request.store.bodies(TABLE)))
    return f"<VM_GROUP_POOL>{groups}</VM_GROUP_POOL>"


def info(request: Request) -> Scalar:
    return _group(request).render()


def allocate(request: Request) -> Scalar:
    name, template = pick(request.template(0), "NAME")
    new_name(request, TABLE, "VMGroup", name)
    group = VmGroup(request.store.next_id(TABLE, 0), request.caller, name, without(template, "ROLE"))
    for role in _roles(template):
        group = group.with_role(role)
    group.check(INTERNAL)
    request.node.write(sql_last_id(TABLE, group.oid))
    request.node.write(sql_insert(TABLE, group.oid, name, group.render(), request.caller.uid, request.caller.gid))
    return group.oid


def update(request: Request) -> Scalar:
    group = _group(request)
    if any(role.get("VMS") for role in group.roles):
        raise Refused(INTERNAL, "Cannot update template. The VM group has VMs")
    return _save(request, replace(group, template=without(updated(request, group.template), "ROLE")), INTERNAL)


def chmod(request: Request) -> Scalar:
    """Set the permission bits. -1 leaves a bit unchanged."""
    group = _group(request)
    bits = zip(RIGHTS, request.args[1:], strict=True)
    rights = tuple(name for name, bit in bits if bit == 1 or (bit == -1 and name in group.rights))
    return _save(request, replace(group, rights=rights))


def delete(request: Request) -> Scalar:
    group = _group(request)
    request.node.write(f"DELETE FROM {TABLE} WHERE oid = {group.oid}")
    return group.oid


def role_add(request: Request) -> Scalar:
    return _save(request, _group(request).with_role(_given_role(request, 1)))


def role_update(request: Request) -> Scalar:
    group = _group(request)
    old = _unused_role(request, group)
    new = {**old, **_without_vms(_given_role(request, 2))}
    return _save(request, replace(group, roles=tuple(new if role is old else role for role in group.roles)))


def role_delete(request: Request) -> Scalar:
    group = _group(request)
    old = _unused_role(request, group)
    return _save(request, replace(group, roles=tuple(role for role in group.roles if role is not old)))
