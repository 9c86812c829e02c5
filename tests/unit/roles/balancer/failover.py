"""Abort many calls during repeated elections: `python -m tests.unit.roles.balancer.failover DIRECTORY PORT`.

The caller provides a network namespace, with or without the front-ends' reset guard rule. Prints how many calls reached
each oned, and whether that oned crashed.
"""

from __future__ import annotations

import json
import sys
import threading
from pathlib import Path

from tests.support.client.abort import abort
from tests.unit.roles.balancer.conftest import ADDRESS, running_balancer

LEADER_S, ELECTION_S = 0.4, 0.3
CLIENTS = 6


def main(directory: Path, port: int, aborts: int, seconds: float) -> None:
    """Run elections and well-behaved clients until the aborting clients reach their count or time limit."""
    with running_balancer(directory, oned_port=port) as balancer:
        for server in balancer.zone:
            server.oned.pause = 0.05
        stop = threading.Event()

        def elect() -> None:
            turn = 0
            while not stop.wait(LEADER_S):
                turn += 1
                balancer.zone.set_leaders()
                stop.wait(ELECTION_S)
                balancer.zone.set_leaders(f"fe{turn % 3 + 1}")

        def call() -> None:
            while not stop.is_set():
                balancer.request("api", "stays")

        threads = [threading.Thread(target=elect), *(threading.Thread(target=call) for _ in range(CLIENTS))]
        for thread in threads:
            thread.start()
        try:
            counts = abort(
                f"https://{ADDRESS}:{balancer.ports['api']}/RPC2", str(directory / "one.pem"), aborts, seconds
            )
        finally:
            stop.set()
            for thread in threads:
                thread.join()
        zone = {server.name: [len(server.oned.received), server.oned.crashed] for server in balancer.zone}
        print(json.dumps({"aborted": sum(counts.values()), "zone": zone}))


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]), aborts=2000, seconds=60)
