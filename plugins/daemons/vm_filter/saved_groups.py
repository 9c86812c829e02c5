# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save the iptables rules of OpenNebula's security groups, and restore them after a flush.

nftables.service flushes them whenever it starts, reloads or stops. The driver writes a VM's rules only when the VM
arrives or a group changes (6.10 and 7.4), so running VMs would stay unfiltered.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence

from ...module_utils._network import vm_filter
from ..lib.files import read_text, write_text
from .commands import run

# An empty chain that only a flush removes. A VM's chains are also missing while the driver replaces them.
MARKER = "-N nebula-ha-saved"
_TAP = re.compile(r"(?:^-[NA]|-j) (one-\d+-\d+)-[io](?: |$)")
_SHARED_CHAIN = "-N opennebula"
_SHARED_RULE = re.compile(r"-A opennebula -j ACCEPT|-A FORWARD .*-j opennebula")


def _find_tap(line: str) -> str:
    return match[1] if (match := _TAP.search(line)) else ""


def select_rules(listing: Sequence[str]) -> list[str]:
    """Return the driver's lines of `iptables -S`, without the NICs whose last rule it has yet to write."""
    finished = {tap for line in listing if line == f"-A {(tap := _find_tap(line))}-o -j DROP"}
    return [
        line for line in listing if line == _SHARED_CHAIN or _SHARED_RULE.fullmatch(line) or _find_tap(line) in finished
    ]


def plan_restore(saved: Sequence[str], listing: Sequence[str], devices: Collection[str]) -> list[str]:
    """Return the lines for iptables-restore that bring back the rules of the NICs that exist and have none."""
    missing = set(devices) - set(map(_find_tap, listing))
    shared = [] if _SHARED_CHAIN in listing else [line for line in saved if not _find_tap(line)]
    lines = [line for line in saved if _find_tap(line) in missing]
    own = [line for line in lines if line.split()[1].startswith("one-")]
    # As the driver does, put the jumps before the rule that accepts everything.
    jumps = [f"-I{line[2:]}" for line in reversed(lines) if not line.split()[1].startswith("one-")]
    return [*shared, *own, *jumps]


def preserve() -> bool:
    """Restore the rules if they were flushed, and save them. Return whether they were, as they are after a boot."""
    flushed = False
    for program in ("iptables", "ip6tables"):
        path = vm_filter.STATE / f"{program}.rules"
        listing = run(program, "-w", "-S").stdout.splitlines()
        if MARKER not in listing:
            flushed = True
            lines = plan_restore((read_text(path) or "").splitlines(), listing, vm_filter.list_devices())
            run(f"{program}-restore", "-w", "--noflush", stdin="\n".join(["*filter", MARKER, *lines, "COMMIT", ""]))
            listing = run(program, "-w", "-S").stdout.splitlines()
        # A second flush may have come meanwhile.
        if MARKER in listing:
            write_text(str(path), "\n".join(select_rules(listing)))
    return flushed
