# SPDX-License-Identifier: Apache-2.0
"""Declared security groups: their rules as people type them."""

import random

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._resources.security_groups import declared_security_groups

TCP = {"PROTOCOL": "TCP", "RULE_TYPE": "INBOUND"}


def read(typed):
    rule = {"PROTOCOL": "tcp", "RULE_TYPE": "inbound", **yaml.safe_load(f"{{{typed}}}")}
    return declared_security_groups({"web": {"rule": [rule, rule]}})


@pytest.mark.parametrize(
    ("typed", "stored"),
    [
        ("RANGE: 22", {"RANGE": "22"}),
        ("RANGE: [22, 8000-8080]", {"RANGE": "22,8000:8080"}),
        ("RANGE: '22, 80 : 90 443'", {"RANGE": "22,80:90,443"}),
        ("IP: 192.0.2.0/24", {"IP": "192.0.2.0", "SIZE": "256"}),
        ("IP: 192.0.2.7", {"IP": "192.0.2.7", "SIZE": "1"}),
        ("IP: '2001:db8::7', SIZE: 3", {"IP": "2001:db8::7", "SIZE": "3"}),
    ],
)
def test_rule_is_converted_to_the_form_that_oned_takes(typed, stored):
    assert read(typed) == {"web": {"RULE": [{**TCP, **stored}]}}


@pytest.mark.parametrize(
    ("typed", "phrase"),
    [
        ("PORT: 22", "unknown key PORT"),
        ("RULE_TYPE: in", "INBOUND, OUTBOUND"),
        ("PROTOCOL: all, RANGE: 22", "needs TCP or UDP"),
        ("RANGE: 90-80", "write ports"),
        ("RANGE: ssh", "write ports"),
        (f"RANGE: {list(range(1, 17))}", "split the rule"),
        ("IP: 192.0.2.7/24", "write a network"),
        ("SIZE: 5", "write a network"),
        ("IP: '::/0'", "remove IP"),
        ("NETWORK_ID: lan", "write a number"),
    ],
)
def test_invalid_rule_is_reported_with_its_group_and_a_fix(typed, phrase):
    with pytest.raises(InvalidValueError, match=f"rule 1 of web .*{phrase}"):
        read(typed)


def test_any_port_list_is_refused_or_reads_the_same_twice():
    chance, accepted = random.Random(1), 0
    for _ in range(300):
        try:
            groups = read(f"RANGE: '{''.join(chance.choices('0123456789,:- x', k=chance.randint(1, 8)))}'")
        except InvalidValueError:
            continue
        accepted += 1
        assert declared_security_groups(groups) == groups
    assert accepted > 50


def test_rule_from_anywhere_admits_all_of_ipv4_and_nothing_of_ipv6():
    groups = read("IP: 0.0.0.0/0")
    assert groups["web"]["RULE"] == [{**TCP, "IP": f"{first}.0.0.0", "SIZE": str(2**31)} for first in (0, 128)]
    assert declared_security_groups(groups) == groups


def test_source_of_dhcp_requests_can_be_named():
    groups = read("IP: 0.0.0.0/32")
    assert groups["web"]["RULE"][0]["SIZE"] == "1" and declared_security_groups(groups) == groups
