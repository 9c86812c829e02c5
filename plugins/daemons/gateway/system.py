# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change interfaces, and enter network namespaces."""

from __future__ import annotations

import ctypes
import json
import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from ...module_utils._network.vm_networks import Hosts, describe_interfaces
from ..lib.process import run

NAMESPACES = Path("/run/netns")
_CLONE_NEWNET = 0x40000000
# os.setns needs Python 3.12.
_LIBC = ctypes.CDLL(None, use_errno=True)


def ip(*commands: str) -> None:
    """Run commands of ip(8) in one process, up to the first that fails."""
    if commands:
        run("ip", "-batch", "-", stdin="".join(f"{command}\n" for command in commands))


def read_links(*selection: str) -> dict[str, dict[str, Any]]:
    """Return the selected interfaces by name."""
    links = json.loads(run("ip", "-json", "link", "show", *selection, harmless="does not exist").stdout or "[]")
    return {link["ifname"]: link for link in links if link}


def read_hosts(addresses: Iterable[str]) -> Hosts:
    """Return the cloud's addresses with this host's interfaces. Tenants read the names in their network's status."""
    interfaces = describe_interfaces(json.loads(run("ip", "-json", "address").stdout))
    return Hosts(dict.fromkeys(addresses, "the cloud"), {"a front-end": interfaces})


@contextmanager
def entered(namespace: str) -> Iterator[None]:
    """Put this thread into a network namespace. The sockets and processes that it creates there stay in it."""
    with Path("/proc/thread-self/ns/net").open("rb") as home, (NAMESPACES / namespace).open("rb") as target:
        _switch(target.fileno())
        try:
            yield
        finally:
            _switch(home.fileno())


def _switch(descriptor: int) -> None:
    if _LIBC.setns(descriptor, _CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
