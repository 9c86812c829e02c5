"""A directory user in Chromium.

The browser sends the requests of FireEdge's forms itself, because the lab's build of FireEdge lacks their modules.
"""

from __future__ import annotations

import contextlib
import json
from pathlib import Path
from typing import Any

from lab.services import PASSWORD
from tests.support.backup.steps import terminate
from tests.support.client.browser import Visitor
from tests.support.client.fireedge import API
from tests.support.guests.cloud import Site
from tests.support.pace import TIMEOUT_S
from tests.support.tenants import users
from tests.support.zone.api import wait_for

FETCH = """
const [method, url, body, done] = arguments;
fetch(url, {method, body, headers: {"Content-Type": "application/json"}})
    .then(async response => done([response.status, await response.text()]), error => done([0, String(error)]));
"""
SPARE, SURPLUS = "spare", "surplus"


def send(visitor: Visitor, method: str, path: str, **body: object) -> tuple[int, str]:
    """Send a request to FireEdge with the browser's cookies, and return the status and the body."""
    script = visitor.driver.execute_async_script
    status, text = script(FETCH, method, API + path, json.dumps(body) if body else None)
    return status, text


def fetch(visitor: Visitor, method: str, path: str, **body: object) -> Any:
    status, text = send(visitor, method, path, **body)
    assert status == 200, f"{method} {path}: HTTP {status}: {text}"
    return json.loads(text)["data"]


def assert_user_works_within_the_quota(site: Site, typed: str, home: Path) -> None:
    """Log in for the first time, land in the group research, start its last VM, and be refused another."""
    user = typed.partition("@")[0]
    users.forget(site, user)
    template = f"template/instantiate/{users.list_ids(site, 'template')['research']}"
    with contextlib.closing(Visitor(home, str(site.lab.floating), site.ca)) as visitor:
        visitor.driver.set_script_timeout(TIMEOUT_S)
        visitor.driver.get(f"https://{site.lab.floating}{API}version")
        fetch(visitor, "POST", "auth", user=typed, token=PASSWORD)
        # A follower learns of the new user with the leader's next heartbeat.
        wait_for(lambda: send(visitor, "GET", "user/info")[0], (200).__eq__, 5)
        account = fetch(visitor, "GET", "user/info")["USER"]
        assert (account["NAME"], account["GNAME"], account["AUTH_DRIVER"]) == (user, "research", "ldap")
        try:
            fetch(visitor, "PUT", template, name=SPARE)
            site.running(SPARE)
            assert SPARE in users.log_in(site, user).guests()
            _status, refusal = send(visitor, "PUT", template, name=SURPLUS)
            assert "limit of 3 reached for VMS quota" in refusal
        finally:
            for name, guest in site.guests().items():
                if name in (SPARE, SURPLUS):
                    terminate(site, guest)
