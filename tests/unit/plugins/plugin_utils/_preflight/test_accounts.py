# SPDX-License-Identifier: Apache-2.0
"""Parsing and validation of one_groups and one_users."""

import random

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._resources.account_reader import (
    GROUP_KEYS,
    USER_KEYS,
    declared_user_groups,
    declared_users,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import (
    check_inventory,
    collect_inventory_warnings,
)

from .inventories import NAMES, hosts

GROUPS = {"frontends": NAMES, "nodes": NAMES[:2]}
WORDS = [*GROUP_KEYS, *USER_KEYS, "NAME", "VMS", "SIZE", "LEASES", "4G", "a, b", "no", "", "é\x00", "]]>"]


def random_value(source, depth):
    shape = source.randrange(3) if depth else 0
    if shape == 0:
        return source.choice([*WORDS, None, True, -2, 0, 7, 0.5, float("inf")])
    items = [random_value(source, depth - 1) for _ in range(source.randrange(3))]
    return items if shape == 1 else {source.choice(WORDS): item for item in items}


@pytest.mark.parametrize(
    ("typed", "normalized"),
    [
        ("networks: 'lan, dmz', images: [12, a, a]", {"NETWORKS": ["lan", "dmz"], "IMAGES": ["12", "a"]}),
        ("quota: {memory: 4 GB, cpu: 0.5, vms: Unlimited}", {"QUOTA": [{"MEMORY": "4096", "CPU": "0.5", "VMS": "-2"}]}),
        ("DATASTORE_QUOTA: {ceph: {size: 1T}}", {"DATASTORE_QUOTA": [{"NAME": "ceph", "SIZE": "1048576"}]}),
        ("ADMINS: [], NETWORKS: , DEFAULT_VDC: 'off'", {"ADMINS": [], "DEFAULT_VDC": ["NO"]}),
        ("GROUP_DN: 'cn=red,dc=org'", {"GROUP_DN": ["cn=red,dc=org"]}),
    ],
)
def test_group_is_normalized(typed, normalized):
    assert declared_user_groups(yaml.safe_load(f"red: {{{typed}}}")) == {"red": normalized}


@pytest.mark.parametrize("read", [declared_user_groups, declared_users])
def test_any_account_is_read_idempotently_or_rejected_with_a_fix(read):
    source = random.Random(0)
    for _ in range(500):
        account = {source.choice(WORDS): random_value(source, 2)}
        try:
            accounts = read({"x": account})
        except InvalidValueError as error:
            outcome = bool(error.problem and error.fix)
        else:
            outcome = read(accounts) == accounts
        assert outcome, account


@pytest.mark.parametrize(
    ("variables", "phrase"),
    [
        ("one_groups: {red: {QUOTAS: {VMS: 1}}}", "write QUOTA"),
        ("one_groups: {red: {VMS: 1}}", "write it below QUOTA"),
        ("one_groups: {red: {QUOTA: {DISK: 1}}}", "unknown limit DISK"),
        ("one_groups: {red: {QUOTA: {VMS: -5}}}", "invalid limit VMS"),
        ("one_groups: {red: {NETWORK_QUOTA: {LEASES: 1}}}", "wrong form"),
        ("one_groups: {oneadmin: {NETWORKS: lan}}", "may do everything"),
        ("one_groups: {red team: {}}", "without spaces"),
        ("{one_groups: {red: {ADMINS: bob}}, one_users: {bob: {GROUPS: blue}}}", "add red to its GROUPS"),
        ("one_users: {oneadmin: {PASSWORD: hidden}}", "the cloud itself"),
        ("one_users: {bob: {PASWORD: hidden}}", "write PASSWORD"),
        ("one_users: {bob: {PASSWORD: hidden word}}", "without whitespace"),
        ("one_users: {bob: {PASSWORD: 1234}}", "in quotes"),
        ("one_users: {bob: {PASSWORD:hidden}}", "without a value"),
        ("one_users: {bob: hidden}", "not a mapping"),
    ],
)
def test_invalid_account_is_reported_without_its_password(variables, phrase):
    message = str([finding.sentence for finding in check_inventory(GROUPS, hosts(**yaml.safe_load(variables)))])
    assert phrase in message
    assert "hidden" not in message.lower()


@pytest.mark.parametrize(
    ("group", "image", "warned"),
    [({}, {}, True), ({"IMAGES": "os"}, {}, False), ({}, {"PERMISSIONS": "644"}, False), ({}, {"GNAME": "red"}, False)],
)
def test_template_whose_image_the_group_may_not_use_causes_a_warning(group, image, warned):
    inventory = hosts(
        one_groups={"red": {"TEMPLATES": "small", **group}},
        one_images={"os": {"PATH": "https://example.org/os", **image}},
        one_templates={"small": {"DISK": {"IMAGE": "os"}}},
    )
    assert ("but not its image os" in str(collect_inventory_warnings(GROUPS, inventory))) is warned


@pytest.mark.parametrize(("groups", "warned"), [(["red", "oneadmin"], True), (["oneadmin", "red"], False)])
def test_user_whom_another_groups_administrator_controls_causes_a_warning(groups, warned):
    inventory = hosts(one_groups={"red": {"ADMINS": "alice"}}, one_users={"bob": {"GROUPS": groups}})
    assert ("can set the password of bob" in str(collect_inventory_warnings(GROUPS, inventory))) is warned


@pytest.mark.parametrize("listed", [[], ["web"]])
def test_network_whose_security_group_the_group_may_not_use_causes_a_warning(listed):
    inventory = hosts(
        one_groups={"red": {"NETWORKS": "lan", "SECURITY_GROUPS": listed}},
        one_security_groups={"web": {"RULE": {"PROTOCOL": "ALL", "RULE_TYPE": "outbound"}}},
        one_networks={"lan": {"VN_MAD": "fw", "BRIDGE": "br0", "SECURITY_GROUPS": ["web"]}},
    )
    assert ("but not its security group web" in str(collect_inventory_warnings(GROUPS, inventory))) is not bool(listed)
