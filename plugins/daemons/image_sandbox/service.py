# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The units nebula-image-*@.service, which serve the connection on their input."""

from __future__ import annotations

import json
import os
import socket
import threading
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

from ...module_utils._system.sandbox import CONVERT, MAX_MESSAGE
from .errors import ImageError

MAX_FILES = 3
HIDDEN = ("/var/lib/one", "/etc/one")
# systemd's range for DynamicUser=.
DYNAMIC_USERS = range(61184, 65520)


def find_gap(name: str) -> str:
    """Return what the confinement lacks. systemd skips a setting that the kernel or a container does not allow."""
    if os.getuid() not in DYNAMIC_USERS:
        return "has no user of its own"
    for path in HIDDEN:
        with suppress(OSError):
            if os.listdir(path):
                return f"can read {path}"
    if name == CONVERT:
        with suppress(OSError), socket.socket():
            return "can use the network"
    return ""


def _work(name: str, request: dict[str, Any], files: Sequence[int]) -> Iterator[dict[str, Any]]:
    if gap := find_gap(name):
        raise ImageError(f"The {name} job is not confined: it {gap}. Tell your administrator.")
    # Each job imports only its own half, because a user waits for it to start.
    if name == CONVERT:
        from . import convert  # noqa: PLC0415

        yield convert.ACTIONS[request["action"]](request, *files)
    else:
        from . import download  # noqa: PLC0415

        yield from [{}] if request["action"] == "check" else download.run(request, *files)


def _end_with_client(client: socket.socket) -> None:
    with suppress(OSError):
        client.recv(1)
    os._exit(0)


def main(arguments: Sequence[str]) -> int:
    """Carry out one job of the kind in the first argument."""
    client = socket.socket(fileno=os.dup(0))
    message, files, _flags, _address = socket.recv_fds(client, MAX_MESSAGE, MAX_FILES)
    if not message:
        return 0
    threading.Thread(target=_end_with_client, args=(client,), daemon=True).start()
    with suppress(BrokenPipeError):
        try:
            for reply in _work(arguments[0], json.loads(message), files):
                client.send(json.dumps(reply).encode())
        except (ImageError, OSError, MemoryError) as error:
            text = str(error) if isinstance(error, ImageError) else f"The import failed: {str(error) or 'no memory'}."
            client.send(json.dumps({"error": text}).encode())
    return 0
