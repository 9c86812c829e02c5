# SPDX-License-Identifier: Apache-2.0
"""The health check of the directories, with a real slapd."""

from __future__ import annotations

import socket
import sys
import time
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import ldap
from ansible_collections.nebula.ha.plugins.module_utils._ldap.settings import SETTINGS
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.files import render_files
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.reader import read_directories

from tests.support.ports import free_port
from tests.support.slapd import running_slapd

from ..clouds import Case, all_of, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns

UP = {"error": "", "missing": [], "unusable": [], "empty": []}
DOWN = {**UP, "error": "timed out"}
CASES = {
    "all servers down": Case(
        all_of(*(probe_returns(name, "ldap", directories=[{"a": UP}, {"b": DOWN}]) for name in ("fe2", "fe3"))),
        {"ldap_unavailable": ["fe2"]},
        "degraded",
        ("fe1", "healthy", ""),
        ["cannot log in: b: timed out (seen from fe2 and fe3)"],
    ),
    "one replica down": Case(
        probe_returns("fe2", "ldap", directories=[{"a": DOWN, "b": UP}]),
        {"ldap_server_failed": ["fe2"]},
        "healthy",
        ("fe2", "healthy", ""),
        ["skip a: timed out"],
    ),
    "missing groups": Case(
        probe_returns("fe2", "ldap", directories=[{"a": {**UP, "missing": ["cn=x"]}}], unknown_groups=["sales"]),
        {"ldap_group_missing": ["fe2", "fe2"]},
        "degraded",
        ("fe1", "healthy", ""),
        ["DN cn=x", "to sales"],
    ),
    "an empty group": Case(
        probe_returns("fe2", "ldap", directories=[{"a": {**UP, "empty": ["cn=x"]}}]),
        {"ldap_group_empty": ["fe2"]},
        "healthy",
        ("fe2", "healthy", ""),
        ["cn=x lists no members"],
    ),
    "an unusable group": Case(
        probe_returns("fe2", "ldap", directories=[{"a": {**UP, "unusable": ["cn=x is odd"]}}]),
        {"ldap_group_unusable": ["fe2"]},
        "degraded",
        ("fe1", "healthy", ""),
        ["cn=x is odd"],
    ),
    "a failed probe": Case(
        probe_fails("fe2", "ldap"), {"ldap_unavailable": ["fe2"]}, "degraded", ("fe1", "healthy", "")
    ),
    "an earlier release": Case(
        probe_returns("fe2", "ldap", unchecked="no ldap3"),
        {"ldap_unchecked": ["fe2"]},
        "healthy",
        ("fe2", "healthy", ""),
    ),
}
ALICE = "uid=alice,dc=org"
ENTRIES = {
    ALICE: "uid: alice\nsAMAccountName: alice\nmemberOf: cn=staff,dc=org",
    "cn=staff,dc=org": f"member: {ALICE}",
    "cn=plain,dc=org": f"member: {ALICE}",
    "cn=sales\\, eu,dc=org": f"member: {ALICE}",
    "cn=posix,dc=org": "memberUid: alice",
    "cn=unique,dc=org": f"uniqueMember: {ALICE}",
    "cn=new (2),dc=org": "",
    "cn=domänen-benutzer,dc=org": f"primaryGroupToken: 513\nmember: {ALICE}",
}


@pytest.mark.parametrize("case", CASES)
def test_directory_problem_is_reported_with_its_cause(case):
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, ldap.KINDS)


@pytest.fixture(scope="module")
def slapd(tmp_path_factory):
    with running_slapd(tmp_path_factory.mktemp("slapd"), ENTRIES) as keys:
        yield keys


@pytest.fixture
def probe(slapd, tmp_path, monkeypatch):
    """Return a function that probes the directory with changed keys, and returns each server's result."""
    monkeypatch.setattr(ldap, "SETTINGS", str(tmp_path / "settings"))
    assert ldap.probe_directories({}) is None

    def run(timeout=200, **given):
        entry = {**slapd, "schema": "rfc2307bis", "default_group": "users", **given}
        stored = render_files(read_directories(entry))["secret_files"][SETTINGS]
        assert "PRIVATE" not in stored
        Path(ldap.SETTINGS).write_text(stored)
        options = {"timeout": timeout, "address": "127.0.0.1", "port": 1, "auth_file": str(tmp_path / "none")}
        return list(ldap.probe_directories(options)["directories"][0].values())

    return run


def test_missing_group_is_found_over_ldaps_and_starttls(probe):
    results = probe(groups={"users": ["cn=Staff,dc=org", "cn=gone,dc=org"]})
    assert results == [{**UP, "missing": ["cn=gone,dc=org"]}] * 2


@pytest.mark.parametrize(
    ("given", "error"),
    [
        ({"ca_certificate": ""}, "its certificate is rejected (self"),
        ({"bind_password": "other"}, "it rejects bind_dn"),
        ({"bind_dn": "cloud"}, "it needs the account's whole DN"),
        ({"bind_dn": "", "bind_password": ""}, "it refuses to search dc=org without bind_dn"),
        ({"user_attribute": "uuid"}, "no readable entry in the base has the user_attribute uuid"),
        ({"base": "dc=com"}, "the base dc=com does not exist"),
    ],
)
def test_unusable_server_is_reported_with_the_cause(probe, given, error):
    assert [result["error"][: len(error)] for result in probe(**given)] == [error] * 2


def test_certificate_for_another_name_is_rejected(probe, slapd):
    results = probe(servers=[server.replace("127.0.0.1", "localhost") for server in slapd["servers"]])
    assert all("Hostname mismatch" in result["error"] for result in results)


def test_stopped_server_is_reported(probe):
    assert probe(servers=f"127.0.0.1:{free_port()}")[0]["error"] == "connection refused"


@pytest.mark.parametrize("limit", [{"timeout": 0.2}, {"timeout_s": 1}])
def test_unresponsive_server_gets_no_longer_than_the_probe_or_a_login_gives_it(probe, limit):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        start = time.monotonic()
        assert probe(servers=f"ldap://127.0.0.1:{listener.getsockname()[1]}", **limit) == [DOWN]
    assert limit.get("timeout_s", 0) <= time.monotonic() - start < 60


def test_front_end_without_the_library_reports_no_outage(monkeypatch):
    monkeypatch.setattr(ldap, "SETTINGS", __file__)
    monkeypatch.setitem(sys.modules, "ldap3", None)
    assert ldap.probe_directories({}) == {"unchecked": "python3-ldap3 is not installed"}


@pytest.mark.parametrize("schema", ["ad", "ipa", "rfc2307bis"])
def test_only_a_group_without_members_is_reported_as_empty(probe, schema):
    result = probe(schema=schema, groups={"users": ["cn=staff,dc=org", "cn=new (2),dc=org"]})[0]
    assert result == {**UP, "empty": ["cn=new (2),dc=org"]}


@pytest.mark.parametrize(
    ("schema", "group"), [("rfc2307bis", "posix"), ("rfc2307bis", "unique"), ("rfc2307", "staff"), ("ipa", "plain")]
)
def test_advised_schema_finds_the_members(probe, schema, group):
    groups = {"users": f"cn={group},dc=org"}
    (message,) = probe(schema=schema, groups=groups)[0]["unusable"]
    assert probe(schema=message.split("'schema: ")[1].rstrip("'"), groups=groups)[0] == UP


def test_advised_spelling_of_a_dn_is_found(probe):
    (message,) = probe(groups={"users": "cn=sales\\, eu,dc=org"})[0]["missing"]
    assert probe(groups={"users": message.split("write it as ")[1]})[0] == UP


def test_domain_users_is_recognized_in_any_language(probe):
    (message,) = probe(schema="ad", groups={"staff": "CN=Domänen-Benutzer,DC=org"})[0]["unusable"]
    assert "use default_group" in message


def test_domain_users_is_no_problem_beside_the_same_default_group(probe):
    assert probe(schema="ad", groups={"users": "CN=Domänen-Benutzer,DC=org"})[0] == UP


def test_no_other_schema_is_advised_while_a_group_works(probe):
    result = probe(schema="ipa", groups={"new": "cn=plain,dc=org", "old": "cn=staff,dc=org"})[0]
    assert result == {**UP, "empty": ["cn=plain,dc=org"]}
