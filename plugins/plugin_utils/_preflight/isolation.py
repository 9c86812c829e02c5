# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advise on settings that leave VMs less isolated than they seem."""

from __future__ import annotations

from .cloud import Cloud

SWITCH = "one_vm_isolation"


def warn_about_isolation(cloud: Cloud) -> list[str]:
    """Advise a cloud that has not chosen, because the filter can cut off VMs that use other addresses."""
    if isinstance(cloud.values.get(SWITCH), bool) or not cloud.staying("nodes"):
        return []
    advice = (
        f"{SWITCH} is not set, so a VM on the hosts' network can send with a host's address and pass the firewall. "
        "Set it to true after reading docs/isolation.md, or to false if you trust all VMs."
    )
    return [advice]
