# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program that the role import_vm runs on a front-end. Progress and errors go to the standard error."""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import hashlib
import json
import os
import pwd
import signal
import sys
from collections.abc import Iterator, Mapping
from typing import IO, Any

from ...module_utils._api.client import CallError, CredentialsError
from ...module_utils._punctuation import end_sentence, make_printable
from ..lib.cloud.config import ZoneConfig
from ..lib.cloud.system import SERVICE_USER, CloudError
from ..lib.cloud.writer import LOCKS
from .model import (
    BIOS,
    FORMATS,
    IDE,
    SATA,
    SCRATCH_DIR,
    SCSI,
    UEFI,
    UEFI_WITHOUT_SECURE_BOOT,
    VIRTIO,
    CancelledError,
    InputError,
    Request,
    parse_networks,
)
from .run import VmImport
from .source import open_source

CHOICES = {
    "firmware": (BIOS, UEFI, UEFI_WITHOUT_SECURE_BOOT),
    "disk_bus": (VIRTIO, SCSI, SATA, IDE),
    "format": tuple(FORMATS.values()),
}


def read_request(options: Mapping[str, Any]) -> Request:
    """Validate the role's variables, which the command line gives as strings."""
    values: dict[str, Any] = {key: "" if value is None else str(value).strip() for key, value in options.items()}
    for key, choices in CHOICES.items():
        values[key] = values.get(key, "").lower()
        if values[key] not in ("", *choices):
            raise InputError(f"import_vm_{key} is {options[key]}, but must be one of {', '.join(choices)}")
    for key in ("cpus", "memory_mb"):
        if not (text := values.get(key) or "0").isdecimal():
            raise InputError(f"import_vm_{key} is {text}, but must be a whole number without a unit")
        values[key] = int(text)
    for key in ("keep_mac", "start"):
        if (text := values.get(key, "true").lower()) not in ("true", "yes", "on", "1", "false", "no", "off", "0"):
            raise InputError(f"import_vm_{key} is {text}, but must be true or false")
        values[key] = text in ("true", "yes", "on", "1")
    values["networks"] = parse_networks(options.get("networks"))
    values["scratch_dir"] = values.get("scratch_dir") or SCRATCH_DIR
    return Request(**values)


def _show(line: str, stream: IO[str]) -> None:
    """Print a line, which may have names that the source has chosen."""
    print(make_printable(line), file=stream, flush=True)


def _become_service_user() -> None:
    """Shared storage may refuse root, and an untrusted source is not to be read by root."""
    if os.geteuid() == 0:
        user = pwd.getpwnam(SERVICE_USER)
        os.initgroups(user.pw_name, user.pw_gid)
        os.setgid(user.pw_gid)
        os.setuid(user.pw_uid)


def _cancel(_signal: int, _frame: object) -> None:
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    raise CancelledError("The import was cancelled")


@contextlib.contextmanager
def _take_turn(name: str) -> Iterator[None]:
    with open(f"{LOCKS}/nebula-import-{hashlib.sha256(name.encode()).hexdigest()[:16]}", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            _show(f"Waiting for another import of {name}", sys.stderr)
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def _execute(options: argparse.Namespace) -> Iterator[str]:
    request, config = read_request(options.request), ZoneConfig(options.name, options.frontends)
    job = VmImport(config, request, open_source(request), lambda line: _show(line, sys.stderr))
    if options.dry_run:
        yield from job.preview()
    else:
        with _take_turn(job.guest.name):
            yield from job.execute()


def main(arguments: list[str]) -> int:
    """Import a VM, or show the plan."""
    parser = argparse.ArgumentParser("nebula-import", description="Run by nebula.ha.import_vm.")
    parser.add_argument("name", help="this front-end")
    parser.add_argument("frontends", type=json.loads, help="the endpoint of each front-end by name")
    parser.add_argument("request", type=json.loads, help="the role's variables without their prefix")
    parser.add_argument("--dry-run", action="store_true")
    options = parser.parse_args(arguments)
    _become_service_user()
    signal.signal(signal.SIGTERM, _cancel)
    try:
        for line in _execute(options):
            _show(line, sys.stdout)
    except (CloudError, CallError, CancelledError, CredentialsError, OSError) as error:
        _show(end_sentence(str(error)), sys.stderr)
        return 1
    return 0
