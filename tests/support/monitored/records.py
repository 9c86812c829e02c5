"""oned's documents for VMs and their monitoring records."""

from __future__ import annotations

from html import escape

COUNTERS = ("NETRX", "NETTX", "DISKRDBYTES", "DISKWRBYTES", "DISKRDIOPS", "DISKWRIOPS")


def format_vm(number: int, name: str = "web", owner: str = "alice", state: int = 3, mib: int = 1024) -> str:
    """Return an entry of one.vmpool.info, for a VM with one disk and an installation medium."""
    return (
        f"<VM><ID>{number}</ID><UNAME>{escape(owner)}</UNAME><NAME>{escape(name)}</NAME><STATE>{state}</STATE>"
        f"<TEMPLATE><DISK><SIZE>{mib}</SIZE><TYPE>RBD</TYPE></DISK><DISK><SIZE>700</SIZE><TYPE>RBD_CDROM</TYPE></DISK>"
        "</TEMPLATE><HISTORY_RECORDS><HISTORY><HOSTNAME>node1</HOSTNAME></HISTORY></HISTORY_RECORDS></VM>"
    )


def format_record(number: int, at: int, **values: object) -> str:
    """Return an entry of one.vmpool.monitoring, for an idle VM unless `values` say otherwise."""
    found = {"ID": number, "TIMESTAMP": at, "CPU": 0.0, "MEMORY": 1024, **dict.fromkeys(COUNTERS, 1), **values}
    return "<MONITORING>" + "".join(f"<{key}><![CDATA[{one}]]></{key}>" for key, one in found.items()) + "</MONITORING>"


def format_pool(*entries: str) -> str:
    return f"<POOL>{''.join(entries)}</POOL>"
