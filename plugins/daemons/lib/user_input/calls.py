# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""XML-RPC calls and their results. No I/O.

xmlrpc.client does not read the calls, because it accepts any structure and forgets the width of an integer.
"""

from __future__ import annotations

import re
import xmlrpc.client
from dataclasses import dataclass, field
from typing import Any, NamedTuple
from xml.etree.ElementTree import Element
from xml.parsers.expat import ExpatError

from . import documents

# OpenNebula's error codes.
AUTHENTICATION, AUTHORIZATION, NOT_FOUND, INVALID = 0x100, 0x200, 0x400, 0x1000
# system.multicall would hide further calls from the rules.
_METHOD = re.compile(r"one(\.\w{1,32}){2,3}|system\.(listMethods|method(Exist|Help|Signature))", re.ASCII)
_READ = re.compile(r"system\..*|.*\.(info\w*|monitoring|accounting|showback|raftstatus|version|config)")
_INTEGERS = ("int", "i4", "i8")
_SUCCESS = re.compile(rb"<data>\s*<value>\s*<boolean>1<")


class Refusal(Exception):
    """A request that is not forwarded. The client and the audit log get the message, so it quotes no value."""

    def __init__(self, message: str, code: int = INVALID) -> None:
        super().__init__(message)
        self.code = code


class Value(NamedTuple):
    """A parameter with its XML-RPC type."""

    kind: str
    text: str = ""
    items: tuple[Value, ...] = ()


@dataclass(frozen=True)
class Call:
    """A call. Parameter 0 is the session."""

    method: str
    values: tuple[Value, ...]
    # The parameter that is XML, if it has been parsed.
    document: Element | None = field(default=None, compare=False)

    def string(self, index: int) -> str:
        """Return a string parameter, or an empty string if there is none."""
        return next((value.text for value in self.values[index : index + 1] if value.kind == "string"), "")

    def number(self, index: int) -> int | None:
        """Return an integer parameter, if there is one."""
        return next((int(value.text) for value in self.values[index : index + 1] if value.kind in _INTEGERS), None)

    def is_true(self, index: int) -> bool:
        """Return whether a boolean parameter is given and set."""
        return any(value.kind == "boolean" and value.text != "0" for value in self.values[index : index + 1])

    def with_string(self, index: int, text: str) -> Call:
        """Return the call with another value for one parameter."""
        return Call(self.method, (*self.values[:index], Value("string", text), *self.values[index + 1 :]))


def to_value(parameter: int | str) -> Value:
    """Return a parameter for a call of the gate's own."""
    if isinstance(parameter, str):
        return Value("string", parameter)
    return Value("boolean" if isinstance(parameter, bool) else "i4", str(int(parameter)))


class Result(NamedTuple):
    """The first three fields of oned's response."""

    success: bool
    value: Any = None
    code: int = 0


def is_read(action: str) -> bool:
    """Return whether a method, named without `one.`, changes nothing."""
    return not action.startswith("system.sql") and _READ.fullmatch(action) is not None


def decode(body: bytes) -> Call:
    """Read a call, or raise Refusal."""
    try:
        root = documents.read(body)
    except documents.DocumentError as error:
        raise Refusal(f"The request {error}.") from None
    parts = sorted(child.tag for child in root)
    if root.tag != "methodCall" or parts not in (["methodName"], ["methodName", "params"]):
        raise Refusal("The request is not an XML-RPC call.")
    method = root.findtext("methodName", "")
    if not _METHOD.fullmatch(method):
        raise Refusal("The method is not part of OpenNebula's API.")
    parameters = (parameter for group in root.findall("params") for parameter in group)
    return Call(method, tuple(_read_value(_only_child(parameter, "param")) for parameter in parameters))


def _only_child(element: Element, tag: str) -> Element:
    if element.tag != tag or len(element) != 1:
        raise Refusal(f"The request has an invalid element in place of <{tag}>.")
    return element[0]


def _read_value(element: Element) -> Value:
    if element.tag == "value" and len(element) == 0:
        return Value("string", element.text or "")
    typed = _only_child(element, "value")
    if typed.tag == "array":
        return Value("array", items=tuple(map(_read_value, _only_child(typed, "array"))))
    text = typed.text or ""
    if len(typed) or typed.tag not in ("string", "boolean", "double", "nil", *_INTEGERS):
        raise Refusal("A parameter has a type that OpenNebula does not use.")
    if typed.tag in _INTEGERS and not re.fullmatch(r"[-+]?[0-9]{1,20}", text):
        raise Refusal("An integer parameter is not a number.")
    return Value(typed.tag, text)


def encode(call: Call) -> bytes:
    """Write a call."""
    parameters = "".join(f"<param>{_write_value(value)}</param>" for value in call.values)
    content = f"<methodName>{call.method}</methodName><params>{parameters}</params>"
    return f'<?xml version="1.0" encoding="UTF-8"?><methodCall>{content}</methodCall>'.encode()


def _write_value(value: Value) -> str:
    content = documents.escape(value.text)
    if value.kind == "array":
        content = f"<data>{''.join(map(_write_value, value.items))}</data>"
    return f"<value><{value.kind}>{content}</{value.kind}></value>"


def encode_refusal(method: str, refusal: Refusal) -> bytes:
    """Write the response with which oned reports an error."""
    fields = (
        Value("boolean", "0"),
        Value("string", f"[{method}] {refusal}" if method else str(refusal)),
        *(Value("i4", str(refusal.code)), Value("i4", "-1"), Value("i8", "-1")),
    )
    content = f"<params><param>{_write_value(Value('array', items=fields))}</param></params>"
    return f'<?xml version="1.0" encoding="UTF-8"?><methodResponse>{content}</methodResponse>'.encode()


def has_succeeded(start: bytes) -> bool:
    """Return whether a response that starts with these bytes reports success."""
    return _SUCCESS.search(start, 0, 256) is not None


def read_result(response: bytes) -> Result:
    """Read a response. A fault or a mere start yields no value."""
    try:
        fields: Any = xmlrpc.client.loads(response)[0][0]
        return Result(*fields[:3])
    except (ExpatError, xmlrpc.client.Error, LookupError, TypeError):
        return Result(has_succeeded(response))
