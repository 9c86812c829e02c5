"""The table of API methods: their parameters and which server handles them."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from . import api, capacity, cloud, hooks, vm_calls, vm_groups
from .api import AUTHORIZATION, INTERNAL, Refused, Request, find
from .resources import IMAGES, NETWORKS, TEMPLATES
from .wire import I8, Scalar

Handler = Callable[[Request], Scalar]


@dataclass(frozen=True)
class Method:
    """An API method.

    `leader`: only a leader or solo server handles it, and other servers forward it. `write`: it creates log records and
    is serialized with other writes.
    """

    wants: str
    run: Handler
    leader: bool = False
    write: bool = False
    admin: bool = False
    in_disabled_zone: bool = False


def _read(wants: str, run: Handler, admin: bool = False) -> Method:
    return Method(wants, run, admin=admin)


def _write(wants: str, run: Handler, admin: bool = True) -> Method:
    return Method(wants, run, leader=True, write=True, admin=admin)


def _empty(wants: str, tag: str) -> Method:
    """Return the pool of a kind of object that the double does not have."""
    return _read(wants, lambda _request: f"<{tag}_POOL></{tag}_POOL>")


METHODS: dict[str, Method] = {
    "one.system.sql": _write("sb", api.system_sql),
    "one.system.sqlquery": Method("s", api.system_sqlquery, leader=True, admin=True),
    "one.zone.info": _read("i?b", api.zone_info),
    "one.zonepool.info": _read("", api.zonepool_info),
    "one.zone.raftstatus": _read("", api.zone_raft_status, admin=True),
    "one.zone.addserver": _write("is", api.zone_add_server),
    "one.zone.delserver": _write("ii", api.zone_del_server),
    "one.zone.resetserver": _write("ii", api.zone_reset_server),
    "one.zone.enable": Method("ib", api.zone_enable, leader=True, write=True, admin=True, in_disabled_zone=True),
    "one.zone.rename": _write("is", api.zone_rename),
    "one.zone.update": _write("isi", api.zone_update),
    "one.zone.voterequest": _read("iiIi", api.zone_vote_request, admin=True),
    "one.zone.replicate": _read("iIiIiIiIs", api.zone_replicate, admin=True),
    "one.zone.fedreplicate": _read("IIs", api.zone_fed_replicate, admin=True),
    "one.user.info": _read("i?b", api.user_info),
    "one.userpool.info": _read("", api.userpool_info, admin=True),
    "one.user.allocate": _write("sss?A", api.user_allocate),
    "one.user.update": _write("isi", api.user_update),
    "one.user.login": _write("ssi?i", api.user_login, admin=False),
    "one.user.passwd": _write("is", api.user_passwd),
    "one.user.delete": _write("i", api.user_delete),
    "one.group.info": _read("i?b", api.group_info),
    "one.grouppool.info": _read("", api.grouppool_info),
    "one.group.allocate": _write("s", api.group_allocate),
    "one.group.update": _write("isi", api.group_update),
    "one.group.delete": _write("i", api.group_delete),
    "one.document.info": _read("i?b", api.document_info),
    "one.documentpool.info": _read("iiii", api.documentpool_info),
    "one.document.allocate": _write("si", api.document_allocate, admin=False),
    "one.document.update": _write("isi", api.document_update, admin=False),
    "one.document.rename": _write("is", api.document_rename, admin=False),
    "one.document.lock": _write("ii?b", api.document_lock, admin=False),
    "one.document.unlock": _write("i", api.document_unlock, admin=False),
    "one.document.delete": _write("i?b", api.document_delete, admin=False),
    "one.system.version": Method("", api.system_version, leader=True),
    "one.system.config": Method("", api.system_config, leader=True, admin=True),
    "one.datastore.info": _read("i?b", cloud.datastore_info),
    "one.datastorepool.info": _read("", cloud.datastorepool_info),
    "one.datastore.allocate": _write("si", cloud.datastore_allocate),
    "one.datastore.update": _write("isi", cloud.datastore_update),
    "one.host.info": _read("i?b", capacity.host_info, admin=True),
    "one.hostpool.info": _read("", capacity.hostpool_info, admin=True),
    "one.host.monitoring": _read("i", cloud.host_monitoring, admin=True),
    "one.hostpool.monitoring": _read("i", cloud.hostpool_monitoring, admin=True),
    "one.host.allocate": _write("sssi", cloud.host_allocate),
    "one.host.update": _write("isi", cloud.host_update),
    "one.host.rename": _write("is", vm_calls.host_rename),
    "one.host.status": _write("ii", cloud.host_status),
    "one.host.delete": _write("i", cloud.host_delete),
    "one.cluster.info": _read("i?b", cloud.cluster_info),
    "one.clusterpool.info": _read("", cloud.clusterpool_info),
    "one.cluster.update": _write("isi", cloud.cluster_update),
    "one.hook.info": _read("i?b", hooks.hook_info, admin=True),
    "one.hookpool.info": _read("iii", hooks.hookpool_info),
    "one.hook.allocate": _write("s", hooks.hook_allocate),
    "one.hook.update": _write("isi", hooks.hook_update),
    "one.hook.rename": _write("is", hooks.hook_rename),
    "one.hook.delete": _write("i", hooks.hook_delete),
    "one.imagepool.info": _read("iii", IMAGES.pool),
    "one.image.info": _read("i?b", IMAGES.info),
    "one.image.allocate": _write("si?b", IMAGES.allocate),
    "one.image.update": _write("isi", IMAGES.update),
    "one.image.chmod": _write("iiiiiiiiii", IMAGES.chmod),
    "one.image.delete": _write("i?b", vm_calls.image_delete),
    "one.backupjobpool.info": _empty("iii", "BACKUPJOB"),
    "one.marketapppool.info": _empty("iii", "MARKETPLACEAPP"),
    "one.secgrouppool.info": _empty("iii", "SECURITY_GROUP"),
    "one.vntemplatepool.info": _empty("iii", "VNTEMPLATE"),
    "one.vrouterpool.info": _empty("iii", "VROUTER"),
    "one.vdcpool.info": _empty("", "VDC"),
    "one.vnpool.info": _read("iii", NETWORKS.pool),
    "one.vn.allocate": _write("si", NETWORKS.allocate),
    "one.vn.update": _write("isi", NETWORKS.update),
    "one.vn.info": _read("i?b", NETWORKS.info),
    "one.vn.add_ar": _write("is", NETWORKS.add_range),
    "one.vn.update_ar": _write("is", NETWORKS.update_range),
    "one.vn.chmod": _write("iiiiiiiiii", NETWORKS.chmod),
    "one.vmgrouppool.info": _read("iii", vm_groups.pool_info),
    "one.vmgroup.info": _read("i?b", vm_groups.info),
    "one.vmgroup.allocate": _write("s", vm_groups.allocate),
    "one.vmgroup.update": _write("isi", vm_groups.update),
    "one.vmgroup.chmod": _write("iiiiiiiiii", vm_groups.chmod),
    "one.vmgroup.delete": _write("i", vm_groups.delete),
    "one.vmgroup.roleadd": _write("is", vm_groups.role_add),
    "one.vmgroup.roleupdate": _write("iis", vm_groups.role_update),
    "one.vmgroup.roledelete": _write("ii", vm_groups.role_delete),
    "one.templatepool.info": _read("iii", TEMPLATES.pool),
    "one.template.info": _read("i?bb", TEMPLATES.info),
    "one.template.allocate": _write("s", TEMPLATES.allocate),
    "one.template.update": _write("isi", TEMPLATES.update),
    "one.template.chmod": _write("iiiiiiiiii", TEMPLATES.chmod),
    "one.template.instantiate": _write("isbs?b", vm_calls.template_instantiate),
    "one.vm.allocate": _write("s?b", vm_calls.vm_allocate),
    "one.vm.info": _read("i?b", vm_calls.vm_info),
    "one.vm.update": _write("isi", vm_calls.vm_update),
    "one.vm.deploy": _write("ii?b", vm_calls.vm_deploy),
    "one.vm.migrate": _write("iibbi?i", vm_calls.vm_migrate),
    "one.vm.action": _write("si", vm_calls.vm_action),
    "one.vm.recover": _write("ii", vm_calls.vm_recover),
    "one.vmpool.info": _read("iiii", vm_calls.vmpool_info),
    "one.vmpool.infoextended": _read("iiii", vm_calls.vmpool_info),
}


def run(method: str, request: Request) -> list[Scalar]:
    """Return the response array. The caller is already authenticated, and this is the right server for the call."""
    spec = METHODS[method]
    if spec.admin and not request.caller.admin:
        raise Refused(AUTHORIZATION, f"User [{request.caller.uid}] : Not authorized to perform this call.")
    if spec.write and not spec.in_disabled_zone:
        zone = api.Zone.read(find(request, "zone_pool", "zone", request.node.zone_id))
        if zone.state == 1:
            raise Refused(INTERNAL, "Cannot process request, zone disabled")
    return [True, spec.run(request), 0]


def refusal(method: str, refused: Refused) -> list[Scalar]:
    return [False, f"[{method}] {refused.text}", refused.errno, refused.oid, I8(refused.last)]
