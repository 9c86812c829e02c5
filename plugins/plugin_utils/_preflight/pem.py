# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test PEM files with OpenSSL, as HAProxy does. The cryptography package accepts files that OpenSSL rejects."""

from __future__ import annotations

import codecs
import re
import ssl
import tempfile
from pathlib import Path

_MARKER = re.compile(rb"-----(BEGIN|END) [A-Z0-9 ]+-----")


def create_server_context(certificate: bytes, key: bytes) -> ssl.SSLContext:
    """Return a server's context. Raise OSError if OpenSSL rejects the certificate or its key."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    # The ssl module reads only files. The directory has mode 0700.
    with tempfile.TemporaryDirectory() as directory:
        files = Path(directory, "certificate"), Path(directory, "key")
        files[0].write_bytes(certificate)
        files[1].write_bytes(key)
        context.load_cert_chain(*files, password=b"")
    return context


def load_with_openssl(certificate: bytes, key: bytes) -> str:
    """Return why OpenSSL rejects a server certificate and its key; empty if it accepts them."""
    try:
        create_server_context(certificate, key)
    except OSError as error:
        return str(getattr(error, "reason", None) or "a block is damaged").lower().replace("_", " ")
    return ""


def diagnose(content: bytes) -> tuple[str, str] | None:
    """Find a formatting error in a PEM file. Return the problem and its fix, without quoting the file."""
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) or b"-\0-\0-" in content:
        return "it is encoded as UTF-16", "save it as ASCII or UTF-8"
    if b"-----" not in content and content.startswith(b"\x30"):
        return "it is a binary file (DER or PKCS #12)", "convert it to PEM with openssl"
    begin = 0
    for number, raw in enumerate(content.split(b"\n"), 1):
        line = raw.removeprefix(codecs.BOM_UTF8).rstrip()
        marker = _MARKER.search(line)
        if marker and marker[0] != line:
            problem = f"line {number} has a BEGIN or END marker with other characters beside it"
            return problem, "put each marker on its own line, without indentation, and use LF or CRLF line breaks"
        if marker and begin and marker[1] == b"BEGIN":
            break
        if marker:
            begin = number if marker[1] == b"BEGIN" else 0
        elif begin and not line and b"Proc-Type:" not in content and content.rstrip().count(b"\n") >= number:
            return f"line {number} is empty inside a PEM block", "remove the empty lines"
    return (f"the block that begins on line {begin} has no END marker", "copy the whole file again") if begin else None
