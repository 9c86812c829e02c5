# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API methods and default settings of the newest series, with which release_report.py compares a release. No I/O.

For a new series, add and remove what its report names.
"""

from __future__ import annotations

RELEASE = "7.4.0"


def _expand(table: str, start: str = "") -> frozenset[str]:
    """Return the names in a table, whose lines have a prefix, a colon, and the rest of each name."""
    rows = (line.partition(":") for line in table.splitlines())
    return frozenset(start + prefix + rest for prefix, _colon, rests in rows for rest in rests.split())


_METHODS = """
acl.: addrule delrule info
backupjob.: allocate backup cancel chmod chown delete info lock priority rename retry schedadd scheddelete schedupdate
backupjob.: unlock update
backupjobpool.: info
cluster.: adddatastore addhost addvnet allocate deldatastore delete delhost delvnet info optimize plandelete
cluster.: planexecute rename update
clusterpool.: info
datastore.: allocate chmod chown delete enable info rename update
datastorepool.: info
document.: allocate chmod chown clone delete info lock rename unlock update
documentpool.: info
group.: addadmin allocate deladmin delete info quota update vlan
grouppool.: info
groupquota.: info update
hook.: allocate delete info lock rename retry unlock update
hooklog.: info
hookpool.: info
host.: allocate delete info monitoring rename status update
hostpool.: info monitoring
image.: allocate chmod chown chtype clone delete enable info lock persistent rename restore snapshotdelete
image.: snapshotflatten snapshotrevert unlock update
imagepool.: info
internal.: vmmonitor
market.: allocate allocatedb chmod chown delete enable info rename update updatedb
marketapp.: allocate allocatedb chmod chown delete dropdb enable info lock rename unlock update updatedb
marketapppool.: info
marketpool.: info
secgroup.: allocate chmod chown clone commit delete info rename update
secgrouppool.: info
system.: config sql sqlquery version
template.: allocate chmod chown clone delete info instantiate lock rename unlock update
templatepool.: info
user.: addgroup allocate chauth chgrp delete delgroup enable info login passwd quota update
userpool.: info
userquota.: info update
vdc.: addcluster adddatastore addgroup addhost addvnet allocate delcluster deldatastore delete delgroup delhost
vdc.: delvnet info rename update
vdcpool.: info
vm.: action allocate attach attachnic attachpci attachsg backup backupcancel cancelexec chmod chown deploy detach
vm.: detachnic detachpci detachsg diskresize disksaveas disksnapshotcreate disksnapshotdelete disksnapshotrename
vm.: disksnapshotrevert exec info lock migrate monitoring recover rename resize restore retryexec schedadd scheddelete
vm.: schedupdate snapshotcreate snapshotdelete snapshotrevert unlock update updateconf updatenic vmgroupadd vmgroupdel
vmgroup.: allocate chmod chown delete info lock rename roleadd roledelete roleupdate unlock update
vmgrouppool.: info
vmpool.: accounting calculateshowback info infoextended infoset monitoring showback
vn.: add_ar allocate chmod chown delete free_ar hold info lock recover release rename reserve rm_ar unlock update
vn.: update_ar
vnpool.: info
vntemplate.: allocate chmod chown clone delete info instantiate lock rename unlock update
vntemplatepool.: info
vrouter.: allocate attachnic chmod chown delete detachnic info instantiate lock rename unlock update
vrouterpool.: info
zone.: addserver allocate delete delserver enable fedreplicate info raftstatus rename replicate resetserver update
zone.: updatedb voterequest
zonepool.: info
"""
_ONED = """
: ACTION_TIMEOUT COLD_MIGRATE_MODE CONTEXT_ALLOW_ETH_UPDATES CONTEXT_RESTRICTED_DIRS CONTEXT_SAFE_DIRS
: DATASTORE_CAPACITY_CHECK DEFAULT_DEVICE_PREFIX DEFAULT_IMAGE_TYPE DEFAULT_UMASK DEFAULT_VDC_CLUSTER_DATASTORE_ACL
: DEFAULT_VDC_CLUSTER_HOST_ACL DEFAULT_VDC_CLUSTER_NET_ACL DEFAULT_VDC_DATASTORE_ACL DEFAULT_VDC_HOST_ACL
: DEFAULT_VDC_VNET_ACL DRS_INTERVAL GRPC_LISTEN_ADDRESS GRPC_PORT INHERIT_DATASTORE_ATTR INHERIT_IMAGE_ATTR
: INHERIT_VNET_ATTR LISTEN_ADDRESS LIVE_RESCHEDS MAC_GLOBAL_SPACE MAC_PREFIX MAX_ACTIONS_PER_CLUSTER
: MAX_ACTIONS_PER_HOST MAX_BACKUPS MAX_BACKUPS_HOST MONITORING_INTERVAL_DATASTORE MONITORING_INTERVAL_MARKET
: NETWORK_SIZE PORT SCHED_MAX_WND_LENGTH SCHED_MAX_WND_TIME SCHED_RETRY_TIME SCRIPTS_REMOTE_DIR
: SESSION_EXPIRATION_TIME SHOWBACK_ONLY_RUNNING VM_ADMIN_OPERATIONS VM_MANAGE_OPERATIONS VM_SNAPSHOT_FACTOR
: VM_USE_OPERATIONS
AUTH_MAD/: AUTHN EXECUTABLE
AUTH_MAD_CONF/: DRIVER_MANAGED_GROUPS DRIVER_MANAGED_GROUP_ADMIN MAX_TOKEN_TIME NAME PASSWORD_CHANGE PASSWORD_REQUIRED
DATASTORE_ENCRYPTED_ATTR/: NETAPP_PASS PUREFA_API_TOKEN RESTIC_PASSWORD
DATASTORE_MAD/: ARGUMENTS EXECUTABLE
DB/: BACKEND TIMEOUT
DEFAULT_COST/: CPU_COST DISK_COST MEMORY_COST
DOCUMENT_ENCRYPTED_ATTR/: PROVISION_BODY
DS_MAD_CONF/: DATASTORE_CAPACITY_CHECK MARKETPLACE_ACTIONS NAME PERSISTENT_ONLY REQUIRED_ATTRS
FEDERATION/: MASTER_ONED MASTER_ONED_GRPC MODE SERVER_ID ZONE_ID
GROUP_RESTRICTED_ATTR/: VM_ADMIN_OPERATIONS VM_MANAGE_OPERATIONS VM_USE_OPERATIONS
HM_MAD/: ARGUMENTS EXECUTABLE
HOOK_LOG_CONF/: LOG_RETENTION
IMAGE_RESTRICTED_ATTR/: SOURCE
IM_MAD/: ARGUMENTS EXECUTABLE NAME THREADS
IPAM_MAD/: ARGUMENTS EXECUTABLE
LOG/: DEBUG_LEVEL SYSTEM USE_VMS_LOCATION
MARKET_MAD/: ARGUMENTS EXECUTABLE
MARKET_MAD_CONF/: APP_ACTIONS NAME PUBLIC REQUIRED_ATTRS SUNSTONE_NAME
RAFT/: BROADCAST_TIMEOUT_MS ELECTION_TIMEOUT_MS LIMIT_PURGE LOG_PURGE_TIMEOUT LOG_RETENTION XMLRPC_TIMEOUT_MS
SCHED_MAD/: ARGUMENTS EXECUTABLE
TM_MAD/: ARGUMENTS EXECUTABLE
TM_MAD_CONF/: ALLOW_ORPHANS CLONE_TARGET CLONE_TARGET_SSH DISK_TYPE DISK_TYPE_SSH DRIVER DS_LIVE_MIGRATE DS_MIGRATE
TM_MAD_CONF/: DS_MIGRATE_SNAP LN_TARGET LN_TARGET_SSH NAME PERSISTENT_SNAPSHOTS SHARED TM_MAD_SYSTEM
USER_ENCRYPTED_ATTR/: SSH_PASSPHRASE SSH_PRIVATE_KEY
USER_RESTRICTED_ATTR/: VM_ADMIN_OPERATIONS VM_MANAGE_OPERATIONS VM_USE_OPERATIONS
VLAN_IDS/: RESERVED START
VM_ENCRYPTED_ATTR/: CONTEXT/PASSWORD ONEAPP_ONEKS_CLUSTER_SPEC
VM_MAD/: ARGUMENTS DEFAULT EXECUTABLE KEEP_SNAPSHOTS LIVE_RESIZE NAME SUNSTONE_NAME SUPPORT_SHAREABLE TYPE
VM_RESTRICTED_ATTR/: CONTEXT/FILES CPU_COST DEPLOY_ID DISK/OPENNEBULA_MANAGED DISK/ORIGINAL_SIZE DISK/READ_BYTES_SEC
VM_RESTRICTED_ATTR/: DISK/READ_BYTES_SEC_MAX DISK/READ_BYTES_SEC_MAX_LENGTH DISK/READ_IOPS_SEC DISK/READ_IOPS_SEC_MAX
VM_RESTRICTED_ATTR/: DISK/READ_IOPS_SEC_MAX_LENGTH DISK/SIZE_IOPS_SEC DISK/SIZE_PREV DISK/TOTAL_BYTES_SEC
VM_RESTRICTED_ATTR/: DISK/TOTAL_BYTES_SEC_MAX DISK/TOTAL_BYTES_SEC_MAX_LENGTH DISK/TOTAL_IOPS_SEC
VM_RESTRICTED_ATTR/: DISK/TOTAL_IOPS_SEC_MAX DISK/TOTAL_IOPS_SEC_MAX_LENGTH DISK/WRITE_BYTES_SEC
VM_RESTRICTED_ATTR/: DISK/WRITE_BYTES_SEC_MAX DISK/WRITE_BYTES_SEC_MAX_LENGTH DISK/WRITE_IOPS_SEC
VM_RESTRICTED_ATTR/: DISK/WRITE_IOPS_SEC_MAX DISK/WRITE_IOPS_SEC_MAX_LENGTH DISK_COST EMULATOR MEMORY_COST NIC/BRIDGE
VM_RESTRICTED_ATTR/: NIC/EXTERNAL NIC/FILTER NIC/FILTER_IP_SPOOFING NIC/FILTER_MAC_SPOOFING NIC/INBOUND_AVG_BW
VM_RESTRICTED_ATTR/: NIC/INBOUND_PEAK_BW NIC/INBOUND_PEAK_KB NIC/MAC NIC/OPENNEBULA_MANAGED NIC/OUTBOUND_AVG_BW
VM_RESTRICTED_ATTR/: NIC/OUTBOUND_PEAK_BW NIC/OUTBOUND_PEAK_KB NIC/VLAN_ID NIC/VLAN_TAGGED_ID NIC_ALIAS/BRIDGE
VM_RESTRICTED_ATTR/: NIC_ALIAS/INBOUND_AVG_BW NIC_ALIAS/INBOUND_PEAK_BW NIC_ALIAS/INBOUND_PEAK_KB NIC_ALIAS/MAC
VM_RESTRICTED_ATTR/: NIC_ALIAS/OPENNEBULA_MANAGED NIC_ALIAS/OUTBOUND_AVG_BW NIC_ALIAS/OUTBOUND_PEAK_BW
VM_RESTRICTED_ATTR/: NIC_ALIAS/OUTBOUND_PEAK_KB NIC_ALIAS/VLAN_ID NIC_DEFAULT/BRIDGE NIC_DEFAULT/EXTERNAL
VM_RESTRICTED_ATTR/: NIC_DEFAULT/FILTER NIC_DEFAULT/MAC NIC_DEFAULT/VLAN_ID PCI RAW/DATA TOPOLOGY/HUGEPAGE_SIZE
VM_RESTRICTED_ATTR/: TOPOLOGY/PIN_POLICY USER_INPUTS/CPU USER_INPUTS/MEMORY USER_INPUTS/VCPU USER_PRIORITY
VNC_PORTS/: RESERVED START
VNET_RESTRICTED_ATTR/: AR/BRIDGE AR/FILTER AR/FILTER_IP_SPOOFING AR/FILTER_MAC_SPOOFING AR/PHYDEV AR/VN_MAD BRIDGE
VNET_RESTRICTED_ATTR/: BRIDGE_CONF CLUSTER_IDS CONF EXTERNAL FILTER FILTER_IP_SPOOFING FILTER_MAC_SPOOFING
VNET_RESTRICTED_ATTR/: IP_LINK_CONF OVS_BRIDGE_CONF PHYDEV QINQ_TYPE VN_MAD
VN_MAD_CONF/: BRIDGE_TYPE NAME
VXLAN_IDS/: START
"""
_MONITORD = """
DB/: CONNECTIONS
IM_MAD/: ARGUMENTS EXECUTABLE NAME SUNSTONE_NAME THREADS
LOG/: DEBUG_LEVEL SYSTEM
NETWORK/: ADDRESS MONITOR_ADDRESS PORT PRIKEY PUBKEY THREADS
PROBES_PERIOD/: BEACON_HOST EXEC_VM MONITOR_HOST MONITOR_VM STATE_VM SYNC_STATE_VM SYSTEM_HOST
"""
METHODS = _expand(_METHODS, "one.")
SETTINGS = {"oned.conf": _expand(_ONED), "monitord.conf": _expand(_MONITORD)}
