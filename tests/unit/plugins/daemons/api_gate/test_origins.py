# SPDX-License-Identifier: Apache-2.0
"""Values that come back from stored objects. alice is user 5, and cannot use the template CLOSED."""

import pytest

from plugins.daemons.api_gate.origins import MAX_ORIGINS
from plugins.daemons.lib.user_input import templates

from .test_inspection import FOREIGN, OWN, Oned

OPEN, CLOSED, PLAIN, VM, ROUTER = 1, 2, 3, 7, 8
PASSWORD = f'CONTEXT=[PASSWORD="{OWN}"]'
CALLS = [
    ("vm.allocate",),
    ("template.allocate",),
    ("vrouter.allocate",),
    ("template.update", PLAIN),
    ("vm.updateconf", VM),
    ("template.instantiate", PLAIN, "", False),
    ("vrouter.instantiate", ROUTER, 1, PLAIN, "", False),
]


@pytest.fixture(params=["record", "enforce"])
def oned(request, tmp_path):
    oned = Oned(tmp_path, is_enforced=request.param == "enforce")
    for kind, number in (("template", PLAIN), ("vm", VM), ("vrouter", ROUTER)):
        oned.put(kind, number)
    oned.unreadable.add(("template", CLOSED))
    oned.plain[OWN] = "Blue.Harbor7"
    return oned


def send(oned, call, text, **options):
    oned.count = 0
    oned.call(*call, text, *[1] * (call[0] == "template.update"), **options)
    return templates.read(oned.forwarded[-1].string(len(call)))


@pytest.mark.parametrize(("kind", "owner"), [("template", 5), ("template", 0), ("vm", 5)])
def test_password_of_a_usable_template_or_an_own_vm_passes_by_every_method(oned, kind, owner):
    oned.put(kind, OPEN, PASSWORD, owner=owner)
    for call in CALLS:
        assert send(oned, call, PASSWORD).findtext("CONTEXT/PASSWORD") == OWN


@pytest.mark.parametrize(
    "origin",
    [
        ("template", CLOSED, PASSWORD, "", 6),
        ("template", OPEN, PASSWORD, "<LOCK><LOCKED>1</LOCKED></LOCK>", 0),
        ("vm", OPEN, PASSWORD, "", 6),
        ("template", OPEN, f'PASSWORD="{OWN}"'),
        ("template", PLAIN, f'SSH_PASSPHRASE="{OWN}"'),
    ],
    ids=["closed", "locked", "another's VM", "unencrypted attribute", "other encrypted attribute"],
)
def test_password_from_anywhere_else_stays_refused(oned, origin):
    oned.put(*origin)
    for call in CALLS:
        oned.refuses("CONTEXT/PASSWORD .* not yours", *call, PASSWORD)


def test_guest_has_no_origins_but_its_vm(oned):
    oned.put("template", OPEN, PASSWORD)
    oned.refuses("not yours", "vm.update", VM, PASSWORD, 1, via="onegate")


@pytest.mark.parametrize("kind", ["template", "vm"])
def test_variables_in_a_copied_password_are_judged(oned, kind):
    oned.put(kind, OPEN, PASSWORD)
    oned.plain[OWN] = "$TYPED"
    for call in (("vm.allocate",), ("template.instantiate", PLAIN, "", False)):
        send(oned, call, f"{PASSWORD} TYPED=horse")
        oned.refuses(r"not yours\. Add .* to the value of \$TYPED", *call, f'{PASSWORD} TYPED="{FOREIGN}"')


def test_copy_of_a_usable_template_may_have_its_unlisted_values(tmp_path):
    oned, unlisted = Oned(tmp_path, is_enforced=True), "GRAPHICS=[COMMAND=a] NEBULA_HA_OWNER=b"
    oned.put("template", CLOSED, unlisted)
    oned.unreadable.add(("template", CLOSED))
    oned.refuses("GRAPHICS/COMMAND", "vm.allocate", unlisted)
    oned.put("template", OPEN, f"{unlisted} OS=[UUID=c] CPU_COST=0", owner=0)
    oned.put("template", PLAIN, "OS=[BOOTLOADER=d]")
    for call in CALLS[:2]:
        assert send(oned, call, f"{unlisted} NIC=[NETWORK=lan]").findtext("GRAPHICS/COMMAND") == "a"
        # A dangerous value, one that oned restricts, and one of a second template.
        for more in ("OS=[UUID=c]", "CPU_COST=0", "OS=[BOOTLOADER=d]"):
            oned.refuses("restricted", *call, f"{unlisted} {more}")


def test_copied_template_is_found_among_hundreds_that_share_a_value(tmp_path):
    oned, text = Oned(tmp_path, is_enforced=True), "GRAPHICS=[COMMAND=a] OS=[BOOTLOADER=b{}]"
    for number in range(100, 400):
        oned.put("template", number, text.format(number), owner=0)
    assert send(oned, CALLS[0], text.format(250)).findtext("OS/BOOTLOADER") == "b250"
    assert oned.asked.count("one.template.info") == 1


def test_one_call_causes_few_searches(oned):
    texts = [f'CONTEXT=[PASSWORD="{number:0>43}="]' for number in range(100, 150)]
    for number, text in enumerate(texts, 100):
        oned.put("vm", number, text)
    oned.refuses("not yours", "vm.update", VM, " ".join(texts), 1)
    assert oned.asked.count("one.system.sqlquery") == 2 * MAX_ORIGINS


@pytest.mark.parametrize("plain", ["Harbor7", "^@Harbor7"])
def test_refusal_tells_nothing_about_the_password_of_an_unreadable_vm(oned, plain):
    oned.put("vm", CLOSED, PASSWORD, owner=6)
    oned.unreadable.add(("vm", CLOSED))
    oned.plain[OWN] = plain
    oned.refuses(r"^Not authorized to perform USE VM", "vm.updateconf", CLOSED, 'CONTEXT=[A="@^_$CONTEXT[PASSWORD]"]')


@pytest.mark.parametrize("call", [*CALLS[:2], *CALLS[-2:]])
def test_template_id_is_removed_unless_an_administrator_sends_it(oned, call):
    assert [one.tag for one in send(oned, call, "CPU=1 TEMPLATE_ID=3 template_id=4")] == ["CPU"]
    assert send(oned, call, "TEMPLATE_ID=3", user="oneadmin").findtext("TEMPLATE_ID") == "3"


def test_template_id_is_removed_beside_a_recorded_value(tmp_path):
    assert [one.tag for one in send(Oned(tmp_path), CALLS[0], "OS=[BOOTLOADER=a] TEMPLATE_ID=3")] == ["OS"]


def test_router_takes_the_template_of_its_vms_but_no_wiring(tmp_path):
    oned, text = Oned(tmp_path, is_enforced=True), 'CPU_COST=0.02 RAW=[DATA="<a/>"] NEBULA_HA_PRIORITY=1'
    oned.put("template", OPEN, f"{text} NIC=[NETWORK_ID=1, BRIDGE=br0]", owner=0)
    oned.put("vrouter", ROUTER, text)
    oned.call("vrouter.allocate", f"{text} NIC=[NETWORK_ID=1, FLOATING_IP=yes]")
    oned.call("vrouter.instantiate", ROUTER, 1, OPEN, "", False, text)
    oned.refuses("^NIC/BRIDGE", "vrouter.allocate", f"{text} NIC=[NETWORK_ID=1, BRIDGE=br0]")
    oned.refuses("^CPU_COST", "vrouter.instantiate", ROUTER, 1, OPEN, "", False, "CPU_COST=0")


def test_labelled_range_keeps_its_vlan_and_mtu(oned):
    stored = "<AR_ID>0</AR_ID><VLAN_ID>210</VLAN_ID><MTU>9000</MTU><OLD>a</OLD>"
    oned.put("vn", 9, rest=f"<AR_POOL><AR>{stored}</AR></AR_POOL>")
    label = "AR=[AR_ID=0, SERVICE_NAME=shop]"
    (sent,) = send(oned, ("vn.update_ar", 9), label)
    assert [key.text for key in sent] == ["0", "shop", "210", "9000"]
    assert send(oned, ("vn.update_ar", 9), f"AR=a {label}").findtext("AR/MTU") == "9000"
    assert send(oned, ("vn.update_ar", 9), label, user="oneadmin").find("AR/VLAN_ID") is None
    oned.refuses(r"^AR/VLAN_ID must keep .* unsafe\.$", "vn.update_ar", 9, 'AR=[AR_ID=0, VLAN_ID=""]')
