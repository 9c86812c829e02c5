# SPDX-License-Identifier: Apache-2.0
"""The API of the modelled oned: `_vm_action` serves one.vm.action. It checks each command of the HA manager."""

from __future__ import annotations

import re
from dataclasses import replace

from ansible_collections.nebula.ha.plugins.daemons.vm_failover import account

from tests.support.doubles.oned import Refused
from tests.support.doubles.pools import DISABLED, ERROR, INIT, MONITORED, OFFLINE, attributes

from . import cloud as one

USERS = {"oneadmin": one.ONEADMIN, "ada": one.USER, account.NAME: one.MANAGER}
# STATE, for the model's states that are not LCM states.
VM_STATES = {one.OFF: 8, one.PENDING: 1, one.DONE: 6, one.UNDEPLOYED: 9}
RECOVERIES = {0: "fail", 1: "succeed", 2: "retry", 4: "recreate"}
# The longest time from the manager's last reading of a VM to its command.
RACE_S = 4


def tags(**values):
    return "".join([f"<{name}>{value}</{name}>" for name, value in values.items()])


class Api:
    def __init__(self, cloud):
        self.cloud, self.user, self.has_account = cloud, one.ONEADMIN, False
        self.sessions, self.zone = {"oneadmin:secret": float("inf")}, {}

    def call(self, session, method, arguments):
        self.user = USERS[session.partition(":")[0]]
        return getattr(self, method[3:].replace(".", "_"))(*arguments)

    def _zone_info(self, *_arguments):
        return tags(ZONE=tags(TEMPLATE=tags(NEBULA_HA_PAUSED=self.cloud.pause, **self.zone)))

    def _zone_update(self, _zone, template, _merge):
        self.zone |= attributes(template)
        if "NEBULA_HA_PAUSED" in self.zone:
            self.cloud.set_pause(self.zone.pop("NEBULA_HA_PAUSED"))

    def _clusterpool_info(self):
        return "<CLUSTER_POOL/>"

    def _datastorepool_info(self):
        return tags(DATASTORE_POOL=tags(DATASTORE=tags(ID=0, NAME="system", TEMPLATE=tags(SHARED="YES"))))

    def _vmgrouppool_info(self, *_filter):
        role = tags(ROLE=tags(NAME="apart", POLICY="ANTI_AFFINED", VMS="1,2"))
        return tags(VM_GROUP_POOL=tags(VM_GROUP=tags(ID=0, NAME="pair", ROLES=role)) * self.cloud.has_group)

    def _userpool_info(self):
        return tags(USER_POOL=tags(USER=tags(ID=one.MANAGER, GID=0, NAME=account.NAME)) * self.has_account)

    def _user_info(self, _user):
        return tags(USER=tags(NAME="ada", GID=1))

    def _user_allocate(self, *_arguments):
        if self.has_account:
            raise Refused("NAME is already taken")
        self.has_account = True
        return one.MANAGER

    def _user_login(self, name, token, seconds, _group):
        self.sessions[f"{name}:{token}"] = self.cloud.now + seconds
        return token

    def _hostpool_info(self):
        return tags(HOST_POOL="".join(map(self._host_info, self.cloud.hosts)))

    def _host_info(self, number):
        host = self.cloud.hosts[number]
        vms = sorted(self.cloud.count(host))
        state = (INIT if host.probe_due else ERROR if host.error else MONITORED, DISABLED, OFFLINE)[host.status]
        limits = tags(MAX_MEM=self.cloud.slots * 1024, MAX_CPU=0 if host.closed else 9900)
        share = limits + tags(MEM_USAGE=len(vms) * 1024, CPU_USAGE=len(vms) * 100)
        listing = "".join([f"<ID>{vm}</ID>" for vm in vms])
        head = tags(ID=number, NAME=host.name, STATE=state, CLUSTER_ID=0, VM_MAD="kvm")
        return tags(HOST=head + tags(HOST_SHARE=share, VMS=listing, TEMPLATE=tags(**host.template)))

    def _host_update(self, number, template, _merge):
        self.cloud.hosts[number].template |= attributes(template)

    def _host_status(self, number, status):
        host = self.cloud.hosts[number]
        if host.status == 2:
            host.probe_due = self.cloud.now + self.cloud.random.choice((1, 1, 3, 12))
        host.status = status

    def _system_sql(self, statement, _federated):
        if found := re.match(r"UPDATE history .* WHERE vid = (\d+)", statement):
            vm = self.cloud.vms[int(found[1])]
            vm.history = [replace(record, is_open=False) for record in vm.history]
            return
        host = self.cloud.hosts[int(re.search(r"oid = (\d+)", statement)[1])]
        old, new = (set(map(int, re.findall(r"\d+", text))) for text in re.findall("<VMS>.*?</VMS>", statement)[:2])
        if old == self.cloud.count(host):
            host.leftovers -= old - new

    def _imagepool_info(self, *_filter):
        saved = (vm.id for vm in self.cloud.vms if vm.has_empty_image)
        images = (tags(ID=vm, STATE=4, SOURCE="", TEMPLATE=tags(SAVE_AS_HOT="YES", SAVED_VM_ID=vm)) for vm in saved)
        return tags(IMAGE_POOL="".join(tags(IMAGE=image) for image in images))

    def _image_delete(self, number, _force):
        self.cloud.vms[number].has_empty_image = False

    def _vmpool_infoextended(self, _owner, first, _last, _state):
        vms = self.cloud.vms if first < 0 else [self.cloud.vms[first]]
        return tags(VM_POOL="".join([self._describe(vm, vm.history[-1:]) for vm in vms]))

    def _vm_info(self, number, *_decrypt):
        return self._describe(self.cloud.vms[number], self.cloud.vms[number].history)

    def _describe(self, vm, records):
        vm.changed_unseen, vm.read_at = False, self.cloud.now
        history = "".join([
            f"<HISTORY><SEQ>{it.seq}</SEQ><HID>{it.node}</HID><HOSTNAME>node{it.node}</HOSTNAME><TM_MAD>shared</TM_MAD>"
            f"<ACTION>{it.action}</ACTION><UID>{it.user}</UID><STIME>{it.began}</STIME><RSTIME>{it.run_began}</RSTIME>"
            f"<RETIME>{it.run_ended}</RETIME><ETIME>{int(not it.is_open)}</ETIME></HISTORY>"
            for it in records
            if it.seq >= 0
        ])  # fmt: skip
        disk = f"<DISK_ID>0</DISK_ID><SIZE>{vm.size}</SIZE><SOURCE>one/disk</SOURCE>"
        disk += "<TM_MAD>ceph</TM_MAD>" * self.cloud.has_ceph + "<RESIZE>YES</RESIZE>" * (vm.state == one.RESIZE)
        nic = "<NIC><NIC_ID>0</NIC_ID><VN_MAD>fw</VN_MAD></NIC>" * vm.is_filtered
        nic += "<NIC><NIC_ID>1</NIC_ID><ATTACH>YES</ATTACH><MAC>02:00</MAC></NIC>" * (vm.state == one.ATTACH)
        lock = tags(LOCK=tags(LOCKED=1, OWNER=vm.locked_by)) if vm.locked_by is not None else ""
        return (
            f"<VM><ID>{vm.id}</ID><NAME>vm{vm.id}</NAME><STATE>{VM_STATES.get(vm.state, 3)}</STATE>"
            f"<LCM_STATE>{max(vm.state, 0)}</LCM_STATE><DEPLOY_ID>{f'one-{vm.id}' * vm.deployed}</DEPLOY_ID>{lock}"
            f"<TEMPLATE><CPU>1</CPU><MEMORY>1</MEMORY><DISK>{disk}</DISK>{nic}</TEMPLATE>"
            f"<USER_TEMPLATE>{tags(**vm.template)}</USER_TEMPLATE><HISTORY_RECORDS>{history}</HISTORY_RECORDS></VM>"
        )

    def _vm_unlock(self, number):
        self.cloud.vms[number].locked_by = None

    def _vm_lock(self, number, _level, _test):
        self._open(number).locked_by = self.user

    def _open(self, number):
        if self.cloud.vms[number].locked_by is not None:
            raise Refused("The VM is locked")
        return self.cloud.vms[number]

    def _vm_update(self, number, template, _merge):
        self._open(number).template |= attributes(template)

    def _command(self, number, name, *arguments):
        cloud, vm = self.cloud, self._open(number)
        cloud.check_acting(f"{name} of vm{number}")
        # oned has no conditional command, so of two that are sent at the same moment either may win.
        vm.raced |= vm.changed_unseen and cloud.now - vm.read_at <= RACE_S
        assert vm.raced or not (vm.state in one.LONG and cloud.progresses(vm)), f"the work on vm{number} is ended"
        if not getattr(cloud, name)(vm, *arguments):
            raise Refused("This action is not available for the VM's state")

    def _vm_action(self, action, number):
        self._command(number, action.partition("-")[0], self.user, *[action != "poweroff"] * (action != "resume"))

    def _vm_migrate(self, number, target, live, enforce, *_datastore):
        self._command(number, "migrate", self.cloud.hosts[target], self.user, live, enforce)

    def _vm_deploy(self, number, target, *_options):
        self._command(number, "deploy", self.cloud.hosts[target])

    def _vm_recover(self, number, operation):
        self._command(number, RECOVERIES[operation])

    def _vm_diskresize(self, number, _disk, _size):
        self._command(number, "begin_operation", one.RESIZE)
