"""A user of the web interface who logs in and polls a page that requires the login."""

from __future__ import annotations

import base64
import http.cookies
import json
import re
from collections.abc import Callable
from urllib.parse import urljoin

from tests.support.client.calls import Outcome
from tests.support.client.fireedge import API
from tests.support.client.rpc import (
    BALANCED_BY,
    SERVED_BY,
    Answer,
    NotAnsweredError,
    NotReachedError,
    Response,
    request,
)

CSRF_TOKEN = re.compile(rb"csrftoken\s*=")  # only the page behind the login carries a token
LOGIN_FORM = b"login_form"


class Browser:
    """One session in the Ruby Sunstone of 6.10."""

    def __init__(self, base: str, session: str, ca: str, timeout: float) -> None:
        self._base = base.rstrip("/")
        self._session = session
        self._ca = ca
        self._timeout = timeout
        self._cookies: dict[str, str] = {}

    def login(self) -> Answer:
        headers = {"Authorization": f"Basic {base64.b64encode(self._session.encode()).decode()}"}
        return self._send("POST", "/login", by_status({204: "acknowledged"}), headers)

    def page(self) -> Answer:
        """Fetch the page. The outcome is "logged out" if the session is gone."""
        return self._send("GET", "/", by_content, {})

    def _send(
        self,
        method: str,
        path: str,
        classify: Callable[[Response], Outcome],
        headers: dict[str, str],
        body: bytes = b"",
    ) -> Answer:
        cookie = "; ".join(f"{name}={value}" for name, value in self._cookies.items())
        if cookie:
            headers = {**headers, "Cookie": cookie}
        try:
            response = request(method, self._base + path, self._timeout, body, headers, self._ca)
        except NotReachedError as error:
            return Answer("failed", reason=str(error))
        except NotAnsweredError as error:
            return Answer("unknown", reason=str(error))
        for line in response.headers.get_all("Set-Cookie", []):
            received = {name: morsel.value for name, morsel in http.cookies.SimpleCookie(line).items()}
            self._cookies = self._cookies | received  # a new dictionary: other threads iterate over the old one
        outcome = classify(response)
        reason = "" if outcome == "acknowledged" else f"{method} {path}: HTTP {response.status} {response.body[:80]!r}"
        return Answer(outcome, None, reason, response.headers.get(SERVED_BY, ""), response.headers.get(BALANCED_BY, ""))


class FireEdgeBrowser(Browser):
    """One session in FireEdge, the web interface of 7.4."""

    def login(self) -> Answer:
        user, _, password = self._session.partition(":")
        body = json.dumps({"user": user, "token": password}).encode()
        headers = {"Content-Type": "application/json"}
        return self._send("POST", f"{API}auth", by_status({200: "acknowledged"}), headers, body)

    def page(self) -> Answer:
        return self._send("GET", f"{API}user/info", by_status({200: "acknowledged", 401: "logged out"}), {})


def by_status(outcomes: dict[int, Outcome]) -> Callable[[Response], Outcome]:
    return lambda response: outcomes.get(response.status, "failed")


def by_content(response: Response) -> Outcome:
    if response.status != 200:
        return "failed"
    if CSRF_TOKEN.search(response.body):
        return "acknowledged"
    return "logged out" if LOGIN_FORM in response.body else "failed"


def find_start_page(base: str, ca: str) -> str:
    """Return the URL of the start page: FireEdge redirects from the root, the Ruby Sunstone does not."""
    return urljoin(base, request("GET", base, 10, ca=ca).headers.get("Location", "/"))


def open_browser(base: str, session: str, ca: str, timeout: float) -> Browser:
    """Return a browser for whichever web interface the cloud serves."""
    kind = FireEdgeBrowser if "/fireedge/" in find_start_page(base, ca) else Browser
    return kind(base, session, ca, timeout)
