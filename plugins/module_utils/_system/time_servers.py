# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the NTP servers of the time services that installing chrony removes."""

from __future__ import annotations

import re
from pathlib import Path

from .facts import read

_DEFAULT_POOL = re.compile(r"(.*\.)?((debian|ubuntu)\.pool\.ntp\.org|ntp\.ubuntu\.com)\.?")
# Each daemon's program and configuration. A removed package leaves the latter behind.
_DAEMONS = (("usr/sbin/ntpd", "etc/ntpsec/ntp.conf"), ("usr/sbin/openntpd", "etc/openntpd/ntpd.conf"))


def list_replaced_servers(root: Path) -> list[str]:
    """Return the servers that the site has given to systemd-timesyncd, NTPsec or OpenNTPD."""
    found = _read_timesyncd(root) if (root / "lib/systemd/systemd-timesyncd").exists() else []
    for program, file in _DAEMONS:
        if (root / program).exists():
            found += re.findall(r"(?m)^[ \t]*(?:servers?|pool)[ \t]+(?:-[46][ \t]+)?([^\s#]+)", read(str(root / file)))
    # 127.127.0.0/16 stands for reference clocks.
    return [name for name in dict.fromkeys(found) if not _DEFAULT_POOL.fullmatch(name) and not name.startswith("127.")]


def _read_timesyncd(root: Path) -> list[str]:
    """Follow timesyncd.conf(5): drop-ins apply by name, NTP= adds up, and an empty one resets the list."""
    directories = [root / top / "systemd" for top in ("usr/lib", "usr/local/lib", "run", "etc")]
    drop_ins = {file.name: file for top in directories for file in top.glob("timesyncd.conf.d/*.conf")}
    lists: dict[str, list[str]] = {"NTP": [], "FallbackNTP": []}
    for file in (root / "etc/systemd/timesyncd.conf", *map(drop_ins.__getitem__, sorted(drop_ins))):
        text = re.sub(r"\\\r?\n", " ", re.sub(r"(?m)^[ \t]*[#;].*\n?", "", read(str(file))))
        for key, value in re.findall(r"(?m)^[ \t]*(NTP|FallbackNTP)[ \t]*=([^#\n]*)", text):
            lists[key] = [*lists[key], *re.findall(r"""[^\s,;"']+""", value)] if value.strip() else []
    # systemd-networkd passes on the servers of its interfaces, including those from DHCP.
    per_link = " ".join(re.findall(r"(?m)^NTP=(.*)", read(str(root / "run/systemd/netif/state")))).split()
    return [*lists["NTP"], *per_link] or lists["FallbackNTP"]
