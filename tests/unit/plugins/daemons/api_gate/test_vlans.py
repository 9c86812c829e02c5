# SPDX-License-Identifier: Apache-2.0
"""Updates that oned refuses for a VLAN that they do not change."""

import xmlrpc.client

import pytest

from plugins.daemons.api_gate.admission import Admission
from plugins.daemons.lib.user_input import calls, templates
from plugins.module_utils._allow_list.checker import AllowList

from .test_inspection import Oned

NETWORK, LABEL = 9, "AR=[AR_ID=1, SERVICE_NAME=shop{}]"
RANGES = (
    "<AR><AR_ID>0</AR_ID><VLAN_ID>211</VLAN_ID></AR>"
    "<AR><AR_ID>1</AR_ID><VLAN_ID>210</VLAN_ID><BRIDGE>br1</BRIDGE><DNS>192.0.2.53</DNS><OLD>a</OLD></AR>"
)


def respond(text, code=calls.AUTHORIZATION):
    return xmlrpc.client.dumps(([False, f"[one.vn.update_ar] User [5] : {text}", code],), methodresponse=True).encode()


NO_RULE = "User is not authorized to use the requested VLAN_ID"
REFUSED = respond(NO_RULE)


@pytest.fixture(params=["record", "enforce"])
def oned(request, tmp_path):
    oned = Oned(tmp_path, is_enforced=request.param == "enforce")
    oned.put("vn", NETWORK, "VLAN_ID=7 A=1 B=2", f"<AR_POOL>{RANGES}</AR_POOL>")
    oned.running_conf = 'VNET_RESTRICTED_ATTR="AR/BRIDGE" VNET_RESTRICTED_ATTR="ar/dns" VNET_RESTRICTED_ATTR="TIER"'
    return oned


def retry(oned, verb, *parameters, response=REFUSED):
    oned.call(f"vn.{verb}", NETWORK, *parameters, response=response)
    first, *others = oned.forwarded
    assert first.string(0) == "alice:right"
    return others[0] if others else None


@pytest.mark.parametrize("more", ["", ", VLAN_ID=210", ', DNS=192.0.2.53, CVLANS=""'])
def test_range_is_updated_by_oneadmin_with_its_stored_vlan_and_restricted_values(oned, more):
    call = retry(oned, "update_ar", f"{LABEL.format(more)} AR=[AR_ID=0, VLAN_ID=5]")
    (sent,) = templates.read(call.string(2))
    expected = {"AR_ID": "1", "SERVICE_NAME": "shop", "VLAN_ID": "210", "BRIDGE": "br1", "DNS": "192.0.2.53"}
    assert (call.string(0), {key.tag: key.text for key in sent}) == ("oneadmin:right", expected)


@pytest.mark.parametrize("more", ["VLAN_ID=211", "CVLANS=5", "DNS=192.0.2.54", 'DNS=""', "TIER=gold"])
def test_refusal_stands_if_a_vlan_or_a_restricted_value_would_change(oned, more):
    assert retry(oned, "update_ar", LABEL.format(f", {more}")) is None


def test_refusal_stands_for_an_unknown_range(oned):
    assert retry(oned, "update_ar", "AR=[AR_ID=2, VLAN_ID=210]") is None


@pytest.mark.parametrize(
    "response",
    [
        respond("Not authorized to perform MANAGE NET [9]."),
        respond(f"Error parsing {NO_RULE}"),
        respond(NO_RULE, calls.NOT_FOUND),
        xmlrpc.client.dumps(([True, NETWORK, 0],), methodresponse=True).encode(),
    ],
    ids=["no right", "quoted", "other code", "success"],
)
def test_no_other_response_causes_a_retry(oned, response):
    assert retry(oned, "update_ar", LABEL.format(""), response=response) is None


def test_workaround_can_be_turned_off(oned, tmp_path):
    vms = oned.admission.running_vms
    oned.admission = Admission(oned, tmp_path / "auth", {}, tmp_path / "oned.conf", 3, AllowList(), True, vms, False)
    assert retry(oned, "update_ar", LABEL.format("")) is None


@pytest.mark.parametrize(
    ("text", "appends", "expected"),
    [("A=3 B=2", 0, {"A": "3", "B": "2"}), ("C=1", 1, {"C": "1"}), ("A=1", 0, {"A": "1", "B": None})],
)
def test_network_is_appended_to_by_its_user_and_loses_what_a_replacement_omits(oned, text, appends, expected):
    call = retry(oned, "update", f"VLAN_ID=7 {text}", appends)
    sent = {one.tag: one.text for one in templates.read(call.string(2))}
    assert (call.string(0), sent, call.number(3)) == ("alice:right", expected, 1)


@pytest.mark.parametrize("text", ["VLAN_ID=8", 'VLAN_ID=7 VLAN_ID=""', "VLAN_ID=7 VLAN_ID=8"])
def test_refusal_stands_for_another_vlan_of_a_network(oned, text):
    assert retry(oned, "update", text, 1) is None


def test_running_gate_retries_once_and_records_one_call_of_the_user(gate, server):
    server.reset()
    server.result = xmlrpc.client.loads(REFUSED)[0][0]
    before = len(gate.read_log("refusals"))
    assert gate.call("one.vn.update", "alice:right", 7, "VLAN_ID=7 A=1", 0) == server.result
    assert [(call[0], call[-1]) for call in server.received] == [("one.vn.update", 0), ("one.vn.update", 1)]
    assert [entry["user"] for entry in gate.read_log("refusals")[before:]] == ["alice"]
