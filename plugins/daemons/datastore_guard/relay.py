# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Relay the lines between oned and its datastore driver, and answer refused requests in the driver's place.

oned starts this program as its DATASTORE_MAD, and starts it again if it ends.
"""

from __future__ import annotations

import base64
import binascii
import os
import subprocess
import sys
import syslog
import threading
import time
from collections.abc import Sequence
from typing import IO, cast

from .policy import Policy, RefusedError

DRIVER = "/usr/lib/one/mads/one_datastore"


def refuse(policy: Policy, line: bytes) -> bytes:
    """Return the failure response to a line "ACTION ID BASE64" from oned, or nothing if the driver may have it."""
    words = line.decode("ascii", "replace").split()
    if len(words) < 3:
        return b""
    action, request_id = words[0].upper(), words[1]
    try:
        policy.check(action, base64.b64decode(words[2]).decode("utf-8", "replace"), time.monotonic())
    except (RefusedError, binascii.Error) as error:
        syslog.syslog(syslog.LOG_WARNING, f"Refused {action} {request_id}: {error}")
        return f"{action} FAILURE {request_id} {error}\n".encode()
    return b""


def main(arguments: Sequence[str], executable: str = DRIVER) -> int:
    """Run the driver, and return its exit status."""
    syslog.openlog("nebula-datastore-guard")
    driver = subprocess.Popen([executable, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    output_lock = threading.Lock()

    def respond(line: bytes) -> None:
        with output_lock:
            sys.stdout.buffer.write(line)
            sys.stdout.buffer.flush()

    def relay_requests() -> None:
        policy = Policy()
        # Not sys.stdin, whose lock this thread would hold while the interpreter shuts down.
        with cast(IO[bytes], driver.stdin) as requests, os.fdopen(0, "rb", closefd=False) as lines:
            for line in lines:
                if response := refuse(policy, line):
                    respond(response)
                else:
                    requests.write(line)
                    requests.flush()

    threading.Thread(target=relay_requests, daemon=True).start()
    for line in cast(IO[bytes], driver.stdout):
        respond(line)
    return driver.wait()
