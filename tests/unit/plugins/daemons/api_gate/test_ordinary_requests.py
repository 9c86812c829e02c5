# SPDX-License-Identifier: Apache-2.0
"""What tenants and their tools send passes unchanged, or is refused with its cause and with advice that works."""

import random
import re

import pytest

from plugins.daemons.lib.user_input import ciphertext, templates
from plugins.daemons.lib.user_input.calls import Refusal
from plugins.daemons.lib.user_input.schema import Schema
from plugins.daemons.lib.user_input.variables import SEPARATOR, Expansion
from tests.support.tenant_templates import write_xml

from .test_inspection import FOREIGN, ONED_CONF, Oned, fill

SHARED, VM = 3, 7
INSTANTIATE = ("template.instantiate", SHARED, "", False)
WHOLES = 'CONTEXT=[OUTSIDE="$NETWORK[TEMPLATE, NETWORK_ID=1]", INSIDE="$NETWORK[TEMPLATE, NETWORK_ID=2]"]'


@pytest.fixture
def oned(tmp_path):
    oned = Oned(tmp_path, is_enforced=True)
    (tmp_path / "oned.conf").write_text(ONED_CONF.replace('VNET_ENCRYPTED_ATTR = "PSK"', ""))
    for kind, number in (("template", SHARED), ("vm", VM), ("vn", 1), ("vn", 2)):
        oned.put(kind, number)
    return oned


def list_values(text):
    return [(path, one.text) for path, one in templates.list_values(templates.read(text))]


@pytest.mark.parametrize(
    "call",
    [
        ("secgroup.allocate", 'RULE=[PROTOCOL=TCP, RULE_TYPE=inbound, DESCRIPTION="SSH from Bob\'s office"]'),
        ("template.allocate", 'DISK=[IMAGE=a, COMMENT="logs & data"] NIC=[NETWORK=a, NOTE=uplink]'),
        ("template.allocate", 'NIC_DEFAULT=[MODEL=virtio, METHOD=dhcp, DNS="192.0.2.53", SSH=YES]'),
        ("template.allocate", r"""OS=[KERNEL_CMD="ks=http://[2001:db8::8]/a?b&c d=\"e f\" g='h'"]"""),
        ("template.allocate", r'SCHED_REQUIREMENTS="ROOM = \"$NETWORK[ROOM, NETWORK=\"dmz-1 (é)\"]\""'),
        ("vm.schedadd", VM, 'SCHED_ACTION=[ACTION=snapshot-create, ARGS="before Monday\'s upgrade; v1 -> v2"]'),
        (*INSTANTIATE, "CREATED_BY=opentofu IMPORTED=2026 AUTOMATIC_UPDATES=on SNAPSHOT=daily TEMPLATE=debian"),
        ("vm.allocate", 'USER_TEMPLATE=["ORDERED_BY"="alice", "STACK_ID"="5f0c-77ab"]'),
        ("vm.allocate", WHOLES),
    ],
    ids=lambda call: call[-1][:24],
)
def test_request_passes_as_it_was_sent(oned, call):
    oned.call(*call)
    assert list_values(oned.forwarded[-1].string(len(call) - 1)) == list_values(call[-1])


@pytest.mark.parametrize("search", [r"VM.NAME=db\_1", r"100\%", "VM.NAME=Bob's&VM.UID=5", "=a"])
def test_search_reaches_oned(oned, search):
    oned.call("vmpool.info", -2, -1, -1, -1, search)
    assert oned.forwarded[-1].string(5) == search


@pytest.mark.parametrize(
    ("call", "message", "corrected"),
    [
        (("vm.allocate", "DISK=[TYPE=fs, FORMAT=ext4]"), "write FS=ext4 instead", "DISK=[TYPE=fs, FS=ext4]"),
        (("image.allocate", "FORMAT=XFS"), "write FS=xfs instead", "FS=xfs"),
        (("image.allocate", 'PATH="http://a/b c"'), "each space in the URL as %20", "PATH=http://a/b%20c"),
        (("image.allocate", 'PATH="http://a/$b"'), "each $ in the URL as %24", "PATH=http://a/%24b"),
        (("image.allocate", 'PATH="/srv/a~1"'), "Remove the ~ from the path", "PATH=/srv/a1"),
        ((*INSTANTIATE, "NIC=[NETWORK=a, IP6_GLOBAL=fd00::7]"), "with IP6", "NIC=[NETWORK=a, IP6=fd00::7]"),
        (("vm.attach", VM, "DISK=[IMAGE=a, POOL_NAME=ssd]"), "a datastore that has this setting", "DISK=[IMAGE=b]"),
        (("vm.allocate", "DISK=[IMAGE=a, PERSISTENT=YES]"), "a datastore that has this setting", "DISK=[IMAGE=b]"),
    ],
    ids=range(8),
)
def test_refusal_ends_with_what_the_tenant_can_do(oned, call, message, corrected):
    oned.refuses(f"{re.escape(message)}\\.$", *call)
    oned.call(*call[:-1], corrected)


def test_reserved_tag_may_be_renamed_in_a_section_too(oned):
    oned.refuses("^DEPLOY_ID is a restricted attribute. If it is only a tag, rename it", "vm.allocate", "DEPLOY_ID=1")
    oned.refuses("^USER_TEMPLATE/LXC_PROFILES is a restricted", "vm.allocate", "USER_TEMPLATE=[LXC_PROFILES=a]")
    oned.refuses("^TEMPLATE/DESCRIPTION is a restricted", "vm.allocate", "TEMPLATE=[DESCRIPTION=a]")


def test_attribute_that_oned_restricts_needs_an_administrators_template(oned):
    raw = 'RAW=[TYPE=kvm, DATA="<features/>"]'
    oned.refuses(r"^RAW/DATA .* VM_RESTRICTED_ATTR .* template that you then instantiate\.$", "template.allocate", raw)
    oned.put("template", SHARED, raw, owner=0)
    oned.call(*INSTANTIATE, raw)


@pytest.mark.parametrize(
    "call",
    [
        *(("vm.schedadd", VM, f'SCHED_ACTION=[ARGS="{name}"]') for name in ("a<b", "R&D", "0,>a")),
        *(("vmpool.info", -2, -1, -1, -1, search) for search in ("=", "a& == b")),
        ("vm.allocate", 'OS=[KERNEL_CMD="<a"]'),
        ("vm.allocate", "USER_TEMPLATE=[TPM_STATE=a]"),
        ("vm.allocate", "SNAPSHOT=[NAME=a]"),
    ],
    ids=range(8),
)
def test_unsafe_neighbor_of_an_admitted_value_is_refused_while_recording(tmp_path, call):
    Oned(tmp_path).refuses(r"It is refused as unsafe\.$", *call)


def test_copy_of_a_vms_device_loses_what_oned_derives_again(oned):
    oned.call(*INSTANTIATE, "DISK=[IMAGE=a, TM_MAD=ceph, POOL_NAME=one] NIC=[NETWORK=b, AR_ID=0, IP6_LINK=fe80::1]")
    assert list_values(oned.forwarded[-1].string(4)) == [("DISK/IMAGE", "a"), ("NIC/NETWORK", "b")]


@pytest.mark.parametrize("password", ["Course$UNAME", "Course$NAME", "ALongerFirstPassword$VMID", "$UNAME$UID"])
def test_shared_template_makes_a_password_of_variables(oned, password):
    oned.put("template", SHARED, f'CONTEXT=[PASSWORD="{password}"]', owner=0)
    oned.call(*INSTANTIATE, "")


@pytest.mark.parametrize(
    ("password", "name"),
    [
        ("Q" * 59 + "$UNAME", ""),
        (f"{FOREIGN[:9]}$NAME", FOREIGN[9:]),
        ("Q" * 62 + "$NAME", "%i"),
        ("Q" * 62 + "$VMID", ""),
        ("Q$GNAME", ""),
        ("$SECURITY_GROUP_RULE[DESCRIPTION]", ""),
        ("$VROUTER_KEEPALIVED_PASSWORD", ""),
    ],
    ids=range(7),
)
def test_variable_completes_no_encrypted_value(oned, password, name):
    oned.put("vrouter", 8, f'KEEPALIVED_PASSWORD="{FOREIGN}"')
    oned.refuses("not yours", "vrouter.instantiate", 8, 1, SHARED, name, False, f'CONTEXT=[PASSWORD="{password}"]')


def test_typed_password_is_refused_only_if_it_would_split_the_script(oned):
    oned.put("template", SHARED, 'CONTEXT=[START_SCRIPT="echo app:$APP_SECRET | chpasswd"]', owner=0)
    for typed in ("r4Tn8vQz^", "^_^", "a@^_^"):
        oned.call(*INSTANTIATE, f'APP_SECRET="{typed}"')
    oned.refuses(r"without \^ for \$APP_SECRET\.$", *INSTANTIATE, 'APP_SECRET="a@^_^@b"')


def test_variable_that_makes_a_vm_too_large_is_named(oned):
    message = r"^With \$NETWORK\[TEMPLATE\], .* Select the object by its ID"
    oned.refuses(message, "vm.allocate", WHOLES.replace("NETWORK_ID", "NIC_ID"))
    oned.put("vn", 2, fill("A", 400))
    oned.refuses(message, "vm.allocate", WHOLES)


def test_admitted_expansion_has_no_delimiter_and_no_encrypted_value():
    draw, outcomes = random.Random(1), set()
    families = (["@", "^", "_", "@^", "^@", "^_^"], ["]", "]]", ">", "]>"], ["Q" * 5, "Q" * 6, "Q" * 11, "=", "=="])
    for _case in range(3000):
        pieces = [*draw.choice(families), ""]
        values = {name: "".join(draw.choices(pieces, k=2)) for name in "AB"}
        parts = [draw.choice(pieces), *draw.choices(["$A", "$B"], k=2), draw.choice(pieces).lstrip("Q_=]")]
        if "]]>" in "".join(parts) or "]]>" in " ".join(values.values()):
            continue
        vm = templates.read(write_xml({**values, "CONTEXT": {"PASSWORD": "".join(parts)}}))
        expansion = Expansion(vm, templates.read(""), Schema(), {}, {})
        expansion.add(vm)
        result = "".join(values.get(part[1:], "") if part.startswith("$") else part for part in parts)
        is_harmful = SEPARATOR in f"{result}@" or "]]>" in result or ciphertext.looks_encrypted(result)
        outcomes.add((is_harmful, isinstance(expansion.refusal, Refusal)))
    assert outcomes >= {(True, True), (False, False)} and (True, False) not in outcomes
