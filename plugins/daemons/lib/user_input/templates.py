# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a template as oned does, from either syntax, into the elements that oned would store. No I/O.

module_utils' parser is strict, which suits an inventory. The gate must see every attribute that oned sees, also in
sloppy text (7.4.0, template_parser.l and Template.cc).
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from xml.etree.ElementTree import Element, SubElement

from . import documents
from .calls import Refusal

MAX_TOKENS = 4 * documents.MAX_ELEMENTS
MAX_NUMBER = 2**31 - 1
_TAGS, _CDATA = len("<></>"), len("<![CDATA[]]>")
# oned skips any character that starts no token.
_TOKEN = re.compile(r"\w+|=[ \t]*\n?|[\]#]", re.ASCII)
_VALUE = re.compile(r"\[|[^=# \t\n,\[\]]+")
_QUOTED = re.compile(r'"[^"]*(?:(?<=\\)"[^"]*)*"')
# The grammar, with a letter for each token: a name, a value, an empty value, and a vector's brackets and commas.
_GRAMMAR = re.compile(r"(?:n[ve]|n\[(?:nv(?:,nv)*)?\])*")


def read(text: str) -> Element:
    """Return a template's attributes as children: a value has text, and a vector has children. Raise Refusal."""
    return read_checked(text)[0]


def read_checked(text: str, parsed: Element | None = None) -> tuple[Element, int | None]:
    """Return a template's attributes, and the line of the first syntax error. `parsed` saves reading XML again."""
    tokens: list[tuple[str, int]] = []
    try:
        if text.startswith("<"):
            raw = documents.read(text) if parsed is None else parsed
        else:
            raw = _read_text(text, tokens)
    except documents.DocumentError as error:
        raise Refusal(f"The template {error}.") from None
    template = Element("TEMPLATE")
    for attribute in raw:
        if attribute.text is not None or len(attribute):
            stored = SubElement(template, _normalize(attribute.tag))
            stored.text = attribute.text
            values = {key.tag.removeprefix("xml:"): key.text for key in attribute if key.text is not None}
            for key, value in values.items():
                SubElement(stored, key).text = value
    valid = _GRAMMAR.match("".join(letter for letter, _position in tokens))
    faulty = tokens[valid.end() if valid else 0 :]
    return template, text.count("\n", 0, faulty[0][1]) + 1 if faulty else None


def write(template: Element) -> str:
    """Return the XML from which oned reads exactly these attributes. An empty vector needs a key without a value."""
    attributes = (
        documents.write(one) if len(one) or one.text is not None else f"<{one.tag}><EMPTY/></{one.tag}>"
        for one in template
    )
    return f"<TEMPLATE>{''.join(attributes)}</TEMPLATE>"


def _normalize(name: str) -> str:
    """Return a name as oned has it once it has read the object from its database again."""
    name = name.removeprefix("xml:").encode().upper().decode()
    return name if re.match(r"(?!XML)[A-Z_]", name) else f"ONE_{name}"


def _read_text(text: str, tokens: list[tuple[str, int]]) -> Element:
    root, vector = Element("TEMPLATE"), None
    keys: set[str] = set()
    name, position, last_line = "", 0, text.rfind("\n")
    for _count in range(MAX_TOKENS):
        token = _TOKEN.search(text, position)
        tokens.extend([(",", position)] * min(text.count(",", position, token.start() if token else None), 2))
        if not token:
            return root
        position = token.end()
        if token[0] == "#":
            position = text.index("\n", position) if position <= last_line else position
        elif token[0] == "]":
            vector = None
            tokens.append(("]", position))
        elif token[0][0] != "=":
            name = token[0]
            tokens.append(("n", position))
        else:
            value, position = ("", position) if token[0][-1] == "\n" else _read_value(text, position)
            # The text must not end where a value is due.
            letter = "e" if token[0][-1] == "\n" else "[" if value is None else "v" if position > token.end() else "?"
            tokens.append((letter, token.start()))
            if value is None:
                vector, keys = SubElement(root, name), set()
                # `read` skips this child, but keeps the vector even if it stays empty.
                SubElement(vector, "")
            elif vector is None:
                SubElement(root, name).text = value
            elif name.upper() not in keys:
                keys.add(name.upper())
                SubElement(vector, name.upper()).text = value
    raise documents.DocumentError(f"has more than {MAX_TOKENS // 2} attributes")


def _read_value(text: str, position: int) -> tuple[str | None, int]:
    """Return the next value, or None at the start of a vector, and the position behind it."""
    if not (bare := _VALUE.search(text, position)):
        return "", len(text)
    if bare[0] == "[":
        return None, bare.end()
    if (quoted := _QUOTED.match(text, bare.start())) and quoted.end() >= bare.end():
        return quoted[0][1:-1].replace('\\"', '"'), quoted.end()
    return bare[0].replace('\\"', '"'), bare.end()


def measure(element: Element) -> int:
    """Return the bytes of an element as oned writes it."""
    content = sum(map(measure, element)) if element.text is None else len(element.text.encode()) + _CDATA
    return 2 * len(element.tag.encode()) + _TAGS + content


def merge(base: Element, extra: Element) -> Element:
    """Return a template in which the extra attributes replace all of the same name. It shares their elements."""
    names = {attribute.tag for attribute in extra}
    merged = Element(base.tag)
    merged.extend([*(attribute for attribute in base if attribute.tag not in names), *extra])
    return merged


def list_values(template: Iterable[Element]) -> Iterator[tuple[str, Element]]:
    """Yield each value's element with its path, such as NAME or CONTEXT/PASSWORD."""
    for attribute in template:
        if attribute.text is not None:
            yield attribute.tag, attribute
        for key in attribute:
            yield f"{attribute.tag}/{key.tag}", key


def select(parent: Element, *names: str) -> Iterator[Element]:
    """Yield the children with these names. Element.findall would read a name as a path."""
    return (child for child in parent if child.tag in names)


def read_number(parent: Element, name: str) -> int | None:
    """Return a value as oned reads a number: from the start of the first one with this name."""
    text = next((one.text for one in select(parent, name) if one.text is not None), "")
    found = re.match(r"\s*([-+]?)0*([0-9]{1,18})", text)
    return max(min(int(found[1] + found[2]), MAX_NUMBER), -MAX_NUMBER) if found else None


def list_sections(stored: Element) -> Element:
    """Return the attributes of an object's templates. A VM has two."""
    attributes = Element("TEMPLATE")
    for section in select(stored, "TEMPLATE", "USER_TEMPLATE"):
        attributes.extend(section)
    return attributes
