# SPDX-License-Identifier: Apache-2.0
"""Simulated zones of known state, their servers' responses, and an oracle that reads only the true state."""

from __future__ import annotations

import sys
from pathlib import Path

# pytest finds the collection by itself. Run on its own, this package must add it to the path.
COLLECTIONS = str(Path(__file__).resolve().parents[3] / ".cache" / "collections")
if COLLECTIONS not in sys.path:
    sys.path.insert(0, COLLECTIONS)
