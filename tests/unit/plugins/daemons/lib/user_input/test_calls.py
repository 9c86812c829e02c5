# SPDX-License-Identifier: Apache-2.0
"""A call keeps its meaning, or is refused."""

from __future__ import annotations

import contextlib
import json
import xmlrpc.client
from xml.sax.saxutils import escape

import pytest
from hypothesis import given
from hypothesis import strategies as st

from plugins.daemons.api_gate import rules
from plugins.daemons.lib.user_input import calls
from tests.support.api_gate import ROOT

TEXT = st.text(st.characters(exclude_categories=("Cc", "Cs", "Cn")) | st.sampled_from("\r\n\t<>&]\"'"))
NUMBERS = st.integers(-(2**31), 2**31 - 1)


def build(*values, method="one.vm.info", head=""):
    parameters = "".join(f"<param><value>{value}</value></param>" for value in values)
    return f"{head}<methodCall><methodName>{method}</methodName><params>{parameters}</params></methodCall>".encode()


@given(st.lists(TEXT | NUMBERS | st.booleans() | st.lists(NUMBERS), max_size=6), st.sampled_from(["utf-8", "latin1"]))
def test_another_parser_reads_the_same_call(values, encoding):
    text = xmlrpc.client.dumps(tuple(values), "one.vm.info", encoding=encoding).replace("\r", "&#13;")
    forwarded = calls.encode(calls.decode(text.encode(encoding, "xmlcharrefreplace")))
    assert xmlrpc.client.loads(forwarded) == (tuple(values), "one.vm.info")


@given(st.integers(0, 250), st.integers(0, 30), st.binary(max_size=4) | st.sampled_from([b"<value/>", b"<!---->"]))
def test_damaged_call_is_refused_or_forwarded_as_judged(position, length, inserted):
    body = build("a:b", "<i8>5</i8>", "<array><data><value><i4>1</i4></value></data></array>")
    with contextlib.suppress(calls.Refusal):
        call = calls.decode(body[:position] + inserted + body[position + length :])
        assert calls.decode(calls.encode(call)) == call


@pytest.mark.parametrize("release", ["6.10.5", "7.4.0"])
def test_recorded_calls_keep_their_values_and_types(release):
    lines = (ROOT / f"tests/contract/recordings/{release}.jsonl").read_text().splitlines()
    recorded = [row for row in map(json.loads, lines) if "arguments" in row]
    assert len(recorded) > 20
    for row in recorded:
        values = [("string", row["session"]), *row["arguments"]]
        body = build(*(f"<{kind}>{escape(text)}</{kind}>" for kind, text in values), method=row["method"])
        assert calls.encode(rules.check_text(calls.decode(body))).endswith(body), row["name"]


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        (b"", "not valid XML"),
        (build("&a;", head='<!DOCTYPE a [<!ENTITY a "b">]>'), "document type"),
        (build(head='<?xml version="1.0" encoding="UTF-7"?>'), "encoding"),
        (build(method="system.multicall"), "not part of"),
        (build(method="one.a.b</methodName><methodName>one.c.d"), "not an XML-RPC call"),
        (build("<string>a</string><string>b</string>"), "invalid element"),
        (build("<base64>YQ==</base64>"), "type"),
        (build("<i4>0x1</i4>"), "not a number"),
        (build("<a>" * 20 + "</a>" * 20), "16 levels"),
        (build("<a/>" * 20_000), "20000 elements"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_ambiguous_or_excessive_call_is_refused(body, reason):
    with pytest.raises(calls.Refusal, match=reason):
        calls.decode(body)
