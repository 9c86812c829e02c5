# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a viewer may call and see. No I/O.

oned has no right to read alone: USE also clones, instantiates and shows secrets. So a viewer has no rights, and the
gate reads with oneadmin's session. Only the methods and the names that are listed here pass.
"""

from __future__ import annotations

import json
import re
from functools import lru_cache
from typing import Any
from xml.parsers import expat

from ..lib.user_input import calls, documents
from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal, Value
from .lookups import SELF, Account


def _split(names: str) -> frozenset[str]:
    return frozenset(names.split())


_KINDS = """backupjob cluster datastore document group hook host image market marketapp secgroup template user vdc vm
    vmgroup vn vntemplate vrouter"""
_READS = {f"one.{kind}{pool}.info" for kind in _KINDS.split() for pool in ("", "pool")} | _split(
    """one.acl.info one.groupquota.info one.userquota.info one.host.monitoring one.hostpool.monitoring
    one.vm.monitoring one.vmpool.monitoring one.vmpool.infoextended one.vmpool.infoset one.vmpool.accounting
    one.vmpool.showback one.zone.raftstatus"""
)
# oned answers these for any user.
_PUBLIC = ("one.system.config", "one.system.version", "one.zone.info", "one.zonepool.info")
_OWN_ACCOUNT = ("one.user.info", "one.user.passwd", "one.user.update")
# The filters of a pool that select the caller's objects, or those of the caller's groups.
_OWN_FILTERS = (-1, -3, -4)
_SERVICES = re.compile(r"/+service(_template)?(/[0-9]{1,10})?/?")

# The fields of oned's documents. A source's URL, a description and an error message can each hold a password.
_FIELDS = _split(
    """ID OID UID GID UNAME GNAME NAME TYPE STATE PREV_STATE SIZE TEMPLATE TEMPLATE_ID USER_TEMPLATE REGTIME MODTIME
    PERMISSIONS OWNER_U OWNER_M OWNER_A GROUP_U GROUP_M GROUP_A OTHER_U OTHER_M OTHER_A LOCK LOCKED OWNER TIME REQ_ID
    VM VMS VMID LAST_POLL LCM_STATE PREV_LCM_STATE RESCHED STIME ETIME DEPLOY_ID SCHED_ACTIONS
    HISTORY_RECORDS HISTORY SEQ HOSTNAME HID CID VM_MAD TM_MAD DS_ID ACTION PSTIME PETIME RSTIME RETIME ESTIME EETIME
    REQUEST_ID SNAPSHOTS SNAPSHOT DISK_ID ACTIVE CHILDREN PARENT DATE ALLOW_ORPHANS CURRENT_BASE NEXT_SNAPSHOT
    BACKUPS BACKUP_CONFIG BACKUP_IDS BACKUP_JOB_ID BACKUP_VOLATILE FS_FREEZE INCREMENT_MODE KEEP_LAST MODE
    MONITORING TIMESTAMP CPU MEMORY DISK_SIZE DISKRDBYTES DISKWRBYTES DISKRDIOPS DISKWRIOPS NETRX NETTX CAPACITY SYSTEM
    FREE_CPU USED_CPU FREE_MEMORY USED_MEMORY
    HOST HOSTS HOST_ID IM_MAD HOST_SHARE MEM_USAGE CPU_USAGE TOTAL_MEM TOTAL_CPU MAX_MEM MAX_CPU VMS_THREAD DISK_USAGE
    DS FREE_DISK MAX_DISK USED_DISK PCI_DEVICES PCI SHORT_ADDRESS CLASS CLASS_NAME DEVICE DEVICE_NAME VENDOR VENDOR_NAME
    NUMA_NODES NUMA_NODE NODE NODE_ID CORE CPUS DEDICATED HUGEPAGE PAGES DISTANCE FREE USED USAGE TOTAL
    CLUSTER CLUSTERS CLUSTER_ID CLUSTER_IDS DATASTORE DATASTORES DATASTORE_ID DS_MAD BASE_PATH DISK_TYPE TOTAL_MB
    FREE_MB USED_MB IMAGE IMAGES PERSISTENT FORMAT FS CLONES APP_CLONES CLONING_OPS CLONING_ID TARGET_SNAPSHOT
    BACKUP_INCREMENTS INCREMENT PARENT_ID BACKUP_DISK_IDS VMTEMPLATE VNTEMPLATE DOCUMENT HOOK
    VNET VNETS VNET_ID BRIDGE BRIDGE_TYPE VN_MAD PHYDEV VLAN_ID OUTER_VLAN_ID VLAN_ID_AUTOMATIC OUTER_VLAN_ID_AUTOMATIC
    PARENT_NETWORK_ID PARENT_NETWORK_AR_ID AR_POOL AR AR_ID USED_LEASES LEASES LEASE MAC MAC_END IP IP_END IP6 IP6_END
    IP6_LINK IP6_ULA IP6_ULA_END IP6_GLOBAL IP6_GLOBAL_END GLOBAL_PREFIX ULA_PREFIX PREFIX_LENGTH VROUTER VROUTERS
    UPDATED_VMS OUTDATED_VMS UPDATING_VMS ERROR_VMS BACKING_UP_VMS SECURITY_GROUP
    VM_GROUP ROLES ROLE POLICY HOST_AFFINED HOST_ANTI_AFFINED BACKUPJOB PRIORITY LAST_BACKUP_TIME LAST_BACKUP_DURATION
    USER USERS GROUP GROUPS ADMINS AUTH_DRIVER ENABLED QUOTAS DEFAULT_USER_QUOTAS DEFAULT_GROUP_QUOTAS VM_QUOTA
    DATASTORE_QUOTA NETWORK_QUOTA IMAGE_QUOTA NETWORK RVMS PCI_DEV PCI_NIC SYSTEM_DISK_SIZE
    VDC ZONE ZONE_ID ACL RESOURCE RIGHTS STRING SERVER_ID TERM VOTEDFOR COMMIT LOG_INDEX LOG_TERM FEDLOG_INDEX
    MARKETPLACE MARKETPLACE_ID MARKET_MAD MARKETPLACEAPP MARKETPLACEAPPS ORIGIN_ID VERSION
    SHOWBACK VMNAME YEAR MONTH HOURS RHOURS CPU_COST MEMORY_COST DISK_COST TOTAL_COST"""
)
# A measurement's rate and forecast, and a quota's counters.
_VARIANT = re.compile(r"^RUNNING_|(_BW)?(_FORECAST(_FAR)?|_USED)?$")
_USER_ATTRIBUTES = _split(
    """HYPERVISOR LABELS LOGO SCHED_REQUIREMENTS SCHED_DS_REQUIREMENTS SERVICE_ID ROLE_NAME NEBULA_HA_BACKUP
    NEBULA_HA_FAILOVER NEBULA_HA_PRIORITY"""
)
# FireEdge and Sunstone would open a console with GRAPHICS, or with a NIC's SSH or RDP.
_ATTRIBUTES = _USER_ATTRIBUTES | _split(
    """ID NAME TYPE TIME VMID TEMPLATE_ID CPU VCPU VCPU_MAX MEMORY MEMORY_MAX CPU_COST MEMORY_COST DISK_COST
    OS ARCH MACHINE BOOT FIRMWARE CPU_MODEL MODEL TOPOLOGY SOCKETS CORES THREADS PIN_POLICY PCI PCI_ID SHORT_ADDRESS
    DISK DISK_ID IMAGE IMAGE_ID DATASTORE DATASTORE_ID SIZE TARGET DEV_PREFIX DRIVER FORMAT CACHE CLONE SAVE PERSISTENT
    READONLY TOTAL_IOPS_SEC READ_IOPS_SEC WRITE_IOPS_SEC TOTAL_BYTES_SEC READ_BYTES_SEC WRITE_BYTES_SEC
    NIC NIC_ALIAS NIC_ID ALIAS_IDS PARENT NETWORK NETWORK_ID NETWORK_MODE IP IP6 IP6_GLOBAL IP6_ULA MAC BRIDGE VN_MAD
    PHYDEV VLAN_ID MTU NETWORK_ADDRESS NETWORK_MASK GATEWAY GATEWAY6 DNS DHCP UPLINK SECURITY_GROUPS
    RULE SECURITY_GROUP_RULE SECURITY_GROUP_ID SECURITY_GROUP_NAME RULE_TYPE PROTOCOL RANGE ICMP_TYPE
    SNAPSHOT SNAPSHOT_ID SCHED_ACTION ACTION REPEAT DAYS END_TYPE END_VALUE DONE VMGROUP VMGROUP_ID ROLE AFFINED
    ANTI_AFFINED VROUTER VROUTER_ID BACKUP_VMS KEEP_LAST MODE DS_MAD TM_MAD DISK_TYPE POOL_NAME IM_MAD VM_MAD HOSTNAME
    MODELNAME CPUSPEED VERSION RESERVED_CPU RESERVED_MEM"""
)
_SECTIONS = {"TEMPLATE": _ATTRIBUTES, "USER_TEMPLATE": _USER_ATTRIBUTES}
_SERVICE_KEYS = _FIELDS | _split(
    """DOCUMENT_POOL BODY name state deployment registration_time start_time roles type cardinality min_vms max_vms
    parents template_id nodes deploy_id vm_info"""
)
# FireEdge's preloads open neither the log nor a console of a VM that has this.
_MARK = "<NEBULA_HA_REDACTED>YES</NEBULA_HA_REDACTED>"
_HEAD = (
    '<?xml version="1.0" encoding="UTF-8"?><methodResponse><params><param><value><array><data>'
    "<value><boolean>1</boolean></value><value><string>"
)
_TAIL = "</string></value><value><i4>0</i4></value></data></array></value></param></params></methodResponse>"


def is_own_call(call: Call, name: str, account: Account) -> bool:
    """Return whether a call needs no more than the viewer's own session."""
    if call.method in _OWN_ACCOUNT:
        return call.number(1) in (SELF, account.number)
    if call.method == "one.group.info":
        return call.number(1) in (SELF, account.group)
    return call.method in _PUBLIC or (call.method == "one.user.login" and call.string(1) == name)


def prepare_read(call: Call, account: Account, session: str) -> Call:
    """Return the call that oneadmin's session makes for a viewer, or raise Refusal."""
    if call.method not in _READS:
        raise _refuse()
    # Whether a search matches would disclose a hidden value, one character at a time.
    allowed = "[0-9, ]*" if call.method == "one.vmpool.infoset" else ""
    if any(value.kind == "string" and not re.fullmatch(allowed, value.text) for value in call.values[1:]):
        raise Refusal("Not authorized. A viewer cannot search.", AUTHORIZATION)
    values = list(call.values[1:])
    if "pool." not in call.method:
        # A flag asks oned to decrypt the object.
        values = [calls.to_value(False) if value.kind == "boolean" else value for value in values]
    elif call.method != "one.hostpool.monitoring" and call.number(1) in _OWN_FILTERS:
        values[0] = calls.to_value(account.number)
    return Call(call.method, (Value("string", session), *values))


def check_service_request(method: str, path: str) -> None:
    """Refuse a viewer's request to OneFlow, unless it reads services or their templates."""
    if method != "GET" or not _SERVICES.fullmatch(path):
        raise _refuse()


def _refuse() -> Refusal:
    return Refusal("Not authorized. A viewer may only read.", AUTHORIZATION)


def redact_services(response: bytes) -> bytes:
    """Return OneFlow's response with only the listed keys. Its errors are plain text."""

    def select(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        return {key: value for key, value in pairs if key in _SERVICE_KEYS}

    try:
        return json.dumps(json.loads(response, object_pairs_hook=select)).encode()
    except ValueError:
        return b"OneFlow cannot show this."


@lru_cache(maxsize=1024)
def _is_field(name: str) -> bool:
    return _VARIANT.sub("", name) in _FIELDS


class Redactor:
    """Keep the listed elements of a successful response, which arrives in parts."""

    def __init__(self) -> None:
        self._output = [_HEAD]
        # The open elements that are shown, and how many are open below the first that is not.
        self._path: list[str] = []
        self._hidden = 0
        self._is_document = False
        self._inner = expat.ParserCreate()
        self._inner.StartElementHandler, self._inner.EndElementHandler = self._start, self._end
        self._inner.CharacterDataHandler = self._add_text
        self._outer = expat.ParserCreate()
        self._outer.StartElementHandler = lambda name, _attributes: self._note_value(name == "string")
        self._outer.EndElementHandler = lambda _name: self._note_value(False)
        self._outer.CharacterDataHandler = self._parse_document
        self._outer.buffer_text = self._inner.buffer_text = True

    def feed(self, part: bytes, is_last: bool) -> bytes:
        """Return what may be sent now. After invalid XML nothing follows, so the client's parser fails too."""
        try:
            self._outer.Parse(part, is_last)
            if is_last:
                self._inner.Parse("", True)
                self._output.append(_TAIL)
        except expat.ExpatError:
            return b""
        text, self._output = "".join(self._output), []
        return text.encode()

    def _note_value(self, is_document: bool) -> None:
        self._is_document = is_document

    def _parse_document(self, text: str) -> None:
        if self._is_document:
            self._inner.Parse(text, False)

    def _is_shown(self, name: str) -> bool:
        section = next((_SECTIONS[parent] for parent in self._path if parent in _SECTIONS), None)
        return name in section if section else not self._path or _is_field(name)

    def _start(self, name: str, _attributes: object) -> None:
        if self._hidden or not self._is_shown(name):
            self._hidden += 1
        else:
            self._path.append(name)
            self._write(f"<{name}>")

    def _end(self, name: str) -> None:
        if self._hidden:
            self._hidden -= 1
        else:
            self._write(f"{_MARK * (self._path == ['VM'])}</{name}>")
            self._path.pop()

    def _add_text(self, text: str) -> None:
        if not self._hidden:
            self._write(documents.escape(text))

    def _write(self, xml: str) -> None:
        self._output.append(documents.escape(xml))
