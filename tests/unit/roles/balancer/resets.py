"""Reset connections that oned has not accepted yet, and print its state.

`python -m tests.unit.roles.balancer.resets PORT`.

The caller provides a network namespace, with or without the front-ends' reset guard rule.
"""

from __future__ import annotations

import http.client
import socket
import sys

from tests.unit.roles.balancer.frontends import RESET, Listener

ADDRESS = "127.0.0.1"
RESETS = 20


class BusyOned(Listener):
    """A fake oned at its connection limit, so new connections wait in the listen queue."""

    MAX_CONNECTIONS = 0

    def allow_connections(self, connections: int) -> None:
        """Let the server accept this many connections."""
        self._slots.release(connections)


def main(port: int) -> str:
    """Reset some queued connections, let oned accept them, and then try a call."""
    oned = BusyOned(ADDRESS, port, "busy")
    for _ in range(RESETS):
        with socket.create_connection((ADDRESS, port), 5) as connection:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)
    oned.allow_connections(RESETS + 1)
    caller = http.client.HTTPConnection(ADDRESS, port, timeout=10)
    try:
        caller.request("POST", "/RPC2", "call")
        return "responds" if caller.getresponse().status == 200 else "refuses"
    except OSError:
        return "crashed" if oned.crashed else "hangs"


if __name__ == "__main__":
    print(main(int(sys.argv[1])))
