"""The region and the errors of an S3 repository, with the real restic and a server on loopback."""

import re
import socket
import ssl
import subprocess
import threading
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import access, datastore, restic
from ansible_collections.nebula.ha.plugins.daemons.backup.access import explain
from ansible_collections.nebula.ha.plugins.daemons.backup.backup_run import open_repository
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

from tests.support.pace import TIMEOUT_S, growing_timeouts

REGION = "eu-central-1"
CONFIG = Config("one1", {}, password="password", s3_key="key", s3_secret="secret")


class EmptyBucket(BaseHTTPRequestHandler):
    """An S3 test double that reports its region, and rejects requests signed for another."""

    def do_GET(self):
        body = b""
        if "?location" in self.path:
            status, body = 200, f"<LocationConstraint>{REGION}</LocationConstraint>".encode()
        else:
            region = re.search(r"/([^/]*)/s3/aws4_request", self.headers["Authorization"])[1]
            self.server.regions.add(region)
            status = 404 if region == REGION else 400
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_HEAD = do_GET  # noqa: N815 - http.server's name


class MissingBucket(BaseHTTPRequestHandler):
    """An S3 test double without a bucket, which records the request to create one."""

    def do_GET(self, status=404, code="NoSuchBucket"):
        body = f"<Error><Code>{code}</Code><Message>The specified bucket does not exist</Message></Error>".encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_HEAD = do_GET  # noqa: N815 - http.server's name

    def do_PUT(self):
        self.server.created = self.path
        self.do_GET(403, "AccessDenied")


@pytest.fixture
def server(monkeypatch):
    monkeypatch.setattr(system, "SERVICE_USER", "root")
    monkeypatch.setattr(restic, "OPEN_S", TIMEOUT_S)
    with ThreadingHTTPServer(("127.0.0.1", 0), EmptyBucket) as bucket:
        bucket.regions = set()
        bucket.config = replace(CONFIG, repository=f"s3:http://127.0.0.1:{bucket.server_port}/backups")
        threading.Thread(target=bucket.serve_forever, daemon=True).start()
        yield bucket
        bucket.shutdown()


def test_s3_region_is_discovered_from_the_server_by_default(server):
    config = replace(server.config, s3_region=read("one_backup_s3_region", None))
    with pytest.raises(system.CloudError, match="does not exist"):
        open_repository(config, create=False)
    assert server.regions == {REGION}
    # OpenNebula's backup driver assumes the S3 region us-east-1 only if the region attribute is missing.
    assert datastore.describe(config, "")["RESTIC_S3_REGION"] == ""


def list_open_errors(config, create, monkeypatch):
    """Yield the errors of attempts with growing timeouts: restic 0.14 fails at once, but 0.18 retries until stopped."""
    for seconds in growing_timeouts(10):
        monkeypatch.setattr(restic, "OPEN_S", seconds)
        with pytest.raises(system.CloudError) as caught:
            open_repository(config, create=create)
        yield str(caught.value)


def test_error_for_a_wrong_s3_region_names_the_variable(server, monkeypatch):
    errors = list_open_errors(replace(server.config, s3_region="us-east-1"), False, monkeypatch)
    assert any(re.search(r"400 Bad Request.*one_backup_s3_region", error) for error in errors)


def test_missing_bucket_is_created(server, monkeypatch):
    """The retries of restic 0.18 must not count as an unresponsive server."""
    server.RequestHandlerClass = MissingBucket
    assert any("restic init failed" in error for error in list_open_errors(server.config, True, monkeypatch))
    assert server.created.rstrip("/") == "/backups"


def test_timeout_error_includes_the_commands_last_error_message():
    for seconds in growing_timeouts(1):
        with pytest.raises(system.UnresponsiveError, match=f"timed out after {seconds} s") as caught:
            system.run(system.Command(["sh", "-c", "echo 400 Bad Request >&2; exec sleep 600"]), timeout=seconds)
        if str(caught.value).endswith(" s: 400 Bad Request"):
            break


def test_unreachable_server_is_reported_without_restics_retries():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        config = replace(CONFIG, repository=f"s3:http://127.0.0.1:{closed.getsockname()[1]}/backups")
        with pytest.raises(
            system.UnresponsiveError,
            match=r"127\.0\.0\.1 port \d+: Connection refused\. .* start its S3 server",
        ):
            open_repository(config, create=True)


def test_s3_server_is_reached_through_the_proxy_without_a_direct_connection(server, tmp_path, monkeypatch):
    runner = tmp_path / "with-proxy"
    runner.write_text(f'#!/bin/sh\nhttp_proxy=http://127.0.0.1:{server.server_port} exec "$@"\n')
    runner.chmod(0o755)
    for module in (access, restic):
        monkeypatch.setattr(module, "RUNNER", str(runner))
    monkeypatch.setattr(socket, "create_connection", lambda *_arguments: pytest.fail("connected directly"))
    with pytest.raises(system.CloudError, match="does not exist"):
        open_repository(replace(CONFIG, repository="s3:http://storage.invalid/backups"), create=False)
    assert server.regions == {REGION}


def test_s3_error_shows_the_url_format_if_the_host_name_may_contain_the_bucket():
    config = replace(CONFIG, repository="s3:https://backups.s3.example.org/nebula")
    assert explain(config, "The specified key does not exist").endswith("s3:https://ENDPOINT/BUCKET/PREFIX")


def test_port_without_tls_is_named(server, monkeypatch):
    config = replace(CONFIG, repository=server.config.repository.replace("http:", "https:"))
    server.RequestHandlerClass = lambda client, *_rest: (client.recv(65536), client.sendall(b"HTTP/1.1 400 \r\n\r\n"))
    assert any("s3:http://" in error for error in list_open_errors(config, False, monkeypatch))


@pytest.mark.parametrize(("name", "remedy"), [("IP:127.0.0.1", "every front-end, node"), ("DNS:s3", "127.0.0.1 among")])
def test_rejected_certificate_gets_a_remedy(server, monkeypatch, tmp_path, name, remedy):
    request = "openssl req -x509 -newkey ed25519 -nodes -keyout key -out crt -subj /CN=s3 -addext"
    subprocess.run([*request.split(), f"subjectAltName={name}"], cwd=tmp_path, check=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "crt", tmp_path / "key")
    server.RequestHandlerClass = lambda client, *rest: EmptyBucket(context.wrap_socket(client, True), *rest)
    config = replace(CONFIG, repository=server.config.repository.replace("http:", "https:"))
    assert any(remedy in error for error in list_open_errors(config, False, monkeypatch))
