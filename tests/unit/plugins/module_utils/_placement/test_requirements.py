# SPDX-License-Identifier: Apache-2.0
"""Placement requirements are evaluated as OpenNebula's scheduler evaluates them."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._placement.host_pool import parse_nodes
from ansible_collections.nebula.ha.plugins.module_utils._placement.requirements import ExpressionError, parse_expression
from hypothesis import given, settings
from hypothesis import strategies as st

(HOST,) = parse_nodes(
    "<HOST_POOL><HOST><ID>2</ID><NAME>node-2</NAME><STATE>2</STATE><CLUSTER_ID>100</CLUSTER_ID><CLUSTER>east</CLUSTER>"
    "<HOST_SHARE><RUNNING_VMS>2</RUNNING_VMS><DATASTORES><FREE_DISK>500</FREE_DISK><DS><ID>0</ID><FREE_MB>5</FREE_MB>"
    "</DS><DS><ID>101</ID><FREE_MB>900</FREE_MB></DS></DATASTORES></HOST_SHARE><VMS><ID>7</ID><ID>8</ID></VMS>"
    "<TEMPLATE><HYPERVISOR>kvm</HYPERVISOR><ARCH>x86_64</ARCH><KVM_CPU_FEATURES>vme,avx2,ss</KVM_CPU_FEATURES>"
    "<NAME>other</NAME><RACK>a1</RACK><SPEED>2.9</SPEED><TAG>ssd</TAG><TAG>gpu*</TAG></TEMPLATE><MONITORING/></HOST>"
    "</HOST_POOL>",
    "<CLUSTER_POOL><CLUSTER><ID>100</ID><TEMPLATE><QOS>gold</QOS><RACK>any</RACK></TEMPLATE></CLUSTER></CLUSTER_POOL>",
    "<MONITORING_DATA><MONITORING><ID>2</ID><CAPACITY><FREE_CPU>180</FREE_CPU></CAPACITY></MONITORING></MONITORING_DATA>",
)
SEEDED = settings(max_examples=150)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        # Requirements as FireEdge, the marketplaces and oned write them.
        ("HYPERVISOR=kvm", True),
        ("HYPERVISOR=kvm & ID = 1 | ID = 2", True),
        ("HYPERVISOR=kvm & CLUSTER_ID = 0", False),
        ('ID="1" | CLUSTER_ID="100"', True),
        ("HYPERVISOR=kvm & ARCH=aarch64", False),
        ("HYPERVISOR=lxc & ARCH=x86_64", False),
        ("(CLUSTER_ID = 100) & !(PUBLIC_CLOUD = YES) & !(PIN_POLICY = PINNED)", True),
        ('!(PIN_POLICY = PINNED) & (KVM_CPU_FEATURES = "*avx2*")', True),
        (" ", True),
        # `&` does not bind more tightly than `|`.
        ("ID = 2 | ID = 3 & ID = 4", False),
        ("!ID = 2 & ID = 3", False),
        # Missing attributes and empty strings.
        ("MISSING != x", False),
        ("MISSING != 1", False),
        ("!(MISSING = x)", True),
        ('RACK != ""', False),
        ("RACK != 1", False),
        # Comparisons with wildcard patterns.
        ('NAME = "node-?"', True),
        ('NAME = "node-[^2]"', False),
        ('NAME = "node-[[:digit:]]"', True),
        ('NAME = "[z-a]"', False),
        ("HYPERVISOR = KVM", False),
        ('TAG @> "gpu\\*"', True),
        ('TAG @> "ss\\*"', False),
        ('TAG = "gpu*"', False),
        # Numeric comparisons.
        ("SPEED = 2 & SPEED > 2.5 & RUNNING_VMS < 3 & ID > -1", True),
        ("SPEED > 2", False),
        # Where in the host's XML an attribute is looked up.
        ("QOS = gold & RACK = a1 & CLUSTER = east & FREE_CPU > 100 & FREE_DISK = 500", True),
        ("NAME = other", False),
        ('"DS/ID" @> 101 & "/HOST/TEMPLATE/NAME" = other & "DS[ID=101]/FREE_MB" > 800 & "//RACK" = a1', True),
        ("CURRENT_VMS = 8 & CURRENT_VMS != 9", True),
        ("CURRENT_VMS != 8 | CURRENT_VMS = 9", False),
        # Characters outside the grammar are ignored.
        ("HYPERVISOR='kvm'\n& RACK = $a1", True),
        pytest.param("(" * 5000 + "ID = 2" + ")" * 5000, True, id="nested"),
    ],
)
def test_placement_requirement_is_evaluated(text: str, expected: bool) -> None:
    assert HOST.satisfies(text) is expected


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("NAME = node-2", "expected '&' or '|' at character 12"),
        ("ID == 2", "expected a value at character 5"),
        ("ID >= 2", "expected a number at character 5"),
        ("ID = 2 && ID = 3", "expected an attribute name at character 9"),
        ("(ID = 2", "expected '&', '|' or ')' at the end"),
        ("ID = 2)", "expected '&' or '|' at character 7"),
        ("undefined", "expected =, !=, <, > or @> at the end"),
        ('"count(VMS/ID)" < 3', "the attribute path 'count(VMS/ID)' is not supported"),
    ],
)
def test_syntax_error_in_a_placement_requirement_reports_its_position(text: str, message: str) -> None:
    with pytest.raises(ExpressionError) as error:
        parse_expression(text)
    assert str(error.value) == message


def combine(parts: tuple[tuple[str, bool], str, bool, tuple[str, bool]]) -> tuple[str, bool]:
    (left, first), operator, negated, (right, second) = parts
    second = second != negated
    return f"{left} {operator} {'!' * negated}({right})", (first and second) if operator == "&" else (first or second)


EXPRESSIONS = st.recursive(
    st.sampled_from([("ID=2", True), ("!ID = 2", False), ("RACK != b", True), ('X = "&|("', False)]),
    lambda inner: st.tuples(inner, st.sampled_from("&|"), st.booleans(), inner).map(combine),
    max_leaves=8,
)


@SEEDED
@given(EXPRESSIONS)
def test_requirement_operators_are_left_associative(expression: tuple[str, bool]) -> None:
    text, expected = expression
    assert (HOST.satisfies(text), HOST.satisfies(f"!({text})")) == (expected, not expected)


WORDS = st.sampled_from(["ID", "CURRENT_VMS", '"//*"', '""', "2", "1.5", "@>", "!=", *'=<>&|!()"'])


@SEEDED
@given(
    st.lists(WORDS, min_size=1, max_size=7).map(" ".join) | st.text("[]^!*\\-az:", max_size=8).map('NAME="{}"'.format)
)
def test_any_requirement_text_is_evaluated_or_rejected(text: str) -> None:
    try:
        result = HOST.satisfies(text)
    except ExpressionError:
        with pytest.raises(ExpressionError):
            parse_expression(f"ID = 2 | {text} & ID = 2")
    else:
        assert not parse_expression(text).steps or HOST.satisfies(f"{text} & ID = 2") is result
