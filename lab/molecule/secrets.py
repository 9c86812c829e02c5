"""python -m lab.molecule.secrets [INVENTORY]: generate the secrets of a scenario's inventory, unless they exist."""

from __future__ import annotations

import sys

from lab.hosts.state import CHECKOUT
from lab.up import secrets

print(secrets(CHECKOUT / (sys.argv[1:] or ["molecule/inventory"])[0]))
