# SPDX-License-Identifier: Apache-2.0
"""The table's forms, and the operator's additions."""

from __future__ import annotations

import re
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._allow_list import forms
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.checker import AllowList, Options
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.extra import read_extra
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.table import ATTRIBUTES, METHODS
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError

FORMS = {form for paths in ATTRIBUTES.values() for form in paths.values()}
# No driver reads these.
FREE = {forms.TEXT, forms.SHARED_TEXT, forms.EXPRESSION, forms.ARGUMENTS}
SAMPLES = ("1", "a", "yes", "vda", "raw", "192.0.2.1", "5901", "/usr/share/a", "http://a/b", "$FILE[IMAGE_ID=1]")


def parse(attributes):
    return fromstring(f"<T>{attributes}</T>")


@pytest.mark.parametrize("syntax", ["`", "$(", "'", '"', "<", ">", "\\", "\0"])
def test_no_form_of_a_driver_admits_syntax(syntax):
    values = [text for one in SAMPLES for text in (syntax + one, one + syntax, one + syntax + one)]
    # Only the guest splits its kernel's options at quotes.
    checked = FORMS - FREE - ({forms.KERNEL_OPTIONS} if syntax in "'\"" else set())
    assert not [(form, value) for form in checked for value in values if form.admits(value)]


def test_every_template_has_a_section():
    assert {method.template[1] for method in METHODS.values() if method.template} == set(ATTRIBUTES) - {"guest"}


@pytest.mark.parametrize("filler", ["1", "1,", " ", "a ", "$A ", "1:", "/a", "$FILE[IMAGE=a] ", '$A[""', "&="])
def test_long_value_is_judged_in_linear_time(filler):
    for form in (FORMS | {forms.SEARCH, forms.REMARK}) - {forms.TEXT, forms.SHARED_TEXT}:
        assert not form.admits(filler * 20_000 + "\0$")


def test_tags_and_context_variables_are_open():
    attributes = "<OS>Debian 13</OS><MY><key>$(a) 'b'</key></MY><CONTEXT><my_var>a;b</my_var></CONTEXT>"
    assert not AllowList().check_template("vm", parse(attributes))


@pytest.mark.parametrize(
    "attribute",
    [
        "<TEMPLATE_NAME>a^b</TEMPLATE_NAME>",
        "<SKIP_GLOBAL_QUOTA>YES</SKIP_GLOBAL_QUOTA>",
        "<VMS/>",
        "<RUNNING_CPU>0</RUNNING_CPU>",
    ],
)
def test_name_that_oned_reads_is_no_tag(attribute):
    assert [finding.is_dangerous for finding in AllowList().check_template("vm", parse(attribute))] == [True]


def test_tag_cannot_be_read_as_another_name():
    findings = AllowList().check_template("vm", parse("<A->1</A-><B.>1</B.><C-D.E>1</C-D.E><F>1</F>"))
    assert [finding.subject for finding in findings] == ["vm/A-", "vm/B."]


def test_inherited_attribute_is_no_vector():
    template = parse("<LUKS_SECRET><A>1</A></LUKS_SECRET><SERIAL>a</SERIAL>")
    findings = AllowList().check_template("image", template, options=Options(inherited=("LUKS_SECRET", "SERIAL")))
    assert [finding.is_dangerous for finding in findings] == [True]


@pytest.mark.parametrize(
    ("expression", "dangers"),
    [('A=$B&amp;C="$D[E]"', []), ("A=x$B", [False]), ("A=$B$C", [True]), ("A=$B>1", [True]), ("A=]$B", [True])],
)
def test_requirement_is_dangerous_only_if_a_variable_touches_a_delimiter(expression, dangers):
    findings = AllowList().check_template("vm", parse(f"<SCHED_REQUIREMENTS>{expression}</SCHED_REQUIREMENTS>"))
    assert [finding.is_dangerous for finding in findings] == dangers


def test_every_remedy_admits_its_value():
    template = parse("<CPU>a b</CPU><NIC><IP>192.0.2.1</IP><MTU>9000</MTU></NIC><RAW><DATA>&lt;a/></DATA></RAW>")
    extra = {finding.subject: finding.remedy for finding in AllowList().check_template("vm", template)}
    nic = {"vm/NIC/IP": "word", "vm/NIC/MTU": "number", "vm/NIC/NETWORK_MODE": "word"}
    assert extra == {"vm/CPU": "words", **nic, "vm/RAW/DATA": "text"}
    assert not AllowList(read_extra(extra)).check_template("vm", template)


def test_many_vectors_are_compared_with_many_stored_ones():
    stored = parse("".join(f"<PCI><A>{number}</A><B>{number}</B></PCI>" for number in range(6000)))
    assert not AllowList().check_template("vm", stored, stored)
    assert len(AllowList().check_template("vm", parse("<PCI><A>1</A><B>2</B></PCI>"), stored)) == 2


def test_stored_vm_is_not_blamed_for_what_oned_added():
    vm = parse("<OS><UUID>a</UUID></OS><DISK><SOURCE>one/a</SOURCE><CLONE>YES</CLONE><FS>a;b</FS></DISK>")
    assert [finding.subject for finding in AllowList().check_stored("vm", vm)] == ["vm/DISK/FS"]


def test_additions_are_read_as_typed():
    extra = read_extra({" VM/pci/* ": "Word", "one.vm.exec": "text"})
    assert extra == {"vm/PCI/*": "word", "one.vm.exec": "text"}
    assert not AllowList(extra).check_template("vm", parse("<PCI><VENDOR>10de</VENDOR></PCI>"))


@pytest.mark.parametrize(
    ("value", "message"),
    [(["vm/A"], "does not map"), ({"NIC/MAC": "word", "vm/A": True}, "neither a method .* vm/A has an unknown form")],
)
def test_wrong_additions_are_reported_together(value, message):
    with pytest.raises(InvalidValueError) as raised:
        read_extra(value)
    assert re.search(message, str(raised.value))
