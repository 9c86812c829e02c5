# SPDX-License-Identifier: Apache-2.0
"""Any resource declaration is either parsed or rejected with a message."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import DocumentError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import Attributes
from ansible_collections.nebula.ha.plugins.module_utils._resources.comparison import (
    KINDS,
    Resource,
    bits,
    find_image_drift,
    parse,
    select_updates,
    template,
)
from ansible_collections.nebula.ha.plugins.module_utils._resources.reader import declared
from hypothesis import given, settings
from hypothesis import strategies as st

from lab.standin.oned import template as oned

# Generate names of custom attributes, whose values the parser passes through unchanged.
NAMES = st.from_regex(r"X[A-Z0-9_]{0,8}", fullmatch=True)
CHARACTERS = st.one_of(st.sampled_from('\\"\n,=#[]<&'), st.characters(exclude_categories=["Cs", "Cc", "Cn"]))
TEXTS = st.lists(CHARACTERS, min_size=1, max_size=20).map("".join).filter(lambda text: "]]>" not in text)
PLAIN = st.one_of(TEXTS, st.integers(), st.booleans())
VALUES = st.one_of(PLAIN, st.dictionaries(NAMES, PLAIN, min_size=1, max_size=3))
ATTRIBUTES = st.dictionaries(NAMES, st.one_of(VALUES, st.lists(VALUES, min_size=1, max_size=3)))
ANYTHING = st.recursive(
    st.one_of(st.none(), PLAIN, st.floats()),
    lambda inner: st.one_of(st.lists(inner, max_size=3), st.dictionaries(st.one_of(TEXTS, st.integers()), inner)),
)


def document(attributes: Attributes) -> str:
    """Return the pool document after oned has parsed and stored the attributes."""
    text = oned.body(oned.parse(template(attributes)))
    return f"<VMTEMPLATE_POOL><VMTEMPLATE><ID>3</ID><TEMPLATE>{text}</TEMPLATE></VMTEMPLATE></VMTEMPLATE_POOL>"


@settings(max_examples=100)
@given(ATTRIBUTES)
def test_resource_stored_as_declared_needs_no_update(attributes: dict[str, Any]) -> None:
    desired = declared({"small": attributes})["small"]
    (found,) = parse(KINDS["templates"], document(desired))
    assert select_updates(KINDS["templates"], desired, found.attributes) == {}
    assert select_updates(KINDS["templates"], desired, {}) == desired
    assert declared({"small": desired})["small"] == desired


@settings(max_examples=100)
@given(ANYTHING)
def test_any_resource_declaration_is_accepted_or_rejected_with_a_suggested_fix(value: Any) -> None:
    message = "accepted"
    try:
        template({name: [value] for attributes in declared(value).values() for name, (value, *_) in attributes.items()})
    except InvalidValueError as error:
        message = error.problem and error.fix
    assert message


def test_empty_values_are_dropped_from_a_declared_resource() -> None:
    raw: dict[str, Any] = {"gateway": None, "DNS": "", "NIC": [], "PCI": {"IP": "192.0.2.1", "MAC": None}}
    assert declared({"lan": raw, "other": None}) == {"lan": {"PCI": [{"IP": "192.0.2.1"}]}, "other": {}}


def test_quotes_and_brackets_in_values_are_escaped() -> None:
    """A user's value must not be able to inject attributes."""
    given = declared({"x": {"a": 'b" ]\nCPU = "9', "nic": {"network": "c\\d"}}})["x"]
    assert template(given) == 'A = "b\\" ]\nCPU = \\"9"\nNIC = [ NETWORK = "c\\d" ]\n'


@pytest.mark.parametrize("text", ["", "<VNET_POOL/>", "<VMTEMPLATE_POOL>"])
def test_invalid_pool_document_is_rejected(text: str) -> None:
    with pytest.raises(DocumentError):
        parse(KINDS["templates"], text)


def test_drift_is_detected_in_image_attributes_that_are_fixed_at_creation() -> None:
    image = Resource(0, "a", 0, 1, "600", properties={"TYPE": "1", "PERSISTENT": "0", "PATH": "/a", "SIZE": "9"})
    desired = declared(
        {"same": {"TYPE": "cdrom", "PERSISTENT": False, "SIZE": 1}, "other": {"PATH": "/b", "TYPE": "OS"}}
    )
    assert [find_image_drift(item, image) for item in desired.values()] == [[], ["PATH", "TYPE"]]


def test_octal_permissions_convert_to_api_bits() -> None:
    assert bits("640") == (1, 1, 0, 1, 0, 0, 0, 0, 0)
