# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the location of a backup repository. No I/O."""

from __future__ import annotations

import re
from dataclasses import dataclass

from .._inventory.errors import InvalidValueError

SFTP, S3 = "sftp", "s3"
EXAMPLES = "write it as sftp:USER@HOST:/PATH or s3:https://HOST/BUCKET"
S3_EXAMPLE = "write it as s3:https://ENDPOINT/BUCKET/PREFIX"
MAX_PORT = 65535
_HOST = r"(?P<host>[A-Za-z0-9][A-Za-z0-9._-]*|\[[0-9A-Fa-f:]+\])"
_USER = r"(?:(?P<user>\w[\w.-]*)@)?"
_PORT = r"(?::(?P<port>\d{1,5}))?"
# The path follows the first slash, so an absolute one begins with a second, as in restic.
_SFTP_URL = re.compile(rf"(?i:sftp)://{_USER}{_HOST}{_PORT}/(?P<path>.*)", re.ASCII)
_SFTP_SHORT = re.compile(rf"(?:(?i:sftp):)?{_USER}{_HOST}:(?(user)|(?!//))(?P<path>.*)", re.ASCII)
_S3_URL = re.compile(rf"(?i:s3):(?://)?(?:(?P<scheme>https?)://)?{_HOST}{_PORT}(?:/(?P<path>.*))?", re.ASCII)
_LIKE_PORT = re.compile(r"\d+(?:[:/]|$)")
_REGION = r"[a-z]{2}(?:-[a-z]+)+-\d+"
_AMAZON = rf"s3(?:-fips)?(?:\.dualstack)?(?:[.-](?P<region>{_REGION}))?\.amazonaws\.com(?:\.cn)?"
# The endpoints of providers that also serve each bucket as BUCKET.ENDPOINT. In other names, a bucket is not evident.
_ENDPOINTS = (
    _AMAZON,
    r"s3(?:\.[\w-]+)?\.(?:backblazeb2\.com|wasabisys\.com|scw\.cloud|(?:io\.)?cloud\.ovh\.net)",
    r"[\w-]+\.(?:digitaloceanspaces|linodeobjects|your-objectstorage)\.com",
    r"[0-9a-f]{32}(?:\.\w+)?\.r2\.cloudflarestorage\.com",
    r"storage\.googleapis\.com",
)
_BUCKET_HOST = re.compile(rf"(?P<bucket>.+)\.(?P<endpoint>{'|'.join(_ENDPOINTS)})", re.ASCII)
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

    @property
    def region(self) -> str:
        """The region that an endpoint of Amazon S3 names, or an empty string."""
        match = re.fullmatch(_AMAZON, self.host.lower())
        return (match["region"] or "") if match else ""

    def __str__(self) -> str:
        if self.kind == S3:
            return f"s3:{self.scheme}://{self.authority}/{self.path}"
        if self.port or ":" in self.host or _LIKE_PORT.match(self.path):
            return f"sftp://{self.user}@{self.authority}/{self.path}"
        return f"sftp:{self.user}@{self.host}:{self.path}"


def parse_location(text: str) -> Location:
    """Read a repository as restic or scp write it, or raise InvalidValueError."""
    backend = text.partition(":")[0].lower()
    if backend in _UNSUPPORTED:
        raise InvalidValueError("it is not an SFTP or S3 repository", EXAMPLES)
    location = _parse_s3(text) if backend == S3 else _parse_sftp(text)
    if location.port > MAX_PORT:
        raise InvalidValueError("its port is invalid", f"write a number from 1 to {MAX_PORT}")
    if not _PATH.fullmatch(location.path):
        raise InvalidValueError("its path is empty or has special characters", "use only letters, digits and ._-/")
    return location


def _split(match: re.Match[str] | None) -> tuple[str, int, str, dict[str, str]]:
    """Return the host, the port, the normalized path and all parts."""
    if match is None:
        raise InvalidValueError("it is not an SFTP or S3 repository", EXAMPLES)
    parts = match.groupdict("")
    path = re.sub("/+", "/", re.sub("^~/", "", parts["path"])).rstrip("/")
    return parts["host"].strip("[]"), int(parts.get("port") or 0), path, parts


def _parse_sftp(text: str) -> Location:
    url = _SFTP_URL.fullmatch(text)
    # With the slashes of a URL, but the colon of the short form.
    short = re.sub("^(?i:sftp)://", "", text)
    host, port, path, parts = _split(url or _SFTP_SHORT.fullmatch(short))
    if not parts["user"]:
        raise InvalidValueError("it names no user, or has a password", EXAMPLES)
    if not url and _LIKE_PORT.match(parts["path"]):
        fix = "start a directory of that name with ./ or, for a port, write it as sftp://USER@HOST:PORT//PATH"
        raise InvalidValueError("it has a port in place of the path", fix)
    return Location(SFTP, host, port, path, parts["user"])


def _parse_s3(text: str) -> Location:
    host, port, path, parts = _split(_S3_URL.fullmatch(text))
    path = path.lstrip("/")
    if text.lower().startswith(f"s3://{host.lower()}") and "." not in host and not port:
        raise InvalidValueError("it names a bucket, but no endpoint", S3_EXAMPLE)
    # restic takes the first part of the path as the bucket, even if the host name already has one.
    if hosted := _BUCKET_HOST.fullmatch(host.lower()):
        host, path = hosted["endpoint"], f"{hosted['bucket']}/{path}".rstrip("/")
    if not path:
        raise InvalidValueError("it names no bucket", S3_EXAMPLE)
    return Location(S3, host, port, path, scheme=parts["scheme"] or "https")
