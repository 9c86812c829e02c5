# SPDX-License-Identifier: Apache-2.0
"""oned's records of a VM."""

from __future__ import annotations

import sqlite3
from contextlib import closing
from xml.etree.ElementTree import fromstring, tostring

CLONE = {"TYPE": "RBD", "SOURCE": "one/one-3", "CLONE": "YES", "DATASTORE_ID": 100, "SIZE": 100}
PERSISTENT = {**CLONE, "SOURCE": "one/one-5", "CLONE": "NO"}
VOLATILE = {"TYPE": "fs", "DISK_TYPE": "RBD", "POOL_NAME": "one", "DATASTORE_ID": 0, "SIZE": 10}
CDROM = {**PERSISTENT, "TYPE": "RBD_CDROM", "DISK_TYPE": "RBD", "READONLY": "YES"}
FILE = {"TYPE": "FILE", "DISK_TYPE": "FILE"}


def tag(name, **values):
    return f"<{name}>{''.join(f'<{key}>{value}</{key}>' for key, value in values.items())}</{name}>"


def build_vm(disks=(CLONE, VOLATILE, PERSISTENT, CDROM), active=0, others=(), snapshot=None, history=None, **values):
    template = [tag("DISK", DISK_ID=number, **disk) for number, disk in enumerate(disks)]
    template += [tag("SNAPSHOT", SNAPSHOT_ID=number, TIME=9) for number in others]
    template += [tag("SNAPSHOT", SNAPSHOT_ID=active, TIME=9, ACTIVE="YES", **snapshot or {"ACTION": "CREATE"})]
    records = tag("HISTORY", **{"SEQ": 0, "DS_ID": 0, "TM_MAD": "shared", **(history or {})})
    values = {"ID": 7, "UID": 0, "GID": 0, "LCM_STATE": 24, **values}
    return fromstring(tag("VM", TEMPLATE="".join(template), HISTORY_RECORDS=records, **values))


def answer(documents, method, *arguments):
    """Answer as oned, from the documents by their kind. `vmpool` is a list of VMs."""
    if method == "one.vmpool.infoset":
        numbers, extended = arguments
        assert extended
        return [vm for vm in documents["vmpool"] if vm.findtext("ID") in numbers.split(",")]
    if method != "one.system.sqlquery":
        return documents[method.removeprefix("one.").removesuffix(".info")]
    with closing(sqlite3.connect(":memory:")) as database:
        database.execute("CREATE TABLE vm_pool (oid INT, uid INT, gid INT, state INT, body TEXT)")
        for vm in documents["vmpool"]:
            row = [*(vm.findtext(name, "3") for name in ("ID", "UID", "GID", "STATE")), tostring(vm).decode()]
            database.execute("INSERT INTO vm_pool VALUES (?, ?, ?, ?, ?)", row)
        rows = "".join(tag("ROW", N=number) for (number,) in database.execute(arguments[0]))
    return fromstring(tag("SQL_COMMAND", RESULT=rows))
