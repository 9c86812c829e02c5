# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render cloud health as a self-contained HTML page. No I/O.

The page's content security policy forbids scripts and external requests. The layout works on phones and in light and
dark mode.
"""

from __future__ import annotations

import re
import zlib
from collections.abc import Mapping, Sequence
from html import escape
from typing import Any

from ..checks.room import format_size
from ..model import PARTS
from ..problems import counted
from .diagram import render_diagram
from .grouping import group_problems, omit_planned
from .terminal import protection_lines

POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:"
# The faults and hosts that are shown without a click.
SHOWN_FAULTS, SHOWN_HOSTS = 3, 12
STYLE = """
:root{color-scheme:light dark;--page:#f3f6fa;--paper:#fff;--edge:#dbe2ea;--ink:#15202b;--dim:#566779;--link:#1d4f91;
--healthy:#17803f;--degraded:#a86400;--down:#c02b2b;--unknown:#6c7a88}
@media(prefers-color-scheme:dark){:root{--page:#10161d;--paper:#18212b;--edge:#2e3a49;--ink:#e8eef4;--dim:#9fb0c0;
--link:#7fb3ee;--healthy:#3fbf77;--degraded:#f0a73a;--down:#f2726b;--unknown:#8c9aa8}}
*{box-sizing:border-box}
body{margin:0;background:var(--page);color:var(--ink);font:14px/1.45 system-ui,'Segoe UI',Roboto,sans-serif}
main{max-width:1240px;margin:0 auto;padding:1rem 1rem 2rem;overflow-wrap:anywhere}
header{display:flex;flex-wrap:wrap;gap:0 1rem;align-items:center;justify-content:space-between}
h1{font-size:1.4rem;margin:0;display:flex;flex-wrap:wrap;gap:0 .75rem;align-items:center}
h2{font-size:1rem;margin:1.25rem 0 .5rem}
h3,dt,th{color:var(--dim);font-size:.8rem;font-weight:600;margin:0}
p{margin:.2rem 0}
a{color:var(--link)}
.dim{color:var(--dim);font-size:.8rem;font-weight:400}
.state{font-size:.85rem;font-weight:650;white-space:nowrap;color:var(--unknown)}
.state::before{content:"";display:inline-block;width:.65em;height:.65em;border-radius:50%;margin-right:.45em;background:currentColor}
.healthy{color:var(--healthy)}.degraded{color:var(--degraded)}.down,.no_service{color:var(--down)}
.planned{color:var(--link)}
h1 .state{border:1.5px solid currentColor;border-radius:2em;padding:.1rem .8rem}
.card,li{background:var(--paper);border:1px solid var(--edge);border-radius:.6rem;padding:.6rem .9rem;min-width:0}
.cards{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(20rem,100%),1fr));gap:.6rem}
.tiles{grid-template-columns:repeat(auto-fit,minmax(9.5rem,1fr));margin-bottom:.5rem}
.tiles b{display:block;font-size:1.45rem;line-height:1.3}
ul{list-style:none;margin:.5rem 0 0;padding:0;display:grid;gap:.4rem}
li{border-left:.35rem solid var(--unknown);padding-block:.3rem}
li.fatal{border-left-color:var(--down)}li.warning{border-left-color:var(--degraded)}li.work{border-left-color:var(--link)}
details{margin-top:.5rem}summary{cursor:pointer;font-weight:600}details.card[open]>summary{margin-bottom:.5rem}
dl{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(18rem,100%),1fr));gap:.6rem;margin:0}dd{margin:0}
figure{margin:0;overflow-x:auto}
figure svg{display:block;width:100%;min-width:44rem;max-width:62rem;height:auto;margin:auto}
table{border-collapse:collapse;width:100%}
th{text-align:left;overflow-wrap:normal}
th,td{padding:.3rem .75rem .3rem 0;vertical-align:top}
td{border-top:1px solid var(--edge);font-variant-numeric:tabular-nums}
td strong,td[data-is=Address]{white-space:nowrap}
@media(max-width:44rem){thead{display:none}tr{display:block;padding:.4rem 0}tr+tr{border-top:1px solid var(--edge)}
td{display:inline-block;border:0;padding:0 .75rem 0 0}td strong{white-space:normal}
td+td:not(:has(.state))::before{content:attr(data-is) " ";color:var(--dim);font-size:.8rem}}
"""


def cloud_page(verdict: Mapping[str, Any]) -> str:
    """Render the HTML page for a health result given as a dict."""
    return render_document(verdict, render_summary(verdict) + render_hosts(verdict) + render_layout(verdict, True))


def render_document(verdict: Mapping[str, Any], main: str, style: str = "", policy: str = POLICY) -> str:
    """Put HTML into a page. A script in it needs another `policy`."""
    title = escape(f"{verdict['name']}: {verdict['headline']}")
    return (
        '<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8">'
        f'<meta http-equiv="Content-Security-Policy" content="{escape(policy)}">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f'<title>{title}</title><link rel="icon" href="data:,"><style>{STYLE}{style}</style></head>\n'
        f"<body><main>\n{main}\n</main></body></html>\n"
    )


def render_summary(verdict: Mapping[str, Any]) -> str:
    """Render the verdict, planned work, problems and room."""
    is_planned = verdict["planned"] and verdict["headline"] != verdict["state"].replace("_", " ")
    state = f'<span class="state {"planned" if is_planned else verdict["state"]}">{escape(verdict["headline"])}</span>'
    planned = [
        f'<li class="work"><p><b>{escape(one["sentence"])}</b> {escape(one["next_step"])}</p></li>'
        for one in verdict["planned"]
    ]
    return (
        f"<header><h1>{escape(str(verdict['name']))} {state}</h1>"
        f'<p class="dim">{escape(str(verdict["at"]))}{_package(verdict)}</p></header>'
        f"<p><b>{escape(_shorten_verdict(verdict))}</b></p><p>{escape(' '.join(protection_lines(verdict)))}</p>"
        + _list(planned)
        + _problems(omit_planned(verdict["problems"]))
        + _room(verdict["room"])
    )


def _shorten_verdict(verdict: Mapping[str, Any]) -> str:
    """Omit the problems that the verdict quotes, because their list follows."""
    sentence = str(verdict["sentence"])
    for problem in verdict["problems"]:
        sentence = sentence.replace(f" {problem['sentence']}", "")
    return re.sub(r" \(\d+ more problems?\)", "", sentence)


def render_hosts(verdict: Mapping[str, Any]) -> str:
    """Render the table of hosts. A large cloud's healthy hosts are folded."""
    hosts = verdict["machines"]
    shown = [host for host in hosts if len(hosts) <= SHOWN_HOSTS or host["state"] != "healthy"]
    rest = [host for host in hosts if host not in shown]
    return (
        "<h2>Hosts</h2>"
        + (f'<div class="card">{render_table(_host_rows(shown, verdict))}</div>' if shown else "")
        + fold("hosts", counted(len(rest), "healthy host"), render_table(_host_rows(rest, verdict)))
    )


def render_layout(verdict: Mapping[str, Any], is_open: bool) -> str:
    """Render the addresses, the topology and the zone's servers."""
    return (
        fold("addresses", "Addresses", _endpoints(verdict), is_open)
        + fold("topology", "Topology", f"<figure>{render_diagram(verdict)}</figure>", is_open)
        + fold("zone", "Zone servers", _zone(verdict["zone"]), is_open)
    )


def fold(name: str, title: str, body: str, is_open: bool = False) -> str:
    """Render HTML that a click on its title shows or hides, unless it is empty."""
    attributes = f'id="{name}" class="card"{" open" if is_open else ""}'
    return f"<details {attributes}><summary>{title}</summary>{body}</details>" if body else ""


def _list(items: Sequence[str]) -> str:
    return f"<ul>{''.join(items)}</ul>" if items else ""


def _room(room: Mapping[str, Any] | None) -> str:
    if not room:
        return ""
    tiles = []
    if room["memory"] is not None:
        tiles += [
            ("Memory", format_size(room["memory"]), "even if a node fails"),
            ("CPU", f"{room['cpu']:g}", "even if a node fails"),
            ("Largest VM", format_size(room["largest_vm"]), "that is protected"),
        ]
    for one in room["storage"]:
        days = one["full_in_days"]
        note = "free" if days is None else f"free, and full in {counted(days, 'day')}"
        tiles.append((one["name"][0].upper() + one["name"][1:], format_size(one["free"]), note))
    cards = "".join(
        f'<div class="card"><h3>{escape(title)}</h3><b>{value}</b><span class="dim">{note}</span></div>'
        for title, value, note in tiles
    )
    sentence = f'<p class="dim">{escape(room["sentence"])}</p>'
    return f'<h2>Room for new VMs</h2><div class="cards tiles">{cards}</div>{sentence}'


def _package(health: Mapping[str, Any]) -> str:
    version = health["package"]
    if not version:
        return ""
    double = ", the STAND-IN: a test double, not OpenNebula" if "standin" in version else ""
    return escape(f" · OpenNebula {version}{double}")


def _escape_wrapping(text: object) -> str:
    """Escape text, and let a URL that is too long for its line wrap before the port instead of inside it."""
    return re.sub(r"(://[^\s/]+)(?=:\d)", r"\1<wbr>", escape(str(text or "")))


def _endpoints(health: Mapping[str, Any]) -> str:
    def link(address: str) -> str:
        return f'<a href="{escape(address)}">{_escape_wrapping(address)}</a>'

    endpoints = {
        "Web": link(str(health["web"])) if health["web"] else "",
        "API": _escape_wrapping(health["api"]),
        "API for reads": _escape_wrapping(health["reads"]),
        "OneFlow": _escape_wrapping(health["flow"]),
        "OneGate": _escape_wrapping(health["gate"]),
        "Leader": escape(str(health["leader"] or "none")),
        "Active load balancer": escape(str(health["holder"] or "unknown")) if health["address"] else "",
    }
    return (
        "<dl>"
        + "".join(f"<div><dt>{key}</dt><dd>{value}</dd></div>" for key, value in endpoints.items() if value)
        + "</dl>"
    )


def _problems(problems: Sequence[Mapping[str, Any]]) -> str:
    faults: list[str] = []
    advice: list[str] = []
    for short, full in zip(group_problems(problems), group_problems(problems, len(problems)), strict=True):
        (advice if short["severity"] == "advice" else faults).append(_problem(short, full["sentence"]))
    more = faults[SHOWN_FAULTS:]
    return (
        _list(faults[:SHOWN_FAULTS])
        + fold("faults", counted(len(more), "more problem"), _list(more))
        + fold("advice", f"Advice ({len(advice)})", _list(advice))
    )


def _problem(problem: Mapping[str, Any], unabridged: str) -> str:
    name = f"vms-{zlib.crc32(unabridged.encode(errors='replace'))}"
    return (
        f'<li class="{escape(problem["severity"])}"><p>{_escape_wrapping(problem["sentence"])}</p>'
        + "".join(f"<p>{escape(measure)}</p>" for measure in problem.get("measures", ()))
        + f'<p class="dim">{_escape_wrapping(problem["next_step"])} [{escape(problem["code"])}]</p>'
        + (fold(name, "All of them", escape(unabridged)) if unabridged != problem["sentence"] else "")
        + "</li>"
    )


def _host_rows(hosts: Sequence[Mapping[str, Any]], verdict: Mapping[str, Any]) -> list[dict[str, str]]:
    maintained = {one["host"] for one in verdict["planned"]}
    return [
        {
            "Host": f"<strong>{escape(str(host['name']))}</strong>",
            "Health": '<span class="state planned">maintenance</span>'
            if host["name"] in maintained
            else f'<span class="state {host["state"]}">{host["state"]}</span>',
            "Address": escape(str(host["address"])),
            "Roles": escape(", ".join(PARTS[part["part"]] for part in host["parts"])),
            "Status": escape(str(host["does"])),
        }
        for host in hosts
    ]


def _zone(zone: Mapping[str, Any] | None) -> str:
    servers = [] if zone is None else zone["servers"]
    if not servers:
        return ""
    keys = {"Server": "name", "State": "state", "Term": "term", "Index": "index", "Lag": "lag", "Version": "version"}
    rows = [
        {title: escape("-" if server[key] is None else str(server[key])) for title, key in keys.items()}
        for server in servers
    ]
    return f"<p class=dim>{escape(str(zone and zone['sentence']))}</p>" + render_table(rows)


def render_table(rows: Sequence[Mapping[str, str]]) -> str:
    """Render rows whose keys are the column titles and whose values are HTML."""
    if not rows:
        return ""
    head = "".join(f"<th>{title}</th>" for title in rows[0])
    body = "".join(
        "<tr>" + "".join(f'<td data-is="{title}"><span>{cell}</span></td>' for title, cell in row.items()) + "</tr>"
        for row in rows
    )
    return f"<table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>"
