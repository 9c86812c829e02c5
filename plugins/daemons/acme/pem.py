# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse certificates, and store them in private files."""

from __future__ import annotations

import re
import ssl
from functools import lru_cache
from pathlib import Path

from ...module_utils._system.atomic_file import Sync, write_atomically
from .rules import Certificate
from .system import AcmeError, run

_BLOCK = re.compile(r"-----BEGIN ([A-Z ]+)-----\n(?:[A-Za-z0-9+/=]+\n)+-----END \1-----")


@lru_cache(maxsize=8)
def parse(text: str) -> Certificate:
    """Parse a comment with the order, followed by PEM blocks. Anything else is dropped: HAProxy could execute it."""
    comment, _newline, rest = text.partition("\n")
    pem = "".join(f"{block[0]}\n" for block in _BLOCK.finditer(rest))
    try:
        output = run(["openssl", "x509", "-noout", "-dates", "-fingerprint", "-sha1"], pem.encode()).decode()
    except AcmeError as error:
        raise AcmeError(f"the certificate cannot be parsed: {str(error).splitlines()[0]}") from None
    start, end, fingerprint = (line.partition("=")[2] for line in output.splitlines())
    times = ssl.cert_time_to_seconds(start), ssl.cert_time_to_seconds(end)
    return Certificate(comment.removeprefix("# "), pem, *times, fingerprint.replace(":", ""))


def load(path: Path) -> Certificate | None:
    """Return the certificate in a file, or None if the file is missing or has none."""
    text = path.read_text(encoding="utf-8", errors="replace") if path.exists() else ""
    return parse(text) if "-----END CERTIFICATE-----" in text else None


def save(path: Path, text: str, draft: Path) -> None:
    """Replace a private file atomically. HAProxy loads every file in its directory, so `draft` lies elsewhere."""
    write_atomically(path, text.encode(), mode=0o600, sync=Sync.CONTENT, draft=draft)
