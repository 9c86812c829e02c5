# SPDX-License-Identifier: Apache-2.0
"""Where a tenant's download goes. All servers are the tests' own, on loopback."""

import base64
import calendar
import socket
import ssl
import subprocess
import threading
import time

import pytest
from ansible_collections.nebula.ha.plugins.daemons.datastore_guard.sources import sign_s3
from ansible_collections.nebula.ha.plugins.daemons.image_sandbox import download
from ansible_collections.nebula.ha.plugins.daemons.image_sandbox.errors import ImageError
from ansible_collections.nebula.ha.plugins.module_utils._network.destinations import Destinations
from ansible_collections.nebula.ha.plugins.module_utils._network.proxy import Proxy

from .conftest import Web

DATA = b"marker" * 1000


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost", "LocalHost.", "2130706433", "0x7f.1", "[::ffff:127.0.0.1]"])
@pytest.mark.parametrize("way", ["direct", "redirect", "proxy"])
def test_internal_server_gets_no_request(importer, host, way):
    url = f"http://{host}:{importer.internal.server_port}/image"
    importer.internal.pages["/image"] = DATA
    if way == "redirect":
        url = importer.offer((302, {"Location": url}, b""))
    if way == "proxy":
        importer.configure(proxy_url=importer.internal.url, proxy_filters=True)
    assert f":{importer.internal.server_port} to one_image_mirrors" in importer.refuse(url, ["STAT"])
    assert importer.internal.requests == []


def test_copy_is_checked_again_after_the_measurement(importer):
    url = importer.offer(DATA)
    assert importer.ask("STAT", url) == (True, "1")
    importer.offer((307, {"Location": f"{importer.internal.url}/image"}, b""))
    assert "internal host" in importer.refuse(url, ["CP"])
    assert importer.internal.requests == []


def test_redirect_is_followed_without_the_login(importer):
    importer.configure(mirrors=["127.0.0.1"])
    importer.internal.pages["/a%20b"] = (200, {}, DATA)
    url = importer.offer((301, {"Location": f"{importer.internal.url}/a b"}, b"")).replace("//", "//me:a%40b@")
    assert importer.create(url)[2].read_bytes() == DATA
    assert importer.mirror.requests[0][1]["Authorization"] == f"Basic {base64.b64encode(b'me:a@b').decode()}"
    assert importer.internal.requests[0][1]["Authorization"] is None


@pytest.mark.parametrize(
    ("page", "message"),
    [
        ((404, {}, b""), "HTTP status 404"),
        ((302, {"Location": "/image"}, b""), "redirects too often"),
        ((302, {"Location": "file:///nonexistent"}, b""), "no valid HTTP or HTTPS URL"),
        ((200, {"Content-Length": 2 * len(DATA)}, DATA), "broke off"),
        ((200, {"Transfer-Encoding": "chunked"}, b"3\r\nabc\r\n"), "broke off"),
    ],
)
def test_failed_download_leaves_no_image(importer, page, message):
    assert message in importer.refuse(importer.offer(page), ["CP"])


def test_datastores_bandwidth_limit_applies(importer):
    began = time.monotonic()
    assert importer.ask("CP", importer.offer(DATA), store={"LIMIT_TRANSFER_BW": "6k"})[0]
    assert time.monotonic() - began > 0.9


def test_https_works_with_any_certificate(importer, tmp_path):
    key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out certificate"
    subprocess.run(["openssl", "req", "-x509", "-subj", "/CN=a", *key.split()], cwd=tmp_path, check=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "certificate", tmp_path / "key")
    with Web() as server:
        server.socket, server.pages = context.wrap_socket(server.socket, server_side=True), {"/image": DATA}
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        importer.configure(mirrors=[server.endpoint])
        try:
            assert importer.create(f"https://{server.endpoint}/image")[2].read_bytes() == DATA
        finally:
            server.shutdown()


def test_proxy_gets_the_request_with_its_login(importer):
    importer.configure(proxy_url=importer.internal.url.replace("//", "//me:secret@"), mirrors=["images.invalid"])
    importer.internal.pages["/image"] = DATA
    assert importer.create("http://images.invalid/image")[2].read_bytes() == DATA
    assert "HTTP status 404" in importer.ask("STAT", "https://images.invalid/image")[1]
    assert {(path, headers["Proxy-Authorization"]) for path, headers in importer.internal.requests} == {
        (path, "Basic bWU6c2VjcmV0") for path in ("http://images.invalid:80/image", "images.invalid:443")
    }


@pytest.mark.parametrize(
    ("addresses", "filters", "targets"),
    [
        (["11.0.0.1"], False, ["11.0.0.1"]),
        (["11.0.0.1"], True, ["images.invalid"]),
        (["11.0.0.1", "10.0.0.1"], True, "internal host"),
        ([], True, ["images.invalid"]),
        ([], False, "one_http_proxy_filters"),
    ],
)
def test_proxy_resolves_a_name_only_if_it_filters(monkeypatch, addresses, filters, targets):
    def resolve(*_arguments, **_options):
        if not addresses:
            raise socket.gaierror
        return [(0, 0, 0, "", (address, 80)) for address in addresses]

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    monkeypatch.setattr(download, "_is_local", lambda _address: False)
    routes = download.Routes(Destinations(), Proxy(), filters)
    if isinstance(targets, list):
        assert routes.select("images.invalid", 80, is_proxied=True) == targets
    else:
        with pytest.raises(ImageError, match=targets):
            routes.select("images.invalid", 80, is_proxied=True)


def test_administrators_marketplace_needs_no_listing(importer):
    importer.internal.pages["/image"] = DATA * 200
    url, market = f"{importer.internal.url}/image", {"UID": 0, "TEMPLATE": {"BASE_URL": importer.internal.url}}
    assert "internal host" in importer.refuse(url, ["CP"], MARKETPLACE={**market, "UID": 5})
    assert importer.ask("CP", url, MARKETPLACE=market)[0]
    s3 = {"ENDPOINT": importer.internal.url, "AWS": "no", "SECRET_ACCESS_KEY": "secret"}
    assert importer.ask("CP", "s3://apps/image", MARKETPLACE={"UID": 0, "TEMPLATE": s3})[0]
    assert importer.internal.requests[-1][0].startswith("/apps/image?X-Amz-Algorithm=")


def test_s3_signature_is_that_of_amazons_example():
    login = "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", "us-east-1"
    url = sign_s3("https://examplebucket.s3.amazonaws.com/test.txt", *login, calendar.timegm((2013, 5, 24, 0, 0, 0)))
    assert url.endswith("=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404")
