# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service nebula-certificate, which installs the current one of the certificates that the cloud's CA has signed.

The choice depends only on the time, so the next run corrects what a wrong clock or an interruption has left.
"""

from __future__ import annotations

import ssl
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

from ...module_utils._system.atomic_file import Sync, write_atomically
from ...module_utils._system.certificate_series import load_series, locked
from ..lib.journal import ERROR, NOTICE, log
from . import pem
from .haproxy import Haproxy
from .system import AcmeError


def check_pair(certificate: str, key: Path) -> None:
    """Raise AcmeError unless OpenSSL loads the pair. HAProxy would not start with it."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(certificate)
        file.flush()
        try:
            ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(file.name, key, password="")
        except ssl.SSLError:
            raise AcmeError(f"the next certificate is damaged or does not match {key}") from None


def renew(path: Path, admin_socket: str, now: float) -> None:
    """Serve and install the certificate that is due. One that does not belong to the series is left alone."""
    series, installed = load_series(path), path.read_text(encoding="utf-8", errors="replace")
    if series is None or series.find_period(installed) is None:
        return
    due = series.select(now)
    if due is None:
        raise AcmeError("no certificate is valid now, so the clock is wrong or the CA has expired")
    key = Path(f"{path}.key")
    check_pair(due.pem, key)
    certificate = pem.parse(f"#\n{due.pem}{key.read_text(encoding='utf-8')}")
    haproxy = Haproxy(admin_socket, path)
    # HAProxy comes first, because health judges by the file.
    if haproxy.is_running() and not haproxy.has_loaded(certificate):
        haproxy.replace(certificate)
    if installed != due.pem:
        # With a new modification time, the next `site` would reload HAProxy.
        write_atomically(path, due.pem.encode(), mode=0o644, modified_ns=path.stat().st_mtime_ns, sync=Sync.CONTENT)
        log(f"Installed a certificate that is valid until {time.ctime(due.not_after)}", NOTICE)


def main(arguments: Sequence[str]) -> int:
    """Renew the certificate at the first path, with HAProxy's admin socket at the second."""
    path = Path(arguments[0])
    try:
        with locked(path):
            renew(path, arguments[1], time.time())
    except (AcmeError, OSError, ValueError) as error:
        log(f"Cannot renew {path}: {error}", ERROR)
        return 1
    return 0
