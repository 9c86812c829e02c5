# SPDX-License-Identifier: Apache-2.0
"""Preflight's errors for invalid inventories."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.passwords import validate_secret
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import SECRETS, Unrenderable, report
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import (
    check_inventory,
    collect_inventory_warnings,
    validate_host_name,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS, read
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.unit.plugins.module_utils._inventory.test_variables import ANY_INPUT

from .inventories import CA, NOW, SECRET, full_groups, hosts, list_errors, single_error


def test_valid_inventory_passes_preflight() -> None:
    assert list_errors(hosts()) == []
    assert list_errors(hosts(tuple(f"fe{n}" for n in range(9)))) == []


def test_all_errors_are_reported_at_once() -> None:
    hostvars = hosts(("fe1", "fe_2"), one_subnet="nonsense", one_oneadmin_password="changeme", one_rpc_port=0)
    found = list_errors(hostvars)
    assert {finding.variable for finding in found} == {
        "group frontends",
        "inventory_hostname",
        "one_subnet",
        "one_oneadmin_password",
        "one_rpc_port",
    }
    text = report(found, "in the inventory")
    assert text.startswith("Preflight found 5 problems in the inventory.\n1. ")
    assert all(f"{n}. {finding.sentence}" in text for n, finding in enumerate(found, 1))


def test_interrupted_password_change_must_be_finished_first() -> None:
    (finding,) = list_errors(hosts(one_db_password_before="kNo8zq2LmVx0"))
    assert finding.variable == "one_db_password_before"
    assert "run nebula.ha.passwords again" in finding.sentence
    assert "kNo8" not in finding.sentence


@pytest.mark.parametrize("variable", ["one_ceph_secret_before", "one_backup_password_before"])
def test_interrupted_replacement_of_all_secrets_names_its_option(variable: str) -> None:
    (finding,) = list_errors(hosts(**{variable: "kNo8zq2LmVx0"}))
    assert "-e passwords_all=true" in finding.sentence and "kNo8" not in finding.sentence


@pytest.mark.parametrize("groups", [{}, {"frontends": []}])
def test_inventory_without_front_ends_is_rejected(groups: dict[str, list[str]]) -> None:
    (finding,) = check_inventory(groups, {})
    assert finding.variable == "group frontends"


@pytest.mark.parametrize(
    ("count", "phrase"), [(1, "loses quorum"), (2, "loses quorum"), (4, "no more failures than 3"), (6, "than 5")]
)
def test_single_front_end_or_even_count_is_rejected(count: int, phrase: str) -> None:
    finding = single_error(hosts(tuple(f"fe{n}" for n in range(count))))
    assert phrase in finding.problem and f"({count})" in finding.value


# The variable, its value, and words expected in the error.
VALUES = [
    ("one_version", "7.2.0", "does not support that series"),
    ("one_version", "6.1", "does not support that series"),
    ("one_version", 6.1, "instead of the series 6.10"),
    ("one_version", "latest", "not a valid version"),
    ("one_version", "6.10.5-1", "not a valid version"),
    ("one_version", "6.10.0.1.2", "not a valid version"),
    ("one_source", "downloads.example.com", "not a valid package source"),
    ("one_source", "ftp://x/y", "not a valid package source"),
    ("one_source", "relative/folder", "not a valid package source"),
    ("one_source", "https://", "not a valid package source"),
    ("one_source_key", "key.asc", "not a valid key location"),
    ("one_enterprise_token", "kX3vR8mQ2pLw", "not a valid token"),
    ("one_enterprise_token", "user:with a blank", "not a valid token"),
    ("one_allow_standin", "perhaps", "not a boolean"),
    ("one_subnet", "", "not set"),
    ("one_subnet", "192.0.2.0", "not a valid network"),
    ("one_subnet", "192.0.2.0/33", "not a valid network"),
    ("one_subnet", "192.0.2.7/24", "host bits set"),
    ("one_rpc_port", 70000, "not a valid port"),
    ("one_rpc_port", "2634", "expect oned on port 2633"),
    ("one_rpc_port", "x", "not a positive integer"),
    ("one_db_connections", 0, "not a positive integer"),
    ("one_db_connections", 2.5, "not a positive integer"),
    ("one_db_connections", True, "not a positive integer"),
    ("one_rpc_connections", 0, "not a positive integer"),
    ("one_log_retention", -1, "not a positive integer"),
    ("one_db_name", 'a"b', "a double quote"),
    ("one_db_name", "a b", "not a valid MariaDB name"),
    ("one_db_user", "x" * 33, "not a valid MariaDB name"),
    ("one_db_user", "a\nb", "a line break"),
    ("one_zone_name", "a\\b", "a backslash"),
    ("one_workarounds_off", "partin", "no workaround named partin"),
    ("one_oneadmin_password", "", "empty"),
    ("one_oneadmin_password", "short", "5 characters"),
    ("one_oneadmin_password", 123456789012, "of type int, not a string"),
    ("one_db_password", 'with"a-quote-inside', "a double quote"),
    ("one_db_password", "with'a-quote-inside", "a single quote"),
    ("one_db_password", "with-a-break\ninside", "a line break"),
    ("one_db_password", "with\\a-backslash", "a backslash"),
    ("one_oneadmin_password", "vier Woerter mit Blanks", "a space, which oned"),
    ("one_db_password", "  blanks-around-it-1", "ends with whitespace"),
    ("one_db_password", "change-me-please", "a placeholder"),
    ("one_db_password", "MyPassword2026", "a placeholder"),
    ("one_db_password", "aaaaaaaaaaaaaaaa", "a placeholder"),
]


@pytest.mark.parametrize(("variable", "value", "phrase"), VALUES)
def test_preflight_rejects_an_invalid_variable_value(variable: str, value: Any, phrase: str) -> None:
    found = [finding for finding in list_errors(hosts(**{variable: value})) if phrase in finding.problem]
    assert len(found) == 1, [finding.sentence for finding in list_errors(hosts(**{variable: value}))]
    assert found[0].fix
    if variable in SECRETS and value:
        assert str(value).strip() not in found[0].sentence
    elif variable == found[0].variable and value != "":
        assert str(value) in found[0].sentence


@pytest.mark.parametrize(
    ("variable", "value"),
    [
        ("one_version", ""),
        ("one_version", "6.10"),
        ("one_version", "6.10.0.1"),
        ("one_enterprise_token", "user:kX3vR8mQ2pLw"),
        ("one_source", "https://repo.example.com/one"),
        ("one_source", "/srv/one-repo"),
        ("one_source_key", "/srv/one-repo/key.asc"),
        ("one_source_key", "https://repo.example.com/key.asc"),
        ("one_rpc_port", "2633"),
        ("one_zone_name", "Zone of Ümläuts"),
        ("one_subnet", "192.0.0.0/16"),
    ],
)
def test_preflight_accepts_a_valid_variable_value(variable: str, value: Any) -> None:
    assert list_errors(hosts(**{variable: value})) == []


def test_values_are_compared_across_hosts_after_parsing() -> None:
    hostvars = hosts(one_rpc_connections="400")
    hostvars["fe2"]["one_rpc_connections"] = read("one_rpc_connections", 400)
    assert list_errors(hostvars) == []
    hostvars["fe2"]["one_rpc_connections"] = read("one_rpc_connections", "4OO")
    assert single_error(hostvars).sentence.startswith(
        "fe2: one_rpc_connections is '4OO': it is not a positive integer; "
    )


@settings(max_examples=150)
@given(st.dictionaries(st.sampled_from(sorted(SETTINGS)), ANY_INPUT, min_size=1, max_size=6))
def test_any_input_is_validated_without_a_crash(raw: dict[str, Any]) -> None:
    groups = full_groups()
    names = tuple(dict.fromkeys(name for members in groups.values() for name in members))
    hostvars = hosts(names, **{**CA, "one_virtual_ip": "192.0.2.100", **raw})
    for finding in check_inventory(groups, hostvars, {}, NOW):
        assert finding.problem and finding.fix
    collect_inventory_warnings(groups, hostvars)


def test_missing_secret_error_advises_generating_or_copying_the_vault() -> None:
    hostvars = hosts()
    for values in hostvars.values():
        del values["one_db_password"]
    finding = single_error(hostvars)
    assert (
        finding.variable == "one_db_password"
        and "nebula.ha.secrets" in finding.fix
        and "second controller" in finding.fix
    )


def test_variable_that_differs_between_hosts_is_rejected() -> None:
    hostvars = hosts()
    hostvars["fe2"]["one_db_name"] = "other"
    assert single_error(hostvars).sentence == (
        "fe2: one_db_name is 'other': it differs from the value on fe1, 'opennebula'; set it once, in group_vars/all."
    )
    hostvars = hosts()
    hostvars["fe3"]["one_oneadmin_password"] = "Another9secret8long"
    message = single_error(hostvars).sentence
    assert "fe3: one_oneadmin_password: it differs from the value on fe1;" in message
    assert "Another9" not in message and SECRET not in message


def test_unrenderable_variable_is_reported() -> None:
    hostvars = hosts()
    hostvars["fe2"]["one_address"] = Unrenderable("'x' is undefined")
    hostvars["fe1"]["one_zone_name"] = hostvars["fe2"]["one_zone_name"] = Unrenderable("'y' is undefined")
    assert [(finding.host, finding.variable) for finding in list_errors(hostvars)] == [
        ("fe1", "one_zone_name"),
        ("fe2", "one_address"),
    ]


def test_template_error_of_a_secret_is_not_quoted() -> None:
    hostvars = hosts()
    hostvars["fe1"]["one_db_password"] = hostvars["fe2"]["one_db_password"] = Unrenderable("'x9Qw' is undefined")
    finding = single_error(hostvars)
    assert finding.variable == "one_db_password" and "!unsafe" in finding.fix and "x9Qw" not in finding.sentence


@pytest.mark.parametrize(
    ("address", "phrase"),
    [
        ("192.0.2.11", "fe1 has the same address"),
        ("192.0.3.12", "outside one_subnet (192.0.2.0/24)"),
        ("192.0.2.0", "the network address"),
        ("192.0.2.255", "the broadcast address"),
        ("127.0.0.1", "other hosts cannot reach"),
        ("0.0.0.0", "other hosts cannot reach"),  # noqa: S104
        ("fe2.example.com", "not an IP address"),
        ("192.0.2", "not an IP address"),
        ("192.0.2.300", "not an IP address"),
        ("192.0.2.12/24", "not an IP address"),
        ("", "not an IP address"),
        (None, "not an IP address"),
        ("2001:db8::12", "outside one_subnet"),
    ],
)
def test_invalid_host_address_is_rejected(address: Any, phrase: str) -> None:
    hostvars = hosts()
    hostvars["fe2"]["one_address"] = address
    finding = single_error(hostvars)
    assert (finding.variable, finding.host) == ("one_address", "fe2") and phrase in finding.problem


def test_ipv6_subnet_is_rejected() -> None:
    """Oned listens on IPv4, and the zone's endpoints are IPv4 addresses."""
    hostvars = hosts(one_subnet="2001:db8::/64")
    for n, values in enumerate(hostvars.values()):
        values["one_address"] = f"2001:db8::{n}"
    assert (single_error(hostvars).variable, single_error(hostvars).problem) == (
        "one_subnet",
        "traffic between the hosts supports only IPv4",
    )


def test_duplicate_address_is_detected_in_any_notation() -> None:
    hostvars = hosts(one_subnet="2001:db8::/64")
    for values, address in zip(hostvars.values(), ("2001:db8::1", "2001:DB8:0::1", "2001:db8::3"), strict=True):
        values["one_address"] = address
    assert "fe1 has the same address" in list_errors(hostvars)[-1].problem


@pytest.mark.parametrize(
    ("name", "phrase"),
    [
        ("fe_1", "not a valid host name label"),
        ("-fe1", "not a valid host name label"),
        ("fe1-", "not a valid host name label"),
        ("fe1..example", "not a valid host name label"),
        ("fe 1", "not a valid host name label"),
        ("fe1\n", "not a valid host name label"),
        ("a" * 64 + ".b", "64 is the limit"),
        ("a" * 65, "64 is the limit"),
        ("a" * 64, "not a valid host name label"),
        ("192.0.2.11", "an IP address"),
        ("42", "an IP address or a number"),
        ("fe80::1", "an IP address"),
        ("localhost", "reserved for the loopback address"),
        ("localhost.localdomain", "reserved for the loopback address"),
        ("é1", "not a valid host name label"),
    ],
)
def test_invalid_host_name_is_rejected(name: str, phrase: str) -> None:
    assert phrase in validate_host_name(name)


@pytest.mark.parametrize("name", ["fe1", "FE1", "fe-1", "1fe", "fe1.example.com", "a" * 63])
def test_valid_host_name_passes(name: str) -> None:
    assert validate_host_name(name) == ""


def test_host_names_that_differ_only_in_case_are_rejected() -> None:
    found = list_errors(hosts(("fe1", "FE1", "fe3")))
    assert [finding.problem for finding in found] == ["it differs from fe1 only in case"]


def test_long_random_secret_is_not_mistaken_for_a_placeholder() -> None:
    assert validate_secret("p4ssAdminx" + SECRET) == ""
    assert validate_secret(SECRET) == ""


@pytest.mark.parametrize(
    ("source", "phrase"),
    [
        ("0.0.0.0/0", "a very large network"),
        ("::/0", "a very large network"),
        ("128.0.0.0/1", "a very large network"),
        ("2000::/3", "a very large network"),
        ("monitor.example.org", "not an IP address or network"),
        ("192.0.2", "not an IP address or network"),
        ("192.0.2.0/33", "not an IP address or network"),
        (192, "not an IP address or network"),
        ("192.0.2.7/24", "host bits set"),
    ],
)
def test_invalid_trusted_source_is_rejected(source: Any, phrase: str) -> None:
    finding = single_error(hosts(one_trusted_sources=["198.51.100.9", source]))
    assert finding.variable == "one_trusted_sources" and phrase in finding.problem and finding.fix


def test_trusted_sources_are_validated_individually() -> None:
    good = ["192.0.2.200", "198.51.100.0/24", "10.0.0.0/8", "2001:db8::7", "2001:db8::/32", "fd00::/16"]
    assert list_errors(hosts(one_trusted_sources=good)) == []
    assert [finding.value for finding in list_errors(hosts(one_trusted_sources=["x", "192.0.2.1", "y"]))] == [
        "'x'",
        "'y'",
    ]
