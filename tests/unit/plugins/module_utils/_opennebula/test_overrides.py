# SPDX-License-Identifier: Apache-2.0
"""The operator's settings are read as typed, and managed ones are refused."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.overrides import find_refused, read_settings

EDITS = {
    "path": "/etc/one/oned.conf",
    "settings": {"PORT": 2633, "DB": {"PASSWD": "x"}, "RAFT_LEADER_HOOK": None},
    "sections": [
        {"name": "VM_RESTRICTED_ATTR", "value": "NIC/MAC"},
        {"name": "VM_MAD", "key": {"NAME": "qemu"}, "only_if": {"ARGUMENTS": "old"}, "values": {"ARGUMENTS": "new"}},
        {"name": "AUTH_MAD", "key": None, "only_if": {"EXECUTABLE": "old"}, "values": {"EXECUTABLE": "new"}},
    ],
    "rebalancing": True,
}


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"timeout": 15, "A": True, "B": None}, {"TIMEOUT": "15", "A": "YES", "B": None}),
        ('{"log": {"debug_level": 0}}', {"LOG/DEBUG_LEVEL": "0"}),
        ({"LOG/DEBUG_LEVEL": "5"}, {"LOG/DEBUG_LEVEL": "5"}),
        ({"RAW": '<a b="{{ c }}"/>\r\n# é\n'}, {"RAW": '<a b="{{ c }}"/>\n# é'}),
        ({"X_ATTR": "A/B, C"}, {"X_ATTR[A/B]": "A/B", "X_ATTR[C]": "C"}),
        ({"X_ATTR": ["A"], "X_ATTR[B]": None}, {"X_ATTR[A]": "A", "X_ATTR[B]": None}),
        ({"VM_MAD": {"name": "kvm", "THREADS": 2}}, {"VM_MAD[kvm]/NAME": "kvm", "VM_MAD[kvm]/THREADS": "2"}),
    ],
)
def test_settings_are_read_as_values_by_path(given: Any, expected: dict[str, Any]) -> None:
    assert read_settings(given) == read_settings(expected) == expected


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ("PASSWD=hidden", "not a mapping"),
        ({"PASSWD = hidden": None}, "'PASSWD' does not begin a valid entry"),
        ({"DEFAULT_UMASK": 63}, "misread DEFAULT_UMASK"),
        ({"A": "hidden\\"}, "A contains a backslash"),
        ({"A": ["hidden"]}, "A takes a single value"),
        ({"A": {"B": {"C": "hidden"}}}, "A/B takes a single value"),
        ({"a": 1, "A": 2}, "two different values"),
        ({"VM_MAD": {"ARGUMENTS": "hidden"}}, "each with NAME"),
        ({"DB[x]/PORT": 1}, "DB occurs only once"),
        ({"X_ATTR": None}, "a list of the values to add"),
    ],
)
def test_invalid_settings_are_reported_without_their_values(given: Any, message: str) -> None:
    with pytest.raises(InvalidValueError, match=message) as error:
        read_settings(given)
    assert "hidden" not in str(error.value)


@pytest.mark.parametrize(
    "path",
    [
        "PORT",
        "DB",
        "DB/PASSWD",
        "RAFT_LEADER_HOOK/COMMAND",
        "VM_RESTRICTED_ATTR[NIC/MAC]",
        "LIVE_RESCHEDS",
        "FEDERATION/MODE",
    ],
)
def test_managed_setting_is_refused_by_name(path: str) -> None:
    (message,) = find_refused({**EDITS, "overrides": read_settings({path.replace("PORT", "port"): None})})
    assert message.startswith(f"one_oned_settings sets {path}: ")


def test_settings_beside_managed_ones_are_accepted() -> None:
    given = {"DB": {"ENCODING": "utf8"}, "VM_RESTRICTED_ATTR": ["NIC/MAC", "X"], "VM_MAD[qemu]/ARGUMENTS": "own"}
    assert find_refused({**EDITS, "overrides": read_settings(given)}) == []


def test_value_that_a_conditional_edit_replaces_is_refused() -> None:
    assert len(find_refused({**EDITS, "overrides": read_settings({"VM_MAD[qemu]/ARGUMENTS": "old"})})) == 1
