# SPDX-License-Identifier: Apache-2.0
"""The preloads for API calls, workers and consoles."""

import base64
import http.client
import json
import os
import re
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import unquote, urlencode

import pytest
from ansible_collections.nebula.ha.plugins.daemons.drill import console

from tests.support.pace import TIMEOUT_S, wait_until
from tests.unit.roles.fireedge.mock_cloud import BALANCER, CLIENT, HOST, is_listening, result, run_cloud, vm_record


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with run_cloud(tmp_path_factory.mktemp("fireedge")) as cloud:
        yield cloud


@pytest.fixture(scope="module")
def cookie(running):
    return running.log_in("alice")


@pytest.fixture
def cloud(running, cookie):
    running.calls.clear()
    running.vm_info = vm_record
    return running


@pytest.mark.parametrize("user", ["bob", "bob@example.org"])
def test_login_marks_only_the_typed_credentials(cloud, user):
    cloud.log_in(user)
    seen = {(call.session.split(":")[0], call.typed, call.address) for call in cloud.calls}
    assert seen == {(user, True, CLIENT), ("bob", True, CLIENT), ("serveradmin", False, CLIENT)}


@pytest.mark.parametrize("path", ["auth", "AUTH/"])
@pytest.mark.parametrize("encode", [json.dumps, urlencode])
def test_valid_server_sessions_are_marked_when_typed(cloud, path, encode):
    cookie = cloud.log_in("alice")
    cloud.ask("vm/info/1", cookie)
    sessions = [call.session.rsplit(":", 1) for call in cloud.calls if not call.typed]
    replies = [cloud.ask(path, cookie, encode({"user": user, "token": token})) for user, token in sessions]
    assert [reply.status for reply in replies] == [401, 401]


@pytest.mark.parametrize("path", ["vm/info/1", "service", "vm/1/guacamole/vnc", "vm/1/logs"])
@pytest.mark.parametrize(
    ("peer", "header", "address"),
    [(BALANCER, CLIENT, CLIENT), (BALANCER, "text", BALANCER), ("127.0.0.1", CLIENT, "127.0.0.1")],
)
def test_calls_of_a_session_name_the_client(cloud, cookie, path, peer, header, address):
    cloud.ask(path, cookie, client=header, peer=peer)
    assert {(call.typed, call.address) for call in cloud.calls} == {(False, address)}


def test_cookie_hides_the_server_token(cloud, cookie):
    assert cloud.ask("vm/info/1", cookie).status == 200
    claims = base64.urlsafe_b64decode(unquote(cookie).split(".")[1] + "==").decode()
    assert "alice" in claims
    assert cloud.calls[-1].session.split(":")[2] not in claims


def test_refusal_reaches_the_browser(cloud, cookie):
    cloud.vm_info = lambda _: result("DESCRIPTION is invalid.", ok=False)
    reply = cloud.ask("vm/info/1", cookie)
    assert (reply.status, reply.json["data"]) == (404, "DESCRIPTION is invalid.")


@pytest.mark.parametrize(
    ("path", "response"),
    [("vm/1/guacamole/vnc", (503, "<html>No server</html>")), ("vm/info/1", (200, "<methodResponse><params>"))],
)
def test_unusable_response_is_an_error(cloud, cookie, path, response):
    cloud.vm_info = lambda _: response
    assert cloud.ask(path, cookie).status == 500
    assert cloud.calls


@pytest.mark.parametrize("crash", [False, True])
def test_fifty_users_get_only_their_own_responses(cloud, crash):
    cookies = [cloud.log_in(f"user{number}") for number in range(50)]
    arrived, releases = [], [threading.Event() for _ in cookies]

    def hold(number):
        arrived.append(number)
        releases[number].wait(TIMEOUT_S)
        return result("crash", ok=False) if crash and number == arrived[0] else vm_record(number)

    cloud.calls.clear()
    cloud.vm_info = hold
    with ThreadPoolExecutor(50) as pool:
        futures = [pool.submit(cloud.ask, f"vm/info/{n}", cookies[n], client=f"192.0.2.{n}") for n in range(50)]
        wait_until("the workers are busy", lambda: len(arrived) >= 32)
        assert len(arrived) == 32
        releases[arrived[0]].set()
        futures[arrived[0]].result()
        for release in reversed(releases):
            release.set()
    replies = [future.result() for future in futures]
    assert sum(reply.status == 500 for reply in replies) == (16 if crash else 0)
    assert all(reply.status == 500 or reply.json["data"]["VM"]["ID"] == str(n) for n, reply in enumerate(replies))
    seen = [(call.session.split(":")[1], call.address) for call in cloud.calls if not call.typed]
    assert sorted(seen) == sorted((f"user{n}", f"192.0.2.{n}") for n in range(50))


def request_token(cloud, cookie, number):
    return cloud.ask(f"vm/{number}/guacamole/vnc", cookie).json["data"]


def open_console(cloud, token):
    browser = socket.create_connection(("127.0.0.1", cloud.port), TIMEOUT_S)
    browser.sendall(
        f"GET /fireedge/guacamole?{urlencode({'token': token, 'rangeports': '5900:65535'})} HTTP/1.1\r\n"
        "Host: web\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode()
    )
    with browser.makefile("rb", 0) as response:
        assert b" 101 " in response.readline()
        while response.readline().strip():
            pass
    return browser


def accept_as_guacd(cloud):
    """Return FireEdge's connection, and the address that it asks for."""
    connection, text = cloud.guacd.accept()[0], ""
    connection.settimeout(TIMEOUT_S)
    connection.sendall(b"4.args,8.hostname,4.port;")
    while not (found := re.search(r"connect,\d+\.(.*),\d+\.(\d+);", text)):
        text += connection.recv(999).decode() or pytest.fail(text)
    return connection, (found[1], int(found[2]))


def test_simultaneous_consoles_have_their_own_tunnels(cloud, cookie):
    consoles = {n: (open_console(cloud, request_token(cloud, cookie, n)), *accept_as_guacd(cloud)) for n in (1, 2)}
    for number, (browser, guacd, (host, port)) in consoles.items():
        assert host == "127.0.0.1"
        with guacd, socket.create_connection((host, port), TIMEOUT_S) as tunnel:
            assert tunnel.recv(999).decode().endswith(f"-W 127.0.0.1:590{number} -- node1\n")
            with socket.create_connection((host, port), TIMEOUT_S) as second:
                assert second.recv(999) == b""
            tunnel.sendall(b"key")
            assert tunnel.recv(999) == b"key"
            browser.close()
            assert tunnel.recv(999) == b""
        assert not is_listening(port)


@pytest.mark.parametrize(
    "now",
    [vm_record(1, state=9), vm_record(1, host="node2"), vm_record(1, first_port=6000), result("no right", ok=False)],
    ids=["undeployed", "migrated", "other port", "other owner"],
)
def test_outdated_token_opens_no_console(cloud, cookie, now):
    token = request_token(cloud, cookie, 1)
    cloud.vm_info = lambda _: now
    with open_console(cloud, token) as browser:
        assert browser.recv(1) in (b"", b"\x88")  # a WebSocket's closing frame


@pytest.mark.skipif("FIREEDGE_TREE" not in os.environ, reason="needs FireEdge")
def test_drill_sees_the_screen_that_guacd_sends(cloud):
    web = SimpleNamespace(connect=lambda timeout: http.client.HTTPConnection("127.0.0.1", cloud.port, timeout))
    with ThreadPoolExecutor() as pool:
        checked = pool.submit(console.check, web, "carol", "password", 1)
        with accept_as_guacd(cloud)[0] as guacd:
            guacd.sendall(b"5.ready,1.$;4.size,1.0,3.720,3.400;")
            checked.result()


@pytest.mark.parametrize("kind", ["vnc", "rdp"])
def test_console_gets_no_drive(cloud, cookie, kind):
    token = cloud.ask(f"vm/1/guacamole/{kind}", cookie).json["data"]
    with open_console(cloud, token), cloud.guacd.accept()[0] as guacd:
        guacd.settimeout(TIMEOUT_S)
        guacd.sendall(b"4.args,12.enable-drive,17.create-drive-path,4.port;")
        text = ""
        while not (found := re.search(r"connect,(.*);", text)):
            text += guacd.recv(999).decode() or pytest.fail(text)
    assert re.fullmatch(r"0\.,0\.,\d\.\d+", found[1])


@pytest.mark.parametrize("address", [HOST, "127.0.0.1", "0.0.0.0", "localhost", f"::ffff:{HOST}"])  # noqa: S104
def test_rdp_console_does_not_lead_to_a_host(cloud, cookie, address):
    cloud.vm_info = lambda number: vm_record(number, address=address)
    with open_console(cloud, cloud.ask("vm/1/guacamole/rdp", cookie).json["data"]) as browser:
        assert browser.recv(1) in (b"", b"\x88")


@pytest.mark.parametrize(
    ("networks", "connects"),
    [
        ({1: (0, 100, "")}, True),
        ({1: (5, 100, 2), 2: (7, 0, "")}, True),
        ({1: (5, 100, "")}, False),
        ({1: (5, 100, 2), 2: (5, 100, "")}, False),
        ({1: (5, 100, 2)}, False),
    ],
    ids=["oneadmin's", "reserved from an administrator's", "tenant's", "reserved from a tenant's", "hidden parent"],
)
def test_rdp_console_leads_only_to_an_address_that_an_administrator_chose(
    cloud, cookie, monkeypatch, networks, connects
):
    record = "<UID>{}</UID><GID>{}</GID><PARENT_NETWORK_ID>{}</PARENT_NETWORK_ID>"
    monkeypatch.setattr(cloud, "networks", {number: record.format(*fields) for number, fields in networks.items()})
    with open_console(cloud, cloud.ask("vm/1/guacamole/rdp", cookie).json["data"]) as browser:
        if connects:
            guacd, (host, _port) = accept_as_guacd(cloud)
            guacd.close()
            assert host == "192.0.2.9"
        else:
            assert browser.recv(1) in (b"", b"\x88")


@pytest.mark.skipif("FIREEDGE_TREE" in os.environ, reason="needs the double's uploads")
def test_upload_has_its_users_id(cloud, cookie):
    (path,) = cloud.ask("image/upload", cookie, "disk").json["data"]
    assert re.fullmatch(r"[0-9a-f]{32}\.user-2", Path(path).name)
    assert Path(path).read_text() == "disk"


@pytest.mark.skipif("FIREEDGE_TREE" in os.environ, reason="needs the double's codes")
def test_five_wrong_codes_pause_one_account_and_are_recorded(cloud):
    def log_in(user, code):
        return cloud.ask("auth", body=json.dumps({"user": user, "token": "password", "tfatoken": code})).status

    assert [log_in("dora", code) for code in (*"1234", *["code of dora"] * 2)] == [401] * 4 + [200] * 2
    assert [log_in("dora", "5"), log_in("dora", "code of dora"), log_in("erin", "code of erin")] == [401, 401, 200]
    wait_until("the records", lambda: cloud.wrong_codes == [("dora", CLIENT)] * 6)


def test_damaged_token_opens_no_console(cloud, cookie):
    with open_console(cloud, request_token(cloud, cookie, 1)[:-4]) as browser:
        assert browser.recv(1) in (b"", b"\x88")


def test_web_host_without_ssh_connects_directly(tmp_path):
    with run_cloud(tmp_path, ssh=False) as other, open_console(other, request_token(other, other.log_in("bob"), 1)):
        guacd, address = accept_as_guacd(other)
        guacd.close()
    assert address == ("node1", 5901)
