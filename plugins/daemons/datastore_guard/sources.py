# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide where an image comes from, and what is made of it. No I/O."""

from __future__ import annotations

import hashlib
import hmac
import re
import time
from contextlib import suppress
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode, urlsplit
from xml.etree.ElementTree import Element

from ...module_utils._network.destinations import parse_mirror
from ..lib.workspace import MIB
from .policy import ADMINISTRATOR, BACKUP_ORIGIN, BACKUP_SCHEME, REMOTE_URL, RefusedError

# The largest file of ext4, and so of most workspaces.
MAX_SIZE = 16 * 2**40
# For these drivers, PATH names a device or a directory, which they do not read.
DRIVERS_WITHOUT_COPY = ("dev", "dummy", "iscsi_libvirt", "virtiofs")
FILE_DATASTORE, BACKUP_DATASTORE, CDROM = "2", "3", "1"
HTTP_URL = re.compile(r"https?://", re.IGNORECASE)
# The driver adds these to every datastore's RESTRICTED_DIRS.
ALWAYS_RESTRICTED = ("/var/lib/one/", "/etc/one/")
SIGNATURE_LIFETIME_S = 86400


class Source(NamedTuple):
    """A URL or a host's file. `mirrors` are the servers of the administrator's marketplace that offers it."""

    location: str
    mirrors: tuple[str, ...] = ()

    @property
    def is_url(self) -> bool:
        return bool(HTTP_URL.match(self.location))


def _setting(request: Element, name: str) -> str:
    return request.findtext(f"DATASTORE/TEMPLATE/{name}", "").strip()


def needs_sandbox(action: str, request: Element) -> bool:
    """Return whether a request that the policy has admitted reads a file from outside the cloud."""
    path = request.findtext("IMAGE/PATH", "")
    if request.findtext("DATASTORE/DS_MAD") in DRIVERS_WITHOUT_COPY:
        return False
    # Each backup driver has URLs of its own, which the policy admits only after an authorized restore.
    from_backups = request.findtext("DATASTORE/TYPE") == BACKUP_DATASTORE or request.findtext(BACKUP_ORIGIN)
    if BACKUP_SCHEME.match(path) or (from_backups and REMOTE_URL.match(path) and not HTTP_URL.match(path)):
        return False
    return action in ("STAT", "CP")


def _find_marketplace(request: Element) -> Element | None:
    """Return the marketplace of an administrator. oned writes it after the datastore, where no user's text is."""
    is_last = [child.tag for child in request[-2:]] == ["DATASTORE", "MARKETPLACE"]
    owners = request[-1].findtext("UID"), request[-1].findtext("GID")
    return request[-1].find("TEMPLATE") if is_last and ADMINISTRATOR in owners else None


def sign_s3(url: str, key: str, secret: str, region: str, now: float) -> str:
    """Return a presigned URL (AWS Signature Version 4), with which the sandbox needs no secret."""
    parts, stamp = urlsplit(url), time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(now))
    scope = f"{stamp[:8]}/{region}/s3/aws4_request"
    fields = {"Algorithm": "AWS4-HMAC-SHA256", "Credential": f"{key}/{scope}", "Date": stamp}
    fields |= {"Expires": str(SIGNATURE_LIFETIME_S), "SignedHeaders": "host"}
    query = urlencode({f"X-Amz-{name}": value for name, value in fields.items()}, quote_via=quote)
    host = parts.netloc.lower().removesuffix(":443" if parts.scheme == "https" else ":80")
    canonical = f"GET\n{parts.path}\n{query}\nhost:{host}\n\nhost\nUNSIGNED-PAYLOAD"
    text = f"{fields['Algorithm']}\n{stamp}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    signature = f"AWS4{secret}".encode()
    for part in (*scope.split("/"), text):
        signature = hmac.digest(signature, part.encode(), "sha256")
    return f"{url}?{query}&X-Amz-Signature={signature.hex()}"


def read_source(request: Element, now: float) -> Source:
    """Return the source of an image, or raise RefusedError."""
    path, market, mirrors = request.findtext("IMAGE/PATH", ""), _find_marketplace(request), []
    if market is not None:
        for name in ("BASE_URL", "ENDPOINT"):
            with suppress(ValueError):
                mirrors.append(parse_mirror(market.findtext(name, "")))
        if found := re.fullmatch(r"s3://([\w.-]+)/([\w.-]+)", path, re.ASCII):
            endpoint, is_aws = market.findtext("ENDPOINT", "").rstrip("/"), market.findtext("AWS", "").lower() != "no"
            url = f"https://{found[1]}.s3.amazonaws.com/{found[2]}" if is_aws else f"{endpoint}/{found[1]}/{found[2]}"
            key, secret, region = (market.findtext(one, "") for one in ("ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "REGION"))
            path = sign_s3(url, key, secret, region, now)
    if not path.startswith("/") and not HTTP_URL.match(path):
        raise RefusedError("An image must be an upload or a file, or have an HTTP or HTTPS URL.")
    return Source(path, tuple(mirrors))


def check_directory(request: Element, real_path: str) -> None:
    """Apply the datastore's SAFE_DIRS and RESTRICTED_DIRS, which are patterns, as the driver would."""
    safe, closed = (_setting(request, name).split() for name in ("SAFE_DIRS", "RESTRICTED_DIRS"))
    is_safe, is_closed = (
        any(re.match(one, real_path) for one in each) for each in (safe, (*closed, *ALWAYS_RESTRICTED))
    )
    if is_closed and not is_safe:
        raise RefusedError("The path is in RESTRICTED_DIRS. Ask an administrator to add it to SAFE_DIRS.")


def read_rate(request: Element) -> float:
    """Return the datastore's limit for downloads in bytes a second, or 0."""
    found = re.fullmatch(r"(\d+(?:\.\d+)?)([KMG]?)B?", _setting(request, "LIMIT_TRANSFER_BW").upper())
    return float(found[1]) * 1024 ** " KMG".index(found[2] or " ") if found else 0.0


def describe_content(request: Element) -> dict[str, Any]:
    """Return whether the image is a plain file and no disk, and whether it is to be unpacked."""
    plain = request.findtext("DATASTORE/TYPE") == FILE_DATASTORE
    return {"plain": plain, "unpack": (_setting(request, "NO_DECOMPRESS") or ("yes" if plain else "")).lower() != "yes"}


def describe_conversion(request: Element, is_direct: bool) -> dict[str, Any]:
    """Return the sandbox's orders for a copy. Unless it `is_direct`, the driver gets the result."""
    content = describe_content(request)
    if request.findtext("DATASTORE/DS_MAD") != "fs":
        # The driver converts to raw once, and would probe a raw file.
        wanted = "raw" if is_direct else "qcow2"
    elif request.findtext("IMAGE/TYPE") == CDROM or (_setting(request, "CONVERT") or "yes").lower() != "yes":
        wanted = ""
    elif request.findtext("IMAGE/TEMPLATE/LUKS_SECRET"):
        # Like the driver, leave a LUKS volume raw: QEMU decrypts the file itself, not a qcow2's content.
        wanted = ""
    else:
        wanted = _setting(request, "DRIVER")
    sums = {name: request.findtext(f"IMAGE/TEMPLATE/{name.upper()}") for name in ("md5", "sha1")}
    # The quota was charged for SIZE. An appliance has the size that its marketplace states, which need not be exact.
    limit = int(request.findtext("IMAGE/SIZE", "0")) * MIB if _find_marketplace(request) is None else MAX_SIZE
    return {
        **content,
        "format": wanted if wanted in ("raw", "qcow2") and not content["plain"] else "",
        "checksums": {name: value for name, value in sums.items() if value},
        "limit": min(limit, MAX_SIZE),
        "sparse": _setting(request, "SPARSE").lower() != "no",
    }
