# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose the time zone and the NTP servers that the hosts already have."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from .._preflight.findings import InvalidSetting
from .._settings.cloud_variables import read
from .model import Host, Proposal, Setting

_UTC = "Etc/UTC"


def add_time_zone(proposal: Proposal, hosts: Sequence[Host], given: Mapping[str, Any]) -> None:
    """Keep the zone that these hosts share, under its current name."""
    if given.get("one_timezone"):
        return
    # These directories have variants of the same zones.
    names = {re.sub("^(posix|right)/", "", host.hardware["timezone"]) for host in hosts}
    zones = [read("one_timezone", _UTC if name in ("", "UTC") else name) for name in names]
    if isinstance(zones[0], InvalidSetting) or zones.count(zones[0]) < len(zones):
        listed = ", ".join(sorted(name or "UTC" for name in names))
        proposal.questions.append(
            f"The hosts share no time zone that this controller knows ({listed}), so they will get UTC. "
            "To choose one, pass -e one_timezone=AREA/CITY"
        )
    elif zones[0] != _UTC:
        proposal.settings["one_timezone"] = Setting(zones[0], "The hosts' current time zone.")


def add_time_servers(proposal: Proposal) -> None:
    """Give chrony the servers of the time service that it replaces."""
    clocks = [member.host.facts.get("clock", {}) for member in proposal.members.values()]
    names = dict.fromkeys(name for clock in clocks for name in clock.get("replaced", ()))
    if servers := [name for name in names if not isinstance(read("one_ntp_servers", [name]), InvalidSetting)]:
        proposal.settings["one_ntp_servers"] = Setting(servers, "The hosts' current time servers, for chrony.")
