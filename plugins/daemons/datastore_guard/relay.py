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
import re
import subprocess
import sys
import syslog
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import IO, cast
from xml.etree.ElementTree import Element, ParseError, fromstring, tostring

from ...module_utils._system.sandbox import SandboxError
from ..lib import workspace
from . import imports, sources, staging
from .policy import BACKUP_SCHEME, Policy, RefusedError, RetainedError
from .scratch import Scratch
from .staging import Result

DRIVER = "/usr/lib/one/mads/one_datastore"
DATASTORES = "/var/lib/one/datastores"
# Each workspace is a process. By default, the driver runs 15 actions at a time.
MAX_WORKSPACES = 32


def refuse(policy: Policy, line: bytes) -> bytes:
    """Return the refusal of a line "ACTION ID BASE64" from oned, or nothing if the driver may have it."""
    words = line.decode("ascii", "replace").split()
    if len(words) < 3:
        return b""
    action, request_id = words[0].upper(), words[1]
    try:
        policy.check(action, base64.b64decode(words[2]).decode("utf-8", "replace"), time.monotonic())
    except (RefusedError, binascii.Error) as error:
        syslog.syslog(syslog.LOG_WARNING, f"Refused {action} {request_id}: {error}")
        if isinstance(error, RetainedError):
            return f"LOG W {request_id} {error}\n".encode()
        return f"{action} FAILURE {request_id} {error}\n".encode()
    return b""


def _spawn(function: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


class Relay:
    """The two directions between oned and the driver. Neither waits for storage or for another host."""

    def __init__(self, requests: IO[bytes], scratch: Scratch) -> None:
        self._requests, self._scratch = requests, scratch
        self._request_lock, self._response_lock = threading.Lock(), threading.Lock()
        self._workspaces = threading.Semaphore(MAX_WORKSPACES)
        self._imports = imports.Imports()
        self._pending: dict[tuple[str, str], Future[Result]] = {}

    def relay_requests(self) -> None:
        policy = Policy()
        # Not sys.stdin, whose lock this thread would hold while the interpreter shuts down.
        with self._requests, os.fdopen(0, "rb", closefd=False) as lines:
            for line in lines:
                if response := refuse(policy, line):
                    self._respond(response)
                elif not self._intercept(line):
                    self._forward(line)

    def relay_responses(self, responses: IO[bytes]) -> None:
        for line in responses:
            action, status, image, text, *_rest = *line.decode("utf-8", "replace").split(None, 3), "", "", "", ""
            if waiting := self._pending.pop((action, image), None):
                waiting.set_result(Result(status == "SUCCESS", text.strip()))
            else:
                self._respond(line)

    def _forward(self, line: bytes) -> None:
        with self._request_lock:
            self._requests.write(line)
            self._requests.flush()

    def _respond(self, line: bytes) -> None:
        with self._response_lock:
            sys.stdout.buffer.write(line)
            sys.stdout.buffer.flush()

    def _intercept(self, line: bytes) -> bool:
        """Take over a request if it needs a workspace or a sandbox."""
        try:
            action, image, payload = line.decode("ascii").split()
            request = fromstring(base64.b64decode(payload).decode("utf-8", "replace"))
        except (ValueError, ParseError):
            return False
        # Only the leader monitors datastores, so it cleans up after its predecessor.
        if action == "MONITOR" and staging.is_local(request):
            _spawn(workspace.sweep, Path(request.findtext("DATASTORE/BASE_PATH", "")))
        is_taken = sources.needs_sandbox(action, request) or bool(staging.select_attribute(action, request))
        if is_taken:
            _spawn(self._answer, action, image, request)
        return is_taken

    def _answer(self, action: str, image: str, request: Element) -> None:
        drive = partial(self._drive, action, image)
        try:
            if not sources.needs_sandbox(action, request):
                result = drive(request)
            elif action == "STAT":
                result = self._imports.measure(request)
            else:
                result = self._imports.copy(request, image, drive)
        except (RefusedError, SandboxError, OSError, ValueError, re.error) as error:
            syslog.syslog(syslog.LOG_WARNING, f"Refused {action} {image}: {error}")
            result = Result(False, str(error))
        self._respond(f"{action} {'SUCCESS' if result.succeeded else 'FAILURE'} {image} {result.text}\n".encode())
        if action == "CP":
            staging.delete_upload(request)

    def _drive(self, action: str, image: str, request: Element) -> Result:
        """Have the driver carry out a request, in a workspace if it needs one."""

        def submit(changed: Element) -> Future[Result]:
            response = self._pending[action, image] = Future()
            payload = base64.b64encode(tostring(changed, encoding="unicode").encode()).decode()
            self._forward(f"{action} {image} {payload}\n".encode())
            return response

        if not (attribute := staging.select_attribute(action, request)):
            return submit(request).result()
        began = time.monotonic()
        with self._workspaces:
            result = staging.run(request, image, attribute, submit)
        restores = BACKUP_SCHEME.match(request.findtext("IMAGE/PATH", ""))
        if restores and not result.succeeded and self._scratch.last_eviction > began:
            return Result(False, workspace.describe_shortage(self._scratch.path))
        return result


def _sweep_local_datastores() -> None:
    """Clean up after this host's last oned where no other leader can."""
    with suppress(OSError):
        for directory in filter(workspace.is_on_system_disk, Path(DATASTORES).iterdir()):
            workspace.sweep(directory)


def main(arguments: Sequence[str], executable: str = DRIVER) -> int:
    """Run the driver, and return its exit status."""
    syslog.openlog("nebula-datastore-guard")
    scratch = Scratch(Path(staging.DEFAULT_DIRECTORY))
    environment = {**os.environ, "TMPDIR": str(scratch.path)} if scratch.create() else None
    driver = subprocess.Popen([executable, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment)
    relay = Relay(cast(IO[bytes], driver.stdin), scratch)
    for task in (relay.relay_requests, scratch.run, _sweep_local_datastores):
        _spawn(task)
    relay.relay_responses(cast(IO[bytes], driver.stdout))
    return driver.wait()
