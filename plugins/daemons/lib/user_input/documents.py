# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read untrusted XML within limits, and write it in a form that every parser reads alike. No I/O."""

from __future__ import annotations

from xml.etree.ElementTree import Element, SubElement
from xml.parsers import expat

MAX_DEPTH = 16
MAX_ELEMENTS = 20_000


class DocumentError(Exception):
    """An unacceptable document. The message continues the document's name, and quotes none of its text."""


class _Builder:
    """expat's handlers. Unlike ElementTree's, they keep an empty CDATA section, with which oned clears an attribute."""

    def __init__(self, is_limited: bool) -> None:
        self._is_limited = is_limited
        self.top = Element("")
        self._open = [self.top]
        self._text: list[str] = []
        self._count = 0

    def start(self, name: str, _attributes: object) -> None:
        self._count += 1
        if self._is_limited and (self._count > MAX_ELEMENTS or len(self._open) > MAX_DEPTH):
            raise DocumentError(f"has more than {MAX_ELEMENTS} elements or {MAX_DEPTH} levels")
        self._open.append(SubElement(self._open[-1], name))
        self._text.clear()

    def add_text(self, text: str = "") -> None:
        self._text.append(text)

    def end(self, _name: str) -> None:
        element = self._open.pop()
        if self._text and len(element) == 0:
            element.text = "".join(self._text)

    def refuse_doctype(self, *_declaration: object) -> None:
        raise DocumentError("has a document type declaration")


def read(document: bytes | str, is_limited: bool = True) -> Element:
    """Return a document's elements and the text of its leaves. oned uses nothing else."""
    builder = _Builder(is_limited)
    parser = expat.ParserCreate()
    parser.buffer_text = True
    parser.StartElementHandler = builder.start
    parser.EndElementHandler = builder.end
    parser.CharacterDataHandler = builder.add_text
    parser.StartCdataSectionHandler = builder.add_text
    parser.StartDoctypeDeclHandler = builder.refuse_doctype
    try:
        parser.Parse(document, True)
    except expat.ExpatError as error:
        raise DocumentError(f"is not valid XML: {error}") from None
    except (LookupError, ValueError):
        raise DocumentError("has an unsupported encoding") from None
    return builder.top[0]


def escape(text: str) -> str:
    """Escape text. A parser would turn a literal carriage return into a line feed."""
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace("\r", "&#13;")


def write(element: Element) -> str:
    """Return the document that `read` turns into this element."""
    content = "".join(map(write, element)) if element.text is None else escape(element.text) or "<![CDATA[]]>"
    return f"<{element.tag}>{content}</{element.tag}>"
