# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a host's QEMU can run a VM. A host is ruled out only on evidence, never for missing data. No I/O."""

from __future__ import annotations

import re
from dataclasses import dataclass

# Each series of QEMU, such as 7.2, adds machine types with its number. Its minor updates add none.
_VERSIONED = re.compile(r"(?:pc-q35|pc-i440fx|virt)-([0-9]{1,4})\.([0-9]{1,4})")


@dataclass(frozen=True)
class Qemu:
    """A host's QEMU: its machine types, and its series, which is empty if unknown."""

    machines: frozenset[str] = frozenset()
    series: tuple[int, ...] = ()

    def is_older_than(self, other: Qemu) -> bool:
        """Return whether this QEMU must not take over a running or suspended guest from another."""
        return () < self.series < other.series

    def lacks(self, machine: str, source: Qemu) -> bool:
        """Return whether this QEMU lacks a machine type that a VM has on its host."""
        return bool(self.machines) and machine in source.machines and machine not in self.machines

    def __str__(self) -> str:
        return f"QEMU {'.'.join(map(str, self.series))}"


def parse_qemu(machines: str) -> Qemu:
    """Read the host attribute KVM_MACHINES. OpenNebula 7.4.0 reports no version of QEMU."""
    matches = filter(None, map(_VERSIONED.fullmatch, machines.split()))
    return Qemu(frozenset(machines.split()), max(((int(one[1]), int(one[2])) for one in matches), default=()))
