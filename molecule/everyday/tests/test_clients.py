"""oned stores what tenants' own tools send, and a refusal's advice works. No VM is started."""

import base64
import json
from xml.etree import ElementTree

import pytest

from tests.support.everyday.tenant import to_xml
from tests.support.guests.cloud import IMAGE

SMALL, PASSWORD = "CPU=0.1 MEMORY=64", "TEMPLATE/CONTEXT/PASSWORD"
LAN = "NIC=[NETWORK=lan, NETWORK_UNAME=oneadmin]"
# Attributes of a new VM, and the values that it then has.
STORED = {
    "CREATED_BY=opentofu SNAPSHOT=daily": {"USER_TEMPLATE/CREATED_BY": "opentofu", "TEMPLATE/SNAPSHOT": None},
    'USER_TEMPLATE=["ORDERED_BY"="alice"]': {"USER_TEMPLATE/USER_TEMPLATE/ORDERED_BY": "alice"},
    f'NIC_DEFAULT=[METHOD=dhcp, DNS="192.0.2.53"] {LAN}': {"TEMPLATE/NIC/DNS": "192.0.2.53"},
    'OS=[KERNEL_CMD="ks=http://[2001:db8::8]/a?b&c"]': {"TEMPLATE/OS/KERNEL_CMD": "ks=http://[2001:db8::8]/a?b&c"},
    f'DISK=[IMAGE="{IMAGE}", IMAGE_UNAME=oneadmin] TEMPLATE_ID=0': {"TEMPLATE/TEMPLATE_ID": None},
}


@pytest.fixture
def share(site, tenant):
    """Give all users a new template or network of oneadmin."""

    def create(kind, name, text):
        number = site.call(f"one.{kind}.allocate", f'NAME="{name}"\n{text}', *[-1] * (kind == "vn"))
        created.append((kind, number))
        site.call(f"one.{kind}.chmod", number, *[-1] * 6, 1, 0, 0)
        if kind == "vn":
            # oned adds the ranges once its driver has answered.
            tenant.wait(kind, number, lambda one: one.find("AR_POOL/AR") is not None)
        return number

    created = []
    yield create
    for vm in ElementTree.fromstring(site.call("one.vmpool.info", tenant.id, -1, -1, -1)):
        site.call("one.vm.recover", int(vm.findtext("ID")), 3)
    for kind, number in reversed(created):
        if kind == "vn":
            # oned frees the leases of a deleted reservation or VM in the background.
            site.wait(kind, number, lambda one: one.findtext("USED_LEASES") == "0")
        site.call(f"one.{kind}.delete", number)


def read_plain(site, vm, path):
    return ElementTree.fromstring(site.call("one.vm.info", vm, True)).findtext(path)


@pytest.mark.parametrize("text", STORED)
def test_vm_has_what_was_sent(tenant, text):
    vm = tenant.read("vm", tenant.api.call("one.vm.allocate", f"{SMALL} {text}", True))
    assert {path: vm.findtext(path) for path in STORED[text]} == STORED[text]


@pytest.mark.parametrize("is_shared", [False, True])
def test_vm_from_a_copy_of_a_template_has_its_password(site, tenant, stranger, share, is_shared):
    text = f'{SMALL} CONTEXT=[PASSWORD="$TYPED.{is_shared}"]'
    source = (
        share("template", "copied", text) if is_shared else tenant.api.call("one.template.allocate", f"NAME=a {text}")
    )
    copy = f'{SMALL} {LAN} CONTEXT=[PASSWORD="{tenant.read("template", source).findtext(PASSWORD)}"] TYPED=Harbor7'
    assert read_plain(site, tenant.api.call("one.vm.allocate", copy, True), PASSWORD) == f"Harbor7.{is_shared}"
    site.call("one.template.chmod", source, *[-1] * 6, 0, 0, 0)
    with pytest.raises(AssertionError, match="not yours"):
        stranger.api.call("one.vm.allocate", copy, True)


def test_shared_template_has_what_a_tenant_may_not_send(site, tenant, share):
    raw = 'RAW=[TYPE=kvm, VALIDATE=NO, DATA="<features/>"]'
    with pytest.raises(AssertionError, match=r"VM_RESTRICTED_ATTR .* template that you then instantiate"):
        tenant.api.call("one.template.allocate", f"NAME=windows {raw}")
    source = share("template", "course", f'{SMALL} {raw} CONTEXT=[PASSWORD="Course$UNAME", SCRIPT="app:$TYPED | a"]')
    vm = tenant.api.call("one.template.instantiate", source, "", True, 'TYPED="r4Tn8vQz^"')
    found = [read_plain(site, vm, path) for path in (PASSWORD, "TEMPLATE/CONTEXT/SCRIPT", "TEMPLATE/RAW/DATA")]
    assert found == [f"Course{tenant.name}", "app:r4Tn8vQz^ | a", "<features/>"]


def test_variables_read_networks(tenant, share):
    wiring = "VN_MAD=dummy BRIDGE=clients ROOM=b2 AR=[TYPE=ETHER, SIZE=2]"
    numbers = [share("vn", name, wiring) for name in ("dmz-1", "dmz-2")]
    nics = " ".join(f"NIC=[NETWORK_ID={number}]" for number in numbers)
    wholes = ", ".join(f'N{number}="$NETWORK[TEMPLATE, NETWORK_ID={number}]"' for number in numbers)
    requirement = r'SCHED_REQUIREMENTS="ROOM = \"$NETWORK[ROOM, NETWORK=\"dmz-1\"]\""'
    vm = tenant.read("vm", tenant.api.call("one.vm.allocate", f"{SMALL} {nics} CONTEXT=[{wholes}] {requirement}", True))
    assert vm.findtext("USER_TEMPLATE/SCHED_REQUIREMENTS") == 'ROOM = "b2"'
    assert b"<NAME>dmz-2</NAME>" in base64.b64decode(vm.findtext(f"TEMPLATE/CONTEXT/N{numbers[1]}"))


def test_rule_keeps_its_remark(tenant):
    rule = 'NAME=web RULE=[PROTOCOL=TCP, RULE_TYPE=inbound, RANGE=22, DESCRIPTION="Bob\'s office"]'
    group = tenant.read("secgroup", tenant.api.call("one.secgroup.allocate", rule))
    assert group.findtext("TEMPLATE/RULE/DESCRIPTION") == "Bob's office"


def test_search_finds_an_underscore_and_a_schedule_keeps_an_apostrophe(tenant):
    vm, _other = (tenant.api.call("one.vm.allocate", f"NAME={name} {SMALL}", True) for name in ("db_1", "db-1"))
    pool = ElementTree.fromstring(tenant.api.call("one.vmpool.info", -2, -1, -1, -1, r"VM.NAME=db\_1"))
    assert [one.findtext("NAME") for one in pool] == ["db_1"]
    tenant.api.call("one.vm.schedadd", vm, 'SCHED_ACTION=[ACTION=snapshot-create, TIME="+9999", ARGS="Monday\'s > a"]')
    assert tenant.read("vm", vm).findtext("TEMPLATE/SCHED_ACTION/ARGS") == "Monday's > a"


def test_labelled_reservation_keeps_its_vlans(site, tenant, stranger, share):
    wired = "TYPE=IP4, IP=203.0.113.40, SIZE=2, VLAN_ID=210, MTU=1400, FILTER_IP_SPOOFING=YES"
    parent = share("vn", "tagged", f"VN_MAD=802.1Q PHYDEV=clients VLAN_ID=209 OLD=a AR=[{wired}]")
    own, label = tenant.api.call("one.vn.reserve", parent, "NAME=balancer SIZE=1"), "AR=[AR_ID=0, SERVICE_NAME=shop]"
    tenant.api.call("one.vn.update_ar", own, label)
    whole = {one.tag: one.text or "" for one in tenant.read("vn", own).find("TEMPLATE")}
    del whole["OLD"], whole["PHYDEV"]
    tenant.api.call("one.vn.update", own, to_xml({**whole, "TEAM": "web"}), 0)
    for user, number, text in (
        (stranger, own, label),
        (tenant, parent, label),
        (tenant, own, "AR=[AR_ID=0, VLAN_ID=5]"),
    ):
        with pytest.raises(AssertionError, match="ot authorized"):
            user.api.call("one.vn.update_ar", number, text)
    site.call("one.vn.lock", own, 2, False)
    with pytest.raises(AssertionError, match="MANAGE NET"):
        tenant.api.call("one.vn.update_ar", own, "AR=[AR_ID=0, SERVICE_NAME=other]")
    site.call("one.vn.unlock", own)
    found = tenant.read("vn", own)
    tenant.api.call("one.vn.delete", own)
    paths = ("TEMPLATE/TEAM", "TEMPLATE/OLD", "VLAN_ID", "PHYDEV")
    assert [found.findtext(path) for path in paths] == ["web", None, "209", "clients"]
    keys = ("SERVICE_NAME", "VLAN_ID", "MTU", "FILTER_IP_SPOOFING")
    assert [found.findtext(f"AR_POOL/AR/{key}") for key in keys] == ["shop", "210", "1400", "YES"]


def test_vlan_rule_of_a_group_covers_a_range(site, tenant, share):
    parent = share("vn", "granted", "VN_MAD=802.1Q PHYDEV=clients VLAN_ID=219 AR=[TYPE=ETHER, SIZE=2, VLAN_ID=220]")
    own = tenant.api.call("one.vn.reserve", parent, "NAME=moved SIZE=1")
    group = int(tenant.read("vn", own).findtext("GID"))
    site.call("one.group.vlan", group, 'RULE=[SCOPE=VLAN_ID, ID=221, VNTEMPLATE="-1"]')
    tenant.api.call("one.vn.update_ar", own, "AR=[AR_ID=0, VLAN_ID=221]")
    found = tenant.read("vn", own).findtext("AR_POOL/AR/VLAN_ID")
    site.call("one.group.vlan", group, "")
    tenant.api.call("one.vn.delete", own)
    assert found == "221"


def test_service_makes_a_router_of_a_template_with_prices(site, tenant, share):
    # VROUTER/* CREATE, which a declared group lacks.
    site.call("one.acl.addrule", f"{2**32 + tenant.id:x}", "4000400000000", "8")
    network = share("vn", "edge", "VN_MAD=dummy BRIDGE=clients AR=[TYPE=IP4, IP=203.0.113.50, SIZE=4]")
    source = share("template", "router", f'{SMALL} VROUTER=YES CPU_COST=0.02 CONTEXT=[PASSWORD="Harbor7"]')
    contents = {"NIC": [{"NETWORK_ID": str(network), "FLOATING_IP": "yes"}]}
    role = {"name": "edge", "type": "vr", "template_id": source, "cardinality": 1, "template_contents": contents}
    service = tenant.start_service("shop", {"on_hold": True, "roles": [role]})
    found = tenant.wait("document", service, lambda one: "deploy_id" in "".join(one.itertext()))
    (role,) = json.loads(found.findtext("TEMPLATE/BODY"))["roles"]
    values = [read_plain(site, role["nodes"][0]["deploy_id"], path) for path in ("TEMPLATE/CPU_COST", PASSWORD)]
    site.call("one.vrouter.delete", int(role["vrouter_id"]))
    assert values == ["0.02", "Harbor7"]
