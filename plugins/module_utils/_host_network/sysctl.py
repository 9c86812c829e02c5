# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find and rename the kernel's IP settings of one interface, such as net.ipv4.conf.eno1.rp_filter."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from .declaration import Problem
from .quoting import quote

# systemd applies these files to an interface when it appears. On Debian 12, a link to /etc/sysctl.conf is among them.
FILES = "/etc/sysctl.d/*.conf"
PER_INTERFACE = re.compile(r"net[./]ipv[46][./](conf|neigh)[./](?!(all|default)[./])")


def rename(text: str, old: str, new: str) -> str:
    """Rename an interface in all keys. In a key with periods, the period of a VLAN's name is a slash."""
    for separator, period in ((".", "/"), ("/", ".")):
        before, after = (name.replace(".", period) + separator for name in (old, new))
        prefix = re.escape(separator).join(("net", "ipv[46]", "(?:conf|neigh)", ""))
        text = re.sub(f"({prefix}){re.escape(before)}", rf"\g<1>{after}", text)
    return text


def _normalize(line: str) -> str:
    key = line.partition("=")[0].strip().lstrip("-/")
    return key.translate(str.maketrans("./", "/.")) if key.startswith("net/") else key


def check_files(files: Mapping[str, str], moves: Mapping[str, str]) -> Iterator[Problem]:
    """Report the settings that an interface's successor would lack. `moves` has the successor of each interface."""
    lines = [(path, line.strip()) for path, content in files.items() for line in content.split("\n") if "=" in line]
    settings = [(path, line) for path, line in lines if not line.startswith(("#", ";"))]
    keys = {_normalize(line) for _path, line in settings}
    for path, line in settings:
        for old, new in moves.items():
            renamed = rename(line, old, new)
            if _normalize(renamed) not in keys:
                problem = f"{quote(line)} in {path} would not apply to {new}, which gets the addresses of {old}"
                yield Problem(problem, f"add {quote(renamed)} to that file")
