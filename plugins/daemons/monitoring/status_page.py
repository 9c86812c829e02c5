# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the live status page: the health page with the busiest VMs, graphs and failovers. No I/O."""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Iterable, Sequence
from html import escape

from ...module_utils._health.reports import page
from ...module_utils._health.vm_protection import DOWN, PROTECTED, UNPROTECTED
from ...module_utils._punctuation import make_printable
from ..lib.events import Event
from ..lib.health.collector import Snapshot
from ..lib.health.usage import MEASURES, Measure, Usage, format_value, rank
from .graphs import PERIODS

POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; script-src 'self'; connect-src 'self'"
RANKED_VMS, SHOWN_VMS, SHOWN_EVENTS = 5, 200, 20
STYLE = """
.rank{display:flex;gap:.35rem;align-items:baseline;margin:.2rem -.4rem 0;padding:.1rem .4rem;border-radius:.25rem;
white-space:nowrap;background:linear-gradient(90deg,#3b82f62e var(--share),transparent 0)}
.rank bdi{overflow:hidden;text-overflow:ellipsis}.rank .dim{flex:1 0 4rem}
.rank b{margin-left:auto;font-weight:600;font-variant-numeric:tabular-nums}
#vms{overflow-x:auto}#vms b{font-weight:400;white-space:nowrap}#vms :is(td,th):nth-child(-n+2){min-width:7rem}
#periods{margin:.75rem 0 .25rem;display:flex;gap:.6rem;font-size:.85rem}
#periods label{cursor:pointer;white-space:nowrap}
#graphs{margin-bottom:1.25rem}#graphs .card div{position:relative;height:12.5rem}
#stale{position:fixed;z-index:1;inset:0 0 auto;margin:0;padding:.5rem 1rem;background:var(--down);color:var(--paper)}
"""


def render_status(snapshot: Snapshot, events: Iterable[Event], graphs: bool, vms: Sequence[Usage] = ()) -> str:
    """Render the page. Its script replaces the sections of the class `live` periodically, and draws the graphs."""
    health = snapshot.health
    summary = page.render_summary(health) + _render_rankings(vms) + page.render_hosts(health)
    details = _render_vms(snapshot, vms) + _render_events(events) + page.render_layout(health, not graphs)
    main = (
        '<p id="stale" role="alert" hidden>The cloud does not respond. This page is out of date.</p>'
        f'<section class="live">{summary}</section>{_render_graphs() if graphs else ""}'
        f'<section class="live">{details}</section><script src="status.js"></script>'
    )
    return page.render_document(health, main, STYLE, POLICY)


def _render_graphs() -> str:
    periods = "".join(
        f'<label><input type="radio" name="period" value="{name}"{"" if number else " checked"}>{name}</label>'
        for number, name in enumerate(PERIODS)
    )
    return (
        f'<header><h2>Peaks</h2><div id="periods" role="radiogroup" aria-label="Period">{periods}</div></header>'
        '<p id="no-graphs" hidden>The graphs cannot be read. On the front-ends, check nebula-prometheus and '
        'nebula-exporter.</p><div id="graphs" class="cards"></div><script src="chart.js"></script>'
    )


def _quote(text: str, attributes: str = "") -> str:
    """Keep a tenant's text from changing the page, or the direction of the text around it."""
    return f"<bdi{attributes}>{escape(make_printable(text))}</bdi>"


def _render_rankings(vms: Sequence[Usage]) -> str:
    cards = "".join(_render_ranking(vms, measure) for measure in MEASURES.values())
    return f'<h2>Busiest VMs</h2><div class="cards">{cards}</div>' if vms else ""


def _render_ranking(vms: Sequence[Usage], measure: Measure) -> str:
    ranked = [(vm, value) for vm in rank(vms, measure)[:RANKED_VMS] if (value := measure.of(vm)) is not None]
    rows = "".join(
        f'<p class="rank" style="--share:{value / (ranked[0][1] or 1):.0%}">'
        f"{_quote(vm['name'])}({vm['id']})"
        + _quote(vm["owner"], ' class="dim"')
        + f"<b>{format_value(value, measure.unit)}</b></p>"
        for vm, value in ranked
    )
    return f'<div class="card"><h3>{measure.title}</h3>{rows or "<p class=dim>Not measured.</p>"}</div>'


def _render_vms(snapshot: Snapshot, vms: Sequence[Usage]) -> str:
    running = (snapshot.health["protection"] or {}).get("vms", ())
    usages = {vm["id"]: vm for vm in vms}
    styles = {PROTECTED: "healthy", UNPROTECTED: "degraded", DOWN: "down"}
    rows = [
        {
            "VM": _quote(f"{vm['name']} ({vm['id']})"),
            "Owner": _quote(usage["owner"] or "-"),
            "Node": f"<b>{escape(vm['node'])}</b>",
            **{one.title: f"<b>{format_value(one.of(usage), one.unit)}</b>" for one in MEASURES.values()},
            "Protection": f'<span class="state {styles[vm["state"]]}">{vm["state"]}</span> '
            + escape(vm["reason"] and f"It {vm['reason']}."),
        }
        for vm in sorted(running, key=lambda vm: (vm["state"] != DOWN, vm["state"] == PROTECTED))[:SHOWN_VMS]
        for usage in [usages.get(vm["id"]) or defaultdict(lambda: None)]
    ]
    rest = f'<p class="dim">{len(running) - len(rows)} more are not shown.</p>' if len(running) > len(rows) else ""
    return page.fold("vms", f"VMs ({len(running)})", page.render_table(rows) + rest)


def _render_events(events: Iterable[Event]) -> str:
    rows = [
        {"Time": time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(event.time)), "Event": escape(event.message)}
        for event in sorted(events, reverse=True)[:SHOWN_EVENTS]
    ]
    latest = f"last at {rows[0]['Time']}" if rows else "none"
    return page.fold(
        "failovers", f'Recent failovers <span class="dim">{latest}</span>', page.render_table(rows) or "None."
    )
