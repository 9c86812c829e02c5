# SPDX-License-Identifier: Apache-2.0
"""Logins as name@domain, with a real slapd that has Active Directory's attributes."""

import base64
import random
from urllib.parse import quote

import pytest
from ansible_collections.nebula.ha.plugins.daemons.login_guard import relay
from ansible_collections.nebula.ha.plugins.daemons.login_guard.policy import RefusedError, parse_login
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.reader import read_directories

from tests.support.ports import free_port
from tests.support.slapd import running_slapd

BASE = "ou=all staff,dc=example,dc=org"
ENTRIES = {
    "dc=example,dc=org": "",
    BASE: "",
    f"cn=alice,{BASE}": "userPrincipalName: Alice@mail.example",
    f"cn=bob,{BASE}": "",
    "cn=robert,dc=example,dc=org": "userPrincipalName: bob@example.org",
}


def request(password):
    return b"AUTHENTICATE 7 5 ldap alice - " + base64.b64encode(password) + b"\n"


@pytest.fixture(scope="module")
def slapd(tmp_path_factory):
    with running_slapd(tmp_path_factory.mktemp("slapd"), ENTRIES) as keys:
        yield keys


@pytest.fixture
def log_in(slapd, monkeypatch):
    """Return a function that gives the account of a typed name, after the driver has accepted the password."""
    monkeypatch.setattr(relay, "read_session", lambda _path: "")
    monkeypatch.setattr(relay, "fetch_group_ids", lambda _client: {"users": "1"})

    def run(typed, **given):
        entry = {**slapd, "schema": "ad", "base": BASE, "default_group": "users", **given}
        monkeypatch.setattr(relay, "load_directories", lambda _path: read_directories(entry))
        user, domain = typed.split("@")
        login = parse_login(request(f"nebula-ha-domain/{domain}/secret".encode()))
        return relay.resolve_in_cloud(login, f"ldap {user} CN={user},{quote(BASE)} 0/member/users").split()[1]

    return run


@pytest.mark.parametrize("typed", ["alice@example.org", "alice@mail.example"])
def test_own_domain_and_own_principal_name_give_the_same_account(log_in, typed):
    assert log_in(typed) == "alice"


@pytest.mark.parametrize("typed", ["bob@example.org", "bob@mail.example", "alice@other.example", "alice@org"])
def test_name_of_somebody_else_is_refused_although_the_password_fits(log_in, typed):
    with pytest.raises(RefusedError, match="is not a name of the user"):
        log_in(typed)


def test_namesake_in_another_kind_of_directory_is_refused(log_in):
    with pytest.raises(RefusedError, match="not a user of Active Directory"):
        log_in("alice@example.org", schema="rfc2307")


def test_lookup_needs_one_working_replica(log_in, slapd):
    stopped = f"127.0.0.1:{free_port()}"
    assert log_in("alice@example.org", servers=[stopped, slapd["servers"][0]]) == "alice"
    with pytest.raises(RefusedError, match="cannot be looked up"):
        log_in("alice@example.org", servers=stopped)


def test_driver_gets_any_password_as_it_was_typed():
    chance = random.Random(1)
    for _ in range(200):
        password = bytes(chance.choices(b"a/:@ \n\xff", k=chance.randrange(1, 90)))
        login = parse_login(request(b"nebula-ha-domain/example.org/" + password))
        assert (login.domain, login.line) == ("example.org", request(password))
