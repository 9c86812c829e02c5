# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring a saved database, loaded into a scratch database, up to date with the VMs that exist."""

from __future__ import annotations

import copy
import time
from collections.abc import Collection, Iterable, Mapping
from xml.etree.ElementTree import Element

from ....module_utils._database.mariadb import text
from ...lib.cloud.model import BACKUP_TYPE, DONE, number
from ..database import Database, serialize
from . import accounts, vm_records
from .survey import Survey, sequence
from .vm_records import Outcome
from .vm_template import set_text
from .zone_reset import ACCOUNTS

LIVING = f"state <> {DONE}"
# Rows that act on existing VMs come from the current database, with the condition that selects them. Old scheduled
# actions and OneFlow services would stop, move or delete VMs.
CURRENT_ROWS = {
    "host_pool": "TRUE",
    "schedaction_pool": "TRUE",
    "backupjob_pool": "TRUE",
    "vrouter_pool": "TRUE",
    "document_pool": "type = 100",
    "image_pool": f"body LIKE '%<TYPE>{BACKUP_TYPE}</TYPE><DISK_TYPE>%'",
}
# The scheduler's plans would move VMs. Their rows must stay, or it cannot store new ones.
CLEAR_PLANS = "UPDATE {db}.plan_pool SET state = -1, body = CONCAT('<PLAN><ID>', cid, '</ID><STATE>-1</STATE></PLAN>')"
# Objects that are not in a lost database may have had IDs up to this far above the highest known one.
ID_MARGIN = 1000
# The other tables in which an object has a row, with the column of its ID.
COMPANIONS = {
    "user_pool": {"user_quotas": "user_oid"},
    "group_pool": {"group_quotas": "group_oid", "group_vlans": "group_oid"},
    "cluster_pool": {"cluster_vnc_bitmap": "id", "plan_pool": "cid"},
}
# An ACL rule's user and resource have an ID in the lower 32 bits, or 0 for all. The next bit marks a single user.
ACL_ID, ACL_USER = 2**32 - 1, 2**32


class Merge:
    """`current` is the database that is replaced, or None if it is lost or belongs to a new, empty cloud."""

    def __init__(self, scratch: Database, current: Database | None, survey: Survey) -> None:
        self._scratch = scratch
        self._current = current
        self._survey = survey
        self._now = int(time.time())

    def execute(self, nodes: Collection[str], whole: str) -> list[Outcome]:
        """Edit the scratch database, and return what became of the VMs. `whole` names a whole cloud's backup."""
        saved = self._scratch.documents("vm_pool", LIVING)
        current = None
        if self._current:
            terminated = {
                row["oid"] for row in self._current.stream(f"SELECT oid FROM {{db}}.vm_pool WHERE NOT {LIVING}")
            }
            current = vm_records.Current(self._current.documents("vm_pool", LIVING), terminated)
        outcomes = list(vm_records.decide(saved, current, self._survey, None if whole else nodes))
        self._raise_counters()
        if self._current:
            self._copy_current(self._current)
            self._keep_accounts(self._current)
        else:
            for oid, user in self._scratch.documents("user_pool").items():
                self._scratch.update("user_pool", oid, accounts.without_tokens(user))
            self._disarm(nodes if whole else None)
        self._scratch.query(CLEAR_PLANS)
        users, groups = ({*self._scratch.documents(table)} for table in ("user_pool", "group_pool"))
        hosts = self._register_nodes({outcome.node for outcome in outcomes if outcome.node})
        for outcome in outcomes:
            if outcome.record is None or vm_records.is_accurate(outcome, outcome.record):
                continue
            record = vm_records.correct(outcome, outcome.record, hosts.get(outcome.node), whole, self._now)
            if number(record, "UID") not in users or number(record, "GID") not in groups:
                for tag, value in {"UID": 0, "GID": 0, "UNAME": "oneadmin", "GNAME": "oneadmin"}.items():
                    set_text(record, tag, value)
            self._write_vm(record)
        return outcomes

    def _raise_counters(self) -> None:
        """Never issue an ID again: a VM or an image would inherit the disks that are named after it."""
        seen = {"vm_pool": {*self._survey.running, *self._survey.stored}, "image_pool": self._survey.images}
        last = dict.fromkeys(set(self._scratch.pools()) - {"zone_pool"}, -1)
        for database in filter(None, (self._scratch, self._current)):
            for row in database.query("SELECT tablename, last_oid FROM {db}.pool_control"):
                last[text(row["tablename"])] = max(row["last_oid"], last.get(text(row["tablename"]), -1))
        for table, oid in last.items():
            margin = 0 if self._current or table == "zone_pool" else ID_MARGIN
            # A table without a row in pool_control has issued no ID.
            if (counter := max([oid, *seen.get(table, ())]) + margin) >= 0:
                self._scratch.write("pool_control", {"tablename": table, "last_oid": counter})

    def _copy(self, current: Database, table: str, condition: str = "TRUE") -> None:
        self._scratch.query(f"REPLACE {{db}}.{table} SELECT * FROM `{current.name}`.{table} WHERE {condition}")

    def _copy_object(self, current: Database, table: str, oid: int) -> None:
        """Copy an object. One that had its name at the time of the backup goes first, or REPLACE would delete it."""
        query = (
            f"SELECT old.oid FROM {{db}}.{table} old JOIN `{current.name}`.{table} new USING (name) WHERE new.oid = %s"
        )
        for row in (*self._scratch.query(f"{query} AND old.oid <> new.oid", oid), {"oid": oid}):
            self._copy(current, table, f"oid = {row['oid']}")

    def _copy_current(self, current: Database) -> None:
        """Keep the current VMs, what acts on them, and the objects that they need."""
        for table in ("vm_pool", "history"):
            self._copy(current, table)
        for table in sorted(CURRENT_ROWS.keys() & current.tables()):
            self._scratch.query(f"DELETE FROM {{db}}.{table} WHERE {CURRENT_ROWS[table]}")
            self._copy(current, table, CURRENT_ROWS[table])
        vms = current.documents("vm_pool", LIVING).values()
        backups = current.documents("image_pool", CURRENT_ROWS["image_pool"]).values()
        self._copy_needs(current, [*vms, *backups, *current.documents("host_pool").values()])
        ranges = {
            (number(nic, "NETWORK_ID"), number(nic, "AR_ID")) for vm in vms for nic in vm.findall("TEMPLATE/*[AR_ID]")
        }
        networks = self._scratch.documents("network_pool")
        known = {
            (oid, number(one, "AR_ID")) for oid, network in networks.items() for one in network.findall("AR_POOL/AR")
        }
        for network in {oid for oid, _range in ranges - known}:
            self._copy_object(current, "network_pool", network)

    def _copy_needs(self, current: Database, documents: Iterable[Element]) -> None:
        """Copy the objects that the backup lacks. Images in use are always copied, because their snapshots change."""
        done: set[tuple[str, int]] = set()
        while needs := {need for document in documents for need in vm_records.list_needs(document)} - done:
            done |= needs
            documents = []
            for table, oid in sorted(needs):
                if table == "image_pool" or not self._scratch.documents(table, f"oid = {oid}"):
                    self._copy_object(current, table, oid)
                    documents += current.documents(table, f"oid = {oid}").values()
                    for companion, column in COMPANIONS.get(table, {}).items():
                        self._copy(current, companion, f"{column} = {oid}")

    def _keep_accounts(self, current: Database) -> None:
        """Revive no credential or role. onedb fsck derives the groups' members from the users."""
        users, live = current.documents("user_pool"), current.documents("group_pool")
        groups = self._scratch.documents("group_pool")
        for oid, saved in self._scratch.documents("user_pool").items():
            user = accounts.merge_user(saved, users.get(oid), groups, live)
            if oid in ACCOUNTS:
                # The cloud needs them, also if their current records are missing or damaged.
                set_text(user, "ENABLED", 1)
            self._scratch.update("user_pool", oid, user)
        for oid in groups.keys() & live.keys():
            for admin in accounts.demote(groups[oid], live[oid], users):
                self._scratch.update("group_pool", oid, groups[oid])
                self._scratch.query(
                    f"DELETE FROM {{db}}.acl WHERE userset = {ACL_USER + admin} AND resource & {ACL_ID} IN (0, {oid}) "
                    f"AND oid NOT IN (SELECT oid FROM `{current.name}`.acl)"
                )

    def _disarm(self, nodes: Collection[str] | None) -> None:
        """Drop the saved fencing marks and the overdue actions, and all hosts but `nodes` if those are given."""
        for oid, host in self._scratch.documents("host_pool").items():
            for template in host.findall("TEMPLATE"):
                template[:] = [child for child in template if not child.tag.startswith("NEBULA_HA_")]
            self._scratch.update("host_pool", oid, host)
            if nodes is not None and host.findtext("NAME") not in nodes:
                self._scratch.query("DELETE FROM {db}.host_pool WHERE oid = %s", oid)
        if "schedaction_pool" in self._scratch.tables():
            for oid, action in self._scratch.documents("schedaction_pool", f"time <= {self._now}").items():
                if number(action, "REPEAT") < 0:
                    set_text(action, "DONE", self._now)
                    self._scratch.update("schedaction_pool", oid, action)
                    self._scratch.query("UPDATE {db}.schedaction_pool SET done = %s WHERE oid = %s", self._now, oid)

    def _register_nodes(self, names: Collection[str]) -> Mapping[str, Element]:
        """Return the hosts by name. A node with VMs that the backup lacks gets another's record, until it is probed."""
        hosts = {host.findtext("NAME", ""): host for host in self._scratch.documents("host_pool").values()}
        for name in sorted(set(names) - set(hosts)) if hosts else ():
            self._scratch.query("UPDATE {db}.pool_control SET last_oid = last_oid + 1 WHERE tablename = 'host_pool'")
            (counter,) = self._scratch.query("SELECT last_oid FROM {db}.pool_control WHERE tablename = 'host_pool'")
            host = hosts[name] = copy.deepcopy(next(iter(hosts.values())))
            (row,) = self._scratch.query("SELECT * FROM {db}.host_pool WHERE oid = %s", number(host, "ID"))
            set_text(host, "ID", counter["last_oid"])
            set_text(host, "NAME", name)
            self._scratch.write("host_pool", {**row, "oid": counter["last_oid"], "name": name, "body": serialize(host)})
        return hosts

    def _write_vm(self, record: Element) -> None:
        vm, last = number(record, "ID"), sequence(record)
        permissions = {
            f"{who}_u": number(record, f"PERMISSIONS/{who.upper()}_U", 0) for who in ("owner", "group", "other")
        }
        columns = {
            column: number(record, column.upper(), 0) for column in ("uid", "gid", "state", "lcm_state", "resched")
        }
        bodies = {"body": serialize(record), "short_body": serialize(vm_records.abridge(record))}
        self._scratch.write("vm_pool", {"oid": vm, "name": record.findtext("NAME"), **columns, **permissions, **bodies})
        # oned does not load a VM whose history has a gap.
        self._scratch.query("DELETE FROM {db}.history WHERE vid = %s AND seq >= %s", vm, last)
        known = {row["seq"] for row in self._scratch.query("SELECT seq FROM {db}.history WHERE vid = %s", vm)}
        for seq in sorted(set(range(last + 1)) - known):
            entry = copy.deepcopy(record.findall("HISTORY_RECORDS/HISTORY")[-1])
            set_text(entry, "SEQ", seq)
            if seq < last:
                set_text(entry, "ETIME", number(entry, "STIME", 0))
            times = {"stime": number(entry, "STIME", 0), "etime": number(entry, "ETIME", 0)}
            self._scratch.write("history", {"vid": vm, "seq": seq, "body": serialize(entry), **times})
