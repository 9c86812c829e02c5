"""FireEdge's test double, backed by an oned, behaves like the recorded and observed 7.4.0."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from lab.standin.tests.fireedge import FireEdge, Reply
from lab.standin.tests.zone import NUMBERS, SESSION, Database, Oned, wait_for
from tests.support.ports import free_port

RECORDED = Path(__file__).parent / "recorded"
# Headers that only the real FireEdge sends, or that differ between requests.
LEFT_OUT = {"ETag", "Vary", "Date", "Content-Length", "Set-Cookie", "Server"}


def recorded(name: str) -> Reply:
    head, _, text = (RECORDED / f"fireedge.{name}.txt").read_text().partition("\n\n")
    status, *lines = head.splitlines()
    return Reply(int(status.split()[1]), dict(line.split(": ", 1) for line in lines), text)


def compare(name: str, reply: Reply) -> None:
    """Compare a response with the recorded one, ignoring timestamps."""
    want = recorded(name)

    def stable_headers(headers: dict[str, str]) -> dict[str, str]:
        return {key: value for key, value in headers.items() if key not in LEFT_OUT}

    def without_time(text: str) -> str:
        return re.sub(r'"ERROR":"[^:]*:\d\d:\d\d \d{4} ', '"ERROR":"', text)

    assert (reply.status, stable_headers(reply.headers), without_time(reply.text)) == (
        want.status,
        stable_headers(want.headers),
        without_time(want.text),
    )


@pytest.fixture(scope="module")
def oned(maria: Database, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Oned]:
    """An oned 7.4 whose zone has its real endpoint. A fake ssh fails, so its nodes cannot be monitored."""
    folder = tmp_path_factory.mktemp("oned")
    (folder / "ssh").write_text("#!/bin/sh\nexit 255\n")
    (folder / "ssh").chmod(0o755)
    server = Oned(folder, f"edge{next(NUMBERS)}", maria, version="7.4.0")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", f"{folder}:{os.environ['PATH']}")
        server.start()
    server.call("one.zone.update", 0, f'ENDPOINT="{server.endpoint}"', 1)
    yield server
    server.kill()


@pytest.fixture
def fireedge(oned: Oned) -> Iterator[Callable[..., FireEdge]]:
    """Return a function that starts a FireEdge. All are stopped at teardown."""
    started: list[FireEdge] = []

    def start(name: str = "", first: Path | None = None) -> FireEdge:
        started.append(FireEdge(oned, name).start(first))
        return started[-1]

    yield start
    assert {one.stop() for one in started} == {0}


def test_fireedge_double_responds_like_the_real_fireedge(oned: Oned, fireedge: Callable[..., FireEdge]) -> None:
    oned.call("one.host.allocate", "node-a", "kvm", "kvm", 0)
    wait_for("an error", lambda: "<STATE>3<" in oned.call("one.host.info", 0, False)[1])
    oned.call("one.host.status", 0, 1)
    one = fireedge()
    compare("root", one.ask("GET", "/"))
    compare("version", one.api("version"))
    compare("auth-bad", one.log_in("oneadmin:wrong"))
    login = one.log_in(SESSION)
    compare("auth-ok", login)
    shape = r"FireedgeToken=%7B%22token%22%3A%22[\w-]+\.[\w-]+\.[\w-]+%22%7D; Max-Age=\d+; Path=/; Expires=.{29}; "
    for reply in (recorded("auth-ok"), login):
        assert re.fullmatch(shape + "HttpOnly; SameSite=Lax", reply.headers["Set-Cookie"])
    compare("hostpool-cookie", one.api("hostpool/info", login.cookie))
    assert one.api("system/version", login.cookie).json["data"] == "7.4.0"
    assert one.api("user/info", login.cookie).json["data"]["USER"]["NAME"] == "oneadmin"
    assert (
        one.api("zonepool/info", login.cookie).json["data"]["ZONE_POOL"]["ZONE"]["TEMPLATE"]["ENDPOINT"]
        == oned.endpoint
    )
    assert one.api("host/info/99", login.cookie).json == {
        "id": 404,
        "message": "Not Found",
        "data": "[one.host.info] Error getting host [99].",
    }


def test_fireedge_api_requires_valid_login(fireedge: Callable[..., FireEdge]) -> None:
    one = fireedge()
    cookie = one.log_in(SESSION).cookie
    payload = cookie.split(".")[1]
    for forged in ("", "FireedgeToken=x", cookie.replace(payload, payload[::-1]), cookie[:-12] + cookie[-6:]):
        assert one.api("hostpool/info", forged).json == {"id": 401, "message": "Unauthorized"}
    assert one.log_out(cookie).json["data"] == "Logout successful"
    gone = one.api("hostpool/info", cookie)
    assert (gone.status, gone.json) == (401, {"data": "expired"})


def test_fireedge_token_shared_by_two_logins_stays_valid_after_both_log_out(fireedge: Callable[..., FireEdge]) -> None:
    """The real FireEdge stores a token once per login, but finds it only for the first logout."""
    one = fireedge()
    first, second = one.log_in(SESSION).cookie, one.log_in(SESSION).cookie
    assert first == second
    for _ in range(2):
        one.log_out(first)
        assert one.api("system/version", first).status == 200


def test_preloaded_node_js_script_shares_a_login_between_fireedge_processes(
    fireedge: Callable[..., FireEdge], tmp_path: Path
) -> None:
    """FireEdge processes share logins only through the preloaded script."""
    dump, load = tmp_path / "dump.js", tmp_path / "load.js"
    dump.write_text(
        "const fs = require('fs'); process.on('exit', () => fs.writeFileSync("
        f"'{tmp_path}/known', JSON.stringify([global.sessionStore, global.tokenIndex])));"
    )
    load.write_text(
        f"[global.sessionStore, global.tokenIndex] = JSON.parse(require('fs').readFileSync('{tmp_path}/known'))"
    )
    one = fireedge(first=dump)
    cookie = one.log_in(SESSION).cookie
    assert fireedge("plain").api("system/version", cookie).json == {"data": "expired"}
    one.stop()
    store, index = json.loads((tmp_path / "known").read_text())
    ((user, known),) = store.items()
    ((token, place),) = index.items()
    assert (user, place) == ("serveradmin:oneadmin", {"user": "serveradmin:oneadmin", "pos": 0})
    assert [(entry["token"], set(entry)) for entry in known["tokens"]] == [(token, {"token", "expires"})]
    assert fireedge("shared", load).api("system/version", cookie).status == 200


def test_fireedge_saves_uploads_as_files(fireedge: Callable[..., FireEdge]) -> None:
    one = fireedge()
    cookie = one.log_in(SESSION).cookie
    image = os.urandom(300_000) + b"\r\n--xy" + b"\r\n"
    paths = [Path(path) for path in one.upload(cookie, image, b"").json["data"]]
    assert [(path.parent, path.read_bytes()) for path in paths] == [(one.uploads, image), (one.uploads, b"")]
    assert one.upload("", image).status == 401
    assert one.upload(cookie, image, field="other").json == {"id": 400, "message": "Bad Request"}
    one.stop()
    one.set("fireedge/sunstone/sunstone-server.conf", max_upload_file_size=1000)
    one.start()
    assert one.upload(one.log_in(SESSION).cookie, image).status == 400
    assert sorted(one.uploads.iterdir()) == sorted(paths)


def test_fireedge_calls_the_zones_endpoint_after_the_first_login(oned: Oned, fireedge: Callable[..., FireEdge]) -> None:
    nobody = f"http://127.0.0.1:{free_port()}/RPC2"
    oned.call("one.zone.update", 0, f'ENDPOINT="{nobody}"', 1)
    try:
        one = fireedge()
        cookie = one.log_in(SESSION).cookie
        wait_for("the zone's own address", lambda: one.api("system/version", cookie).status == 500)
        assert one.log_in(SESSION).json == {"id": 500, "message": "Internal Server Error"}
    finally:
        oned.call("one.zone.update", 0, f'ENDPOINT="{oned.endpoint}"', 1)


def test_fireedge_page_hangs_if_the_kvm_probes_directory_is_missing(fireedge: Callable[..., FireEdge]) -> None:
    """Without kvm-probes.d, from oned's package, the real FireEdge's page hangs while other requests work."""
    one = fireedge()
    assert "NOT OpenNebula" in one.ask("GET", "/fireedge/sunstone").text
    assert 'data-inside="true"' in one.ask("GET", "/fireedge/sunstone", one.log_in(SESSION).cookie).text
    assert "login_form" in one.ask("GET", "/fireedge/client/bundle.sunstone.js").text
    probes = one.root / "var/remotes/etc/im/kvm-probes.d"
    probes.rmdir()
    with pytest.raises(TimeoutError):
        one.ask("GET", "/fireedge/sunstone", timeout=1)
    assert one.ask("GET", "/").status == 302
