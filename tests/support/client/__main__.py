"""Run the load client from the command line: `python -m tests.support.client --help`."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from tests.support.client.run import Client, Plan


def main() -> int:
    """Parse the arguments and run the load client."""
    parser = argparse.ArgumentParser(prog="python -m tests.support.client", description=__doc__)
    parser.add_argument("--server", required=True, metavar="URL", help="endpoint of the API")
    parser.add_argument("--auth-file", type=Path, required=True, help="file with user:password (never an argument)")
    parser.add_argument("--prefix", required=True, help="name prefix of this run's documents")
    parser.add_argument("--log", type=Path, required=True, help="JSON lines, one per call; must not exist yet")
    parser.add_argument("--seconds", type=float, default=120.0, help="maximum duration in seconds")
    parser.add_argument("--stop-file", type=Path, help="file that will hold the Unix time at which to stop")
    parser.add_argument("--read-server", default="", metavar="URL", help="endpoint for reads; default: --server")
    parser.add_argument("--interval", type=float, default=0.2, help="seconds between two writes")
    parser.add_argument("--timeout", type=float, default=1.5, help="timeout of a call in seconds")
    parser.add_argument(
        "--read-interval", type=float, default=0.0, help="seconds between two reads; 0: same as --interval"
    )
    parser.add_argument("--web", default="", metavar="URL", help="address of the web interface, to log in there too")
    parser.add_argument("--ca", default="", help="CA certificate file for HTTPS")
    options = parser.parse_args()
    plan = Plan(
        server=options.server,
        session=options.auth_file.read_text().strip(),
        prefix=options.prefix,
        interval=options.interval,
        timeout=options.timeout,
        seconds=options.seconds,
        stop_file=options.stop_file,
        web=options.web,
        ca=options.ca,
        read_server=options.read_server,
        read_interval=options.read_interval,
    )
    # Mode "x": document names are unique only within a run, so two runs must never share a log.
    with options.log.open("x") as log:
        Client(plan, log).run()
    return 0


sys.exit(main())
