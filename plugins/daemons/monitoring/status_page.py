# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the live status page: the health page with VMs, capacity, failovers and graphs. No I/O."""

from __future__ import annotations

import time
from collections.abc import Iterable
from html import escape

from ...module_utils._health.reports.page import cloud_page, render_table
from ...module_utils._health.vm_protection import DOWN, PROTECTED
from ..lib.events import Event
from ..lib.health.collector import Snapshot
from .graphs import PERIODS

POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; script-src 'self'; connect-src 'self'"
SHOWN_VMS, SHOWN_EVENTS = 200, 20
KIB_PER_GIB = 2**20
STYLE = """
footer{max-width:1060px;margin:-3rem auto 0;padding:0 1rem 3rem}
#graphs{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(26rem,100%),1fr));gap:1rem;margin-top:.75rem}
#graphs div{position:relative;height:15rem;min-width:0}
#stale{position:fixed;inset:0 0 auto;margin:0;padding:.5rem 1rem;background:var(--down);color:var(--paper)}
"""


def render_status(snapshot: Snapshot, events: Iterable[Event], graphs: bool) -> str:
    """Render the page. Its script replaces the main element periodically, and draws the graphs below it."""
    footer = f"<footer><style>{STYLE}</style>"
    footer += '<p id="stale" role="alert" hidden>The cloud does not respond. This page is out of date.</p>'
    if graphs:
        options = "".join(f'<option value="{name}">Last {name}</option>' for name in PERIODS)
        footer += f'<h2>Graphs</h2><select id="period" aria-label="Period">{options}</select>'
        footer += '<p id="no-graphs" hidden>Prometheus does not respond.</p><div id="graphs"></div>'
        footer += '<script src="chart.js"></script>'
    footer += '<script src="status.js"></script></footer>'
    sections = (_render_vms(snapshot), _render_capacity(snapshot), _render_events(events))
    return cloud_page(snapshot.health, sections, footer, POLICY)


def _render_vms(snapshot: Snapshot) -> str:
    vms = (snapshot.health["protection"] or {}).get("vms", ())
    styles = {PROTECTED: "healthy", DOWN: "down"}
    rows = [
        {
            "VM": escape(f"{vm['name']} ({vm['id']})"),
            "Node": escape(vm["node"]),
            "Protection": f'<span class="state {styles.get(vm["state"], "degraded")}">{escape(vm["state"])}</span>',
            "Reason": escape(vm["reason"] and f"It {vm['reason']}."),
        }
        for vm in sorted(vms, key=lambda vm: (vm["state"] != DOWN, vm["state"] == PROTECTED))[:SHOWN_VMS]
    ]
    rest = f'<p class="dim">{len(vms) - len(rows)} more are not shown.</p>' if len(vms) > len(rows) else ""
    return f"<h2>VMs</h2>{render_table(rows)}{rest}" if rows else ""


def _render_capacity(snapshot: Snapshot) -> str:
    rows = [
        {
            "Node": escape(name),
            "Memory, GiB": _format_spare(share["MAX_MEM"], share["MEM_USAGE"], KIB_PER_GIB),
            "CPUs": _format_spare(share["MAX_CPU"], share["CPU_USAGE"], 100),
        }
        for name, share in sorted(snapshot.capacity.items())
        if name not in snapshot.unreachable
    ]
    return f"<h2>Spare capacity</h2>{render_table(rows)}" if rows else ""


def _format_spare(total: int, used: int, unit: int) -> str:
    return f"{(total - used) / unit:.1f} of {total / unit:.1f}"


def _render_events(events: Iterable[Event]) -> str:
    rows = [
        {"Time": time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(event.time)), "Event": escape(event.message)}
        for event in sorted(events, reverse=True)[:SHOWN_EVENTS]
    ]
    return f"<h2>Recent failovers</h2>{render_table(rows) if rows else '<p>None.</p>'}"
