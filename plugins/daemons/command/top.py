# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The subcommand top. It imports no checks, which would take a third of its time."""

from __future__ import annotations

import json
import queue
import sys
import threading
import unicodedata
from argparse import Namespace
from collections.abc import Sequence
from contextlib import suppress
from xml.etree import ElementTree

from ...module_utils._api.client import CallError, Client, CredentialsError, read_session
from ...module_utils._api.model import ServerState
from ...module_utils._punctuation import make_printable
from ..lib.health.config import Config
from ..lib.health.usage import MEASURES, Usage, format_value, rank, read_vms

LEADER_S, POOL_S = 5.0, 60.0
SHOWN, NAME_WIDTH = 20, 28
TEXTS = {"NAME": "name", "OWNER": "owner", "HOST": "host"}
UNMEASURED = "A dash: OpenNebula has not measured this yet. That takes a few minutes after a start or a new leader."


def find_leader(endpoints: Sequence[str], session: str) -> str:
    """Return the leader's endpoint as soon as it responds, whatever the others do."""
    found: queue.SimpleQueue[str] = queue.SimpleQueue()

    def ask(endpoint: str) -> None:
        state = None
        with suppress(CallError):
            state = Client(endpoint, session, LEADER_S).raft_status().state
        found.put(endpoint if state in (ServerState.LEADER, ServerState.SOLO) else "")

    for endpoint in endpoints:
        threading.Thread(target=ask, args=(endpoint,), daemon=True).start()
    if leader := next(filter(None, (found.get() for _endpoint in endpoints)), None):
        return leader
    raise OSError("no leader responds, and only the leader has the VMs' measurements. See why: nebula-ha status")


def _measure_width(text: str) -> int:
    return sum(0 if unicodedata.combining(char) else 1 + (unicodedata.east_asian_width(char) in "WF") for char in text)


def _shorten(text: str) -> str:
    return make_printable(text if len(text) <= NAME_WIDTH else f"{text[: NAME_WIDTH - 3]}...")


def format_vms(vms: Sequence[Usage]) -> str:
    """Return a table with a column for each measure."""
    rows = [["ID", *TEXTS, *map(str.upper, MEASURES)]]
    for vm in vms:
        values = (format_value(one.of(vm), one.unit).removesuffix(" IOPS") for one in MEASURES.values())
        rows.append([str(vm["id"]), *(_shorten(vm[key] or "-") for key in TEXTS.values()), *values])
    widths = [max(map(_measure_width, column)) for column in zip(*rows, strict=True)]

    def pad(cell: str, title: str, width: int) -> str:
        space = " " * (width - _measure_width(cell))
        return cell + space if title in TEXTS else space + cell

    return "\n".join("  ".join(map(pad, row, rows[0], widths)) for row in rows)


def show_top(config: Config, options: Namespace) -> int:
    """Print the VMs that use the most."""
    try:
        session = read_session(config.probes["frontend"]["auth_file"])
        leader = find_leader([server["endpoint"] for server in config.servers], session)
        vms = rank(read_vms(Client(leader, session, POOL_S).call), MEASURES[options.sort])
    except (CallError, CredentialsError, ElementTree.ParseError) as error:
        raise OSError(make_printable(str(error))) from None
    if options.json:
        print(json.dumps({"vms": vms[: options.limit]}))
        return 0
    shown = vms[: options.limit or SHOWN]
    print(format_vms(shown) if shown else "There are no VMs.", flush=True)
    if len(shown) < len(vms):
        print(f"These are {len(shown)} of {len(vms)} VMs. --limit shows more.", file=sys.stderr)
    if any(vm["host"] and vm["read_bytes_per_s"] is None for vm in shown):
        print(UNMEASURED, file=sys.stderr)
    return 0
