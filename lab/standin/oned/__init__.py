"""A test double of oned: it serves the recorded XML-RPC API, stores its state in MariaDB and runs Raft
between servers.
"""

import os
from pathlib import Path

_packaged = Path(__file__).with_name("version")
# The OpenNebula release to emulate: set by a test, or else that of the installed package.
VERSION = os.environ.get("STANDIN_VERSION") or (_packaged.read_text() if _packaged.exists() else "6.10.5")
STANDIN = "1"
