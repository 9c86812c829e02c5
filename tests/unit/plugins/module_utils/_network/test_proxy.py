# SPDX-License-Identifier: Apache-2.0
"""The proxy variables, and which requests use the proxy."""

import random
from urllib.parse import unquote, urlsplit

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import proxy_exceptions, proxy_url
from ansible_collections.nebula.ha.plugins.module_utils._network.proxy import Proxy

URL = "http://ops:hunter2@proxy.example.org:3128"
PROXY = Proxy.build(URL, ["Example.org", "10.0.0.0/8", "192.0.2.7", "2001:db8::/32", "fe1", ""])


@pytest.mark.parametrize(
    "url",
    [
        "https://example.org/a",
        "HTTPS://user:secret@S3.Example.ORG.:9000/",
        "http://10.1.2.3",
        "http://192.0.2.7:80",
        "http://[2001:db8::1]/",
        "http://fe1:2633/RPC2",
        "http://localhost:9093",
        "http://127.0.0.2",
        "http://[::1]",
        "/srv/packages",
        "sftp://backup.example.com/srv",
        "",
    ],
)
def test_local_urls_and_those_in_no_proxy_bypass_the_proxy(url):
    assert PROXY.for_url(url) == ""


@pytest.mark.parametrize(
    "url", ["https://notexample.org", "https://example.org.example.com", "http://192.0.2.70", "http://fe1.example.com"]
)
def test_remote_urls_not_in_no_proxy_use_the_proxy(url):
    assert PROXY.for_url(url) == URL
    assert Proxy().for_url(url) == ""


def test_no_proxy_entry_inside_an_already_listed_network_is_dropped():
    assert Proxy.build(URL, ["192.0.2.0/24", "192.0.2.11"]) == Proxy.build(URL, ["192.0.2.0/24"])


def test_repr_of_the_proxy_settings_omits_the_password():
    assert "hunter2" not in repr(PROXY)


@pytest.mark.parametrize(
    ("raw", "expected"),
    [
        ("proxy:3128", "http://proxy:3128"),
        (" HTTP://Proxy.example.org/ ", "http://proxy.example.org:80"),
        ("https://[2001:db8::1]", "https://[2001:db8::1]:443"),
        ("http://CORP\\ops:p@ss/#1%@proxy:8080", "http://CORP%5Cops:p%40ss%2F%231%25@proxy:8080"),
        ("ops:p%40ss@proxy:8080", "http://ops:p%40ss@proxy:8080"),
    ],
)
def test_proxy_url_is_normalized(raw, expected):
    assert proxy_url(raw) == expected


@pytest.mark.parametrize(
    "raw", ["socks5://ops:hunter2@proxy:1080", "http://ops:hunter2", "http://wpad/proxy.pac", "proxy:0", "a:1 b:2"]
)
def test_invalid_proxy_url_is_rejected_without_quoting_it(raw):
    with pytest.raises(InvalidValueError) as error:
        proxy_url(raw)
    assert "hunter2" not in str(error.value)


def test_any_proxy_password_survives_url_normalization():
    rng = random.Random(1)
    for _ in range(500):
        password = "".join(rng.choices("aZ9 @:/#?\\\"'$;[]&ü", k=rng.randint(1, 12)))
        url = proxy_url(f"http://ops:{password}@proxy:3128")
        parts = urlsplit(url)
        assert (parts.username, unquote(parts.password), parts.hostname, parts.port) == ("ops", password, "proxy", 3128)
        assert proxy_url(url) == url


def test_proxy_bypass_list_accepts_a_pasted_no_proxy_value():
    found = proxy_exceptions("localhost, .Example.org,*.example.org,10.0.0.0/8,[::1]")
    assert found == ["localhost", "example.org", "10.0.0.0/8", "::1"]


@pytest.mark.parametrize("entry", ["*", "10.*", "10.0.0.", "s3.example.org:9000", "http://example.org", "<local>"])
def test_proxy_bypass_entries_that_http_clients_interpret_differently_are_rejected(entry):
    with pytest.raises(InvalidValueError, match="is not a domain"):
        proxy_exceptions([entry])
