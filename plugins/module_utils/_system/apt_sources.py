# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Point apt's sources at another release of Debian, in both formats of sources.list(5)."""

from __future__ import annotations

import re
from pathlib import Path

# The role repository writes this one.
OPENNEBULA = "opennebula.sources"
# Debian's release notes ask to remove these before an upgrade.
_DROPPED = ("backports", "backports-sloppy", "proposed-updates")
_LINE = re.compile(r"([ \t]*deb(?:-src)?[ \t]+(?:\[[^]]*\][ \t]*)?((?:\[[^]]*\]|[^\s#[])+)[ \t]+)([^\s#]+)(.*)", re.S)
# A field goes on in indented lines, between which there may be comments.
_FIELD = r"^({}[ \t]*:)(.*(?:(?:\n#.*)*\n[ \t]+\S.*)*)"
_SUITES, _ENABLED = (re.compile(_FIELD.format(name), re.I | re.M) for name in ("Suites", "Enabled"))
_COMMENT = re.compile(r"^#.*", re.M)


def _retarget_suite(suite: str, old: str, new: str) -> str:
    """Return a suite's successor, or an empty string if it must go."""
    if suite in (f"{old}-{suffix}" for suffix in _DROPPED):
        return ""
    return re.sub(rf"^{old}(?=$|[-/])", new, suite)


def _retarget_line(line: str, old: str, new: str) -> str:
    if not (match := _LINE.match(line)):
        return line
    suite = _retarget_suite(match[3], old, new)
    return match[1] + suite + match[4] if suite and not match[2].startswith("cdrom:") else f"# {line}"


def _retarget_stanza(stanza: str, old: str, new: str) -> str:
    match, enabled = _SUITES.search(stanza), _ENABLED.search(stanza)
    if not match or (enabled and enabled[2].strip().lower() in ("no", "false", "off", "0", "disable", "without")):
        return stanza
    before = _COMMENT.sub("", match[2]).split()
    after = [suite for suite in (_retarget_suite(suite, old, new) for suite in before) if suite]
    if (before and not after) or re.search(r"^URIs[ \t]*:\s*cdrom:", stanza, re.I | re.M):
        return re.sub(r"^(?=[^#\r\n])", "# ", stanza, flags=re.M)
    if after == before:
        return stanza
    comments = "".join(f"\n{comment}" for comment in _COMMENT.findall(match[2]))
    return f"{stanza[: match.end(1)]} {' '.join(dict.fromkeys(after))}{comments}{stanza[match.end() :]}"


def retarget(name: str, text: str, old: str, new: str) -> str:
    """Replace one codename with another in the suites of a file. Backports and installation media become comments."""
    if name.endswith(".sources"):
        return "".join(_retarget_stanza(part, old, new) for part in re.split(r"(\n(?:\r?\n)+)", text))
    return "".join(_retarget_line(line, old, new) for line in text.splitlines(keepends=True))


def read_sources(root: Path) -> dict[Path, str]:
    """Return the files that apt reads, without OpenNebula's."""
    parts = sorted((root / "etc/apt/sources.list.d").glob("*"))
    paths = [path for path in parts if re.fullmatch(r"[\w.:-]+\.(list|sources)", path.name, re.A)]
    return {
        path: path.read_text(encoding="utf-8", errors="surrogateescape")
        for path in (root / "etc/apt/sources.list", *paths)
        if path.is_file() and path.name != OPENNEBULA
    }
