# SPDX-License-Identifier: Apache-2.0
"""Parsing and validation of one_vm_groups."""

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import (
    check_inventory,
    collect_inventory_warnings,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

from .inventories import NAMES, hosts

GROUPS = {"frontends": NAMES, "nodes": NAMES[:2]}
ABC = [{"NAME": name} for name in "abc"]


def inventory(group, template=""):
    return hosts(
        one_vm_groups=yaml.safe_load(f"web: {{{group}}}"), one_templates=yaml.safe_load(f"small: {{{template}}}")
    )


@pytest.mark.parametrize(
    ("raw", "normalized"),
    [
        ("role: {name: a, policy: anti-affined}", {"ROLE": [{"NAME": "a", "POLICY": "ANTI_AFFINED"}]}),
        ("ROLE: {a: {HOST_AFFINED: 'fe1, 3'}}", {"ROLE": [{"NAME": "a", "HOST_AFFINED": "fe1,3"}]}),
        ("ROLE: {NAME: a, HOST_ANTI_AFFINED: [0]}", {"ROLE": [{"NAME": "a", "HOST_ANTI_AFFINED": "0"}]}),
        ("ROLE: [a, b, c], AFFINED: [a, b]", {"ROLE": ABC, "AFFINED": ["a, b"]}),
        ("ROLE: [a, b, c], ANTI_AFFINED: [[a, b], 'a,c']", {"ROLE": ABC, "ANTI_AFFINED": ["a, b", "a, c"]}),
        ("ROLE: a, NEBULA_HA_STRICT: 'true'", {"ROLE": ABC[:1], "NEBULA_HA_STRICT": ["YES"]}),
    ],
)
def test_vm_group_is_normalized_idempotently(raw, normalized):
    assert inventory(raw)["fe1"]["one_vm_groups"] == read("one_vm_groups", {"web": normalized}) == {"web": normalized}
    assert check_inventory(GROUPS, inventory(raw, "VMGROUP: {VMGROUP_NAME: web, ROLE: a}")) == []


@pytest.mark.parametrize(
    ("group", "template", "phrase"),
    [
        ("ROLES: [a]", "", "web has 0 roles; declare 1 to 32, such as ROLE:"),
        ("ROLE: [a, a]", "", "the role a twice"),
        ("ROLE: {POLICY: AFFINED}", "", "no valid NAME"),
        ("ROLE: {NAME: a, POLICY: apart}", "", "POLICY APART; choose one of AFFINED"),
        ("ROLE: {NAME: a, POLCY: AFFINED}", "", "unknown attribute POLCY"),
        ("ROLE: a, POLICY: AFFINED", "", "move it into a ROLE"),
        ("ROLE: {NAME: a, HOST_AFFINED: fe3}", "", "unknown node fe3; choose from the group nodes (fe1, fe2)"),
        ("ROLE: {NAME: a, HOST_AFFINED: fe1, HOST_ANTI_AFFINED: fe1}", "", "remove it from one"),
        ("ROLE: [a, b], AFFINED: [a, x]", "", "unknown role x"),
        ("ROLE: a, ANTI_AFFINED: a", "", "set POLICY: ANTI_AFFINED"),
        ("ROLE: [a, b], AFFINED: [[a, b], [b, a]]", "", "the rule a, b twice"),
        ("ROLE: [a, b], AFFINED: [a, b], ANTI_AFFINED: [b, a]", "", "both AFFINED and ANTI_AFFINED"),
        ("ROLE: [{NAME: a, POLICY: ANTI_AFFINED}, b], AFFINED: [a, b]", "", "is in an AFFINED rule"),
        ("ROLE: a", "VMGROUP: {VMGROUP_NAME: web, ROLE: x}", "one_templates: VMGROUP of small names the role x"),
        ("ROLE: a", "VMGROUP: web", "write VMGROUP: {VMGROUP_NAME: web, ROLE: app}"),
        ("ROLE: a", "VMGROUP: [{VMGROUP_ID: 0, ROLE: a}, {VMGROUP_ID: 1, ROLE: a}]", "only one group"),
    ],
)
def test_invalid_vm_group_gives_one_error_with_its_fix(group, template, phrase):
    (finding,) = check_inventory(GROUPS, inventory(group, template))
    assert phrase in finding.sentence and "\n" not in finding.sentence


def test_template_that_names_an_undeclared_vm_group_gets_only_a_warning():
    given = inventory("ROLE: a", "VMGROUP: {VMGROUP_NAME: wbe, ROLE: a}")
    assert check_inventory(GROUPS, given) == []
    assert any("VM group wbe" in warning for warning in collect_inventory_warnings(GROUPS, given))
