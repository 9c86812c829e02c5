# SPDX-License-Identifier: Apache-2.0
"""The allow-list in the gate, against an oned that stores what it is sent."""

from __future__ import annotations

import asyncio
import re
from contextlib import closing
from xml.etree import ElementTree

import pytest

from lab.standin.oned import template as double
from plugins.daemons.lib.user_input import documents, templates
from plugins.daemons.lib.user_input.calls import Refusal
from tests.support import tenant_templates

from .conftest import GateClient
from .test_inspection import Oned

MAC = 'NIC=[NETWORK=lan, MAC="02:00:00:00:00:01"]'


@pytest.fixture
def enforcing(tmp_path):
    return Oned(tmp_path, is_enforced=True)


@pytest.fixture
def recording(tmp_path):
    return Oned(tmp_path)


def test_refusal_names_the_attribute_the_form_and_the_variable(enforcing):
    message = r"^DISK/SIZE must be a whole number\. .* one_allow_list_extra: \{vm/DISK/SIZE: word\}\.$"
    enforcing.refuses(message, "vm.allocate", "DISK=[TYPE=fs, SIZE=8G]")


def test_operator_admits_what_the_refusal_proposes(tmp_path):
    oned = Oned(tmp_path, is_enforced=True, extra={"vm/NIC/MAC": "word", "one.vm.exec": "text"})
    oned.call("vm.allocate", MAC)
    oned.call("vm.exec", 9, "ls -l", "")
    oned.refuses("NIC/MAC must be a word", "vm.allocate", 'NIC=[NETWORK=lan, MAC="a b"]')


@pytest.mark.parametrize("call", [("vm.allocate", MAC), ("vm.future", 9), ("vm.action", "future", 9)])
def test_unlisted_call_is_recorded_or_refused_but_passes_for_an_administrator(recording, enforcing, call):
    recording.call(*call)
    assert "one_allow_list_extra" in recording.unlisted
    enforcing.refuses(re.escape(recording.unlisted), *call)
    enforcing.call(*call, user="oneadmin")
    assert not enforcing.unlisted and enforcing.forwarded[-1].values[1:] == recording.forwarded[-1].values[1:]


@pytest.mark.parametrize(
    "call",
    [
        ("vm.allocate", 'DISK=[TYPE=fs, SIZE="1;marker"]'),
        ("vm.allocate", 'OS=[UUID="00000000-0000-0000-0000-000000000001"]'),
        ("vm.attachnic", 9, "NIC=[NETWORK=lan, EXTERNAL_IP=192.0.2.1]"),
        ("vm.attachnic", 9, "<T><NIC><NETWORK>lan</NETWORK><ip>192.0.2.1</ip></NIC></T>"),
        ("vm.allocate", "<T><OS><xml:xml:UUID>a</xml:xml:UUID></OS></T>"),
        ("vm.attachnic", 9, "<T><NIC><NETWORK>lan</NETWORK><vlan_id> </vlan_id></NIC></T>"),
        ("vm.allocate", 'NIC=[NETWORK_MODE="a;marker"]'),
        ("vm.allocate", 'FEATURES=[MIGRATE_AUTO_CONVERGE="20 marker"]'),
        ("vm.allocate", "TOPOLOGY=[SOCKETS=1, CORES=65536]"),
        ("vntemplate.allocate", "VLAN_ID=7"),
        ("vntemplate.update", 9, "AR=[SIZE=1, VLAN_TAGGED_ID=7]", 1),
        ("vm.diskresize", 9, 0, "1`marker`"),
        ("vn.update", 9, "DNS=[BRIDGE=br0]", 1),
        ("vn.update", 9, "PSK=[BRIDGE=br0]", 1),
        ("vn.update_ar", 9, "AR=[AR_ID=0, INBOUND_AVG_BW=0]"),
        ("image.update", 9, 'MD5="$(marker)"', 1),
        ("marketapp.allocate", 'MD5="a;marker"', 1),
    ],
)
def test_dangerous_value_is_refused_while_recording(recording, call):
    recording.refuses(r"It is refused as unsafe\.( There are \d more\.)?$", *call)


@pytest.mark.parametrize("call", [("vm.action", "resume", 9), ("vm.info", 9), ("vm.allocate", "CPU=1\nMY_TAG=x")])
def test_listed_calls_ask_oned_only_once_for_the_account(enforcing, call):
    enforcing.call(*call)
    enforcing.call(*call)
    assert enforcing.asked == ["one.user.info"]


@pytest.mark.parametrize("text", ["DISK=[IMAGE=a]", "<T><DISK><IMAGE>a</IMAGE></DISK></T>"])
def test_template_is_parsed_once(enforcing, monkeypatch, text):
    parsed = []

    def count(read):
        return lambda source, *rest, **options: parsed.append(source) or read(source, *rest, **options)

    monkeypatch.setattr(documents, "read", count(documents.read))
    monkeypatch.setattr(templates, "_read_text", count(templates._read_text))
    enforcing.call("vm.allocate", text)
    assert [source for source in parsed if "DISK" in source] == [text]


def test_stored_value_passes_without_another_lookup(enforcing):
    enforcing.put("vm", 9, 'OS=[UUID=a1, ARCH=i686]\nRAW=[DATA="<a/>"]')
    enforcing.call("vm.updateconf", 9, 'OS=[UUID=a1, ARCH=x86_64, KERNEL=""]\nRAW=[DATA="<a/>"]')
    assert enforcing.asked == ["one.user.info", "one.vm.info"]
    enforcing.refuses("OS/UUID", "vm.updateconf", 9, "OS=[UUID=a2]")
    enforcing.refuses("OS/UUID", "vm.update", 9, "OS=[UUID=a1]", 1)


def test_stored_values_pass_only_for_their_own_device(enforcing):
    nics = "NIC=[NIC_ID=0, NETWORK=a, MTU=9000]\nNIC=[NIC_ID=1, NETWORK=b, EXTERNAL_IP=192.0.2.1]"
    enforcing.put("vm", 9, nics)
    enforcing.put("template", 9, nics)
    enforcing.call("template.instantiate", 9, "", False, "NIC=[NETWORK=c, MTU=9000]")
    enforcing.refuses("restricted", "template.instantiate", 9, "", False, "NIC=[MTU=9000, EXTERNAL_IP=192.0.2.1]")
    enforcing.call("vm.updatenic", 9, 0, "NIC=[MTU=9000]", 1)
    enforcing.refuses("NIC/MTU", "vm.updatenic", 9, 1, "NIC=[MTU=9000]", 1)
    enforcing.refuses("NIC/MTU", "vm.attachnic", 9, "NIC=[MTU=9000]")


@pytest.mark.parametrize("arguments", [("A=1", 0), ("", 0), ('VLAN_ID=" "', 1), ('VLAN_ID=""\nVLAN_ID=7', 0)])
def test_vlan_cannot_be_removed(recording, arguments):
    recording.put("vn", 9, "VLAN_ID=7")
    recording.call("vn.update", 9, "VLAN_ID=7\nA=1", 0)
    recording.call("vn.update", 9, "B=1", 1)
    recording.refuses("VLAN_ID must keep its value", "vn.update", 9, *arguments)


def test_network_template_keeps_its_vlan_but_an_instance_may_ask_for_another(enforcing):
    enforcing.put("vntemplate", 9, "VLAN_ID=7")
    enforcing.call("vntemplate.update", 9, "VLAN_ID=7\nA=1", 0)
    enforcing.refuses("VLAN_ID is a restricted attribute", "vntemplate.update", 9, "VLAN_ID=8", 1)
    enforcing.refuses("VLAN_ID must keep its value", "vntemplate.update", 9, "A=1", 0)
    enforcing.call("vntemplate.instantiate", 9, "a", "VLAN_ID=8")


@pytest.mark.parametrize("nic", ["NIC=[]", "NIC=[MODEL=virtio]", "NIC=[NETWORK=lan, NETWORK_MODE=DUMMY]"])
def test_nic_needs_a_network_unless_it_is_stored_without_one(recording, enforcing, nic):
    recording.call("vm.allocate", nic)
    enforcing.put("template", 8, "NIC=[NETWORK=lan, MODEL=virtio]\nNIC=[BRIDGE=br0]")
    for call in (("vm.allocate",), ("vm.attachnic", 9), ("template.instantiate", 8, "", False)):
        enforcing.refuses("NIC/NETWORK_MODE must be auto if the NIC names no network, and never dummy", *call, nic)
    enforcing.put("template", 9, nic)
    enforcing.call("template.instantiate", 9, "", False, nic)
    enforcing.call("template.instantiate", 8, "", False, "NIC=[BRIDGE=br0]\nNIC=[NETWORK_MODE=auto]")


def test_operator_admits_dummy_nics_but_no_address_without_a_lease(tmp_path):
    oned = Oned(tmp_path, is_enforced=True, extra={"vm/NIC/NETWORK_MODE": "word"})
    oned.call("vm.allocate", "NIC=[MODEL=virtio]\nNIC=[NETWORK_MODE=dummy]")
    oned.refuses("NIC/IP6 needs NETWORK", "vm.allocate", "NIC=[IP6=fd00::1]")


def test_nic_loses_its_empty_wiring(enforcing):
    enforcing.call("vm.allocate", 'NIC=[NETWORK=a, MTU="", VXLAN_MODE=" "]')
    assert enforcing.forwarded[-1].string(1) == "<TEMPLATE><NIC><NETWORK>a</NETWORK></NIC></TEMPLATE>"
    enforcing.put("template", 9, "NIC=[NETWORK=a, MTU=9000]")
    enforcing.call("template.update", 9, 'NIC=[NETWORK=a, MTU=9000]\nNIC=[NETWORK=b, MTU=""]', 0)
    assert [one.text for one in templates.read(enforcing.forwarded[-1].string(2)).iter("MTU")] == ["9000"]


def test_automatic_vlan_is_given_up_only_for_another(enforcing):
    enforcing.put("vntemplate", 9, "AUTOMATIC_VLAN_ID=YES")
    for text in ("A=1", 'AUTOMATIC_VLAN_ID=yes\nVLAN_ID=" "', "AUTOMATIC_VLAN_ID=NO\nVLAN_ID=7"):
        enforcing.call("vntemplate.instantiate", 9, "a", text)
    enforcing.refuses("must stay YES", "vntemplate.instantiate", 9, "a", "AUTOMATIC_VLAN_ID=NO")
    enforcing.refuses("must stay YES", "vntemplate.update", 9, "A=1", 0)


def test_name_is_no_directory(enforcing):
    enforcing.refuses("must be a name", "image.rename", 9, "..")
    enforcing.call("image.rename", 9, "..a")


def test_owner_cannot_exclude_a_vm_from_backups(enforcing):
    enforcing.put("template", 9, "NEBULA_HA_BACKUP=YES")
    for value in ("NO", '""'):
        enforcing.refuses("NEBULA_HA_BACKUP", "template.instantiate", 9, "", False, f"NEBULA_HA_BACKUP={value}")
    enforcing.call("template.instantiate", 9, "", False, "NEBULA_HA_BACKUP=FULL")
    enforcing.refuses("Only administrators", "vm.backupcancel", 9)


def test_saved_vm_loses_what_its_datastore_gave_it(enforcing):
    enforcing.put("template", 9)
    enforcing.call("template.update", 9, 'DISK=[IMAGE=a, CEPH_HOST="a b", POOL_NAME=one] SAVED_TEMPLATE_ID=1', 1)
    assert enforcing.forwarded[-1].string(2).startswith("<TEMPLATE><DISK><IMAGE>a</IMAGE></DISK>")


def test_saved_vm_loses_the_boot_positions_of_its_devices(enforcing):
    enforcing.put("template", 9)
    enforcing.call("template.update", 9, "DISK=[IMAGE=a, ORDER=1] NIC=[NETWORK_MODE=auto, ORDER=2]", 1)
    assert "ORDER" not in enforcing.forwarded[-1].string(2)


def test_guest_of_an_administrator_is_a_tenant(recording):
    recording.put("vm", 9, owner=0)
    recording.call("vm.update", 9, "READY=YES", 1, user="oneadmin", via="onegate")
    for text in ("NEBULA_HA_PRIORITY=9", "SERVICE_ID=1"):
        recording.refuses("restricted", "vm.update", 9, text, 1, user="oneadmin", via="onegate")


def test_only_oneflow_writes_documents(enforcing):
    enforcing.call("document.allocate", "<T><BODY>{}</BODY></T>", 100, via="oneflow")
    enforcing.refuses("administrators and OneFlow", "document.allocate", "BODY=x", 100, via="web")
    enforcing.refuses("NIC/MAC", "vm.allocate", MAC, via="oneflow")


@pytest.mark.parametrize("text", ["A=1\nB=two words", "A=1\nB=[C=1 D=2]", "A=1\nB=[C=1", "A=1\nB=", "A=1\nB=2,"])
def test_syntax_error_is_never_repaired(recording, enforcing, text):
    enforcing.refuses("syntax error from line 2", "template.allocate", text)
    recording.call("template.allocate", text)
    assert recording.forwarded[-1].string(1) == text


@pytest.mark.parametrize(
    "script", ['[[ -e /x ]] && echo "$HOME" >/log', "grep ^a <f | tr -d ]", "Ann <$USER[MAIL]>", "a[$TAG] > b"]
)
def test_script_passes_as_typed(enforcing, script):
    enforcing.call("vm.allocate", tenant_templates.write_xml({"TAG": "[1]", "CONTEXT": {"START_SCRIPT": script}}))
    assert templates.read(enforcing.forwarded[-1].string(1)).findtext("CONTEXT/START_SCRIPT") == script


@pytest.mark.parametrize("value", ["]]$ABSENT>", "$OPEN>", "$OPEN$CLOSE", "]$CLOSE", "$IMAGE[A]\n>", "a@^_^", "$FACE"])
def test_variable_cannot_complete_a_delimiter(recording, value):
    attributes = {"OPEN": "]]", "CLOSE": "]>", "FACE": "@^_^", "CONTEXT": {"KEY": value}}
    recording.refuses("CONTEXT/KEY", "vm.allocate", tenant_templates.write_xml(attributes))


def expand(attributes):
    """Join, expand and split CONTEXT as oned does."""
    values = tenant_templates.flatten(attributes)
    joined = "@^_^@".join(f"{key}={value}" for key, value in sorted(attributes["CONTEXT"].items()))

    def resolve(found):
        return values.get("/".join(filter(None, found.groups())), "") if found[1] else found[0]

    expanded = re.sub(r"\\.|\$(\w+)\n*(?:\[(\w+)\]\n*)?", resolve, joined, flags=re.ASCII | re.DOTALL)
    return dict(part.partition("=")[::2] for part in expanded.split("@^_^@"))


@pytest.mark.parametrize("kind", tenant_templates.TYPED)
def test_admitted_template_is_stored_as_the_gate_saw_it(enforcing, kind):
    async def forward(text):
        enforcing.count = 0
        enforcing.put(kind, 9)
        arguments = ("vm.allocate", text) if kind == "vm" else (f"{kind}.update", 9, text, 0)
        try:
            await enforcing.pass_call(*arguments)
        except Refusal:
            return None
        return enforcing.forwarded[-1].string(arguments.index(text))

    async def forward_all(texts):
        return [await forward(text) for text in texts]

    samples = [tenant_templates.generate(kind, seed) for seed in range(600 if kind == "vm" else 150)]
    forwarded = asyncio.run(forward_all([text for _attributes, text in samples]))
    assert 0 < forwarded.count(None) < 0.8 * len(samples)
    for (attributes, _text), text in zip(samples, forwarded, strict=True):
        if text is not None:
            assert text.startswith("<TEMPLATE>")
            parsed, expected = dict(double.parse(text)), tenant_templates.flatten(attributes)
            if kind == "vm":
                parsed["CONTEXT"] = expand(parsed)
                expanded = tenant_templates.flatten({"CONTEXT": parsed["CONTEXT"]})
                assert parsed["CONTEXT"].keys() == attributes["CONTEXT"].keys(), attributes
                expected |= {path: value for path, value in expanded.items() if "$" in expected[path]}
            stored = ElementTree.fromstring(f"<TEMPLATE>{double.body(parsed.items())}</TEMPLATE>")
            assert tenant_templates.read_stored(stored) == expected


@pytest.mark.parametrize(("mode", "result"), [("record", "unlisted"), ("enforce", "refused")])
def test_audit_log_and_status_show_the_finding(server, oned, tmp_path, mode, result):
    url = f"http://127.0.0.1:{server.server_port}"
    with closing(GateClient(tmp_path, url, url, allow_list=mode)) as gate:
        assert gate.call("one.vm.allocate", "alice:right", MAC)[0] == (mode == "record")
        [entry] = gate.read_log("refusals")
        assert (entry["user"], entry["result"]) == ("alice", result)
        assert "vm/NIC/MAC" in entry["message"] and "02:00" not in entry["message"]
        assert gate.read_status().items() >= {"allow_list": mode, "unlisted": int(mode == "record")}.items()
