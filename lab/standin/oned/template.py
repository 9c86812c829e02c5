"""Templates: parse the text or XML that a client sends, and render the stored XML. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable
from xml.etree import ElementTree

from .conf import Value
from .release import RELEASE

Template = list[tuple[str, Value]]

_GAP = re.compile(r"(?:[ \t\r\n]|#.*\n)*")
_NAME = re.compile(r"([A-Za-z0-9_]+)[ \t]*=[ \t]*")
_QUOTED = re.compile(r'"(?:[^"]|(?<=\\)")*"')
_BARE = re.compile(r"[^][=#, \t\n]+")
_WHITESPACE = " \t\n\r\v\f"


class TemplateError(Exception):
    """The text is not a valid template."""


def cdata(text: str) -> str:
    return "<![CDATA[" + text.replace("]]>", "]]]]><![CDATA[>") + "]]>"


def element(name: str, value: Value) -> str:
    if isinstance(value, dict):
        inside = "".join(f"<{key}>{cdata(text)}</{key}>" for key, text in sorted(value.items()))
        return f"<{name}>{inside}</{name}>"
    return f"<{name}>{cdata(value)}</{name}>"


def body(template: Iterable[tuple[str, Value]]) -> str:
    """Render the elements of a template, sorted by name."""
    return "".join(element(name, value) for name, value in sorted(template, key=lambda item: item[0]))


def parse(text: str) -> Template:
    """Parse a client's template, in template syntax or XML."""
    found = _parse_xml(text) if text.startswith("<") else _Parser(text).parse()
    return [(name, _trim(value)) for name, value in found] if RELEASE.trims_values else found


def _trim(value: Value) -> Value:
    if isinstance(value, dict):
        return {key: text.strip(_WHITESPACE) for key, text in value.items()}
    return value.strip(_WHITESPACE)


class _Parser:
    """Template syntax. A backslash escapes a double quote and nothing else."""

    def __init__(self, text: str) -> None:
        self.text, self.pos = text, 0

    def parse(self) -> Template:
        found: Template = []
        while self._expect(_GAP).end() < len(self.text):
            name = self._expect(_NAME)[1].upper()
            found.append((name, "" if self._skip("\n") else self._vector() if self._skip("[") else self._string()))
        return found

    def _expect(self, *patterns: re.Pattern[str]) -> re.Match[str]:
        """Consume the longest match, as oned's scanner does: an unclosed quote is part of a bare word."""
        matches = [match for pattern in patterns if (match := pattern.match(self.text, self.pos))]
        if not matches:
            raise TemplateError(f"syntax error at offset {self.pos}")
        longest = max(matches, key=lambda match: match.end())
        self.pos = longest.end()
        return longest

    def _skip(self, char: str) -> bool:
        found = self.text.startswith(char, self.pos)
        self.pos += found
        return found

    def _string(self) -> str:
        match = self._expect(_QUOTED, _BARE)
        if "]]>" in match[0]:
            raise TemplateError("a value contains the end of a CDATA section")
        return (match[0][1:-1] if match.re is _QUOTED else match[0]).replace('\\"', '"')

    def _vector(self) -> dict[str, str]:
        vector: dict[str, str] = {}
        self._expect(_GAP)
        while not self._skip("]"):
            if vector and not self._skip(","):
                raise TemplateError(f"syntax error at offset {self.pos}")
            self._expect(_GAP)
            vector.setdefault(self._expect(_NAME)[1].upper(), self._string())
            self._expect(_GAP)
        return vector


def _parse_xml(text: str) -> Template:
    try:
        root = ElementTree.fromstring(text)
    except ElementTree.ParseError as error:
        raise TemplateError(f"not well-formed XML: {error}") from error
    return of_element(root)


def of_element(root: ElementTree.Element) -> Template:
    return [(child.tag, _leaves(child) if len(child) else child.text or "") for child in root]


def _leaves(root: ElementTree.Element) -> dict[str, str]:
    return {leaf.tag: leaf.text or "" for leaf in root}


def merge(old: Template, new: Template) -> Template:
    """Merge as an update with `append` does: attributes of the new template replace those with the same name."""
    return without(old, *(name for name, _ in new)) + [item for item in new if item[1] != {}]


def without(template: Template, *names: str) -> Template:
    return [item for item in template if item[0] not in names]
