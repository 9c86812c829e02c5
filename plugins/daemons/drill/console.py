# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open a VM's console in FireEdge as a browser does, and wait for its screen.

This needs no WebSocket library: it sends no frame, and a server's frames are not masked.
"""

from __future__ import annotations

import base64
import http.client
import json
import re
import secrets
import time
from contextlib import closing
from typing import Any
from urllib.parse import urlencode

from ..lib.cloud.system import CloudError
from .outage import Api
from .tenant import NotApplicableError

TIMEOUT_S = 60
# Guacamole's instructions for the size of the screen, which guacd has from the VM, and for an error.
_SCREEN = re.compile(rb"4\.size,1\.0,\d\.[1-9]")
_ERROR = re.compile(rb"5\.error,\d+\.([^;]*),")


def check(web: Api, user: str, password: str, vm: int) -> None:
    """Raise CloudError unless a user gets the screen of a VM."""
    cookies: list[str] = []

    def request(path: str, body: str | None = None) -> Any:
        with closing(web.connect(TIMEOUT_S)) as connection:
            headers = {"Content-Type": "application/json", "Cookie": "; ".join(cookies)}
            connection.request("POST" if body else "GET", f"/fireedge/api/{path}", body, headers)
            response = connection.getresponse()
            text = response.read()
        if b"need_2fa_setup" in text:
            raise NotApplicableError("logins need a second factor")
        if response.status != 200:
            raise CloudError(f"FireEdge responded to {path} with HTTP status {response.status}")
        cookies.extend(line.partition(";")[0] for line in response.headers.get_all("Set-Cookie", []))
        return json.loads(text).get("data")

    try:
        request("auth", json.dumps({"user": user, "token": password}))
        _await_screen(web, request(f"vm/{vm}/guacamole/vnc"), "; ".join(cookies))
    except (OSError, http.client.HTTPException, ValueError) as error:
        raise CloudError(f"No valid response from the web interface: {error}") from None


def _await_screen(web: Api, token: str, cookies: str) -> None:
    headers = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": base64.b64encode(secrets.token_bytes(16)).decode(),
        "Cookie": cookies,
    }
    # With `rangeports`, a browser asks for the SSH tunnel.
    query = urlencode({"token": token, "rangeports": "5900:65535"})
    received, deadline = b"", time.monotonic() + TIMEOUT_S
    with closing(web.connect(TIMEOUT_S)) as connection:
        connection.request("GET", f"/fireedge/guacamole?{query}", headers=headers)
        while not _SCREEN.search(received):
            error = _ERROR.search(received)
            if error or time.monotonic() > deadline or not (chunk := connection.sock.recv(2**16)):
                cause = (error[1] if error else received.partition(b"\r")[0]).decode(errors="replace")
                raise CloudError(
                    f"The console showed no screen ({cause}). On the web hosts, read "
                    "journalctl -u opennebula-guacd -u opennebula-fireedge"
                )
            received += chunk
