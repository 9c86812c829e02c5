# SPDX-License-Identifier: Apache-2.0
"""Seeded templates whose values are made of the delimiters of oned's parsers, of its variables and of its storage."""

from __future__ import annotations

import random
from xml.sax.saxutils import escape

# Whole and split delimiters. A template that got a further attribute from them would have MARKER.
FRAGMENTS = (
    "a", "é", "7", " ", "\n", "\t", '"', "\\", '\\"', "'", "#", "=", ",", "[", "`", ";", "<", "&", "&amp;", "<![CDATA[",
    "]", "]]", "]>", ">", "]]>", "<MARKER>", "@", "^", "_", "^_", "_^", "@^", "^@", "@^_^", "@^_^@",
    "MARKER=1", "\nMARKER=1\n", '",MARKER="1', "^@MARKER=1",
)  # fmt: skip
VARIABLES = ("$TAG_A", "$TAG_B", "$ABSENT", "$TAG_V[KEY_A]", "$CONTEXT[KEY_A]")
TAGS, KEYS = ("TAG_A", "TAG_B", "DESCRIPTION"), ("KEY_A", "KEY_B", "KEY_C")
# One attribute with a form, and a value that has it.
TYPED = {
    "vm": ("SCHED_RANK", "FREE_CPU"),
    "template": ("VCPU", "2"),
    "image": ("SERIAL", "disk-1"),
    "vn": ("DNS", "192.0.2.53"),
    "user": ("UMASK", "077"),
}


def generate(kind, seed):
    """Return attributes as a mapping, and their text in one of the two syntaxes."""
    chance = random.Random(f"{kind} {seed}")
    # Few fragments at a time meet each other more often, and leave more templates that are admitted.
    chosen = tuple(chance.sample(FRAGMENTS, 6))

    def draw(fragments=chosen):
        return "".join(chance.choices(fragments, k=chance.randint(0, 3)))

    attributes = {name: draw() for name in TAGS}
    attributes["TAG_V"] = {key: draw() for key in chance.sample(KEYS, chance.randint(1, 2))}
    name, value = TYPED[kind]
    attributes[name] = value + (draw() if chance.random() < 0.2 else "")
    if kind in ("vm", "template"):
        attributes |= {"CPU": "0.1", "MEMORY": "32"}
        attributes["CONTEXT"] = {key: draw(chosen + VARIABLES) for key in KEYS}
    # The template syntax has no way to end a value with a backslash.
    is_xml = chance.random() < 0.5 or any(text.endswith("\\") for text in flatten(attributes).values())
    return attributes, write_xml(attributes) if is_xml else write_text(attributes, chance)


def write_xml(attributes, name="TEMPLATE"):
    if isinstance(attributes, dict):
        return f"<{name}>{''.join(write_xml(value, key) for key, value in attributes.items())}</{name}>"
    return f"<{name}>{escape(attributes) or '<![CDATA[]]>'}</{name}>"


def write_text(attributes, chance, separator="\n"):
    parts = []
    for name, value in attributes.items():
        is_vector = isinstance(value, dict)
        text = f"[ {write_text(value, chance, ', ')} ]" if is_vector else '"' + value.replace('"', '\\"') + '"'
        parts.append(chance.choice([name, name.lower()]) + chance.choice(["=", " = "]) + text)
    return separator.join(parts)


def flatten(attributes):
    """Return the values by path, without the white space at their ends, which oned 7.4 removes."""
    values = {}
    for name, value in attributes.items():
        pairs = [(f"{name}/{key}", text) for key, text in value.items()] if isinstance(value, dict) else [(name, value)]
        values.update((path, text.strip(" \t\n")) for path, text in pairs)
    return values


def read_stored(template):
    """Return the values of a stored template by path. A repeated name would be a further attribute."""
    assert len({one.tag for one in template}) == len(template)
    return flatten({one.tag: {key.tag: key.text or "" for key in one} or one.text or "" for one in template})
