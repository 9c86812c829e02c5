# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the hosts' inventory names, which become their host names."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import count

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS

from .._preflight.inventory import validate_host_name
from .model import Host


def name_hosts(hosts: Sequence[Host], taken: Iterable[str] = ()) -> list[str]:
    """Return each host's own name if it is valid and unique, and otherwise the next free one of one1, one2, ..."""
    uses = Counter(map(_shorten, (*(host.hostname for host in hosts), *taken, *GROUPS, "all", "ungrouped")))
    spare = (name for number in count(1) if (name := f"one{number}") not in uses)

    def is_usable(name: str) -> bool:
        # Ceph rejects a metadata server whose name starts with a digit.
        return not validate_host_name(name) and not name[0].isdigit() and uses[_shorten(name)] == 1

    return [host.hostname if is_usable(host.hostname) else next(spare) for host in hosts]


def _shorten(name: str) -> str:
    return name.lower().partition(".")[0]
