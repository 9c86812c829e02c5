# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save the iptables rules of the VMs' security groups, and restore them after a flush.

nftables.service flushes them whenever it starts, reloads or stops. OpenNebula's driver writes a VM's rules only when
the VM arrives or a group changes (6.10 and 7.4), so running VMs would stay unfiltered.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from itertools import product

from ...module_utils._network import vm_filter
from ..lib.files import read_text, write_text
from .commands import run

# Only a flush removes this rule. A VM's rules are also missing while the driver replaces them.
MARKER = ("-N nebula-ha-saved", "-A nebula-ha-saved -j RETURN")
# The driver's rules, and those of early_groups.py.
TABLES = ("filter", "mangle")
_TAP = re.compile(r"(?:^-[NA]|-j) (?:early-)?(one-\d+-\d+)-[io](?: |$)")
_JUMP = re.compile(r"-A (opennebula|INPUT|FORWARD) ")
_SHARED = re.compile(r"-N opennebula|-A opennebula -j ACCEPT|-A FORWARD .*-j opennebula")
_LAST = re.compile(r"-A \S+-o -j DROP")


def _find_tap(line: str) -> str:
    return match[1] if (match := _TAP.search(line)) else ""


def select_rules(listing: Sequence[str]) -> list[str]:
    """Return the groups' lines of `iptables -S`, without the NICs whose last rule is yet to be written."""
    finished = {_find_tap(line) for line in listing if _LAST.fullmatch(line)} - {""}
    return [line for line in listing if _SHARED.fullmatch(line) or _find_tap(line) in finished]


def plan_restore(saved: Sequence[str], listing: Sequence[str], gone: Collection[str]) -> dict[str, list[str]]:
    """Return the lines for iptables-restore by tap device, and first, under an empty name, the shared ones.

    NICs that have rules again are left alone.
    """
    present = set(listing)
    skipped = {*gone, *(_find_tap(line) for line in listing if line.startswith("-A"))} - {""}
    found: dict[str, list[str]] = {"": []}
    for line in saved:
        if line not in present and (tap := _find_tap(line)) not in skipped:
            # As the driver does, put the jumps before the rule that accepts everything.
            found.setdefault(tap, []).append(f"-I{line[2:]}" if tap and _JUMP.match(line) else line)
    return found


def _restore(program: str, table: str, plan: dict[str, list[str]]) -> list[str]:
    """Apply a plan, and return its errors. One NIC's rules can fail, as when the driver has destroyed its ipsets."""

    def apply(lines: Sequence[str]) -> list[str]:
        try:
            run(f"{program}-restore", "-w", "--noflush", stdin="\n".join([f"*{table}", *lines, "COMMIT", ""]))
        except OSError as error:
            return [str(error)]
        return []

    if not apply([line for lines in plan.values() for line in lines]):
        return []
    return [f"{tap or table}: {error}" for tap, lines in plan.items() for error in apply(lines)]


def preserve() -> bool:
    """Restore the rules if they were flushed, and save them. Return whether they were, as they are after a boot.

    Raise OSError if some could not be restored. The next call tries those again.
    """
    flushed, errors = False, []
    for program, table in product(("iptables", "ip6tables"), TABLES):
        path = vm_filter.STATE / f"{program}-{table}.rules"
        listing = run(program, "-w", "-t", table, "-S").stdout.splitlines()
        if MARKER[1] not in listing:
            flushed, saved = True, (read_text(path) or "").splitlines()
            # Early rules precede their tap device.
            gone = set(map(_find_tap, saved)) - vm_filter.list_devices() if table == "filter" else ()
            failed = _restore(program, table, plan_restore(saved, listing, gone))
            errors += failed or _restore(program, table, {"": [line for line in MARKER if line not in listing]})
            listing = run(program, "-w", "-t", table, "-S").stdout.splitlines()
        if MARKER[1] in listing:
            write_text(str(path), "\n".join(select_rules(listing)))
    if errors:
        raise OSError(errors[0])
    return flushed
