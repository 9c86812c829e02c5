"""Run the load client: `python -m tests.support.client LOG STOP_FILE`. Its plan comes as JSON on standard input."""

import json
import sys
from pathlib import Path

from tests.support.client.run import Client, Plan

log, stop = map(Path, sys.argv[1:])
# Mode "x": document names are unique only within a run, so two runs must never share a log.
with log.open("x") as lines:
    Client(Plan(**{**json.load(sys.stdin), "stop_file": stop}), lines).run()
