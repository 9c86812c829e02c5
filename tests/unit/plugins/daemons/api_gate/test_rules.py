# SPDX-License-Identifier: Apache-2.0
"""Text is stored as typed, or refused with the name of its attribute."""

from __future__ import annotations

from xml.etree import ElementTree

import pytest
from hypothesis import given
from hypothesis import strategies as st

from plugins.daemons.api_gate import rules
from plugins.daemons.lib.user_input.calls import Call, Refusal, Value

PIECES = st.sampled_from(["]", "]]", ">", "<", "&", "é", '"', "\n", " ", "$A"])
SPELLINGS = st.sampled_from(
    [
        lambda text: "".join(f"&#{ord(letter)};" for letter in text),
        lambda text: f"<![CDATA[{text}]]>",
        lambda text: f"<!-- --><![CDATA[{text}]]><?skip?>",
    ]
)


def build(template, method="one.template.allocate"):
    return Call(method, (Value("string", "alice:right"), Value("string", template)))


def check(template, method="one.template.allocate"):
    return rules.check_text(build(template, method)).string(1)


@given(st.lists(st.tuples(PIECES, SPELLINGS), max_size=12))
def test_xml_text_is_judged_by_its_meaning(parts):
    typed = "".join(piece for piece, _spell in parts)
    template = f"<T><CONTEXT><NOTE>{''.join(spell(piece) for piece, spell in parts)}</NOTE></CONTEXT></T>"
    if "]]>" in typed:
        with pytest.raises(Refusal, match=r"^CONTEXT/NOTE contains"):
            check(template)
    else:
        assert ElementTree.fromstring(check(template)).findtext("CONTEXT/NOTE") == typed


@pytest.mark.parametrize("method", ["one.template.allocate", "one.future.method"])
@pytest.mark.parametrize(
    "template",
    [
        'A="b"\nNOTE = "x=\\"y=1\n]]>"\nC=d',
        'CONTEXT=[A=b,NOTE="\n]]>"]',
        "<T><A>b</A><NOTE>]]&gt;</NOTE></T>",
        "<T><A><![CDATA[b]]></A><NOTE><![CDATA[a ]]> b]]></NOTE></T>",
    ],
)
def test_refusal_names_the_attribute(template, method):
    with pytest.raises(Refusal, match=r"^NOTE contains"):
        check(template, method)


@pytest.mark.parametrize(
    "template",
    [
        'START_SCRIPT="[[ -e é ]] && cat <a >b; echo \\"\'\\""',
        "<T><CLEARED><![CDATA[]]></CLEARED><IGNORED></IGNORED><APP:TIER> a&#13;\n</APP:TIER></T>",
    ],
)
def test_storable_template_is_unchanged(template):
    assert check(template) == template


def test_oned_gets_no_declaration_that_would_change_the_text():
    assert check('<?xml version="1.0" encoding="UTF-7"?><T xmlns:a="b"><A>+AF0-</A></T>') == "<T><A>+AF0-</A></T>"


@pytest.mark.parametrize("method", ["one.user.passwd", "one.vm.exec", "one.vm.disksnapshotcreate", "one.vmpool.info"])
def test_text_outside_templates_may_look_like_xml(method):
    assert check("<new> & old", method) == "<new> & old"


def test_backup_job_is_forwarded_as_parsed():
    call = build('backup_vms = "7" # ,9\nSCHED_ACTION=[DAYS="1,2"]', "one.backupjob.allocate")
    assert rules.check_backup_job(call, {"7"}).string(1) == (
        "<TEMPLATE><BACKUP_VMS>7</BACKUP_VMS><SCHED_ACTION><DAYS>1,2</DAYS></SCHED_ACTION></TEMPLATE>"
    )
