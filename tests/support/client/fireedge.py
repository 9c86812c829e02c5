"""A user of FireEdge, the web interface of OpenNebula 7.4, who logs in, reads, uploads a file and logs out."""

from __future__ import annotations

import http.cookies
import json
from typing import Any

from tests.support.client.rpc import SERVED_BY, Response, request

API = "/fireedge/api/"
LOGIN = "FireedgeToken"  # FireEdge's session cookie


class FireEdgeUser:
    """One browser with its cookies."""

    def __init__(self, base: str, ca: str = "", cookies: dict[str, str] | None = None, timeout: float = 10) -> None:
        """Take the URL of the web interface, and optionally the cookies of another browser."""
        self._base, self._ca, self._timeout = base.rstrip("/"), ca, timeout
        self.cookies = dict(cookies or {})
        self.served_by = ""

    def login(self, session: str) -> int:
        """Log in with `user:password`, and return the HTTP status."""
        user, _, password = session.partition(":")
        return self.send("POST", "auth", {"user": user, "token": password}).status

    def check_session(self, timeout: float = 5) -> int:
        """Request a resource that requires a login, and return the HTTP status."""
        return self._request("GET", "zonepool/info", timeout=timeout).status

    def logout(self) -> int:
        """Log out but keep the cookie, which a real page would drop. Return the HTTP status."""
        kept = dict(self.cookies)
        status = self.send("POST", "auth/logout", {}).status
        self.cookies = kept
        return status

    def upload(self, name: str, data: bytes) -> str:
        """Upload a file, and return the path at which OpenNebula will read it."""
        head = f'--drill\r\nContent-Disposition: form-data; name="files"; filename="{name}"\r\n'
        body = f"{head}Content-Type: application/octet-stream\r\n\r\n".encode() + data + b"\r\n--drill--\r\n"
        response = self._request("POST", "image/upload", body, "multipart/form-data; boundary=drill", 60)
        assert response.status == 200, (response.status, response.body[:200])
        (path,) = json.loads(response.body)["data"]
        return str(path)

    def send(self, method: str, name: str, body: dict[str, object]) -> Response:
        """Send a request to a route of the API. As in a browser, a GET has no body."""
        if method == "GET":
            return self._request(method, name, timeout=self._timeout)
        return self._request(method, name, json.dumps(body).encode(), "application/json", self._timeout)

    def _request(self, method: str, name: str, body: bytes = b"", kind: str = "", timeout: float = 10) -> Response:
        headers: dict[str, Any] = {"Cookie": "; ".join(f"{key}={value}" for key, value in self.cookies.items())}
        if kind:
            headers["Content-Type"] = kind
        response = request(method, f"{self._base}{API}{name}", timeout, body, headers, self._ca)
        for line in response.headers.get_all("Set-Cookie", []):
            self.cookies |= {key: morsel.coded_value for key, morsel in http.cookies.SimpleCookie(line).items()}
        self.served_by = response.headers.get(SERVED_BY, self.served_by)
        return response
