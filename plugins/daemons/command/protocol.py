# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How nebula-ha asks the hosts: a line of JSON, answered by a JSON document.

SSH would not do, because load balancers, caches and Ceph hosts have no account for the front-ends. The exporters exist
only with monitoring. A request must come from a front-end's address and a privileged port, which only root can bind.
"""

from __future__ import annotations

import errno
import json
import secrets
import socket
from collections.abc import Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from ...module_utils._health.probes import reason
from ..lib import small_packets
from ..lib.health.config import Config
from .ports import PORT, SOURCE_PORTS

CONFIG = "/etc/nebula-ha/command.json"
BIND_ATTEMPTS = 50
# Enough for one lost SYN, which Linux repeats after a second.
CONNECT_S = 2.5
PARALLEL = 64
# Stored results are of no use if a host is dead, so they are given up early.
STORED_CONNECT_S, STORED_S = 0.3, 4.0

# The response of each host, by name. One that has failed has `msg`, like a registered Ansible task.
Responses = Mapping[str, Mapping[str, Any]]


def _connect(source: str, address: str, timeout: float) -> socket.socket:
    for _attempt in range(BIND_ATTEMPTS):
        try:
            return small_packets.connect((address, PORT), timeout, (source, secrets.choice(SOURCE_PORTS)))
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
    raise ConnectionError("this front-end has no free port below 1024")


def ask(
    source: str, address: str, request: Mapping[str, Any], timeout: float, connect_s: float = CONNECT_S
) -> dict[str, Any]:
    """Return one host's response."""
    try:
        connection = _connect(source, address, connect_s)
    except ConnectionError as error:
        return {"msg": f"cannot connect to nebula-status.socket on port {PORT} ({reason(error)})"}
    except OSError as error:
        return {"unreachable": True, "msg": reason(error)}
    try:
        with connection, connection.makefile("rb") as stream:
            connection.settimeout(timeout)
            connection.sendall(json.dumps(request).encode() + b"\n")
            return dict(json.load(stream))
    except OSError as error:
        return {"msg": f"it accepts connections but does not respond ({reason(error)})"}
    except (ValueError, TypeError):
        return {"msg": "its response is incomplete (journalctl -u 'nebula-status*')"}


def ask_each(
    config: Config, requests: Mapping[str, Mapping[str, Any]], timeout: float, connect_s: float = CONNECT_S
) -> Responses:
    """Send each of some hosts its own request, all at once."""
    source = config.hosts[config.name]["address"]

    def ask_host(name: str) -> dict[str, Any]:
        return ask(source, config.hosts[name]["address"], requests[name], timeout, connect_s)

    with ThreadPoolExecutor(PARALLEL) as pool:
        return dict(zip(requests, pool.map(ask_host, requests), strict=False))


def ask_all(config: Config, request: Mapping[str, Any], timeout: float, connect_s: float = CONNECT_S) -> Responses:
    """Ask all hosts at once."""
    return ask_each(config, dict.fromkeys(config.hosts, request), timeout, connect_s)


def request_stored(config: Config) -> Future[Responses]:
    """Ask all hosts for their stored results, without waiting for them."""
    pool = ThreadPoolExecutor(1)
    asked = pool.submit(ask_all, config, {"subject": "stored", "seconds": STORED_S}, STORED_S, STORED_CONNECT_S)
    pool.shutdown(wait=False)
    return asked


def list_failures(responses: Responses) -> dict[str, str]:
    """Return the cause for each host that gave no response."""
    return {name: response["msg"] for name, response in responses.items() if "msg" in response}
