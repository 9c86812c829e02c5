# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep encrypted values from users to whom they do not belong. No I/O.

oned has one key for all objects, and decrypts whatever stands in an encrypted attribute (7.4.0, Attribute.cc). So
users do not see the infrastructure's secrets, and bring no encrypted value but their own. The gate judges a value by
its form alone, because an answer that depends on the key would tell something about the plain text.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from copy import deepcopy
from functools import lru_cache
from xml.etree.ElementTree import Element

from . import templates
from .calls import AUTHORIZATION, Refusal
from .schema import Schema

# The plain text of encrypted values, by their path and text.
Plain = Mapping[tuple[str, str], str]

MASK = "***"
BLOCK_BYTES, MIN_LENGTH = 16, 24
BASE64 = re.compile(r"[A-Za-z0-9+/=]*")
# OpenSSL's decoder skips these at the ends of a value.
PADDING = " \t\r\n\v\f-"
# The objects whose secrets only administrators see, with oned.conf's name for each.
INFRASTRUCTURE = {
    "datastore": "DATASTORE",
    "market": "MARKET",
    "host": "HOST",
    "cluster": "CLUSTER",
    "vn": "VNET",
    "vntemplate": "VNET",
    "image": "IMAGE",
}
# These also hold credentials that oned does not encrypt, such as the keys of an S3 marketplace.
_WITH_PLAIN_SECRETS = ("datastore", "market", "host", "cluster")
_CREDENTIAL = r"(?:\w{1,64}_)?(?:PASS(?:WORD|WD|PHRASE)?|SECRET|TOKEN|(?:ACCESS|API|PRIVATE)_KEY)(?:_\w{1,64})?"


def looks_encrypted(value: str) -> bool:
    """Return whether a value is the Base64 of whole AES blocks."""
    core = value.strip(PADDING)
    size, padding = len(core) // 4 * 3, len(core) - len(core.rstrip("="))
    is_base64 = len(core) >= MIN_LENGTH and len(core) % 4 == 0 and BASE64.fullmatch(core) is not None
    return is_base64 and 0 in (size % BLOCK_BYTES, (size - padding) % BLOCK_BYTES)


def find(template: Element, schema: Schema) -> list[tuple[str, str]]:
    """Return the values that oned might decrypt, each after its path."""
    values = ((path, (element.text or "").strip()) for path, element in templates.list_values(template))
    return [(path, value) for path, value in values if schema.is_encrypted(path) and looks_encrypted(value)]


def pair(stored: Element, decrypted: Element, schema: Schema) -> Plain:
    """Return the plain text of an object's encrypted values, from its two documents."""
    before, after = (templates.list_sections(document) for document in (stored, decrypted))
    pairs = zip(templates.list_values(before), templates.list_values(after), strict=False)
    texts = {(path, (old.text or "").strip()): new.text or "" for (path, old), (_path, new) in pairs}
    return {value: texts[value] for value in find(before, schema) if value in texts}


def reveal(template: Element, plain: Plain) -> Element:
    """Return a template as oned expands it: an encrypted value may hide a variable."""
    result = deepcopy(template) if plain else template
    for path, element in templates.list_values(result) if plain else ():
        element.text = plain.get((path, (element.text or "").strip()), element.text)
    return result


def refuse(path: str) -> Refusal:
    """Return the refusal of a value that may be somebody else's."""
    return Refusal(
        f"{path[:140]} has the form of an encrypted value that is not yours. "
        "Give it as plain text. If it is that already, add a character such as a dot.",
        AUTHORIZATION,
    )


def find_secret_names(kind: str, schema: Schema) -> re.Pattern[str] | None:
    """Return the pattern of the attributes that users must not see in a kind of object, if there are any."""
    if kind in ("vm", "vrouter"):
        inherited = (schema.encrypted.get(source, frozenset()) & names for source, names in schema.inherited.items())
        return _compile(frozenset().union(*inherited), with_plain=False)
    paths = schema.encrypted.get(INFRASTRUCTURE.get(kind, ""), frozenset())
    return _compile(paths, with_plain=kind in _WITH_PLAIN_SECRETS)


@lru_cache(maxsize=64)
def _compile(paths: Collection[str], with_plain: bool) -> re.Pattern[str] | None:
    names = [re.escape(path.rpartition("/")[2]) for path in sorted(paths)] + [_CREDENTIAL] * with_plain
    return re.compile("|".join(names), re.ASCII) if names else None


def mask(response: bytes, names: re.Pattern[str]) -> bytes:
    """Hide these attributes in an XML-RPC response. The document in it is escaped."""
    value = rb"(&lt;(?:%b)&gt;&lt;!\[CDATA\[)(?!\]\]&gt;).*?(?=\]\]&gt;)" % names.pattern.encode()
    return re.sub(value, rb"\g<1>" + MASK.encode(), response, flags=re.DOTALL)


class Masker:
    """Apply `mask` to a response that arrives in parts, so that a large pool is never in memory."""

    _OPENING, _END = b"&lt;![CDATA[", b"]]&gt;"
    # More than an attribute's tag and the opening of its value.
    _TAG_BYTES = 1024

    def __init__(self, names: re.Pattern[str]) -> None:
        self._names, self._held = names, b""

    def feed(self, part: bytes, is_last: bool) -> bytes:
        """Return what may be sent now. A value that is incomplete, or may be about to start, is held back."""
        text = self._held + part
        cut = len(text) if is_last else len(text) - len(text.rpartition(self._END)[2])
        if text.find(self._OPENING, cut) < 0:
            cut = max(cut, len(text) - self._TAG_BYTES)
        self._held = text[cut:]
        return mask(text[:cut], self._names)


def list_masked(template: Element, names: re.Pattern[str] | None) -> dict[str, Element]:
    """Return the hidden values that a client has sent back, by path."""
    values = templates.list_values(template) if names else ()
    return {path: one for path, one in values if one.text == MASK and names and names.fullmatch(one.tag)}


def unmask(masked: dict[str, Element], stored: Element) -> None:
    """Give hidden values their stored text again, or raise Refusal."""
    for path, element in masked.items():
        texts = {one.text for name, one in templates.list_values(templates.list_sections(stored)) if name == path}
        if len(texts) != 1:
            raise Refusal(f"{path[:140]} is {MASK}, which stands for a hidden value. Give the value, or leave it out.")
        element.text = texts.pop()
