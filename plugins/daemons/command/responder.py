# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Answer one request of nebula-ha. systemd starts this for each connection, so nothing runs while nobody asks."""

from __future__ import annotations

import contextlib
import json
import multiprocessing
import socket
from collections.abc import Sequence
from typing import Any

from ...module_utils._health.probes import ProbeError, reason
from ..lib.health.config import Config
from . import audit, events, probing, protocol, report

REQUEST_BYTES = 4096
TRANSFER_S = 30.0


def respond(config: Config, line: bytes) -> dict[str, Any]:
    """Answer a request, which has a subject, a number of seconds and, for audit, a query."""
    try:
        request = json.loads(line)
        subject, seconds = request["subject"], float(request["seconds"])
        if subject == "status":
            return probing.probe_host(config, seconds)
        if subject == "events":
            return events.read_journal(seconds)
        if subject == "audit":
            return audit.read_logs(audit.Query(**request["query"]))
        if subject == "report":
            return {"files": report.collect(seconds)}
    except (OSError, ProbeError, ValueError, KeyError, TypeError) as error:
        return {"msg": f"the request failed ({reason(error)})"}
    return {"msg": "it does not know this request (run nebula.ha.site)"}


def main(arguments: Sequence[str]) -> int:
    """Serve the connection on standard input, with the configuration file that is the only argument."""
    config = Config.read(*arguments)
    # The client may have given up.
    with contextlib.suppress(OSError), socket.socket(fileno=0) as connection, connection.makefile("rb") as stream:
        connection.settimeout(TRANSFER_S)
        if protocol.is_authorized(config, *connection.getpeername()):
            connection.sendall(json.dumps(respond(config, stream.readline(REQUEST_BYTES))).encode())
        connection.shutdown(socket.SHUT_WR)
    for child in multiprocessing.active_children():
        child.join()
    return 0
