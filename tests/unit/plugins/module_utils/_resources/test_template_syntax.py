# SPDX-License-Identifier: Apache-2.0
"""Resources that are declared in OpenNebula's template syntax."""

import contextlib

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._resources.comparison import template
from ansible_collections.nebula.ha.plugins.module_utils._resources.reader import declared
from ansible_collections.nebula.ha.plugins.module_utils._resources.template_syntax import parse_template
from ansible_collections.nebula.ha.plugins.module_utils._resources.vm_group_reader import declared_groups
from hypothesis import given, settings
from hypothesis import strategies as st

TEXT = 'CPU = "1"\nMEMORY = "2048"\nDISK = [\n  IMAGE = "debian" ]\n'
STRINGS = st.text('a\\"\n ,=#[]').filter(lambda text: not text.endswith("\\"))
NAMES = st.sampled_from(["A", "B_1", "C"])
VALUES = st.one_of(STRINGS, st.dictionaries(NAMES, STRINGS, min_size=1))


@pytest.mark.parametrize(
    "raw",
    [
        TEXT,
        TEXT.replace("\n", "\r\n"),
        f"\ufeff{TEXT}",
        TEXT.replace("\n", " # comment\r"),
        # YAML joins the lines of a multi-line value that lacks the | indicator.
        TEXT.replace("\n", " "),
        "# web\nname=web\ncpu=1 # one\nLOGO=\nmemory=2G\ndisk=[ # root\n image=debian\n]",
        {"managed": True, "template": TEXT},
    ],
)
def test_template_syntax_gives_the_same_resource_as_yaml(raw):
    assert declared({"web": raw}) == declared({"web": {"CPU": 1, "MEMORY": 2048, "DISK": {"IMAGE": "debian"}}})


def test_vm_group_can_be_declared_in_template_syntax():
    groups = declared_groups({"web": 'ROLE = [ NAME = "app" ]\nROLE = [ NAME = "db" ]\nAFFINED = "app,db"'})
    assert groups == {"web": {"ROLE": [{"NAME": "app"}, {"NAME": "db"}], "AFFINED": ["app, db"]}}


@pytest.mark.parametrize(
    ("raw", "message"),
    [
        ('CPU = 1\nCONTEXT = [ PASSWORD = "secret ]', "web has a syntax error in line 2"),
        ("CPU = 1\nPASSWORD = my secret", "line 2"),
        ("NIC = [\n NETWORK = lan\n MODEL = virtio ]", "line 3 of its template text; write a comma or ]"),
        ("CPU = 1\nNIC = [ NETWORK = lan\n", "line 2"),
        ("CPU = 1\nDISK = [ IMAGE = \u201cdebian\u201d ]", "line 2 of its template text; write a value in plain"),
        ("CONTEXT = [ PASSWORD = 'secret' ]", "plain double quotes"),
        ("MEMORY = lots", "MEMORY of web is 'lots'"),
        ("secret", "web is not a mapping of attributes; write them below the name, as ATTRIBUTE: value"),
        (yaml.safe_load('CONTEXT: [ PASSWORD = "secret", NETWORK = "YES" ]'), "write CONTEXT: {KEY: value"),
        ({"DISK": '[ IMAGE = "debian" ]'}, "DISK of web mixes OpenNebula's syntax with YAML"),
    ],
)
def test_syntax_error_names_its_location_without_quoting_secrets(raw, message):
    with pytest.raises(InvalidValueError) as caught:
        declared({"web": raw})
    assert message in str(caught.value)
    assert "secret" not in str(caught.value)


@settings(max_examples=200)
@given(st.dictionaries(NAMES, st.lists(VALUES, min_size=1, max_size=3)))
def test_attributes_serialized_as_a_template_are_parsed_back_unchanged(attributes):
    assert parse_template(template(attributes)) == attributes


@settings(max_examples=300)
@given(st.text('A=[],"\\# \n'))
def test_any_template_text_is_rejected_or_parsed_idempotently(text):
    with contextlib.suppress(InvalidValueError):
        found = declared({"web": text})
        assert declared(found) == found
