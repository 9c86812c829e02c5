# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import shutil
import ssl
import subprocess
import sys
import time
import xmlrpc.client
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api import client as client_module
from ansible_collections.nebula.ha.plugins.module_utils._api.client import (
    CallError,
    Client,
    CredentialsError,
    endpoint_url,
    poll_server,
    poll_servers,
    read_session,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.model import FailureKind, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import evaluate_zone

from tests.support.doubles.servers import Fake, black_hole, failure, full_backlog, resets, success
from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.support.tls import self_signed

from .clock import Clock, clock

__all__ = ["clock"]

SESSION = "oneadmin:secret-of-the-test"


def zone_xml(urls: list[str]) -> str:
    servers = "".join(
        f"<SERVER><ENDPOINT>{url}</ENDPOINT><ID>{number}</ID><NAME>fe{number + 1}</NAME></SERVER>"
        for number, url in enumerate(urls)
    )
    return (
        "<ZONE><ID>0</ID><NAME>OpenNebula</NAME><STATE>0</STATE><TEMPLATE></TEMPLATE>"
        f"<SERVER_POOL>{servers}</SERVER_POOL></ZONE>"
    )


def raft_xml(number: int, state: int, index: int = 10) -> str:
    return (
        f"<RAFT><SERVER_ID>{number}</SERVER_ID><STATE>{state}</STATE><TERM>3</TERM><VOTEDFOR>-1</VOTEDFOR>"
        f"<COMMIT>{index}</COMMIT><LOG_INDEX>{index}</LOG_INDEX><LOG_TERM>3</LOG_TERM><FEDLOG_INDEX>-1</FEDLOG_INDEX></RAFT>"
    )


def oned(
    number: int,
    state: int,
    urls: list[str],
    delay: float = 0.0,
    host: str = "127.0.0.1",
    before: Callable[[str], None] = lambda _body: None,
) -> Fake:
    def handler(body: str) -> tuple[int, str]:
        time.sleep(delay)
        before(body)
        if "one.zone.raftstatus" in body:
            return 200, success(raft_xml(number, state))
        if "one.zone.info" in body:
            return 200, success(zone_xml(urls))
        return 200, success("6.10.5")

    return Fake(handler, host)


def call_and_catch(url: str, timeout: float = TIMEOUT_S, method: str = "one.zone.raftstatus") -> CallError:
    with pytest.raises(CallError) as caught:
        Client(url, SESSION, timeout).call(method)
    assert "secret-of-the-test" not in str(caught.value)
    return caught.value


def test_connect_timeout_is_separate_from_response_timeout() -> None:
    start = time.monotonic()
    with full_backlog() as url, pytest.raises(CallError, match=r"no response within 0\.2 s"):
        Client(url, SESSION, TIMEOUT_S, connect=0.2).raft_status()
    assert time.monotonic() - start < TIMEOUT_S / 2
    with oned(0, 3, [], delay=0.6) as server:
        assert Client(server.url, SESSION, TIMEOUT_S, connect=0.2).raft_status().state is ServerState.LEADER


def test_call_sends_session_and_arguments_and_returns_result() -> None:
    with Fake(lambda _body: (200, success("<RAFT/>"))) as server:
        assert Client(server.url, SESSION, TIMEOUT_S).call("one.zone.info", 0, False) == "<RAFT/>"
    (body,) = server.bodies
    for part in ("<methodName>one.zone.info</methodName>", SESSION, "<int>0</int>", "<boolean>0</boolean>"):
        assert part in body


@pytest.mark.parametrize(
    ("recording", "kind", "number", "phrase"),
    [
        ("err.bad-auth", FailureKind.CREDENTIALS, 256, "couldn't be authenticated"),
        ("err.unknown-method", FailureKind.FAULT, None, "-506"),
        ("ha3-noleader.system.version", FailureKind.ERROR, 8192, "election mode"),
        ("err.zone.addserver.bare-SERVER-xml", FailureKind.ERROR, 2048, "addserver"),
        ("err.zone.delserver.unknown", FailureKind.ERROR, 2048, "SERVER not found"),
    ],
)
def test_recorded_error_responses_are_classified(
    fixtures: Path, recording: str, kind: FailureKind, number: int | None, phrase: str
) -> None:
    text = (fixtures / "responses" / f"{recording}.response.xml").read_text()
    with Fake(lambda _body: (200, text)) as server:
        error = call_and_catch(server.url)
    assert (error.failure.kind, error.failure.errno, error.unknown) == (kind, number, False)
    assert phrase in error.failure.detail


def test_recorded_version_and_raft_status_are_parsed(fixtures: Path) -> None:
    def handler(body: str) -> tuple[int, str]:
        name = "solo.system.version" if "one.system.version" in body else "ha3.zone.raftstatus.leader-ob1"
        return 200, (fixtures / "responses" / f"{name}.response.xml").read_text()

    with Fake(handler) as server:
        client = Client(server.url, SESSION, TIMEOUT_S)
        assert client.version() == "6.10.5"
        assert client.raft_status().state is ServerState.LEADER


def test_refused_connection_means_that_the_call_was_certainly_not_applied() -> None:
    error = call_and_catch(f"http://127.0.0.1:{free_port()}/RPC2")
    assert (error.failure.kind, error.unknown) == (FailureKind.REFUSED, False)


def test_timeout_leaves_the_calls_outcome_unknown() -> None:
    with black_hole() as url:
        start = time.monotonic()
        error = call_and_catch(url, 0.3)
        assert 0.25 < time.monotonic() - start < TIMEOUT_S / 2
    assert (error.failure.kind, error.unknown) == (FailureKind.TIMEOUT, True)


def test_connection_reset_leaves_outcome_unknown_and_is_not_retried() -> None:
    with resets() as (url, seen):
        error = call_and_catch(url)
        assert (error.failure.kind, error.unknown) == (FailureKind.DROPPED, True)
        time.sleep(0.05)
        assert len(seen) == 1


def test_call_is_not_retried_after_the_server_closes_the_connection() -> None:
    with Fake(lambda _body: (0, "")) as server:
        error = call_and_catch(server.url)
    assert (error.failure.kind, error.unknown) == (FailureKind.DROPPED, True)
    assert len(server.bodies) == 1


def test_http_error_status_is_reported() -> None:
    with Fake(lambda _body: (503, "")) as server:
        error = call_and_catch(server.url)
    assert error.failure.kind is FailureKind.HTTP
    assert "503" in error.failure.detail


@pytest.mark.parametrize(
    "text", ["", "hello", "<html/>", "<methodResponse><params/></methodResponse>", success(3)[:80]]
)
def test_malformed_response_is_a_protocol_error(text: str) -> None:
    with Fake(lambda _body: (200, text)) as server:
        assert call_and_catch(server.url).failure.kind is FailureKind.PROTOCOL


def test_response_with_the_wrong_document_type_is_a_protocol_error() -> None:
    with Fake(lambda _body: (200, success("<HOST/>"))) as server, pytest.raises(CallError) as caught:
        Client(server.url, SESSION, TIMEOUT_S).raft_status()
    assert caught.value.failure.kind is FailureKind.PROTOCOL


def test_tls_requires_a_trusted_certificate(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    certificate, key = self_signed(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = Fake(lambda _body: (200, success("6.10.5")))
    server.server.socket = context.wrap_socket(server.server.socket, server_side=True)
    url = server.url.replace("http:", "https:")
    with server:
        assert "certificate" in call_and_catch(url).failure.detail.lower()
        monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
        assert Client(url, SESSION, TIMEOUT_S).version() == "6.10.5"


def test_unknown_host_or_invalid_url_is_reported_as_unresolved() -> None:
    assert call_and_catch("http://no-such-host.invalid:2633/RPC2").failure.kind is FailureKind.UNRESOLVED
    for name in ("fe1:2633", "ftp://fe1/RPC2", "http:///RPC2", "http://fe1:port/RPC2"):
        assert call_and_catch(name).failure.kind is FailureKind.UNRESOLVED


def test_http_proxy_variables_are_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"):
        monkeypatch.setenv(name, f"http://127.0.0.1:{free_port()}")
    monkeypatch.delenv("no_proxy", raising=False)
    with Fake(lambda _body: (200, success("6.10.5"))) as server:
        assert Client(server.url, SESSION, TIMEOUT_S).version() == "6.10.5"


def test_endpoint_url_is_built_from_host_and_port() -> None:
    assert endpoint_url("fe1", 2633) == "http://fe1:2633/RPC2"
    assert endpoint_url("::1", 2633) == "http://[::1]:2633/RPC2"


def test_credentials_file_is_read_and_validated(tmp_path: Path) -> None:
    path = tmp_path / "one_auth"
    path.write_text("oneadmin:a:b\n")
    assert read_session(str(path)) == "oneadmin:a:b"
    for text in ("", "oneadmin", "oneadmin:", ":x"):
        path.write_text(text)
        with pytest.raises(CredentialsError, match="does not contain 'user:password'"):
            read_session(str(path))
    with pytest.raises(CredentialsError, match="does not exist"):
        read_session(str(tmp_path / "no"))
    with pytest.raises(CredentialsError, match="cannot be read"):
        read_session(str(tmp_path))


def test_poll_returns_raft_status_zone_and_version() -> None:
    with oned(0, 3, []) as server:
        response = poll_server(server.url, SESSION, TIMEOUT_S)
    assert response.raft is not None and response.zone is not None
    assert (response.raft.state, response.version, response.failure) == (ServerState.LEADER, "6.10.5", None)


def test_poll_succeeds_without_a_version_while_there_is_no_leader() -> None:
    def handler(body: str) -> tuple[int, str]:
        if "one.zone.raftstatus" in body:
            return 200, success(raft_xml(0, 1))
        if "one.zone.info" in body:
            return 200, success(zone_xml([]))
        return 200, failure("oned cluster in election mode", 8192)

    with Fake(handler) as server:
        response = poll_server(server.url, SESSION, TIMEOUT_S)
    assert (response.version, response.failure) == (None, None)


def test_poll_discovers_all_servers_from_one_endpoint() -> None:
    urls: list[str] = []
    with oned(0, 3, urls) as one, oned(1, 2, urls) as two, oned(2, 2, urls) as three:
        urls += [one.url, two.url, three.url]
        responses = poll_servers([one.url], SESSION, TIMEOUT_S)
        assert {response.endpoint for response in responses} == set(urls)
        assert evaluate_zone(responses).healthy
        assert [len(server.bodies) for server in (one, two, three)] == [3, 3, 3]


def test_two_unresponsive_servers_delay_a_poll_by_only_one_timeout(clock: Clock) -> None:
    urls: list[str] = []
    with (
        oned(0, 3, urls) as one,
        oned(1, 2, urls) as two,
        oned(2, 2, urls) as three,
        Fake(clock.hang) as four,
        Fake(clock.hang) as five,
    ):
        urls += [one.url, two.url, three.url, four.url, five.url]
        responses = poll_servers([one.url], SESSION, 5.0)
    assert clock.now == 5.0
    health = evaluate_zone(responses)
    assert (health.leader, health.answering) == ("fe1", 3)
    unresponsive = [problem.server for problem in health.problems if problem.code == "server_unreachable"]
    assert unresponsive == ["fe4", "fe5"]


def test_slow_first_server_leaves_time_to_poll_the_others(clock: Clock) -> None:
    def pause(method: str, seconds: float) -> Callable[[str], None]:
        return lambda body: clock.delay(seconds if method in body else 0.0)

    urls: list[str] = []
    with (
        oned(0, 3, urls, before=pause("one.zone.info", 0.3)) as one,
        oned(1, 2, urls, before=pause("one.zone.raftstatus", 0.9)) as two,
        oned(2, 2, urls) as three,
    ):
        urls += [one.url, two.url, three.url]
        responses = poll_servers([one.url], SESSION, 1.0)
    assert [response.raft is not None for response in responses] == [True] * 3
    assert clock.now == pytest.approx(1.2)


def test_api_client_and_zone_evaluation_run_without_ansible(tmp_path: Path) -> None:
    """The health agent runs a copy of these Python packages outside the collection."""
    shutil.copytree(Path(client_module.__file__).parents[1], tmp_path / "copied", symlinks=True)
    code = (
        "import copied._api.client, copied._health.zone_evaluation as zone, sys; "
        "print(zone.evaluate_zone([]).state.value, 'ansible' in sys.modules)"
    )
    done = subprocess.run(
        [sys.executable, "-I", "-c", f"import sys; sys.path.insert(0, {str(tmp_path)!r}); {code}"],
        capture_output=True,
        text=True,
        check=True,
    )
    assert done.stdout.split() == ["no_service", "False"]


def test_repeated_fault_is_parsed_once_and_raised_each_time() -> None:
    document = xmlrpc.client.dumps(xmlrpc.client.Fault(-506, "unknown")).encode()
    client_module._parse_small_reply.cache_clear()
    for _call in range(3):
        with pytest.raises(xmlrpc.client.Fault, match="-506"):
            client_module._reply(document)
    assert client_module._parse_small_reply.cache_info().hits == 2
