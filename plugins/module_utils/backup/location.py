# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the location of a backup repository. No I/O."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..errors import InvalidValueError

SFTP, S3 = "sftp", "s3"
EXAMPLES = "write it as sftp:USER@HOST:/PATH or s3:https://HOST/BUCKET"
MAX_PORT = 65535
_HOST = r"(?P<host>[A-Za-z0-9][A-Za-z0-9._-]*|\[[0-9A-Fa-f:]+\])"
_USER = r"(?:(?P<user>\w[\w.-]*)@)?"
_PORT = r"(?::(?P<port>\d{1,5}))?"
# The path follows the first slash, so an absolute one begins with a second, as in restic.
_SFTP_URL = re.compile(rf"(?i:sftp)://{_USER}{_HOST}{_PORT}/(?P<path>.*)", re.ASCII)
_SFTP_SHORT = re.compile(rf"(?:(?i:sftp):)?{_USER}{_HOST}:(?!//)(?P<path>.*)", re.ASCII)
_S3_URL = re.compile(rf"(?i:s3):(?://)?(?:(?P<scheme>https?)://)?{_HOST}{_PORT}/(?P<path>.*)", re.ASCII)
# OpenNebula's driver puts the path into shell scripts.
_PATH = re.compile(r"/?[\w.][\w.+=@-]*(/[\w.+=@-]+)*", re.ASCII)
# The other backends of restic, which OpenNebula's driver lacks.
_UNSUPPORTED = ("local", "rest", "swift", "b2", "azure", "gs", "rclone")


@dataclass(frozen=True)
class Location:
    """A directory on an SSH server, or a bucket with an optional prefix. `port` is 0 for the default."""

    kind: str
    host: str
    port: int
    path: str
    user: str = ""
    scheme: str = ""

    @property
    def authority(self) -> str:
        """The host and port as a URL has them."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{host}:{self.port}" if self.port else host

    def __str__(self) -> str:
        if self.kind == S3:
            return f"s3:{self.scheme}://{self.authority}/{self.path}"
        if self.port or ":" in self.host:
            return f"sftp://{self.user}@{self.authority}/{self.path}"
        return f"sftp:{self.user}@{self.host}:{self.path}"


def parse_location(text: str) -> Location:
    """Read a repository as restic or scp write it, or raise InvalidValueError."""
    backend = text.partition(":")[0].lower()
    match = _S3_URL.fullmatch(text) if backend == S3 else _SFTP_URL.fullmatch(text) or _SFTP_SHORT.fullmatch(text)
    if match is None or backend in _UNSUPPORTED:
        raise InvalidValueError("it is not an SFTP or S3 repository", EXAMPLES)
    host, port = match["host"].strip("[]"), int(match.groupdict().get("port") or 0)
    path = re.sub("/+", "/", re.sub("^~/", "", match["path"])).rstrip("/")
    if backend != S3 and not match["user"]:
        raise InvalidValueError("it names no user, or has a password", EXAMPLES)
    if port > MAX_PORT:
        raise InvalidValueError("its port is invalid", f"write a number from 1 to {MAX_PORT}")
    if not _PATH.fullmatch(path):
        raise InvalidValueError("its path is empty or has special characters", "use letters, digits, and . _ - /")
    if backend == S3:
        return Location(S3, host, port, path.lstrip("/"), scheme=match["scheme"] or "https")
    if re.match(r"\d+:?/", path) and not text.lower().startswith("sftp://"):
        raise InvalidValueError("it has a port in place of the path", "write it as sftp://USER@HOST:PORT//PATH")
    return Location(SFTP, host, port, path, match["user"])
