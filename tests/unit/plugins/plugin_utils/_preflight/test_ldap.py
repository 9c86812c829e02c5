# SPDX-License-Identifier: Apache-2.0
"""one_ldap as operators type it: what the driver gets, or a refusal whose advice works."""

import json
import random
import re

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._ldap.settings import SETTINGS
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.files import DRIVER_CONF, render_files
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.keys import KEYS, explain_unknown_key
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.reader import read_directories

from .inventories import check_cloud, full_groups

DOMAIN = "dc=example,dc=org"
GROUP = f"cn=cloud,ou=groups,{DOMAIN}"
DOMAIN_USERS = "CN=Domain Users,CN=Users,DC=example,DC=org"
VALID = {
    "schema": "rfc2307bis",
    "servers": ["ldaps://dir.example.org"],
    "base": DOMAIN,
    "bind_dn": f"cn=cloud,{DOMAIN}",
    "bind_password": "hunter2",
    "groups": {"users": GROUP},
}


def check(entry):
    findings = check_cloud(full_groups(), one_ldap=entry)
    assert "hunter2" not in str(findings)
    return findings


def driver_settings(entry):
    assert check(entry) == []
    text = render_files(read_directories(entry))["secret_files"][DRIVER_CONF]
    return next(iter(yaml.safe_load(text.replace("!ruby/symbol ", "")).values()))


def advised(finding):
    """Return the line of YAML that a fix quotes."""
    return yaml.safe_load(re.search(r"write '(.*?)'", finding.fix)[1])


def test_domain_users_is_refused_and_the_advised_default_group_admits_them():
    entry = {**VALID, "schema": "ad", "groups": {"users": DOMAIN_USERS}}
    (finding,) = check(entry)
    assert "primary group" in finding.problem
    assert driver_settings({**entry, "groups": None, **advised(finding)})[":mapping_default"] == "0/member/users"
    assert check({**entry, **advised(finding)}) == []


@pytest.mark.parametrize(
    "change",
    [
        {"groups": {"oneadmin": DOMAIN_USERS}},
        {"group_admins": {"users": DOMAIN_USERS}},
        {"groups": {"users": DOMAIN_USERS}, "default_group": "guests"},
    ],
)
def test_default_group_is_not_advised_where_it_cannot_replace_domain_users(change):
    (finding,) = check({**VALID, "schema": "ad", **change})
    assert "default_group" not in finding.fix


@pytest.mark.parametrize(
    ("base", "group", "searched"),
    [
        (DOMAIN, f"cn=cloud,cn=groups,cn=accounts,{DOMAIN}", f"cn=accounts,{DOMAIN}"),
        (f"cn=accounts,{DOMAIN}", f"cn=cloud,cn=groups,cn=accounts,{DOMAIN}", f"cn=accounts,{DOMAIN}"),
        (DOMAIN, GROUP, DOMAIN),
    ],
    ids=["the domain", "its accounts", "another server with memberOf"],
)
def test_freeipa_is_searched_without_its_compat_tree(base, group, searched):
    assert driver_settings({**VALID, "schema": "ipa", "base": base, "groups": {"users": group}})[":base"] == searched


@pytest.mark.parametrize("schema", ["ipa", "rfc2307bis"])
@pytest.mark.parametrize(
    "line", ["groups: {users: [DN]}", "groups: {users: DN}", "group_admins: {a: [DN, DN]}", "{group_base: DN}"]
)
def test_dn_that_yaml_has_split_is_accepted_with_the_advised_quotes(schema, line):
    (finding,) = check({**VALID, "schema": schema, **yaml.safe_load(line.replace("DN", GROUP))})
    assert "in quotes" in finding.fix
    assert check({**VALID, "schema": schema, **yaml.safe_load(line.replace("DN", f'"{GROUP}"'))}) == []


@pytest.mark.parametrize(
    ("groups", "expected"), [([GROUP], f"ou=groups,{DOMAIN}"), ([GROUP, f"cn=a,ou=people,{DOMAIN}"], DOMAIN)]
)
def test_advised_group_base_reaches_only_the_driver(groups, expected):
    entry = {**VALID, "base": f"ou=people,{DOMAIN}", "groups": {"users": groups}}
    (finding,) = check(entry)
    entry |= advised(finding)
    settings = driver_settings(entry)
    assert (settings[":base"], settings[":group_base"]) == (entry["base"], expected)
    assert "group_base" not in json.loads(render_files(read_directories(entry))["secret_files"][SETTINGS])[0]


def test_driver_reads_groups_of_unique_names():
    assert driver_settings({**VALID, "schema": "uniqueMember"})[":group_field"] == "uniqueMember"


@pytest.mark.parametrize("server", ["ldap://dir.example.org:636", "ldaps://dir.example.org:389", "ldaps://dc:3268"])
def test_port_of_the_other_scheme_is_refused_with_a_valid_url(server):
    (finding,) = check({**VALID, "servers": server})
    assert check({**VALID, "servers": re.search(r"write (\S+),", finding.fix)[1]}) == []


@pytest.mark.parametrize(
    "typed",
    [
        {"servers": ":host", "base": ":base", "bind_dn": ":user", "bind_password": ":password"},
        {"schema": "ldap_schema", "servers": "ldap_uri", "base": "ldap_search_base"},
        {"servers": "server", "base": "baseDN", "bind_dn": "binddn", "bind_password": "bindpw", "groups": "group"},
        {"bind_password": "bind_password:hunter2"},
    ],
)
def test_all_keys_under_other_names_get_ours_in_one_run(typed):
    findings = check({typed.get(key, key): value for key, value in VALID.items()})
    assert [key for finding in findings for key in advised(finding)] == list(typed)


@pytest.mark.parametrize("key", ["group", "group_dn", "group_field", "group_filter", "user_filter", "port", "color"])
def test_key_that_is_set_or_means_something_else_is_not_advised(key):
    (finding,) = check({**VALID, key: "x"})
    assert finding.fix.startswith("remove it")


def test_key_with_one_wrong_letter_is_recognized():
    chance = random.Random(1)
    for key in KEYS * 10:
        at = chance.randrange(len(key))
        typed = key[:at] + chance.choice(["", "x", key[at] * 2]) + key[at + 1 :]
        assert explain_unknown_key(typed, {typed: "value"})[0] == key


def test_ipv6_server_needs_no_port():
    assert driver_settings({**VALID, "servers": ["ldaps://[2001:db8::1]"]})[":host"] == "2001:db8::1"
