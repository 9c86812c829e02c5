# SPDX-License-Identifier: Apache-2.0
"""The variable one_ldap, and the files that are rendered from it."""

from __future__ import annotations

import random

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.files import DIRECTORY, DRIVER_CONF, render_files, to_yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.reader import read_directories, read_dn

PASSWORD = ' :pä"ss\\ #1'
GIVEN = {
    "schema": "AD",
    "servers": "DC1.example.org, ldap://[2001:db8::1]/ dc3:389",
    "base": "dc=example, dc=org",
    "bind_dn": "cloud@example.org",
    "bind_password": f"{PASSWORD}\n",
    "groups": {"r+d": "CN=Sales\\, EU , DC=example,DC=org"},
    "group_admins": {"research": ["cn=sales\\, eu,dc=example,dc=org"]},
}


def test_driver_verifies_tls_on_each_replica_and_refuses_unmapped_users():
    rendered = render_files(read_directories(GIVEN))
    conf = yaml.safe_load(rendered["secret_files"][DRIVER_CONF].replace("!ruby/symbol ", ""))
    (replicas,) = conf[":order"]
    servers = [conf[name] for name in replicas]
    assert [(server[":host"], server[":port"], server[":encryption"]["method"]) for server in servers] == [
        ("dc1.example.org", 636, "simple_tls"),
        ("2001:db8::1", 389, "start_tls"),
        ("dc3", 389, "start_tls"),
    ]
    for server in servers:
        assert server[":encryption"]["tls_options"] == {"verify_mode": 1}
        assert (server[":password"], server[":user_field"]) == (PASSWORD, "sAMAccountName")
        assert (server[":mapping_default"], server[":mapping_generate"]) == (None, False)
    assert yaml.safe_load(rendered["files"][f"{DIRECTORY}/groups-1.yaml"]) == {
        "cn=sales\\, eu,dc=example,dc=org": "0/member/r%2Bd 1/admin/research"
    }


@pytest.mark.parametrize(
    ("change", "problem"),
    [
        ({"servers": None}, "servers is not set"),
        ({"servers": "https://dc1"}, "not a list of servers"),
        ({"schema": "openldap"}, "schema is 'openldap'"),
        ({"bind_password:hunter2": None}, "an unknown key has no value"),
        ({"bind_password": ["hunter2"]}, "bind_password is invalid"),
        ({"bind_password": ""}, "only one of"),
        ({"ca_certificate": "files/ca.crt"}, "no PEM certificate"),
        ({"ca_certificate": "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"}, "damaged"),
        ({"base": "example.org"}, "is not a DN"),
        ({"groups": {"cn=a,dc=example,dc=org": "research"}}, "does not map cloud groups"),
        ({"groups": {"a": "cn=a,dc=com"}}, "outside the base"),
        ({"groups": {"a": "cn=a"}}, "only a part of a DN"),
        ({":base": "dc=org"}, "':base' is not a known key"),
        ({"hunter2": None}, "an unknown key has no value"),
        ({"groups": {}, "group_admins": {}}, "no user could log in"),
        ({"default_group": "oneadmin"}, "would administer"),
        ({"timeout_s": 20}, "60 s"),
    ],
)
def test_invalid_directory_is_reported_without_its_password(change, problem):
    with pytest.raises(InvalidValueError) as caught:
        read_directories([{**GIVEN, **change}])
    assert problem in caught.value.problem
    assert "hunter2" not in caught.value.problem + caught.value.fix


def test_random_strings_survive_yaml_and_accepted_dns_are_stable():
    chance = random.Random(1)
    for _ in range(500):
        given = "cn=" + "".join(chance.choices([*' ,=\\"#:ü😀a', ",ou="], k=chance.randrange(8)))
        assert yaml.safe_load(to_yaml(given)) == given
        try:
            name = read_dn(given)
        except InvalidValueError:
            continue
        assert name.replace(" ", "") == given.replace(" ", "").removesuffix(",") or name.endswith("\\,")
        assert read_dn(name) == name or name.endswith("\\ ")
