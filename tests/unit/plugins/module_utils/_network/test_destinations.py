# SPDX-License-Identifier: Apache-2.0
"""The rule for the destinations of tenants' downloads. No address here is contacted."""

from contextlib import suppress

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network.destinations import Destinations, parse_mirror
from hypothesis import given
from hypothesis import strategies as st

CLOUD = {"hosts": ("10.1.0.11", "11.0.0.11"), "internal": ("10.1.0.0/24", "11.0.0.0/24")}
INTERNAL = [
    *("127.0.0.1", "127.9.9.9", "0.0.0.0", "10.2.0.1", "172.16.0.1", "192.168.0.1", "169.254.1.1", "100.64.0.1"),  # noqa: S104
    *("192.0.0.100", "224.0.0.1", "255.255.255.255", "11.0.0.11", "11.0.0.99", "::1", "::", "fe80::1", "fd00::1"),
    *("ff0e::1", "fec0::1", "::ffff:127.0.0.1", "::ffff:11.0.0.99", "::10.2.0.1", "64:ff9b::10.2.0.1", "2002:a02:1::"),
]


@pytest.mark.parametrize("address", INTERNAL)
def test_internal_address_is_refused(address):
    assert not Destinations(**CLOUD).admits(address, 80)


@pytest.mark.parametrize("address", ["11.0.1.1", "2a00::1", "::ffff:11.0.1.1", "64:ff9b::11.0.1.1"])
def test_public_address_is_admitted_unless_this_host_has_it(address):
    assert Destinations(**CLOUD).admits(address, 8080)
    assert not Destinations(**CLOUD).admits(address, 8080, is_local=True)


def test_mirror_with_a_port_opens_only_that_port():
    rule = Destinations(**CLOUD, mirrors=("10.1.0.11:8080", "10.1.0.9"))
    assert [rule.admits("10.1.0.11", port) for port in (8080, 2633)] == [True, False]
    assert [rule.admits(address, 81) for address in ("10.1.0.9", "10.1.0.8")] == [True, False]


@pytest.mark.parametrize(("address", "admitted"), [("10.1.0.9", True), ("10.1.0.11", False), ("127.0.0.1", False)])
def test_listed_network_does_not_open_the_clouds_hosts(address, admitted):
    assert Destinations(**CLOUD, mirrors=("0.0.0.0/0",)).admits(address, 80) == admitted


@pytest.mark.parametrize(
    ("typed", "mirror"),
    [
        ("HTTP://Mirror.Example.org./images/", "mirror.example.org:80"),
        ("https://user:secret@mirror", "mirror:443"),
        ("mirror:8080/images", "mirror:8080"),
        ("bücher.example", "xn--bcher-kva.example"),
        ("192.0.2.9/32", "192.0.2.9"),
        ("192.0.2.9/24", "192.0.2.0/24"),
        ("http://[2001:DB8:0::1]:81", "[2001:db8::1]:81"),
    ],
)
def test_mirror_is_read_as_people_type_it(typed, mirror):
    assert parse_mirror(typed) == parse_mirror(mirror) == mirror


@pytest.mark.parametrize("typed", ["", "*.example.org", "ftp://mirror", "mirror:http", "192.0.2.0/33", "/srv/images"])
def test_invalid_mirror_is_refused(typed):
    with pytest.raises(ValueError):  # noqa: PT011
        parse_mirror(typed)


@given(st.text("a1.:/[]@%é", max_size=12))
def test_mirror_is_refused_or_has_one_spelling(typed):
    mirror = "a"
    with suppress(ValueError):
        mirror = parse_mirror(typed)
    assert parse_mirror(mirror) == mirror
