# SPDX-License-Identifier: Apache-2.0
"""Run new seeds of the HA manager's simulator, and print the shortest schedule of each that fails."""

from __future__ import annotations

import argparse
import secrets
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[4] / ".cache/collections"))

from .faults import draw
from .run import Run
from .shrink import explain, find_violation


def main():
    parser = argparse.ArgumentParser("python -m tests.support.ha_manager.model", description=__doc__)
    parser.add_argument("count", type=int, help="the number of seeds")
    parser.add_argument("--first", type=int, default=secrets.randbelow(10**9), help="the first seed (default: random)")
    options, failed = parser.parse_args(), 0
    for seed in range(options.first, options.first + options.count):
        if find_violation(Run(seed, *draw(seed))):
            failed += 1
            print(explain(seed), flush=True)
    rate = 60 * options.count / time.process_time()
    print(f"{failed} of {options.count} seeds from {options.first} failed ({rate:.0f} per minute of CPU time).")
    return int(failed > 0)


sys.exit(main())
