# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.service_conf import (
    ServiceConfError,
    add_items,
    changes,
    edit,
    format_value,
    parse,
)

yaml = pytest.importorskip("yaml")

TEXT = """\
# Where it listens
:host: 0.0.0.0   # all of them
:port: 9869
:sessions: memory
:env: 'prod'
:empty:
:commented: # nothing yet
:support_fs:
  - ext4
:flat:
- one
:log:
  :level: 3
  # :port: 1 is no entry
  :port: 514
:paginate: "[[6, 12],
  [6, 12]]"
#:memcache_host: localhost
:endpoint: "http://localhost:2616"
"""


def load_yaml(text: str) -> dict[str, Any]:
    """Parse the file as YAML, which reads Ruby symbols as strings with a leading colon."""
    values: dict[str, Any] = yaml.safe_load(text)
    return {name.strip(":"): value for name, value in values.items()}


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("host", "10.0.0.1"),
        ("port", 80),
        ("sessions", "memcache"),
        ("sessions", "no"),
        ("env", "it's"),
        ("empty", "x"),
        ("commented", "x"),
        ("endpoint", ""),
        ("one_xmlrpc", "http://127.0.0.1:12633/RPC2"),
        ("new", True),
        ("new", "12"),
        ("new", "12:30"),
        ("new", "a: b # c"),
        ("new", "~"),
    ],
)
def test_edit_changes_one_setting_and_no_other_line(name: str, value: Any) -> None:
    after = edit(TEXT, {name: value})
    assert load_yaml(after) == {**load_yaml(TEXT), name: value}
    assert type(load_yaml(after)[name]) is type(value)
    assert edit(after, {name: value}) == after
    untouched = [line for line in TEXT.splitlines() if not line.startswith(f":{name}:")]
    assert [line for line in after.splitlines() if not line.startswith(f":{name}:")] == untouched
    assert len(changes(TEXT, after)) == 1


def test_editing_a_setting_keeps_its_trailing_comment() -> None:
    after = edit(TEXT, {"host": "10.0.0.1", "commented": 1})
    assert ":host: '10.0.0.1'   # all of them\n" in after
    assert ":commented: 1 # nothing yet\n" in after


@pytest.mark.parametrize(
    ("name", "value"), [("port", 9869), ("sessions", "memory"), ("env", "prod"), ("endpoint", "http://localhost:2616")]
)
def test_unchanged_value_keeps_its_quoting(name: str, value: Any) -> None:
    assert edit(TEXT, {name: value}) == TEXT


def test_quoted_number_is_replaced_by_an_integer() -> None:
    assert edit(":port: '9869'\n", {"port": 9869}) == ":port: 9869\n"


@pytest.mark.parametrize("name", ["support_fs", "flat", "log", "paginate"])
def test_editing_a_non_scalar_setting_is_refused(name: str) -> None:
    with pytest.raises(ServiceConfError, match=rf"^{name}: line \d+ is not a scalar value"):
        edit(TEXT, {name: "x"})


@pytest.mark.parametrize(
    ("text", "settings", "message"),
    [
        (":a: 1\n:a: 2\n", {"a": 3}, r"a: it occurs 2 times \(lines 1, 2\)"),
        (":a: 1\nb = 2\n", {"a": 3}, "line 2: ':name: value' was expected"),
        ("", {":a:": 3}, "':a:' is not a valid setting name"),
        ("", {"a": ["x"]}, "a: a list is not supported"),
        ("", {"a": None}, "a: a NoneType is not supported"),
        ("", {"a": "x\ny"}, "a: a value cannot contain a line break"),
    ],
)
def test_error_names_the_invalid_setting_or_line(text: str, settings: dict[str, Any], message: str) -> None:
    with pytest.raises(ServiceConfError, match=message):
        edit(text, settings)


@pytest.mark.parametrize(
    ("text", "after"),
    [
        (
            ":r:\n    - one # why\n    # - two\n    - 'three'\n\n:b: 1\n",
            ":r:\n    - one # why\n    # - two\n    - 'three'\n    - two\n\n:b: 1\n",
        ),
        (":r:\n- one\n- three", ":r:\n- one\n- three\n- two\n"),
        (":r:\n:b: 1\n", ":r:\n    - two\n:b: 1\n"),
        (":b: 1", ":b: 1\n:r:\n    - two\n"),
        (":r:\n  - two\n", ":r:\n  - two\n"),
    ],
)
def test_missing_list_items_are_appended(text: str, after: str) -> None:
    assert add_items(text, "r", ["two"]) == (after, [] if text == after else ["two"])
    assert add_items(after, "r", ["two"]) == (after, [])


@pytest.mark.parametrize("text", [":r: [one]\n", ":r: one\n"])
def test_adding_items_to_an_inline_list_or_scalar_is_refused(text: str) -> None:
    with pytest.raises(ServiceConfError, match="r: line 1 is not a list"):
        add_items(text, "r", ["two"])


PLAIN = """\
# Where it listens
host: '0.0.0.0'
port: 2616 # of all
guacd:
  port: 4822
langs:
  # de: 'German'
"""


def test_fireedge_configuration_with_plain_yaml_keys_is_edited() -> None:
    after = edit(PLAIN, {"host": "10.0.0.1", "port": 9869, "tmpdir": "/srv"})
    assert yaml.safe_load(after) == {**yaml.safe_load(PLAIN), "host": "10.0.0.1", "port": 9869, "tmpdir": "/srv"}
    assert changes(PLAIN, after) == ["host: '0.0.0.0' -> '10.0.0.1'", "port: 2616 -> 9869", "tmpdir: added '/srv'"]
    assert add_items(PLAIN, "fs", ["ext4"])[0] == PLAIN + "fs:\n    - ext4\n"
    with pytest.raises(ServiceConfError, match="guacd: line 4 is not a scalar value"):
        edit(PLAIN, {"guacd": 1})
    with pytest.raises(ServiceConfError, match="line 2: 'name: value' was expected"):
        edit("a: 1\n:b: 2\n", {"a": 3})


def test_nested_yaml_setting_is_edited() -> None:
    """The sample has the layout of OneGate's configuration in 7.4."""
    text = ":server:\n  # Where it listens\n  :bind: 127.0.0.1\n  :port: 5030\n\n# More\n:auth: onegate\n"
    after = edit(text, {"server.bind": "10.0.0.1", "server.port": 5030})
    assert after == text.replace("127.0.0.1", "'10.0.0.1'")
    assert changes(text, after) == ["server.bind: 127.0.0.1 -> '10.0.0.1'"]
    assert edit(after, {"server.bind": "10.0.0.1"}) == after
    assert edit(text, {"server.new": 1}) == text.replace("5030\n", "5030\n  :new: 1\n")
    assert edit(":auth: x\n", {"server.bind": "x"}) == ":auth: x\n:server:\n  :bind: x\n"
    with pytest.raises(ServiceConfError, match="is not a nested mapping"):
        edit(":server: x\n", {"server.bind": "x"})


def test_editing_a_configuration_file_preserves_its_line_endings() -> None:
    assert edit(":a: 1\r\n:b: 2", {"a": 5, "c": "x"}) == ":a: 5\r\n:b: 2\n:c: x\n"


def test_change_summary_lists_old_and_new_values() -> None:
    after = edit(TEXT, {"sessions": "memcache", "empty": "x", "new": 1})
    assert changes(TEXT, after) == ["sessions: memory -> memcache", "empty: nothing -> x", "new: added 1"]


def test_configuration_parser_returns_only_top_level_keys() -> None:
    assert [entry.name for entry in parse(TEXT)].count("port") == 1


@pytest.mark.parametrize("value", ["true", "Off", "null", "0x1f", "1.5", "-", "[", "{}", "!x", "&x", "a:", " a", "é"])
def test_strings_written_to_a_yaml_configuration_are_read_back_as_strings(value: str) -> None:
    assert yaml.safe_load(format_value(value)) == value
