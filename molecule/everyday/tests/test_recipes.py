"""The manual's recipes for a viewer, a token with an expiry and a limit on IOPS work as printed."""

import base64
import dataclasses
import json
import re
import secrets
import shlex
import time
import xml.etree.ElementTree as ET

import pytest

from tests.support.client.fireedge import FireEdgeUser
from tests.support.client.rpc import call, request
from tests.support.everyday.gateways import MANUAL
from tests.support.everyday.settings import GROUPS, VIEWERS
from tests.support.everyday.tenant import RefusedError, temporary_tenant, to_xml
from tests.support.guests.cloud import ALL, ALL_OWNERS, POWEROFF, RUNNING, TEMPLATE, Guest
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for

TOKEN_S = 40
SECRET = f"secret.{secrets.token_hex(8)}"
POOLS = {
    **dict.fromkeys(("cluster", "datastore", "group", "host", "market", "user", "vdc"), ()),
    **dict.fromkeys(("image", "secgroup", "template", "vmgroup", "vn", "vrouter"), (ALL_OWNERS, ALL, ALL)),
    "vm": (ALL_OWNERS, ALL, ALL, ALL),
}


def read_recipe(page, word, replacements):
    (script,) = (block for block in re.findall(r"(?s)```sh\n(.*?)```", (MANUAL / page).read_text()) if word in block)
    for example, value in replacements.items():
        assert example in script
        script = script.replace(example, value)
    return script


def open_with(site, user, url, method="GET"):
    headers = {"Authorization": f"Basic {base64.b64encode(user.api.session.encode()).decode()}"}
    return request(method, url, 60, b"", headers, site.ca)


@pytest.fixture(scope="module")
def viewer(site, operator):
    if VIEWERS not in list_ids(site, "group"):
        variables = json.dumps({"one_groups": {**GROUPS, VIEWERS: {}}})
        operator.run("site", "--tags=resources", f"--extra-vars={variables}").must_succeed()
    with temporary_tenant(site, "test_recipes-viewer", VIEWERS) as user:
        yield user


@pytest.fixture(scope="module")
def vm(tenant):
    graphics = {"TYPE": "VNC", "PASSWD": SECRET[:8]}
    tenant.api.call("one.user.update", tenant.id, f'NOTE="{SECRET}"', 1)
    return tenant.start("vm", CONTEXT={"NETWORK": "YES", "DB_LOGIN": SECRET}, GRAPHICS=graphics, DESCRIPTION=SECRET)


def test_viewer_sees_every_object_but_no_secret(site, viewer, vm):
    stored = site.read("user", 0)
    hidden = (SECRET[:8], stored.findtext("PASSWORD"), stored.findtext("TEMPLATE/TOKEN_PASSWORD"))
    for kind, arguments in POOLS.items():
        before, shown, after = (one.call(f"one.{kind}pool.info", *arguments) for one in (site, viewer.api, site))
        ids = [{one.text for one in ET.fromstring(pool).iterfind("*/ID")} for pool in (before, shown, after)]
        assert ids[1] >= ids[0] & ids[2], kind
        assert not [word for word in (*hidden, "SECRET>", "PASSWORD>") if word in shown], kind
    assert SECRET in site.call("one.vm.info", vm.id) and SECRET[:8] not in viewer.api.call("one.vm.info", vm.id, True)
    assert Guest.read(viewer.read("vm", vm.id)) == vm.guest
    assert viewer.send("GET", f"vm/info/{vm.id}")["VM"]["UNAME"] == vm.owner.name


def test_viewer_changes_nothing(viewer, vm):
    template = viewer.find("template", TEMPLATE)
    for method, *arguments in (
        ("one.vm.action", "reboot", vm.id),
        ("one.template.instantiate", template, "refused", True, "", False),
        ("one.template.clone", template, "refused", False),
        ("one.template.allocate", to_xml({"NAME": "refused"})),
        ("one.user.login", vm.owner.name, "", 60, -1),
    ):
        with pytest.raises(AssertionError, match="A viewer may only read"):
            viewer.api.call(method, *arguments)
    with pytest.raises(RefusedError, match="A viewer may only read"):
        viewer.send("PUT", f"vm/action/{vm.id}", action="reboot")


def test_viewer_gets_neither_the_log_nor_the_consoles_address(viewer, vm):
    def ask_for_log():
        return [user.web.send("GET", f"vm/{vm.id}/logs", {}).status for user in (vm.owner, viewer)]

    # The leader's log takes a moment to reach the web hosts.
    assert wait_for(ask_for_log, lambda statuses: statuses[0] == 200, 60, 1) == [200, 403]
    path, port = f"vm/{vm.id}/guacamole/vnc?download=true", vm.read().findtext("TEMPLATE/GRAPHICS/PORT")
    owners, viewers = (base64.b64decode(user.send("GET", path)).decode() for user in (vm.owner, viewer))
    assert port in owners and port not in viewers and SECRET[:8] not in viewers


def test_viewer_only_reads_service_templates(site, viewer, tenant):
    role = {"name": "db", "type": "vm", "template_id": tenant.find("template", TEMPLATE), "cardinality": 0}
    template = {"name": "recipe", "deployment": "straight", "description": SECRET, "roles": [role]}
    number = tenant.send("POST", "service_template", template=template)["DOCUMENT"]["ID"]
    shown = viewer.send("GET", f"service_template/{number}")
    assert shown["DOCUMENT"]["TEMPLATE"]["BODY"]["roles"][0]["name"] == "db" and SECRET not in str(shown)
    deletion = open_with(site, viewer, f"{site.web}:2474/service_template/{number}", "DELETE")
    assert b"A viewer may only read" in deletion.body
    assert SECRET in str(tenant.send("GET", f"service_template/{number}"))


def test_status_page_admits_a_viewer_but_no_tenant(site, viewer, tenant):
    assert [open_with(site, user, f"{site.web}/status/").status for user in (viewer, tenant)] == [200, 401]
    assert viewer.name not in list_ids(tenant.api, "user")


def test_token_works_until_its_expiry_and_cannot_outlast_it(site, stranger):
    values = {"https://192.0.2.10:2633/RPC2": site.api, "login ci": f"login {stranger.name}", "7776000": str(TOKEN_S)}
    command = shlex.quote(read_recipe("automation.md", "oneuser login", values))
    # script(1) provides the terminal on which the password is typed.
    typed = f"cd $(mktemp -d); echo {stranger.password} | script -qec {command} /dev/null >&2"
    mode, session = site.shell(min(site.endpoints), f"{typed}; stat -c %a ci.auth; cat ci.auth; rm -r $PWD").split()
    robot, token = dataclasses.replace(site, session=session), session.partition(":")[2]
    assert (mode, len(token)) == ("600", 64)
    expiry = int(robot.read("user", -1).findtext("LOGIN_TOKEN/EXPIRATION_TIME"))
    robot.call("one.template.delete", robot.call("one.template.allocate", to_xml({"NAME": "by-token"})))
    call(site.api, "one.user.login", (session, stranger.name, "", -1, -1), 20, site.ca)
    assert all(0 < int(end.text) <= expiry for end in stranger.read("user", -1).iter("EXPIRATION_TIME"))
    with pytest.raises(AssertionError, match="with an expiry cannot"):
        robot.call("one.user.passwd", stranger.id, "new")
    assert FireEdgeUser(site.web, site.ca).login(session) != 200 and time.time() < expiry

    def is_accepted():
        return call(site.api, "one.user.info", (session, -1), 20, site.ca).outcome == "acknowledged"

    assert not wait_for(is_accepted, lambda accepted: not accepted, TOKEN_S + 10, 1)
    assert time.time() >= expiry
    assert stranger.read("user", -1).findtext("NAME") == stranger.name


def measure_iops(vm, requests):
    """Time direct reads in the guest. With blocks smaller than a page, BusyBox's dd silently uses the cache."""
    read = f"dd if=/dev/vda of=/dev/null bs=4k count={requests} iflag=direct status=none"
    start, end = (float(line.split()[0]) for line in vm.run(f"cat /proc/uptime; {read}; cat /proc/uptime").splitlines())
    return requests / (end - start)


def test_iops_limit_applies_at_once_and_stays(site, vm):
    # An emulated guest on a busy host does not reach the manual's figure.
    limit, boot = 20, vm.boot_id()

    def set_limit(value):
        values = {"one-7": f"one-{vm.id}", "limit 200": f"limit {value}"}
        site.shell(vm.guest.node, read_recipe("tenants.md", "rbd_qos", values))

    def assert_limited():
        assert 0.5 * limit < measure_iops(vm, 6 * limit) < 1.3 * limit

    assert measure_iops(vm, 6 * limit) > 2 * limit
    set_limit(limit)
    assert_limited()
    first = vm.guest.node
    site.move(vm.guest, min(site.hosts().keys() - {first}))
    assert_limited()
    assert vm.boot_id() == boot
    # Like a failover, this starts a new QEMU on another node.
    vm.act("poweroff-hard", POWEROFF)
    site.call("one.vm.migrate", vm.id, site.hosts()[first][0], False, False, -1, 0)
    site.reaches(vm.guest, POWEROFF, first)
    vm.act("resume", RUNNING)
    assert_limited()
    set_limit(0)
    assert measure_iops(vm, 6 * limit) > 2 * limit
