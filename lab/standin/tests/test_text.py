"""Parsing and rendering of oned.conf, templates and XML-RPC."""

from __future__ import annotations

import pytest

from lab.standin.oned import conf, template, wire

CONF = """
# DB = [ BACKEND = "sqlite" ]
DB = [ BACKEND = "mysql",
    # a comment with a ] and a ,
    PASSWD  = "a # b, c] d",  # behind
    PORT = 0 ]
PORT = 2633
EMPTY = ""
LONG = "one,
two"
VM_MAD = [ NAME = "a" ]
VM_MAD = [ NAME = "b" ]
RAFT=[BROADCAST_TIMEOUT_MS=200]
"""


def test_oned_conf_parser_handles_comments_vectors_and_repeated_keys() -> None:
    found = conf.parse(CONF)
    assert found.vector("DB") == {"BACKEND": "mysql", "PASSWD": "a # b, c] d", "PORT": "0"}
    assert (found.single("PORT", ""), found.single("EMPTY", "x"), found.single("LONG", "")) == ("2633", "", "one,\ntwo")
    assert [value for name, value in found.items if name == "VM_MAD"] == [{"NAME": "a"}, {"NAME": "b"}]
    assert found.single("ABSENT", "default") == "default"


def test_oned_conf_uses_built_in_defaults_for_omitted_timers() -> None:
    assert conf.Timers.of(conf.parse(CONF)) == conf.Timers(election=1.5, broadcast=0.2, rpc=0.1)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("PORT 2633\n", "line 1"),
        ("A = 1\nDB = [ BACKEND = mysql,\n", "line 2 has no end"),
        ("A = 1\n\n= 2\n", "line 3"),
    ],
)
def test_oned_conf_syntax_error_names_the_line(text: str, message: str) -> None:
    with pytest.raises(conf.ConfError, match=message):
        conf.parse(text)


def test_oned_conf_rejects_a_non_numeric_timeout() -> None:
    with pytest.raises(conf.ConfError, match="ELECTION_TIMEOUT_MS is 'soon'"):
        conf.Timers.of(conf.parse("RAFT = [ ELECTION_TIMEOUT_MS = soon ]"))


def test_oneds_running_configuration_is_sorted_and_includes_built_in_defaults() -> None:
    items = conf.running(conf.parse(CONF), "key")
    names = [name for name, _ in items]
    assert names == sorted(names)
    assert ("ONE_KEY", "key") in items
    db = dict(items)["DB"]
    assert isinstance(db, dict)
    assert db["COMPARE_BINARY"] == "no"
    assert dict(items)["FEDERATION"] == {"MODE": "STANDALONE", "ZONE_ID": "0", "SERVER_ID": "-1", "MASTER_ONED": ""}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ('A = "1"\nb=two c=\n# comment\n', [("A", "1"), ("B", "two"), ("C", "")]),
        (r'A = "\"b\" \\ \n \\" c"', [("A", r'"b" \\ \n \" c')]),
        ('SERVER=[NAME="n",ENDPOINT="http://h:1/RPC2"]', [("SERVER", {"NAME": "n", "ENDPOINT": "http://h:1/RPC2"})]),
        ('A = "unclosed', [("A", '"unclosed')]),
        ("<TEMPLATE><A>1</A><V><X>2</X></V></TEMPLATE>", [("A", "1"), ("V", {"X": "2"})]),
        ("", []),
    ],
)
def test_opennebula_template_text_is_parsed_into_attributes(text: str, expected: template.Template) -> None:
    assert template.parse(text) == expected


@pytest.mark.parametrize(
    "text", ["no equals sign", "<A><B></A>", "V=[A=1", "V=[A=1 B=2]", "A=two words", 'A="]]>"', 'A="b\\"\nC="d e"']
)
def test_invalid_opennebula_template_text_is_rejected(text: str) -> None:
    with pytest.raises(template.TemplateError):
        template.parse(text)


def test_template_attributes_are_merged_by_name_and_rendered_sorted() -> None:
    merged = template.merge([("B", "1"), ("A", "x")], [("B", "2"), ("V", {"Z": "1", "Y": "]]>"})])
    text = "<A><![CDATA[x]]></A><B><![CDATA[2]]></B><V><Y><![CDATA[]]]]><![CDATA[>]]></Y><Z><![CDATA[1]]></Z></V>"
    assert template.body(merged) == text


def test_xml_rpc_response_matches_recorded_bytes() -> None:
    assert wire.render_answer([False, "a <b> & 'c'", 256, -1, wire.I8(-1)]).decode() == (
        '<?xml version="1.0" encoding="UTF-8"?>\r\n<methodResponse>\r\n<params>\r\n<param><value><array><data>\r\n'
        "<value><boolean>0</boolean></value>\r\n<value><string>a &lt;b&gt; &amp; 'c'</string></value>\r\n"
        "<value><i4>256</i4></value>\r\n<value><i4>-1</i4></value>\r\n<value><i8>-1</i8></value>\r\n"
        "</data></array></value></param>\r\n</params>\r\n</methodResponse>\r\n"
    )


def test_xml_rpc_call_and_response_round_trip() -> None:
    params = ("s:p", 1, wire.I8(2**40), True, "ü <sql> 'x'")
    call = wire.parse_call(wire.render_call("one.x", params))
    assert (call.method, call.params) == ("one.x", params)
    assert [type(param) for param in call.params] == [str, int, wire.I8, bool, str]
    assert wire.parse_answer(wire.render_answer(params)) == params
    with pytest.raises(wire.Fault, match="defined"):
        wire.parse_answer(wire.render_fault(wire.Fault(-506, "Method 'x' not defined")))
    with pytest.raises(wire.Fault):
        wire.parse_call(b"<methodCall>")
    with pytest.raises(ValueError, match="well-formed"):
        wire.parse_answer(b"")


@pytest.mark.parametrize(
    ("params", "wanted", "message"),
    [
        ((1, 2), "iI", "64-bit integer"),
        (("1",), "i", "integer"),
        ((True,), "i", "integer"),
        ((1,), "ii", "Not enough"),
        ((1, 2, 3), "iiI?b", "64-bit integer"),
    ],
)
def test_parameter_of_the_wrong_type_gives_an_xml_rpc_fault(
    params: tuple[wire.Scalar, ...], wanted: str, message: str
) -> None:
    with pytest.raises(wire.Fault) as fault:
        wire.check(params, wanted)
    assert message in fault.value.text
    assert fault.value.code == -501


def test_extra_xml_rpc_parameters_are_ignored() -> None:
    assert wire.check((1, True, "x"), "i?b") == (1, True)
    assert wire.check((1,), "i?b") == (1,)
