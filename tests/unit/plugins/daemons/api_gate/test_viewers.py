# SPDX-License-Identifier: Apache-2.0
"""A viewer reads with oneadmin's session, sees only what is listed, and changes nothing. Others are left alone."""

import json
import xmlrpc.client
from xml.etree import ElementTree

import pytest
from ansible_collections.nebula.ha.plugins.daemons.api_gate.viewers import Redactor, redact_services
from ansible_collections.nebula.ha.plugins.daemons.lib.user_input.calls import is_read
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.table import METHODS
from ansible_collections.nebula.ha.plugins.module_utils._resources.viewer_group import VIEWER_GROUP

from tests.unit.plugins.daemons.api_gate.conftest import describe_user

VIEWER, ONEADMIN, OWN_ID = "carol:right", "oneadmin:right", len("carol")
ACCOUNTS = {
    "carol": (VIEWER_GROUP, [102]),
    "disabled": (VIEWER_GROUP, [102]),
    "anna": (VIEWER_GROUP, [102, 0]),
    "bob": (VIEWER_GROUP, [102, 100]),
    "alice": ("red", [100, 102]),
}
VM = """<VM><ID>9</ID><NAME>a &amp; é</NAME><MONITORING><NETRX_BW>5</NETRX_BW></MONITORING><LATER>hidden</LATER>
<TEMPLATE><CPU><![CDATA[1]]></CPU><CONTEXT><NAME>hidden</NAME></CONTEXT><GRAPHICS><PORT>hidden</PORT></GRAPHICS>
<DISK><SIZE>8</SIZE><CEPH_SECRET>hidden</CEPH_SECRET></DISK><USER>hidden</USER></TEMPLATE>
<USER_TEMPLATE><LABELS><![CDATA[<db>]]></LABELS><NAME>hidden</NAME><ERROR>hidden</ERROR></USER_TEMPLATE></VM>"""


@pytest.fixture(autouse=True)
def accounts(oned):
    def describe(name):
        primary, groups = ACCOUNTS.get(name, ("oneadmin", [0]))
        fields = f"<GNAME>{primary}</GNAME><ENABLED>{int(name != 'disabled')}</ENABLED>"
        return [True, describe_user(name, "core", groups).replace("<NAME>", f"{fields}<NAME>"), 0]

    oned.documents["one.user.info", -1], oned.result = describe, [True, VM, 0]


@pytest.mark.parametrize(("session", "way"), [(VIEWER, {}), ("serveradmin:carol:token", {"service": True})])
def test_viewer_sees_only_listed_names_and_nothing_is_decrypted(gate, oned, session, way):
    success, document, _code = gate.call("one.vm.info", session, 9, True, **way)
    assert success and "hidden" not in document
    paths = ("NAME", "MONITORING/NETRX_BW", "TEMPLATE/CPU", "TEMPLATE/DISK/SIZE", "USER_TEMPLATE/LABELS")
    vm = ElementTree.fromstring(document)
    assert [vm.findtext(path) for path in (*paths, "NEBULA_HA_REDACTED")] == ["a & é", "5", "1", "8", "<db>", "YES"]
    assert oned.received == [("one.vm.info", ONEADMIN, 9, False)]


def test_each_read_needs_the_viewers_password(gate, oned):
    assert gate.call("one.vm.info", VIEWER, 9)[0]
    assert gate.call("one.vm.info", "carol:wrong", 9)[2] == 256
    assert len(oned.received) == 1


def test_removed_member_loses_the_view_at_once(gate, oned, monkeypatch):
    monkeypatch.setitem(ACCOUNTS, "dave", ACCOUNTS["carol"])
    assert "hidden" not in gate.call("one.vm.info", "dave:right", 9)[1]
    monkeypatch.setitem(ACCOUNTS, "dave", ("red", [100]))
    gate.call("one.vm.info", "dave:right", 9)
    assert [call[1] for call in oned.received] == [ONEADMIN, "dave:right"]


def test_only_an_administrator_creates_the_group(gate, oned):
    assert gate.call("one.group.allocate", "alice:right", VIEWER_GROUP)[2] == 512
    gate.call("one.group.allocate", "alice:right", "blue")
    gate.call("one.group.allocate", ONEADMIN, VIEWER_GROUP)
    assert [call[1:] for call in oned.received] == [("alice:right", "blue"), (ONEADMIN, VIEWER_GROUP)]


def test_others_pay_no_lookup_for_each_request(gate, oned):
    asked, describe = [], oned.documents["one.user.info", -1]
    oned.documents["one.user.info", -1] = lambda name: asked.append(name) or describe(name)
    for number in range(10):
        gate.call("one.system.version", f"serveradmin:alice:token{number}", service=True)
    assert len(asked) <= 2 and len(oned.received) == 10


def test_every_other_method_is_refused(gate, oned):
    writes = [method for method in METHODS if not is_read(method.removeprefix("one."))]
    for method in (*writes, "one.hooklog.info", "one.system.sqlquery", "one.host.status", "one.later.info"):
        assert gate.call(method, VIEWER, 9)[2] == 512, method
    assert not gate.call("system.multicall", VIEWER)[0]
    assert len(writes) > 100 and oned.received == []


def test_search_is_refused(gate, oned):
    assert gate.call("one.vmpool.infoextended", VIEWER, -2, -1, -1, -1, "VM.TEMPLATE.CONTEXT.PASSWORD=a")[2] == 512
    assert gate.call("one.vmpool.infoextended", VIEWER, -2, -1, -1, -1, "")[0]
    assert gate.call("one.vmpool.infoset", VIEWER, "9,10", True)[0]
    assert len(oned.received) == 2


def test_own_objects_are_not_oneadmins(gate, oned):
    gate.call("one.imagepool.info", VIEWER, -3, -1, -1)
    gate.call("one.hostpool.monitoring", VIEWER, -1)
    assert [call[2] for call in oned.received] == [OWN_ID, -1]


def test_viewer_manages_the_own_login(gate, oned):
    assert gate.call("one.user.passwd", VIEWER, OWN_ID, "new")[0]
    assert gate.call("one.user.login", VIEWER, "carol", "", 60, -1)[0]
    assert [call[1] for call in oned.received] == [VIEWER, VIEWER]
    assert "<PASSWORD>" in gate.call("one.user.info", VIEWER, -1)[1]
    assert "<PASSWORD>" not in gate.call("one.user.info", VIEWER, 0)[1]


@pytest.mark.parametrize(
    ("session", "way"),
    [
        ("alice:right", {}),
        ("anna:right", {}),
        ("bob:scoped", {}),
        ("serveradmin:bob:100:token", {"service": True}),
        ("serveradmin:disabled:token", {"service": True}),
        ("serveradmin:carol:token", {"service": True, "path": "/onegate/RPC2"}),
        ("serveradmin:carol:token", {"service": True, "path": "/oneflow/RPC2"}),
    ],
)
def test_tenants_administrators_guests_and_services_keep_their_own_session(gate, oned, session, way):
    assert gate.call("one.vm.info", session, 9, **way)[1] == VM
    assert oned.received == [("one.vm.info", session, 9)]


def test_viewer_only_reads_services(gate, oned):
    assert gate.flow("GET", "/service/3?decrypt=true", VIEWER)[0] == 200
    for method, path in (("DELETE", "/service/3"), ("POST", "/service_template"), ("GET", "/service/3/log")):
        assert gate.flow(method, path, VIEWER)[0] == 400
    assert gate.flow("DELETE", "/service/3", "alice:right")[0] == 200
    assert [request[:2] for request in oned.received] == [
        ("GET /service/3", ONEADMIN),
        ("DELETE /service/3", "alice:right"),
    ]


def test_service_loses_its_inputs():
    role = {"name": "db", "template_contents": {"NAME": "hidden"}}
    service = {"DOCUMENT": {"TEMPLATE": {"BODY": {"roles": [role], "user_inputs_values": {"name": "hidden"}}}}}
    shown = json.loads(redact_services(json.dumps(service).encode()))
    assert shown == {"DOCUMENT": {"TEMPLATE": {"BODY": {"roles": [{"name": "db"}]}}}}


def redact(document, size):
    response, redactor = xmlrpc.client.dumps(([True, document, 0],), methodresponse=True).encode(), Redactor()
    parts = [redactor.feed(response[start : start + size], False) for start in range(0, len(response), size)]
    return b"".join([*parts, redactor.feed(b"", True)])


def test_response_may_be_split_anywhere():
    assert redact(VM, 1) == redact(VM, 7) == redact(VM, 10_000)


def test_invalid_document_discloses_nothing():
    response = redact(VM.replace("<CONTEXT>", "<CONTEXT></GRAPHICS>"), 7)
    assert b"hidden" not in response and b"</methodResponse>" not in response
