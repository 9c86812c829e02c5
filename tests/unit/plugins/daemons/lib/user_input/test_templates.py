# SPDX-License-Identifier: Apache-2.0
"""The gate sees a template's attributes as oned does."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from plugins.daemons.lib.user_input import documents, templates
from plugins.daemons.lib.user_input.calls import Refusal

NAMES = st.sampled_from(["A", "B_1", "CONTEXT"])
VALUES = st.text('a é"#=,[]\n$<&', max_size=8).filter(lambda text: "]]>" not in text)
ATTRIBUTES = st.lists(st.tuples(NAMES, VALUES | st.dictionaries(NAMES, VALUES, min_size=1)), max_size=5)


def read(text):
    return [
        (one.tag, {key.tag: key.text for key in one} if one.text is None else one.text) for one in templates.read(text)
    ]


def write_text(name, value):
    if isinstance(value, dict):
        return f"{name.lower()} = [\n {', '.join(write_text(*item) for item in value.items())} ]"
    return '{}="{}"'.format(name, value.replace('"', '\\"'))


def write_stored(name, value):
    content = (
        "".join(write_stored(*item) for item in value.items()) if isinstance(value, dict) else f"<![CDATA[{value}]]>"
    )
    return f"<{name}>{content}</{name}>"


@settings(max_examples=40)
@given(ATTRIBUTES)
def test_both_syntaxes_give_the_stored_attributes_and_size(attributes):
    text = "\n# A=1\n".join(write_text(*attribute) for attribute in attributes)
    stored = f"<TEMPLATE>{''.join(write_stored(*attribute) for attribute in attributes)}</TEMPLATE>"
    assert read(text) == read(stored) == read(documents.write(templates.read(text))) == attributes
    assert templates.measure(templates.read(text)) == len(stored.encode())


@given(st.text('aA1 ="\\#,[]\n;', max_size=30))
def test_any_text_is_read(text):
    assert all(name for name, _value in read(text) if name != "ONE_")


@pytest.mark.parametrize(
    ("text", "attributes"),
    [
        ("A=\"x\" ;\nb='y'", [("A", "x"), ("B", "'y'")]),
        ("A=1 # B=2", [("A", "1"), ("B", "2")]),
        ('A="x"y B=,2 C=\nD=[]', [("A", '"x"y'), ("B", "2"), ("C", ""), ("D", {})]),
        ("1a=x V=[k=1,K=2]", [("ONE_1A", "x"), ("V", {"K": "1"})]),
        ("<T><V><K>1</K><xml:K>2</xml:K></V><xml:a>x</xml:a><IGNORED/></T>", [("V", {"K": "2"}), ("A", "x")]),
    ],
)
def test_sloppy_template_is_read_like_oned(text, attributes):
    assert read(text) == attributes


def test_endless_template_is_refused():
    with pytest.raises(Refusal, match="more than"):
        templates.read("#" * 1_000_000)
