"""No request makes an object too large to replicate, and large ordinary objects work."""

import base64
import hashlib
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.client.rpc import call
from tests.support.everyday.storage import on_cd
from tests.support.everyday.tenant import RefusedError, to_xml

LIMIT = 512 * 1024
TOO_LARGE = "the limit is 512 KiB"
SCRIPT = "# A line of a long start script, with <markup> & 'quotes'.\n" * 1700 + "true"
CONTEXT = {"START_SCRIPT": SCRIPT, "START_SCRIPT_BASE64": base64.b64encode(SCRIPT.encode()).decode()}
DOCUMENT_TYPE = 4202


def fill(name, kib):
    return f'{name}="{"x" * kib * 1024}"\n'


def refusal(api, method, *arguments, url=""):
    answer = call(url or api.api, f"one.{method}", (api.session, *arguments), 60, api.ca)
    return "" if answer.outcome == "acknowledged" else answer.reason


def measure(site, kind, number):
    return len(site.call(f"one.{kind}.info", number))


@pytest.fixture
def template(tenant, request):
    number = tenant.api.call("one.template.allocate", f'NAME="{request.node.name}"\nCPU=0.1\nMEMORY=32')
    yield number
    tenant.api.call("one.template.delete", number)


def test_appends_stop_at_the_limit_for_everyone(site, tenant, template):
    for name in "AB":
        tenant.api.call("one.template.update", template, fill(name, 250), 1)
    for api in (tenant.api, site):
        assert TOO_LARGE in refusal(api, "template.update", template, fill("C", 20), 1)
    with pytest.raises(RefusedError, match=TOO_LARGE):
        tenant.send("PUT", f"template/update/{template}", template=fill("C", 20), replace=1)
    tenant.api.call("one.template.update", template, fill("A", 255), 1)
    assert LIMIT - 10_000 < measure(site, "template", template) < LIMIT


@pytest.mark.parametrize(("ports", "factor"), [((2633,), 1), ((2633, 2643), 2)], ids=["api", "all-gates"])
def test_parallel_appends_stay_near_the_limit(site, tenant, template, ports, factor):
    def append(index):
        url = f"{tenant.url}:{ports[index % len(ports)]}/RPC2"
        return refusal(tenant.api, "template.update", template, fill(f"A{index}", 60), 1, url=url)

    with ThreadPoolExecutor(10) as pool:
        assert any(TOO_LARGE in reason for reason in list(pool.map(append, range(30))))
    assert measure(site, "template", template) < factor * LIMIT


def test_vm_cannot_grow_past_the_limit(site, tenant):
    vm = tenant.api.call("one.vm.allocate", f"CPU=0.1\nMEMORY=32\nCONTEXT=[{fill('A', 300)}]\n{fill('B', 100)}", True)
    for method, *arguments in (
        ("update", fill("C", 150), 1),
        ("updateconf", f"CONTEXT=[{fill('C', 150)}]", 1),
        ("updateconf", 'CONTEXT=[C="$B $B"]', 1),
        ("schedadd", f'SCHED_ACTION=[ACTION=hold,TIME="+9999",{fill("ARGS", 150)}]'),
    ):
        assert TOO_LARGE in refusal(tenant.api, f"vm.{method}", vm, *arguments)
    tenant.api.call("one.vm.updateconf", vm, 'CONTEXT=[C="$B"]', 1)
    assert 500 * 1024 < measure(site, "vm", vm) < LIMIT


def test_variables_count_as_expanded(tenant, template):
    tenant.api.call("one.template.update", template, f'CONTEXT=[A="{"$B $USER[B] " * 3}"]', 1)
    tenant.api.call("one.user.update", tenant.id, fill("B", 90), 1)
    assert TOO_LARGE in refusal(tenant.api, "template.instantiate", template, "", True, fill("B", 90), False)
    vm = tenant.api.call("one.template.instantiate", template, "", True, fill("B", 10), False)
    assert len(tenant.read("vm", vm).findtext("TEMPLATE/CONTEXT/A")) > 300 * 1024


def test_oversized_template_can_be_used_shrunk_and_deleted(site, tenant, template):
    direct = f"http://{site.leader().address}:2633/RPC2"
    assert not refusal(site, "template.update", template, fill("A", 300) + fill("B", 300), 1, url=direct)
    vm = tenant.api.call("one.template.instantiate", template, "oversized", True, "MEMORY=48", False)
    tenant.api.call("one.vm.rename", vm, "still oversized")
    for kind, number in (("template", template), ("vm", vm)):
        assert TOO_LARGE in refusal(tenant.api, f"{kind}.update", number, "C=1", 1)
        tenant.api.call(f"one.{kind}.update", number, fill("A", 280), 1)
        assert measure(site, kind, number) > LIMIT
    tenant.api.call("one.vm.action", "terminate", vm)


def test_what_vms_copy_is_limited(tenant):
    lan = tenant.find("vn", "lan")
    rules = [f"RULE=[PROTOCOL=TCP,RULE_TYPE=inbound,RANGE={port},NETWORK_ID={lan}]\n" for port in range(1, 601)]
    group = tenant.api.call("one.secgroup.allocate", f"NAME=many\n{''.join(rules)}")
    assert "security groups" in refusal(tenant.api, "secgroup.clone", group, "more")
    tenant.api.call("one.secgroup.update", group, "".join(rules[:100]), 0)
    tenant.api.call("one.secgroup.clone", group, "more")
    assert TOO_LARGE in refusal(tenant.api, "vn.reserve", lan, "NAME=all\nSIZE=100000")
    reservation = tenant.api.call("one.vn.reserve", lan, "NAME=two\nSIZE=1")
    tenant.api.call("one.vn.reserve", lan, f"NETWORK_ID={reservation}\nSIZE=1")
    assert "at most 2 KiB" in refusal(tenant.api, "vn.update", reservation, fill("DNS", 3), 1)
    tenant.api.call("one.vn.update", reservation, 'DNS="192.0.2.53"', 1)


def test_number_of_documents_is_limited_across_their_types(site, stranger):
    limit = int(json.loads(site.shell("one1", "cat /etc/nebula-ha/api-gate.json"))["objects_per_user"])
    role = {"name": "web", "type": "vm", "template_id": 0}

    def create(name):
        return int(
            stranger.send("POST", "service_template", template={"name": name, "roles": [role]})["DOCUMENT"]["ID"]
        )

    first = create("first")
    # One record instead of a thousand. The IDs are far above those that oned will give.
    digits = " UNION ".join(f"SELECT {number} AS n" for number in range(limit - 1))
    rows = f"SELECT 2000000000 + n, '<DOCUMENT/>', {DOCUMENT_TYPE + 1}, {stranger.id} FROM ({digits}) AS numbers"
    site.call("one.system.sql", f"INSERT INTO document_pool (oid, body, type, uid) {rows}", False)
    try:
        with pytest.raises(RefusedError, match="api_gate_objects_per_user"):
            create("more")
        stranger.api.call("one.template.allocate", "NAME=other-kind")
        stranger.api.call("one.document.delete", first)
        first = create("again")
    finally:
        site.call("one.system.sql", f"DELETE FROM document_pool WHERE type = {DOCUMENT_TYPE + 1}", False)
        site.call("one.document.delete", first)


def test_vm_has_room_for_long_start_scripts_and_20_disks(tenant, template):
    attributes = to_xml({"CONTEXT": CONTEXT, "DISK": [{"TYPE": "fs", "SIZE": 1, "FORMAT": "raw"}] * 20})
    tenant.send("PUT", f"template/update/{template}", template=attributes, replace=1)
    vm = tenant.send("PUT", f"template/instantiate/{template}", name="disks", hold=True, template=attributes)
    tenant.api.call("one.vm.updateconf", int(vm), to_xml({"CONTEXT": {**CONTEXT, "NOTE": SCRIPT}}), 0)
    assert len(tenant.read("vm", int(vm)).findall("TEMPLATE/DISK")) == 20


def test_long_start_script_reaches_the_guest(tenant):
    vm = tenant.start_with_context("script", CONTEXT)
    digest = hashlib.md5(SCRIPT.encode(), usedforsecurity=False).hexdigest()
    vm.expect(on_cd("sr0", '. ./context.sh; printf %s "$START_SCRIPT" | md5sum'), f"{digest}  -")
