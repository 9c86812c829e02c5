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
from typing import Any

from ...module_utils._punctuation import make_printable
from ..lib.health.config import Config
from ..lib.health.usage import MEASURES, Usage, format_value, rank
from . import protocol

# The time for a call of oned, and for a front-end's response.
CALL_S, RESPONSE_S = 15.0, 30.0
SHOWN, NAME_WIDTH = 20, 28
TEXTS = {"NAME": "name", "OWNER": "owner", "HOST": "host"}
UNMEASURED = "A dash: OpenNebula has not measured this yet. That takes a few minutes after a start or a new leader."


def ask_leader(config: Config) -> list[Usage]:
    """Return the VMs' usage as soon as the leader responds, whatever the other front-ends do."""
    responses: queue.SimpleQueue[tuple[str, dict[str, Any]]] = queue.SimpleQueue()

    def ask(name: str) -> None:
        source, address = config.hosts[config.name]["address"], config.hosts[name]["address"]
        responses.put((name, protocol.ask(source, address, {"subject": "top", "seconds": CALL_S}, RESPONSE_S)))

    for name in config.frontends:
        threading.Thread(target=ask, args=(name,), daemon=True).start()
    causes = []
    for name, response in (responses.get() for _name in config.frontends):
        if "vms" in response:
            return list(response["vms"])
        causes.append(make_printable(f"  {name}: {response.get('msg', 'not the leader')}"))
    raise OSError("\n".join(["only the leader has the VMs' measurements. See nebula-ha status.", *sorted(causes)]))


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
    vms = rank(ask_leader(config), MEASURES[options.sort])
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
