"""python -m lab.services INVENTORY: add the directory servers and the ACME server to a running lab."""

from __future__ import annotations

import sys
from pathlib import Path

from lab.hosts.inventory import read_lab
from lab.services import provide

provide(read_lab(Path(sys.argv[1])), Path(sys.argv[1]))
