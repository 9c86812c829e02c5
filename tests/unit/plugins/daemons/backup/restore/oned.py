"""A test double for the calls with which a restore creates images and VMs. Images are real files."""

import copy
import subprocess
import xml.etree.ElementTree as ET

from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm_template import set_text
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import DISABLED, HOLD, READY, USED_PERSISTENT
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.zone import Zone
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError, Errno
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind

CONFIG = Config("one1", {"one1": ""}, nodes=["node1", "node2"], repository="sftp:backup@nas:/srv")


def element(tag, **children):
    item = ET.Element(tag)
    for name, value in children.items():
        set_text(item, name, value)
    return item


def datastore(oid, driver="fs", free=1000, kind=0):
    return element("DATASTORE", ID=oid, NAME=f"ds{oid}", TYPE=kind, DS_MAD=driver, TOTAL_MB=2000, FREE_MB=free)


def parse_template(text):
    return {name.strip(): value.strip(' "') for name, _, value in (line.partition("=") for line in text.splitlines())}


class Oned(Zone):
    def __init__(self, directory):
        super().__init__(CONFIG)
        self.directory = directory
        self.stores = {0: datastore(0, kind=1), 1: datastore(1)}
        self.image_pool, self.vm_pool, self.templates, self.zone_attributes = {}, {}, [], {}
        self.users, self.groups, self.over_quota = {0: 0, 5: 1}, [0, 1, 100], False
        self.last_image = 49

    def call(self, method, *arguments):
        result = getattr(self, method.removeprefix("one.").replace(".", "_"))(*arguments)
        return ET.tostring(result) if ET.iselement(result) else result

    def attributes(self):
        return self.zone_attributes

    def datastores(self):
        return self.stores

    def pool(self, kind):
        return list(self.image_pool.values()) if kind == "image" else self.templates

    def vm_records(self):
        return [one for one in self.vm_pool.values() if one.findtext("STATE") != "6"]

    def datastore_info(self, oid):
        return self.stores[oid]

    def userpool_info(self):
        pool = ET.Element("USER_POOL")
        pool.extend(element("USER", ID=user, GID=group) for user, group in self.users.items())
        return pool

    def grouppool_info(self):
        pool = ET.Element("GROUP_POOL")
        pool.extend(element("GROUP", ID=group) for group in self.groups)
        return pool

    def image_allocate(self, template, store, skips_capacity_check):
        given = parse_template(template)
        assert skips_capacity_check or int(given["SIZE"]) <= int(self.stores[store].findtext("FREE_MB"))
        oid = self.last_image = self.last_image + 1
        given.update(TYPE=0, PERSISTENT=int(given["PERSISTENT"] == "YES"), SOURCE=self.directory / f"image-{oid}")
        subprocess.run(["qemu-img", "create", "-qf", given["FORMAT"], given["SOURCE"], given["SIZE"] + "M"], check=True)
        self.image_pool[oid] = element("IMAGE", ID=oid, UID=0, STATE=READY, DATASTORE_ID=store, TEMPLATE="", **given)
        return oid

    def image_info(self, oid):
        return self.image_pool[oid]

    def image_enable(self, oid, enabled):
        set_text(self.image_pool[oid], "STATE", READY if enabled else DISABLED)

    def image_update(self, oid, template, _merge):
        for name, value in parse_template(template).items():
            set_text(self.image_pool[oid].find("TEMPLATE"), name, value)

    def image_rename(self, oid, name):
        set_text(self.image_pool[oid], "NAME", name)

    def image_chown(self, oid, user, _group):
        if self.over_quota:
            raise CallError("one1", "one.image.chown", Failure(FailureKind.ERROR, "quota", Errno.AUTHORIZATION))
        set_text(self.image_pool[oid], "UID", user)

    def image_delete(self, oid, _force):
        del self.image_pool[oid]

    def vm_allocate(self, text, _hold):
        template, oid = ET.fromstring(text), max(self.vm_pool) + 1
        for disk in template.findall("DISK[IMAGE_ID]"):
            image = self.image_pool[int(disk.findtext("IMAGE_ID"))]
            assert image.findtext("STATE") == str(READY)
            set_text(image, "STATE", USED_PERSISTENT)
        self.vm_pool[oid] = record = element("VM", ID=oid, UID=0, NAME=template.findtext("NAME"), STATE=HOLD)
        record.extend([template, copy.deepcopy(template)])
        record[-1].tag = "USER_TEMPLATE"
        return oid

    def vmpool_infoextended(self, _owner, first, last, _state):
        pool = ET.Element("VM_POOL")
        pool.extend(vm for oid, vm in self.vm_pool.items() if first <= oid <= last)
        return pool

    def vm_info(self, oid, _decrypt=False):
        return self.vm_pool[oid]

    def vm_update(self, oid, text, _replace):
        self.vm_pool[oid].find("USER_TEMPLATE")[:] = ET.fromstring(text)

    def vm_chmod(self, oid, *bits):
        set_text(self.vm_pool[oid], "PERMISSIONS", bits)

    def vm_chown(self, oid, user, group):
        set_text(self.vm_pool[oid], "UID", user)
        set_text(self.vm_pool[oid], "GID", group)

    def vm_action(self, action, oid):
        assert action == "release"
        set_text(self.vm_pool[oid], "STATE", 1)
