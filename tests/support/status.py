# SPDX-License-Identifier: Apache-2.0
"""Run nebula-ha status on a lab host."""

from __future__ import annotations

import json
import subprocess
from typing import Any

from lab.hosts import access
from lab.hosts.plan import Lab

# The lab's hosts share their cores, so the default is often too short.
TIMEOUT_S = 20


def read_status(lab: Lab, host: str) -> dict[str, Any]:
    """Return the JSON status, with the command's `exit` status and the hosts that are `down`."""
    command = access.ssh(lab, lab.host(host), "sudo", "nebula-ha", "status", "--json", f"--timeout={TIMEOUT_S}")
    done = subprocess.run(command, capture_output=True, text=True, timeout=4 * TIMEOUT_S, check=False)
    assert done.stdout, done.stderr
    status = json.loads(done.stdout)
    down = sorted(one["name"] for one in status["machines"] if one["state"] == "down")
    return {**status, "exit": done.returncode, "down": down}
