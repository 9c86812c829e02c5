# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The client of the sandboxes for images, of which systemd starts one for each connection.

A sandbox gets one JSON message with open files, and so needs no path. It ends when its client disconnects.
"""

from __future__ import annotations

import json
import re
import select
import socket
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

DIRECTORY = "/run/nebula-image"
SETTINGS = "/etc/nebula-ha/image-imports.json"
DOWNLOAD, CONVERT = "download", "convert"
# The prefix of the same sandboxes for administrators' images, which systemd lets run longer.
ADMIN = "admin-"
MAX_MESSAGE = 2**17
POLL_S = 0.1


class SandboxError(Exception):
    """A job has failed. The message is for the image's owner."""


def read_settings() -> dict[str, Any]:
    """Return the rules for downloads. They are read for each image, so that a new mirror needs no restart of oned."""
    try:
        with open(SETTINGS, encoding="utf-8") as file:
            return dict(json.load(file))
    except (OSError, ValueError):
        raise SandboxError(f"{SETTINGS} is missing or damaged. Tell your administrator.") from None


class Job:
    """One sandbox at work. `watch` is called during every wait, and may raise an error to end it."""

    def __init__(self, name: str, seconds: float, watch: Callable[[], None] = lambda: None) -> None:
        self._name, self._seconds, self._watch = name, seconds, watch
        self._deadline = time.monotonic() + seconds
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)

    def start(self, request: Mapping[str, Any], files: Sequence[int] = ()) -> None:
        """Start the sandbox. The caller may then close the files."""
        try:
            self._socket.settimeout(self._seconds)
            self._socket.connect(f"{DIRECTORY}/{self._name}")
            socket.send_fds(self._socket, [json.dumps(request).encode()], files)
        except OSError as error:
            unit = f"nebula-image-{self._name}.socket"
            raise SandboxError(f"{unit} is unavailable ({error.strerror or error}). Tell your administrator.") from None

    def has_replied(self, wait_s: float = 0) -> bool:
        """Return whether `receive` would not wait."""
        poll = select.poll()
        poll.register(self._socket, select.POLLIN)
        return bool(poll.poll(1000 * wait_s))

    def _read(self) -> bytes:
        while not self.has_replied(POLL_S):
            self._watch()
            if time.monotonic() > self._deadline:
                raise SandboxError(f"The {self._name} job took more than {self._seconds:.0f} s.")
        try:
            return self._socket.recv(MAX_MESSAGE)
        except ConnectionResetError:
            return b""

    def receive(self) -> dict[str, Any]:
        """Return the next reply, which is as untrusted as the image."""
        try:
            reply = dict(json.loads(self._read()))
        except (ValueError, TypeError):
            raise SandboxError(
                f"The {self._name} job could not start, or crashed, perhaps for lack of memory."
            ) from None
        if "error" in reply:
            # The text becomes one line to oned, which stores it without escaping.
            raise SandboxError(re.sub(r'[^ -~]|[<>"\\]', "?", str(reply["error"]))[:500])
        return reply

    def wait_for_end(self) -> None:
        """Wait until no process can change the files: systemd holds the connection until it has killed the last."""
        if self._read():
            raise SandboxError(f"The {self._name} job sent too many replies.")

    def close(self) -> None:
        """End the job."""
        self._socket.close()
