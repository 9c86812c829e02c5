# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render cloud health as a self-contained HTML page. No I/O.

The page's content security policy forbids scripts and external requests. The layout works on phones and in light and
dark mode.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from html import escape
from typing import Any

from ..model import PARTS
from .diagram import render_diagram
from .grouping import group_problems
from .terminal import protection_lines

POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:"
WORDS = {"healthy": "healthy", "degraded": "degraded", "no_service": "no service"}
STYLE = """
:root{color-scheme:light dark;--paper:#fff;--soft:#f3f6fa;--edge:#d3dce6;--ink:#15202b;--dim:#566779;--link:#1d4f91;
--healthy:#17803f;--degraded:#a86400;--down:#c02b2b;--unknown:#6c7a88}
@media(prefers-color-scheme:dark){:root{--paper:#10161d;--soft:#18212b;--edge:#344152;--ink:#e8eef4;--dim:#9fb0c0;
--link:#7fb3ee;--healthy:#3fbf77;--degraded:#f0a73a;--down:#f2726b;--unknown:#8c9aa8}}
*{box-sizing:border-box}
body{margin:0;background:var(--paper);color:var(--ink);font:16px/1.5 system-ui,'Segoe UI',Roboto,sans-serif}
main{max-width:1060px;margin:0 auto;padding:1.5rem 1rem 3rem}
h1{font-size:1.6rem;margin:0 0 .25rem;display:flex;flex-wrap:wrap;gap:.75rem;align-items:center}
h2{font-size:1.1rem;margin:2.25rem 0 .75rem}
p{margin:.25rem 0}
.dim{color:var(--dim);font-size:.875rem}
.state{font-size:.875rem;font-weight:650;white-space:nowrap;color:var(--unknown)}
.state::before{content:"";display:inline-block;width:.65em;height:.65em;border-radius:50%;margin-right:.45em;background:currentColor}
.healthy{color:var(--healthy)}.degraded,.warning{color:var(--degraded)}.down,.no_service,.fatal{color:var(--down)}
h1 .state{border:1.5px solid currentColor;border-radius:2em;padding:.1rem .8rem}
dl{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(18rem,100%),1fr));gap:.75rem;margin:1.25rem 0 0}
dl div{background:var(--soft);border:1px solid var(--edge);border-radius:.6rem;padding:.6rem .9rem}
dt{color:var(--dim);font-size:.8rem}dd{margin:0;font-weight:600;overflow-wrap:anywhere}
a{color:var(--link)}
ul{list-style:none;margin:0;padding:0;display:grid;gap:.6rem}
li{background:var(--soft);border:1px solid var(--edge);border-radius:.6rem;padding:.6rem .9rem}
li{border-left:.35rem solid var(--unknown)}
li.fatal{border-left-color:var(--down)}li.warning{border-left-color:var(--degraded)}
li p,li .dim{color:var(--ink);overflow-wrap:anywhere}li .dim{color:var(--dim)}
figure{margin:0;overflow-x:auto;border:1px solid var(--edge);border-radius:.9rem}
figure svg{display:block;width:100%;min-width:44rem;height:auto}
table{border-collapse:collapse;width:100%;font-size:.925rem}
th{text-align:left;color:var(--dim);font-weight:600;font-size:.8rem}
th,td{padding:.5rem .75rem .5rem 0;border-bottom:1px solid var(--edge);vertical-align:top}
td{overflow-wrap:anywhere;font-variant-numeric:tabular-nums}
td strong,td[data-is=Address]{white-space:nowrap}
@media(max-width:44rem){thead{display:none}tr{display:block;border-bottom:1px solid var(--edge);padding:.6rem 0}
td{display:flex;gap:.75rem;border:0;padding:.1rem 0}
td::before{content:attr(data-is);flex:0 0 6rem;color:var(--dim);font-size:.8rem}}
"""


def cloud_page(verdict: Mapping[str, Any], sections: Sequence[str] = (), footer: str = "", policy: str = POLICY) -> str:
    """Render the HTML page for a health result given as a dict.

    `sections` follow the problems and `footer` the main element. Both are HTML, and a script in them needs a `policy`.
    """
    state = str(verdict["state"])
    name = escape(str(verdict["name"]))
    body = [
        f'<h1>{name} <span class="state {state}">{WORDS[state]}</span></h1>',
        f"<p>{escape(str(verdict['sentence']))}</p>",
        *(f"<p>{escape(line)}</p>" for line in protection_lines(verdict)),
        f'<p class="dim">{escape(str(verdict["at"]))}{_package(verdict)}</p>',
        _endpoints(verdict),
        _problems(verdict["problems"]),
        *sections,
        f"<h2>Topology</h2><figure>{render_diagram(verdict)}</figure>",
        "<h2>Hosts</h2>" + render_table(_host_rows(verdict["machines"])),
        _zone(verdict["zone"]),
    ]
    return (
        '<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8">'
        f'<meta http-equiv="Content-Security-Policy" content="{escape(policy)}">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f'<title>{name}: {WORDS[state]}</title><link rel="icon" href="data:,"><style>{STYLE}</style></head>\n'
        "<body><main>\n" + "\n".join(item for item in body if item) + f"\n</main>{footer}</body></html>\n"
    )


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
    if not problems:
        return ""
    items = "".join(
        f'<li class="{escape(item["severity"])}"><p>{_escape_wrapping(item["sentence"])}</p>'
        + "".join(f"<p>{escape(measure)}</p>" for measure in item.get("measures", ()))
        + f'<p class="dim">{_escape_wrapping(item["next_step"])} <code>{escape(item["code"])}</code></p></li>'
        for item in group_problems(problems, len(problems))
    )
    return f"<h2>Problems</h2><ul>{items}</ul>"


def _host_rows(hosts: Sequence[Mapping[str, Any]]) -> list[dict[str, str]]:
    return [
        {
            "Host": f"<strong>{escape(str(host['name']))}</strong>",
            "Roles": escape(", ".join(PARTS[part["part"]] for part in host["parts"])),
            "Address": escape(str(host["address"])),
            "Health": f'<span class="state {host["state"]}">{host["state"]}</span>',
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
    return f"<h2>Zone servers</h2><p class=dim>{escape(str(zone and zone['sentence']))}</p>" + render_table(rows)


def render_table(rows: Sequence[Mapping[str, str]]) -> str:
    """Render rows whose keys are the column titles and whose values are HTML."""
    head = "".join(f"<th>{title}</th>" for title in rows[0])
    body = "".join(
        "<tr>" + "".join(f'<td data-is="{title}"><span>{cell}</span></td>' for title, cell in row.items()) + "</tr>"
        for row in rows
    )
    return f"<table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>"
