# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect a host's logs and settings for a bug report. Secrets are removed before anything leaves the host."""

from __future__ import annotations

import contextlib
import io
import json
import re
import tarfile
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import BinaryIO

from ...module_utils._system.journal import read_tail
from ..lib import process
from .redaction import Redactor, find_secrets

ROOT = Path("/")
# Only these files are packed. The patterns are globs.
FILES = (
    *("etc/nebula-ha/*.json", "etc/nebula-ha/*.nft", "etc/nebula-ha/backup/config.json", "etc/os-release"),
    *("etc/one/oned.conf", "etc/one/monitord.conf", "etc/one/vmm_exec/vmm_exec_kvm.conf", "etc/ceph/ceph.conf"),
    *("var/log/one/oned.log", "var/log/one/monitor.log", "var/log/one/*.error", "var/log/ceph/ceph.log"),
)
# Where the host's secrets are: JSON documents, and other files with a pattern for each.
SECRET_DOCUMENTS = ("etc/nebula-ha/**/*.json", "etc/nebula-ha/monitoring/alertmanager.yml")
SECRET_FILES = {
    "var/lib/one/.one/*_auth": r":(.+)",
    "var/lib/one/.one/*_key": r".+",
    "etc/one/oned.conf": r'(?m)^[^#\n]*PASSWD\s*=\s*"(.+?)"',
}
UNITS = ("nebula-*", "nebula-api-gate", "opennebula*", "haproxy", "keepalived", "mariadb", "memcached", "libvirtd")
COMMANDS = {
    "kernel": ("uname", "-a"),
    "load": ("cat", "/proc/loadavg", "/proc/meminfo"),
    "disks": ("df", "-h", "/", "/var/lib", "/var/log"),
    "addresses": ("ip", "address"),
    "routes": ("ip", "route"),
    "packages": ("dpkg-query", "--show"),
    "units": ("systemctl", "list-units", "--all", "--type=service,socket,timer,path"),
}
COMMAND_S = 20
FILE_BYTES, JOURNAL_LINES = 2**20, 5000


def read_secrets() -> Iterator[str]:
    """Yield the secrets that this host stores."""
    for path in (path for pattern in SECRET_DOCUMENTS for path in ROOT.glob(pattern)):
        with contextlib.suppress(ValueError):
            yield from find_secrets(json.loads(path.read_bytes()))
    for pattern, secret in SECRET_FILES.items():
        for path in ROOT.glob(pattern):
            yield from re.findall(secret, read_tail(str(path), FILE_BYTES))


def _run(*command: str) -> str:
    try:
        done = process.run(*command, timeout=COMMAND_S, accepted=process.ANY_STATUS)
    except OSError as error:
        return f"{error}\n"
    return done.stdout + done.stderr


def _read(path: Path, redactor: Redactor) -> str:
    # oneadmin owns the log directory, and could link any file into it.
    if path.is_symlink() and path.lstat().st_uid:
        return "Left out, because it is a link that root does not own.\n"
    text = read_tail(str(path), FILE_BYTES)
    if path.suffix != ".json":
        return redactor.clean_text(text)
    try:
        return json.dumps(redactor.clean_document(json.loads(text)), indent=2)
    except ValueError:
        return "Left out, because it is not valid JSON.\n"


def collect(seconds: float) -> dict[str, str]:
    """Return this host's part of the report by file name, with the journal of the last seconds."""
    redactor = Redactor(read_secrets())
    journal = ("journalctl", "--output=short-iso", "--reverse", f"--lines={JOURNAL_LINES}", f"--since=-{seconds:.0f}s")
    commands = {
        **COMMANDS,
        **{f"journal/{unit.rstrip('-*')}": (*journal, f"--unit={unit}") for unit in UNITS},
        "journal/kernel": (*journal, "--priority=warning", "_TRANSPORT=kernel"),
    }
    return {
        **{str(path.relative_to(ROOT)): _read(path, redactor) for pattern in FILES for path in ROOT.glob(pattern)},
        **{f"{name}.txt": redactor.clean_text(_run(*command)) for name, command in commands.items()},
    }


def pack(files: Mapping[str, str], target: BinaryIO) -> None:
    """Write a compressed archive with the files in one directory."""
    with tarfile.open(fileobj=target, mode="w:gz") as archive:
        for name, text in files.items():
            content = text.encode(errors="replace")
            # The names come from other hosts.
            member = tarfile.TarInfo(f"nebula-ha-report/{name.replace('..', '__')}")
            member.size, member.mtime, member.mode = len(content), int(time.time()), 0o600
            archive.addfile(member, io.BytesIO(content))
