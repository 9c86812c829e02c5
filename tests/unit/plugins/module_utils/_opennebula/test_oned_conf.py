# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import string
from dataclasses import dataclass

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import oned_conf
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf import (
    ConfError,
    Section,
    edit,
    parse,
    render,
)
from hypothesis import assume, given, settings
from hypothesis import strategies as st

# Written for this test in the syntax of the real file: repeated sections, comments inside vectors, odd spacing.
SAMPLE = """\
# Our own text.
   #  An indented comment with = and [ ] and "quotes"
LOG = [
  SYSTEM      = "file",   # where to
  DEBUG_LEVEL = 3,
#  A comment between two keys, with a comma,
  USE_VMS_LOCATION = "NO"
]
PORT = 2633
LISTEN_ADDRESS = "0.0.0.0"

DB = [ BACKEND = "sqlite",
       TIMEOUT = 2500 ]

VNC_PORTS = [
    START    = 5900,
    RESERVED = "32768:65536"
    # RESERVED = "6800, 6801"
]

FEDERATION = [
    MODE = "STANDALONE",
    ZONE_ID = 0,
    SERVER_ID = -1, # changed by hand
    MASTER_ONED = ""
]
VM_MAD = [
    NAME       = "kvm",
    ARGUMENTS  = "-t 15 -r 0 kvm -p"
]
VM_MAD = [ NAME = "qemu", ARGUMENTS = "-t 15 # no comment, 0" ]

VM_RESTRICTED_ATTR = "NIC/MAC"
VM_RESTRICTED_ATTR = "NIC/VLAN_ID"   # why

SOMETHING_NEW = bare words here  # and a comment
HM_MAD = [
    EXECUTABLE = "one_hm",
    ARGUMENTS = "-p 2101"]
LONG = "two
lines with a \\"quote\\""
"""

RAFT = dict.fromkeys(oned_conf.RAFT_KEYS, 1)


def values(text: str) -> list[tuple[str, str | None, tuple[tuple[str, str], ...]]]:
    return [(entry.name, entry.value, tuple((item.key, item.value) for item in entry.items)) for entry in parse(text)]


def find(text: str, name: str, number: int = 0) -> oned_conf.Entry:
    return [entry for entry in parse(text) if entry.name == name][number]


def changed_lines(before: str, after: str) -> list[tuple[str, str]]:
    assert before.count("\n") == after.count("\n")
    return [pair for pair in zip(before.splitlines(), after.splitlines(), strict=True) if pair[0] != pair[1]]


def test_sample_oned_conf_is_parsed_and_rendered_unchanged() -> None:
    assert find(SAMPLE, "LOG").get("debug_level") == "3"
    assert find(SAMPLE, "DB").get("TIMEOUT") == "2500"
    assert find(SAMPLE, "VNC_PORTS").get("RESERVED") == "32768:65536"
    assert find(SAMPLE, "VM_MAD", 1).get("ARGUMENTS") == "-t 15 # no comment, 0"
    assert find(SAMPLE, "FEDERATION").get("SERVER_ID") == "-1"
    assert find(SAMPLE, "SOMETHING_NEW").value == "bare words here"
    assert find(SAMPLE, "LONG").value == 'two\nlines with a "quote"'
    assert render(SAMPLE, parse(SAMPLE)) == SAMPLE


def test_editing_one_key_of_an_oned_conf_vector_changes_one_line() -> None:
    after = edit(SAMPLE, {"FEDERATION": {"SERVER_ID": 2}})
    assert changed_lines(SAMPLE, after) == [
        ("    SERVER_ID = -1, # changed by hand", "    SERVER_ID = 2, # changed by hand")
    ]
    assert edit(after, {"FEDERATION": {"SERVER_ID": "2"}}) == after


def test_edited_scalar_keeps_its_quoting_style() -> None:
    after = edit(SAMPLE, {"PORT": 2634, "LISTEN_ADDRESS": "10.0.0.1"})
    assert changed_lines(SAMPLE, after) == [
        ("PORT = 2633", "PORT = 2634"),
        ('LISTEN_ADDRESS = "0.0.0.0"', 'LISTEN_ADDRESS = "10.0.0.1"'),
    ]
    assert 'SOMETHING_NEW = "other"  # and a comment' in edit(SAMPLE, {"SOMETHING_NEW": "other"})


def test_db_section_of_oned_conf_is_switched_to_mysql() -> None:
    after = edit(
        SAMPLE,
        {"DB": {"BACKEND": "mysql", "SERVER": "localhost", "PORT": 0, "PASSWD": "pw#1, ]", "TIMEOUT": None}},
    )
    vector = find(after, "DB")
    assert {item.key: item.value for item in vector.items} == {
        "BACKEND": "mysql",
        "SERVER": "localhost",
        "PORT": "0",
        "PASSWD": "pw#1, ]",
    }
    assert edit(after, {"DB": {"PASSWD": "pw#1, ]", "TIMEOUT": None}}) == after


def test_new_keys_follow_the_formatting_of_their_oned_conf_vector() -> None:
    after = edit(SAMPLE, {"LOG": {"NEW": "x"}, "HM_MAD": {"THREADS": 8}, "VM_MAD_OTHER": {"A": 1, "B": "b c"}})
    assert '  USE_VMS_LOCATION = "NO",\n  NEW = "x"\n]' in after
    assert '    ARGUMENTS = "-p 2101",\n    THREADS = 8]' in after
    assert after.endswith('VM_MAD_OTHER = [\n    A = 1,\n    B = "b c"\n]\n')


def test_new_oned_conf_key_is_inserted_below_the_last_keys_comment() -> None:
    text = "A = [\n  X = 1 # about X\n]\nB = [ X = 1 # about X\n]\n"
    after = edit(text, {"A": {"Y": 2}, "B": {"Y": 2}})
    assert after == "A = [\n  X = 1, # about X\n  Y = 2\n]\nB = [ X = 1, Y = 2 # about X\n]\n"


@pytest.mark.parametrize(
    ("text", "key", "after"),
    [
        ("A = [\n  X = 1,\n  Y = 2\n]\n", "X", "A = [\n  Y = 2\n]\n"),
        ("A = [\n  X = 1,\n  Y = 2\n]\n", "Y", "A = [\n  X = 1\n]\n"),
        ("A = [ X = 1, Y = 2, Z = 3 ]\n", "Y", "A = [ X = 1, Z = 3 ]\n"),
        ("A = [\n  X = 1, # one, two\n  Y = 2\n]\n", "Y", "A = [\n  X = 1 # one, two\n]\n"),
        ("A = [\n  X = 1 # one, two\n  , Y = 2\n]\n", "Y", "A = [\n  X = 1 # one, two\n   \n]\n"),
        ("A = [ X = 1 ]\n", "X", "A = [  ]\n"),
    ],
)
def test_key_is_removed_from_an_oned_conf_vector_with_its_comma(text: str, key: str, after: str) -> None:
    assert edit(text, {"A": {key: None}}) == after
    parse(after)


def test_removing_an_oned_conf_vector_removes_all_its_lines() -> None:
    text = 'A = 1\nHOOK = [\n    COMMAND = "x", # why\n    ARGUMENTS = "y" ]\nB = 2\n'
    assert edit(text, {"HOOK": None}) == "A = 1\nB = 2\n"
    assert edit("A = 1\nB = 2\n", {"HOOK": None}) == "A = 1\nB = 2\n"


def test_repeated_oned_conf_section_is_selected_by_its_identifying_key() -> None:
    after = edit(SAMPLE, {}, [Section("VM_MAD", {"NAME": "qemu"}, {"ARGUMENTS": "-t 1"}, None, True)])
    assert changed_lines(SAMPLE, after) == [
        (
            'VM_MAD = [ NAME = "qemu", ARGUMENTS = "-t 15 # no comment, 0" ]',
            'VM_MAD = [ NAME = "qemu", ARGUMENTS = "-t 1" ]',
        )
    ]


def test_new_section_is_inserted_after_the_last_one_of_the_same_name() -> None:
    section = Section("VM_MAD", {"NAME": "lxc"}, {"TYPE": "xml"}, None, True)
    after = edit(SAMPLE, {}, [section])
    assert '0" ]\nVM_MAD = [\n    NAME = "lxc",\n    TYPE = "xml"\n]\n\nVM_RESTRICTED_ATTR' in after
    assert edit(after, {}, [section]) == after
    removed = Section("VM_MAD", {"NAME": "lxc"}, {}, None, False)
    assert edit(after, {}, [removed]) == SAMPLE
    assert edit(SAMPLE, {}, [removed]) == SAMPLE


def test_repeated_attribute_is_added_and_removed_by_value() -> None:
    one = Section("VM_RESTRICTED_ATTR", {}, {}, "NIC/BRIDGE", True)
    after = edit(SAMPLE, {}, [one])
    assert 'VLAN_ID"   # why\nVM_RESTRICTED_ATTR = "NIC/BRIDGE"\n' in after
    assert edit(after, {}, [one]) == after
    reduced = edit(after, {}, [Section("VM_RESTRICTED_ATTR", {}, {}, "NIC/MAC", False)])
    assert [entry.value for entry in parse(reduced) if entry.name == "VM_RESTRICTED_ATTR"] == [
        "NIC/VLAN_ID",
        "NIC/BRIDGE",
    ]


@pytest.mark.parametrize(
    ("text", "phrase"),
    [
        ("A", "line 1: '=' was expected after A"),
        ("A = 1\nB = [ X = 1", "line 2: the bracket that opens B is never closed"),
        ("A = 1\n\nB = [ X = 1 Y = 2 ]", "line 3: something|line 3: ',' or"),
        ('A = "x', "line 1: the quote that opens the value of A is never closed"),
        ("A = [ X = 1, ]", "line 1: a key of A was expected"),
        ("A = [ X = ]", "line 1: A/X has no value"),
        ("A = ", "line 1: A has no value"),
        ("= 1", "line 1: an attribute name was expected"),
        ('A = "x" y', "line 1: unexpected text after the value of A"),
        ('A = x "y"', "line 1: the value of A contains an unexpected quote"),
        ("A = [ X 1 ]", "line 1: '=' was expected after A/X"),
    ],
)
def test_syntax_error_names_its_line(text: str, phrase: str) -> None:
    if "Y = 2" in text:
        # As in oned, a vector's value that no comma follows extends to the end of the line.
        assert find(text, "B").get("X") == "1 Y = 2"
        return
    with pytest.raises(ConfError, match=phrase):
        parse(text)


@pytest.mark.parametrize(
    ("edits", "phrase"),
    [
        ({"A": {"X": 'a"b'}}, "A/X: a value in oned.conf cannot contain a double quote"),
        ({"A": "a\\"}, "A: a value in oned.conf cannot contain a backslash"),
        ({"A": "a\nb"}, "A: a value in oned.conf cannot contain a line break"),
        ({"A": "a\x00b"}, "A: a value in oned.conf cannot contain a control character"),
        ({"A": ["x"]}, "a list is not a valid value"),
        ({"A": {"X": {"Y": 1}}}, "a dict is not a valid value"),
        ({"A B": 1}, "'A B' is not a valid attribute name"),
        ({"VM_RESTRICTED_ATTR": "x"}, "occurs 2 times"),
        ({"VM_MAD": {"NAME": "x"}}, r"VM_MAD occurs 2 times \(lines 27, 31\)"),
        ({"PORT": {"X": 1}}, "PORT \\(line 9\\) is a single value"),
        ({"LOG": 1}, "LOG is a vector"),
    ],
)
def test_invalid_oned_conf_edits_are_rejected(edits: dict[str, object], phrase: str) -> None:
    with pytest.raises(ConfError, match=phrase):
        edit(SAMPLE, edits)


@pytest.mark.parametrize(
    ("given_section", "phrase"),
    [
        ({"name": "VM_MAD"}, "needs either 'key'"),
        ({"name": "VM_MAD", "key": {"NAME": "a"}, "value": "b"}, "needs either 'key'"),
        ({"name": "X", "value": "b", "values": {"A": 1}}, "cannot have 'values'"),
        ({"name": "VM_MAD", "key": {"NAME": "a"}, "values": {"name": "b"}}, "in both"),
    ],
)
def test_invalid_oned_conf_section_arguments_are_rejected(given_section: dict[str, object], phrase: str) -> None:
    with pytest.raises(ConfError, match=phrase):
        oned_conf.section_from(given_section)


def test_booleans_are_compared_case_insensitively() -> None:
    assert edit('A = "yes"\n', {"A": True}) == 'A = "yes"\n'
    assert edit('A = "yes"\n', {"A": False}) == 'A = "NO"\n'


def test_incomplete_raft_section_in_oned_conf_is_an_error() -> None:
    partial = edit("", {"RAFT": {"ELECTION_TIMEOUT_MS": 4000}})
    (error,) = oned_conf.find_errors(partial)
    assert "lacks LIMIT_PURGE, LOG_RETENTION" in error and "ELECTION" not in error
    assert oned_conf.find_errors(edit(partial, {"RAFT": RAFT})) == []


def test_mysql_backend_requires_credentials() -> None:
    (error,) = oned_conf.find_errors(edit(SAMPLE, {"DB": {"BACKEND": "mysql"}}))
    assert "lacks SERVER, USER, PASSWD, DB_NAME" in error
    assert oned_conf.find_errors(SAMPLE) == []


def test_secrets_in_oned_conf_are_masked() -> None:
    one = edit(SAMPLE, {"DB": {"PASSWD": "first-secret"}})
    two = edit(SAMPLE, {"DB": {"PASSWD": "second-secret"}, "PORT": 1})
    for text in (oned_conf.masked(one), oned_conf.masked(two, True), "".join(oned_conf.changes(one, two))):
        assert "secret" not in text
    assert oned_conf.masked(one) != oned_conf.masked(two, True)
    assert oned_conf.changes(one, two) == ["DB/PASSWD: ******** -> ********", "PORT: 2633 -> 1"]
    assert oned_conf.secrets(one) == ["first-secret"]
    assert oned_conf.secret_values({"DB": {"PASSWD": "x", "USER": 2}, "A_TOKEN": 1, "B": 3}) == ["x", 1]


def test_change_list_identifies_a_repeated_section_by_its_key() -> None:
    after = edit(SAMPLE, {}, [Section("VM_MAD", {"NAME": "qemu"}, {"ARGUMENTS": "-t 1", "X": "y"}, None, True)])
    assert oned_conf.changes(SAMPLE, after) == [
        "VM_MAD[qemu]/ARGUMENTS: -t 15 # no comment, 0 -> -t 1",
        "VM_MAD[qemu]/X: added y",
    ]


# -- property-based tests

NAMES = st.sampled_from([*string.ascii_uppercase[:12], "A_B", "LONG_NAME"])
BLANKS = st.sampled_from(["", " ", "\t", "   "])
COMMENTS = st.sampled_from(["#\n", "# a, b\n", "#x = [ 1, ]\n", '# "odd\n', "## ] #\n"])
GAPS = st.lists(st.one_of(st.just("\n"), st.just("  \n"), COMMENTS), max_size=3).map("".join)
NEW_VALUES = st.text(string.ascii_letters + string.digits + " #=[],:/-_.'äß", max_size=15)
QUOTED = NEW_VALUES.map('"{}"'.format)
BARE = st.from_regex(r"[A-Za-z0-9:/.-]{1,10}", fullmatch=True)


@dataclass(frozen=True)
class Fragment:
    """A generated fragment of oned.conf, and the expected result of parsing it."""

    text: str
    name: str
    value: str | None
    items: tuple[tuple[str, str], ...]


def unquote(literal: str) -> str:
    return literal[1:-1] if literal.startswith('"') else literal


@st.composite
def scalars(draw: st.DrawFn) -> Fragment:
    name, literal = draw(NAMES), draw(st.one_of(QUOTED, BARE))
    tail = draw(st.one_of(st.just(""), COMMENTS.map(lambda text: " " + text[:-1])))
    text = f"{draw(BLANKS)}{name}{draw(BLANKS)}={draw(BLANKS)}{literal}{tail}{draw(BLANKS)}\n"
    return Fragment(text, name, unquote(literal), ())


@st.composite
def vectors(draw: st.DrawFn) -> Fragment:
    name = draw(NAMES)
    keys = draw(st.lists(NAMES, max_size=4, unique=True))
    parts, items = [], []
    for number, key in enumerate(keys):
        literal = draw(st.one_of(QUOTED, BARE))
        comma = "," if number < len(keys) - 1 else ""
        before = draw(st.one_of(BLANKS, GAPS.map("\n{}".format)))
        after = draw(st.one_of(BLANKS, COMMENTS.map(lambda text: " " + text)))
        middle = draw(st.one_of(BLANKS, st.just(" # inside, ]\n")))
        if "#" in after or "\n" in middle:
            parts.append(f"{before} {key} = {literal}{middle}{comma}{after}")
        else:
            parts.append(f"{before} {key}{draw(BLANKS)}={draw(BLANKS)}{literal}{comma}{after}")
        items.append((key, unquote(literal)))
    text = f"{name} ={draw(BLANKS)}[{''.join(parts)}{draw(st.sampled_from(['', ' ', chr(10)]))}]{draw(BLANKS)}\n"
    return Fragment(text, name, None, tuple(items))


@st.composite
def files(draw: st.DrawFn) -> tuple[str, list[Fragment]]:
    fragments = draw(st.lists(st.one_of(scalars(), vectors()), max_size=5))
    return draw(GAPS) + "".join(fragment.text + draw(GAPS) for fragment in fragments), fragments


QUICK = settings(max_examples=60)


@QUICK
@given(files())
def test_randomly_generated_oned_conf_files_round_trip(file: tuple[str, list[Fragment]]) -> None:
    text, fragments = file
    assert values(text) == [(fragment.name, fragment.value, fragment.items) for fragment in fragments]
    assert render(text, parse(text)) == text


@QUICK
@given(st.text(string.ascii_uppercase[:4] + ' =[]",#\\\n1', max_size=40))
def test_any_text_round_trips_or_is_rejected_with_a_line_number(text: str) -> None:
    try:
        entries = parse(text)
    except ConfError as error:
        refusal = str(error)
        assert refusal.startswith("line ")
        return
    assert render(text, entries) == text


@QUICK
@given(files(), st.data(), NEW_VALUES)
def test_an_edit_of_a_key_changes_that_value_and_nothing_else(
    file: tuple[str, list[Fragment]], data: st.DataObject, value: str
) -> None:
    text, fragments = file
    names = [fragment.name for fragment in fragments]
    editable = [fragment for fragment in fragments if fragment.items and names.count(fragment.name) == 1]
    assume(editable)
    fragment = data.draw(st.sampled_from(editable))
    key = data.draw(st.sampled_from([key for key, _value in fragment.items]))
    after = edit(text, {fragment.name: {key: value}})
    expected = [
        (
            other.name,
            other.value,
            tuple((k, value if other is fragment and k == key else v) for k, v in other.items),
        )
        for other in fragments
    ]
    assert values(after) == expected
    item = find(text, fragment.name).find(key)[0]
    assert after.startswith(text[: item.value_start]) and after.endswith(text[item.end :])
    assert edit(after, {fragment.name: {key: value}}) == after


@QUICK
@given(files(), st.data(), NEW_VALUES)
def test_a_new_key_is_added_and_removing_it_changes_nothing_else(
    file: tuple[str, list[Fragment]], data: st.DataObject, value: str
) -> None:
    text, fragments = file
    names = [fragment.name for fragment in fragments]
    editable = [fragment for fragment in fragments if fragment.value is None and names.count(fragment.name) == 1]
    assume(editable)
    fragment = data.draw(st.sampled_from(editable))
    after = edit(text, {fragment.name: {"BRAND_NEW": value}})
    expected = [
        (other.name, other.value, (*other.items, ("BRAND_NEW", value)) if other is fragment else other.items)
        for other in fragments
    ]
    assert values(after) == expected
    assert edit(after, {fragment.name: {"BRAND_NEW": value}}) == after
    back = edit(after, {fragment.name: {"BRAND_NEW": None}})
    assert values(back) == values(text)
    assert back.count("#") == text.count("#")


@QUICK
@given(files(), st.data())
def test_removing_a_key_leaves_the_others(file: tuple[str, list[Fragment]], data: st.DataObject) -> None:
    text, fragments = file
    names = [fragment.name for fragment in fragments]
    editable = [fragment for fragment in fragments if fragment.items and names.count(fragment.name) == 1]
    assume(editable)
    fragment = data.draw(st.sampled_from(editable))
    key = data.draw(st.sampled_from([key for key, _value in fragment.items]))
    after = edit(text, {fragment.name: {key: None}})
    expected = [
        (other.name, other.value, tuple(pair for pair in other.items if not (other is fragment and pair[0] == key)))
        for other in fragments
    ]
    assert values(after) == expected
    assert after.count("#") >= text.count("#") - dict(fragment.items)[key].count("#")


@QUICK
@given(files(), NEW_VALUES)
def test_new_scalar_and_section_are_appended_and_removable(file: tuple[str, list[Fragment]], value: str) -> None:
    text, _fragments = file
    section = Section("BRAND_NEW_TOO", {"NAME": value}, {"A": value}, None, True)
    after = edit(text, {"BRAND_NEW": value}, [section])
    assert values(after) == [
        *values(text),
        ("BRAND_NEW", value, ()),
        ("BRAND_NEW_TOO", None, (("NAME", value), ("A", value))),
    ]
    assert after.startswith(text)
    assert edit(after, {"BRAND_NEW": value}, [section]) == after
    removed = edit(after, {"BRAND_NEW": None}, [Section("BRAND_NEW_TOO", {"NAME": value}, {}, None, False)])
    assert removed == text


@pytest.mark.parametrize(
    ("text", "edited"),
    [
        ('VM_MAD = [ NAME = "qemu", ARGUMENTS = "stock" ]\n', True),
        ('VM_MAD = [ NAME = "qemu", ARGUMENTS = "mine" ]\n', False),
        ('VM_MAD = [ NAME = "kvm", ARGUMENTS = "stock" ]\n', False),
    ],
)
def test_conditional_edit_skips_an_oned_conf_vector_that_the_operator_changed_or_removed(text, edited):
    given = {
        "name": "VM_MAD",
        "key": {"NAME": "qemu"},
        "only_if": {"ARGUMENTS": "stock"},
        "values": {"ARGUMENTS": "new"},
    }
    assert edit(text, {}, [oned_conf.section_from(given)]) == (text.replace("stock", "new") if edited else text)
