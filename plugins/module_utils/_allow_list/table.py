# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The methods, attributes and values that a tenant may send, from OpenNebula 7.4.0's oned, drivers and FireEdge.

A path is NAME or VECTOR/KEY. One that ends in * stands for all that begin so, and the longest applies. So * alone
admits tags, and the RESERVED names are those of the rest that OpenNebula or this collection reads. A vector that
appears here has only the keys that appear here, and the REMARKS.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from .forms import (
    ACCOUNT,
    ADDRESS,
    ADDRESSES,
    ARGUMENTS,
    BASE64,
    CHECKSUM,
    CONSOLE_PASSWORD,
    CONSOLE_PORT,
    COUNT,
    DECIMAL,
    DERIVED,
    DEVICE,
    EXPRESSION,
    FACTOR,
    FILE_SYSTEM,
    FILES,
    FIRMWARE,
    FIXED,
    FORBIDDEN,
    FORMAT,
    FROM_LEASE,
    FROM_STORAGE,
    ID,
    KERNEL_OPTIONS,
    LIMIT,
    NAME,
    NETWORK_MODE,
    NUMBER,
    NUMBERS,
    PERCENTAGES,
    PORTS,
    PREFIX,
    RESERVED,
    ROUTES,
    SEARCH,
    SHARED_TEXT,
    SOURCE,
    TEXT,
    TIME,
    VLAN,
    WORD,
    WORDS,
    YES_NO,
    Form,
    choice,
)  # fmt: skip


class Method(NamedTuple):
    """A method's string parameters, by position after the session. oned checks the types of the others."""

    forms: Mapping[int, Form] = {}
    # The position of a template, and its key in ATTRIBUTES.
    template: tuple[int, str] | None = None
    # OneFlow acts on what its documents say, so only it writes them.
    is_for_oneflow: bool = False


def _paths(vectors: str, *rows: tuple[Form, str]) -> dict[str, Form]:
    """Give each name its row's form, in each of these vectors or else by itself."""
    prefixes = [f"{vector}/" for vector in vectors.split()] or [""]
    return {prefix + name: form for prefix in prefixes for form, names in rows for name in names.split()}


def _methods(kinds: str, verbs: str, method: Method = Method()) -> dict[str, Method]:  # noqa: B008  # immutable
    return {f"one.{kind}.{verb}": method for kind in kinds.split() for verb in verbs.split()}


# Nothing reads these keys of a vector.
REMARKS = ("COMMENT", "DESCRIPTION", "NOTE")
# Of a virtual router's attributes, oned reads only these. OneFlow sends the whole template of the router's VMs.
ROUTER_ATTRIBUTES = ("KEEPALIVED_ID", "NAME", "NIC", "NIC_ALIAS", "PCI", "TEMPLATE_ID")
# Only oned or FireEdge writes these, so a template or a device that has one is a copy.
COPY_MARKS = frozenset({"SAVED_TEMPLATE_ID", "AR_ID", "DATASTORE_ID", "IMAGE_STATE", "TM_MAD"})

_BUS = choice("hd sd vd xvd")
_IMAGE_TYPE = choice("OS CDROM DATABLOCK KERNEL RAMDISK CONTEXT")
_ACTIONS = (
    "terminate terminate-hard undeploy undeploy-hard poweroff poweroff-hard reboot reboot-hard hold release stop "
    "suspend resume resched unresched"
)
_SCHEDULED = (
    " backup snapshot-create snapshot-revert snapshot-delete disk-snapshot-create disk-snapshot-revert "
    "disk-snapshot-delete"
)
_COMMON = _paths("", (TEXT, "*"), (NAME, "NAME"), (RESERVED, "NEBULA_HA_*"))
_SCHEDULE = _paths(
    "SCHED_ACTION",
    (choice(_ACTIONS + _SCHEDULED), "ACTION"),
    (TIME, "TIME END_VALUE DONE WARNING"),
    (ID, "ID PARENT_ID REPEAT END_TYPE"),
    (NUMBERS, "DAYS"),
    (WORD, "TYPE PERIODIC"),
    (ARGUMENTS, "ARGS"),
    (NAME, "NAME"),
    (TEXT, "MESSAGE"),
)
_BACKUP = (
    (YES_NO, "BACKUP_VOLATILE"),
    (choice("NONE AGENT SUSPEND"), "FS_FREEZE"),
    (ID, "KEEP_LAST"),
    (choice("FULL INCREMENT"), "MODE"),
    (choice("CBT SNAPSHOT"), "INCREMENT_MODE"),
)
# What a guest's context gets from its NIC, its address range or its network.
_GUEST_NETWORK = (
    (ADDRESS, "GATEWAY GATEWAY6 IP6_GATEWAY NETWORK_ADDRESS"),
    (PREFIX, "NETWORK_MASK"),
    (ADDRESSES, "DNS"),
    (WORDS, "SEARCH_DOMAIN"),
    (WORD, "METHOD IP6_METHOD"),
    (NUMBER, "GUEST_MTU METRIC IP6_METRIC"),
    (ROUTES, "ROUTES IP6_ROUTES"),
    (NUMBERS, "SECURITY_GROUPS"),
)
_CONSOLES = ((YES_NO, "RDP SSH"), (WORD, "RDP_*"))
_BANDWIDTH = "INBOUND_AVG_BW INBOUND_PEAK_BW INBOUND_PEAK_KB OUTBOUND_AVG_BW OUTBOUND_PEAK_BW OUTBOUND_PEAK_KB"
# A web host connects to this address and port for a console.
_CONSOLE_TARGET = (FORBIDDEN, "EXTERNAL_IP EXTERNAL_PORT_RANGE INTERNAL_PORT_RANGE")
# oned names an object after this value if it has no NAME.
_NAME_PREFIX = (NAME._replace(danger=rf"{NAME.danger}|\^"), "TEMPLATE_NAME")
# oned charges a new VM's quotas with these, and prefers the template's to its own, even empty ones.
_CHARGES = "SKIP_GLOBAL_QUOTA VMS PCI_DEV PCI_NIC RUNNING_CPU RUNNING_MEMORY RUNNING_PCI_* RUNNING_VMS"

_VM = {
    **_COMMON,
    **_paths(
        "",
        _NAME_PREFIX,
        (FORBIDDEN._replace(may_be_empty=False), _CHARGES),
        (DECIMAL, "CPU MEMORY"),
        (NUMBER, "VCPU VCPU_MAX MEMORY_MAX MEMORY_SLOTS SERVICE_ID AS_UID AS_GID KEEPALIVED_ID TEMPLATE_ID"),
        (choice("BALLOONING HOTPLUG"), "MEMORY_RESIZE_MODE"),
        (WORD, "HYPERVISOR TM_MAD_SYSTEM"),
        (NAME, "ROLE_NAME"),
        (YES_NO, "VROUTER SUBMIT_ON_HOLD NEBULA_HA_FAILOVER"),
        (choice("YES FULL INCREMENT")._replace(is_kept=True), "NEBULA_HA_BACKUP"),
        (EXPRESSION, "SCHED_REQUIREMENTS SCHED_DS_REQUIREMENTS SCHED_RANK SCHED_DS_RANK REQUIREMENTS RANK"),
        (RESERVED, "CLONING_TEMPLATE_ID CPU_COST DEPLOY_ID DISK_COST EMULATOR HYPERV_OPTIONS HYPERV_TIMERS IOMMU"),
        (RESERVED, "LXC_* MEMORY_COST MEMORY_TUNE_OFFSET NUMA_NODE ONEDRS_BLOCKED PCI SPICE_OPTIONS USER_PRIORITY"),
        (RESERVED, "VROUTER_ID VROUTER_KEEPALIVED_*"),
        (FORBIDDEN, "TPM_STATE"),
    ),
    # Drivers search the whole document for keys of these. See Section.find for USER_TEMPLATE.
    **_paths("HISTORY_RECORDS TEMPLATE USER_TEMPLATE VMM_DRIVER_ACTION_DATA", (RESERVED, "*")),
    # oned's records. As with any vector, a single value of the same name is a tag.
    **_paths("QEMU_GA_EXEC RESIZE SECURITY_GROUP_RULE SNAPSHOT TMP_CONTEXT VNET_UPDATE", (FORBIDDEN, "*")),
    **_paths(
        "DISK",
        (NAME, "IMAGE IMAGE_UNAME DATASTORE NAME"),
        (NUMBER, "IMAGE_ID IMAGE_UID DISK_ID DATASTORE_ID IMAGE_STATE SIZE IOTHREAD IOTHREADS"),
        # FireEdge sends the number of an image's type, which oned replaces.
        (choice("fs swap CDROM FILE OS DATABLOCK 0 1 2 7"), "TYPE"),
        (FORMAT, "FORMAT DRIVER"),
        (FILE_SYSTEM, "FS"),
        (_BUS, "DEV_PREFIX"),
        (DEVICE, "TARGET"),
        (choice("default none writethrough writeback directsync unsafe"), "CACHE"),
        (choice("threads native io_uring"), "IO"),
        (choice("ignore unmap"), "DISCARD"),
        (YES_NO, "READONLY"),
        (COUNT, "VIRTIO_BLK_QUEUES"),
        (WORD, "SERIAL SIZEUNIT"),
        (choice("FILE"), "DISK_TYPE"),
        (DERIVED, "CLONE CLUSTER_ID DISK_SNAPSHOT_TOTAL_SIZE ORDER SAVE SIZE_PREV TM_MAD"),
        (FROM_STORAGE, "ALLOW_ORPHANS CEPH_* EC_POOL_NAME LVM_THIN_ENABLE PERSISTENT PERSISTENT_SNAPSHOTS POOL_NAME"),
        (FROM_STORAGE, "QCOW2_STANDALONE RBD_FORMAT SPARSE"),
    ),
    **_paths(
        "NIC NIC_ALIAS",
        *_GUEST_NETWORK,
        *_CONSOLES,
        _CONSOLE_TARGET,
        (NAME, "NETWORK NETWORK_UNAME"),
        (ID, "NETWORK_ID NETWORK_UID NIC_ID"),
        (WORD, "NAME PARENT MODEL PCI_TYPE"),
        (NETWORK_MODE, "NETWORK_MODE"),
        (EXPRESSION, "SCHED_REQUIREMENTS SCHED_RANK"),
        (ADDRESS, "IP IP6"),
        (COUNT, "VIRTIO_QUEUES"),
        (YES_NO, "FLOATING_IP FLOATING_ONLY VROUTER_MANAGEMENT AUTO_VIRTIO_QUEUES"),
        (RESERVED._replace(danger=r"\A\Z", is_kept=True), _BANDWIDTH),
        (DERIVED, "ALIAS_IDS AR_ID CLUSTER_ID ORDER PARENT_NETWORK_ID"),
        (FROM_LEASE, "IP6_GLOBAL IP6_LINK IP6_ULA"),
    ),
    # A gateway's public address.
    "NIC_ALIAS/EXTERNAL": YES_NO,
    **_paths("NIC_DEFAULT", *_GUEST_NETWORK, *_CONSOLES, _CONSOLE_TARGET, (WORD, "MODEL"), (COUNT, "VIRTIO_QUEUES")),
    **_paths(
        "OS",
        (WORD, "ARCH MACHINE"),
        (WORDS, "BOOT"),
        (FIRMWARE, "FIRMWARE"),
        (FORMAT, "FIRMWARE_FORMAT"),
        (YES_NO, "FIRMWARE_SECURE"),
        (choice("scsi sata"), "SD_DISK_BUS"),
        (FILES, "KERNEL_DS INITRD_DS"),
        (KERNEL_OPTIONS, "KERNEL_CMD ROOT"),
        # A node keeps a VM's TPM state under its UUID.
        (FORBIDDEN, "UUID"),
    ),
    **_paths(
        "FEATURES",
        (YES_NO, "ACPI APIC PAE HYPERV LOCALTIME GUEST_AGENT RAS MIGRATE_COMPRESSED"),
        (COUNT, "VIRTIO_SCSI_QUEUES VIRTIO_BLK_QUEUES IOTHREADS"),
        (NUMBER, "PCIHOLE64"),
        (WORD, "GIC"),
        (PERCENTAGES, "MIGRATE_AUTO_CONVERGE*"),
    ),
    **_paths(
        "GRAPHICS",
        (choice("VNC SPICE SDL NONE"), "TYPE"),
        (ADDRESS, "LISTEN"),
        (CONSOLE_PORT, "PORT"),
        (CONSOLE_PASSWORD, "PASSWD"),
        (YES_NO, "RANDOM_PASSWD"),
        (WORD, "KEYMAP CUSTOM_KEYMAP"),
    ),
    **_paths("VIDEO", (WORD, "TYPE RESOLUTION*"), (YES_NO, "IOMMU ATS"), (NUMBER, "VRAM")),
    **_paths("INPUT", (WORD, "TYPE BUS")),
    **_paths("CPU_MODEL", (WORD, "MODEL"), (WORDS, "FEATURES")),
    **_paths("TPM", (choice("tpm-tis tpm-crb"), "MODEL")),
    **_paths(
        "TOPOLOGY",
        (FACTOR, "SOCKETS CORES THREADS"),
        (ID, "NODE_AFFINITY"),
        (choice("shared private"), "MEMORY_ACCESS"),
        (choice("NONE"), "PIN_POLICY"),
        (YES_NO, "ENABLE_NUMA"),
    ),
    **_paths("MEMORY_ENCRYPTION", (choice("SEV SEV-ES SEV-SNP"), "TYPE")),
    **_paths("RAW", (WORD, "TYPE"), (YES_NO, "VALIDATE")),
    **_paths("VMGROUP", (NUMBER, "VMGROUP_ID VMGROUP_UID"), (NAME, "VMGROUP_NAME VMGROUP_UNAME ROLE")),
    **_paths("BACKUP_CONFIG", *_BACKUP, (NUMBERS, "DISK_IDS")),
    **_paths(
        "CONTEXT",
        (TEXT, "*"),
        (FILES, "FILES_DS"),
        (DEVICE, "TARGET"),
        (_BUS, "DEV_PREFIX"),
        (NUMBER, "DISK_ID"),
        (RESERVED, "FILES DRIVER"),
    ),
    **_SCHEDULE,
}

VLANS = "VLAN_ID OUTER_VLAN_ID CVLANS VLAN_TAGGED_ID"
# A network passes these to its NICs, on which they are restricted.
_WIRING = (
    (VLAN, VLANS),
    (FIXED, f"{_BANDWIDTH} MTU SPOOFCHK TRUST VXLAN_MC VXLAN_MODE VXLAN_TEP"),
    (FORBIDDEN, "BRIDGE BRIDGE_CONF BRIDGE_TYPE CONF FILTER FILTER_IP_SPOOFING FILTER_MAC_SPOOFING IP_LINK_CONF"),
    (FORBIDDEN, "OVS_BRIDGE_CONF PHYDEV QINQ_TYPE VN_MAD EXTERNAL EXTERNAL_IP AWS_ALLOCATION_ID VULTR_IP_ID"),
)
_NETWORK = {
    **_COMMON,
    **_paths(
        "",
        *_GUEST_NETWORK,
        *_WIRING,
        (SHARED_TEXT, "*"),
        _NAME_PREFIX,
        # A reservation's.
        (NUMBER, "SIZE AR_ID NETWORK_ID"),
        (ADDRESS, "IP IP6 MAC"),
        (YES_NO, "AUTOMATIC_VLAN_ID AUTOMATIC_OUTER_VLAN_ID"),
        (RESERVED, "CLUSTER_IDS LEASE TEMPLATE_ID"),
        (FORBIDDEN, "VNET_UPDATE"),
    ),
    **_paths(
        "AR",
        *_GUEST_NETWORK,
        *_WIRING,
        (SHARED_TEXT, "*"),
        (choice("IP4 IP6 IP6_STATIC IP4_6 IP4_6_STATIC ETHER"), "TYPE"),
        (NUMBER, "AR_ID SIZE PREFIX_LENGTH"),
        (ADDRESS, "IP IP6 MAC"),
        (PREFIX, "GLOBAL_PREFIX ULA_PREFIX"),
        (YES_NO, "SHARED"),
        (RESERVED, "ALLOCATED NEXT_INDEX PARENT_NETWORK_AR_ID"),
        (FORBIDDEN, "IPAM_MAD PORT_START PORT_SIZE"),
    ),
    **_paths("LEASES", (ADDRESS, "IP IP6 MAC"), (NUMBER, "AR_ID")),
}

_IMAGE = {
    **_COMMON,
    **_paths(
        "",
        (SHARED_TEXT, "*"),
        (_IMAGE_TYPE, "TYPE"),
        (SOURCE, "PATH"),
        (NUMBER, "SIZE FROM_APP"),
        (FORMAT, "FORMAT DRIVER"),
        (FILE_SYSTEM, "FS"),
        (YES_NO, "PERSISTENT READONLY NO_DECOMPRESS"),
        (choice("IMMUTABLE SHAREABLE"), "PERSISTENT_TYPE"),
        (_BUS, "DEV_PREFIX"),
        (DEVICE, "TARGET"),
        (WORD, "SERIAL"),
        (CHECKSUM, "MD5 SHA1 FROM_APP_MD5"),
        (NAME, "FROM_APP_NAME"),
        (RESERVED, "DISK_TYPE ISCSI_* LUKS_SECRET MOUNT_POINT MOUNT_TAG SAVED_DISK_ID SAVED_VM_ID SAVE_AS_HOT SOURCE"),
        (FORBIDDEN, "BACKUP_DISK_IDS BACKUP_JOB_ID BACKUP_SELECTED_DISKS FROM_BACKUP_DS"),
    ),
}

_ACCOUNT = {
    **_COMMON,
    **_paths("", (NUMBER, "UMASK"), (RESERVED, "VM_USE_OPERATIONS VM_MANAGE_OPERATIONS VM_ADMIN_OPERATIONS")),
    **_paths("FIREEDGE SUNSTONE", (TEXT, "*"), (WORDS, "VIEWS GROUP_ADMIN_VIEWS")),
}

ATTRIBUTES: Mapping[str, Mapping[str, Form]] = {
    # Also VM templates and virtual routers.
    "vm": _VM,
    # A VM's own update through OneGate. oned restricts nothing there if an administrator owns the VM.
    "guest": {
        **_VM,
        **_paths(
            "",
            (RESERVED, "SCHED_REQUIREMENTS"),
            (FIXED, "SERVICE_ID ROLE_NAME USER_PRIORITY NEBULA_HA_* NEBULA_HA_BACKUP NEBULA_HA_FAILOVER"),
        ),
    },
    "image": _IMAGE,
    # Also address ranges, reservations and leases.
    "network": _NETWORK,
    # oned applies a group's VLAN rules neither when it stores a template, nor to what a network takes from one.
    "vntemplate": {**_NETWORK, **_paths("", (FIXED, VLANS)), **_paths("AR", (FIXED, VLANS))},
    "secgroup": {
        **_COMMON,
        **_paths(
            "RULE",
            (choice("TCP UDP ICMP ICMPV6 IPSEC ALL"), "PROTOCOL"),
            (choice("INBOUND OUTBOUND"), "RULE_TYPE"),
            (PORTS, "RANGE"),
            (ADDRESS, "IP"),
            (NUMBER, "SIZE NETWORK_ID ICMP_TYPE ICMPV6_TYPE ICMPv6_TYPE"),
            (NAME, "NAME RANGE_TYPE TARGET"),
        ),
    },
    "vmgroup": {
        **_COMMON,
        "NEBULA_HA_STRICT": YES_NO,
        **_paths(
            "ROLE",
            (NAME, "NAME"),
            (NUMBER, "ID"),
            (choice("NONE AFFINED ANTI_AFFINED"), "POLICY"),
            (NUMBERS, "HOST_AFFINED HOST_ANTI_AFFINED"),
        ),
    },
    "user": {**_ACCOUNT, "TOKEN_PASSWORD": WORD},
    # These two give a directory's users the group.
    "group": {**_ACCOUNT, **_paths("", (RESERVED, "GROUP_DN SAML_GROUP"))},
    "backupjob": {
        **_COMMON,
        **_paths(
            "",
            *_BACKUP,
            (NUMBERS, "BACKUP_VMS"),
            (NUMBER, "DATASTORE_ID PRIORITY"),
            (YES_NO, "RESET"),
            (choice("SEQUENTIAL PARALLEL"), "EXECUTION"),
            (RESERVED, "BACKUP_VMS_OLD DISK_IDS INTERACTIVE"),
        ),
        **_SCHEDULE,
    },
    # The options of a backup's restore.
    "restore": _paths("", (NAME, "NAME"), (YES_NO, "NO_IP NO_NIC"), (ID, "INCREMENT_ID DISK_ID")),
    "marketapp": {
        **_COMMON,
        **_paths(
            "",
            (ID, "ORIGIN_ID MARKETPLACE_ID"),
            (choice("IMAGE VMTEMPLATE SERVICE_TEMPLATE"), "TYPE"),
            (BASE64, "APPTEMPLATE64 VMTEMPLATE64"),
            (FORMAT, "FORMAT"),
            (CHECKSUM, "MD5"),
            (NUMBER, "SIZE"),
            (RESERVED, "SOURCE IMPORT_ID"),
        ),
    },
    "document": _COMMON,
    # What a group's administrator gives to its members.
    "quota": _paths("VM DATASTORE NETWORK IMAGE", (LIMIT, "*"), (NUMBERS, "CLUSTER_IDS")),
}

_OWNED = "backupjob document image marketapp secgroup template vm vmgroup vn vntemplate vrouter"
_READABLE = f"{_OWNED} cluster datastore group hook host market user vdc zone"
_SECTIONS = {"template": "vm", "vrouter": "vm", "vn": "network"}


def _template(index: int, section: str, forms: Mapping[int, Form] | None = None) -> Method:
    return Method(forms or {}, (index, section))


METHODS: Mapping[str, Method] = {
    **{f"system.{verb}": Method() for verb in ("listMethods", "methodExist", "methodHelp", "methodSignature")},
    **_methods(f"{_READABLE} acl groupquota hooklog userquota", "info"),
    **_methods(" ".join(f"{kind}pool" for kind in _READABLE.split()), "info"),
    **_methods("host hostpool vm vmpool", "monitoring"),
    **_methods("vmpool", "accounting showback"),
    **_methods("vmpool", "info infoextended", Method({5: SEARCH})),
    **_methods("vmpool", "infoset", Method({1: NUMBERS})),
    **_methods("system", "config version"),
    **_methods("zone", "raftstatus"),
    **_methods(_OWNED, "chmod chown"),
    **_methods(_OWNED.replace(" vm ", " "), "delete"),
    **_methods(_OWNED.replace(" secgroup", ""), "lock unlock"),
    **_methods(_OWNED, "rename", Method({2: NAME})),
    **_methods("image secgroup template vntemplate", "clone", Method({2: NAME})),
    **{f"one.{kind}.allocate": _template(1, _SECTIONS.get(kind, kind)) for kind in _OWNED.split()},
    **{f"one.{kind}.update": _template(2, _SECTIONS.get(kind, kind)) for kind in f"{_OWNED} group user".split()},
    "one.document.allocate": Method({}, (1, "document"), is_for_oneflow=True),
    "one.document.update": Method({}, (2, "document"), is_for_oneflow=True),
    "one.document.clone": Method({2: NAME}, is_for_oneflow=True),
    **_methods("vm", "attachsg backup detach detachnic detachsg disksnapshotdelete disksnapshotrevert recover restore"),
    **_methods("vm", "scheddelete snapshotdelete snapshotrevert vmgroupdel"),
    **_methods("vm", "attach attachnic resize schedadd updateconf", _template(2, "vm")),
    **_methods("vm", "schedupdate updatenic", _template(3, "vm")),
    "one.vm.action": Method({1: choice(_ACTIONS)}),
    "one.vm.diskresize": Method({3: NUMBER}),
    "one.vm.disksaveas": Method({3: NAME, 4: _IMAGE_TYPE}),
    "one.vm.disksnapshotcreate": Method({3: SHARED_TEXT}),
    "one.vm.disksnapshotrename": Method({4: SHARED_TEXT}),
    "one.vm.snapshotcreate": Method({2: SHARED_TEXT}),
    "one.vm.vmgroupadd": Method({3: NAME}),
    "one.template.instantiate": _template(4, "vm", {2: NAME}),
    "one.vrouter.instantiate": _template(6, "vm", {4: NAME}),
    "one.vrouter.attachnic": _template(2, "vm"),
    "one.vrouter.detachnic": Method(),
    **_methods("image", "enable persistent snapshotdelete snapshotflatten snapshotrevert"),
    "one.image.chtype": Method({2: _IMAGE_TYPE}),
    "one.image.restore": _template(3, "restore"),
    **_methods("vn", "free_ar rm_ar"),
    **_methods("vn", "add_ar hold release reserve update_ar", _template(2, "network")),
    "one.vntemplate.instantiate": _template(3, "network", {2: NAME}),
    "one.secgroup.commit": Method(),
    "one.vmgroup.roleadd": _template(2, "vmgroup"),
    "one.vmgroup.roleupdate": _template(3, "vmgroup"),
    "one.vmgroup.roledelete": Method(),
    **_methods("backupjob", "backup cancel priority retry scheddelete"),
    "one.backupjob.schedadd": _template(2, "backupjob"),
    "one.backupjob.schedupdate": _template(3, "backupjob"),
    "one.marketapp.enable": Method(),
    **_methods("user", "addgroup chgrp delete delgroup enable"),
    **_methods("group", "addadmin deladmin"),
    "one.user.allocate": Method({1: ACCOUNT, 2: TEXT, 3: WORD}),
    "one.user.chauth": Method({2: WORD, 3: TEXT}),
    "one.user.login": Method({1: TEXT, 2: TEXT}),
    "one.user.passwd": Method({2: TEXT}),
    "one.user.quota": _template(2, "quota"),
}

# What oned and its drivers add to a stored object, besides the DERIVED attributes.
GENERATED = {
    "vm": "CLONING_TEMPLATE_ID DEPLOY_ID VROUTER_* NUMA_NODE/* SECURITY_GROUP_RULE/* "
    "SNAPSHOT/* RESIZE/* TPM_STATE* VNET_UPDATE/* OS/UUID OS/KERNEL OS/INITRD OS/*_DS_* CONTEXT/FILES_DS DISK/SOURCE "
    "DISK/*TYPE DISK/*_TARGET DISK/ORIGINAL_SIZE DISK/TM_MAD_SYSTEM NIC*/MAC NIC*/BRIDGE* NIC*/VN_MAD NIC*/PHYDEV "
    "DISK/HOTPLUG_SAVE_AS* DISK/DISK_SNAPSHOT_* DISK/RESIZE DISK/CLONING DISK/ATTACH NIC*/ATTACH "
    "NIC*/TARGET NIC*/*VLAN* NIC*/MTU NIC*/FILTER* NIC*/*CONF NIC*/ALIAS_ID NIC*/PARENT_ID NIC*/VROUTER_* NEBULA_HA_*",
    "image": "BACKUP_* FROM_BACKUP_DS SAVED_* SAVE_AS_HOT NEBULA_HA_*",
    "network": "BRIDGE* PHYDEV VN_MAD MTU FILTER* *CONF TEMPLATE_ID VNET_UPDATE/* NEBULA_HA_* AR/ALLOCATED "
    "AR/NEXT_INDEX AR/PARENT_NETWORK_AR_ID",
}
