"""An account has its own rights by every way into the cloud, and the audit log says who did what."""

import base64
import json
import re
import secrets
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import unquote

import pytest

from tests.support.client.fireedge import FireEdgeUser
from tests.support.client.rpc import call, request
from tests.support.everyday.tenant import RefusedError, to_xml
from tests.support.zone.api import wait_for

PORTS = {"api": 2633, "reads": 2643}
WAYS = [*PORTS, "oneflow", "web"]
TEXT = """zoé's "script": [[ -e a ]] && cat <a >b\n# 日本語 &amp; ]] >"""


def call_by(way, user, method, *arguments, session=""):
    return call(f"{user.url}:{PORTS[way]}/RPC2", method, (session or user.api.session, *arguments), 60, user.api.ca)


def call_flow(user, method, path, body=b"", session=""):
    header = f"Basic {base64.b64encode((session or user.api.session).encode()).decode()}"
    headers = {"Authorization": header, "Content-Type": "application/json"}
    return request(method, f"{user.url}:2474/{path}", 60, body, headers, user.api.ca)


def logs_in(way, user, session):
    if way == "web":
        return FireEdgeUser(user.url, user.api.ca, timeout=60).login(session) == 200
    if way == "oneflow":
        return call_flow(user, "GET", "service", session=session).status == 200
    return call_by(way, user, "one.user.info", -1, session=session).outcome == "acknowledged"


def read_audit(site, options):
    return json.loads(site.shell("one3", f"nebula-ha audit --json {options}", 120))["entries"]


@pytest.fixture(scope="module")
def server_token(site, tenant):
    """A valid token of serveradmin, such as the web interface makes for the tenant."""
    script = f'puts OpenNebula::ServerCipherAuth.new_client.login_token(Time.now.to_i + 3600, "{tenant.name}")'
    ruby = "ruby -I /usr/lib/one/ruby -r opennebula/server_cipher_auth"
    return site.shell("one1", f"ONE_CIPHER_AUTH=/var/lib/one/.one/sunstone_auth {ruby} -e '{script}'").split(":")[2]


@pytest.mark.parametrize("way", WAYS)
def test_only_the_users_own_account_logs_in(tenant, server_token, way):
    assert logs_in(way, tenant, tenant.api.session)
    for session in (f"serveradmin:{tenant.api.session}", f"ServerAdmin:oneadmin:{server_token.strip()}"):
        assert not logs_in(way, tenant, session)
    assert not logs_in(way, tenant, f"serveradmin:oneadmin:{server_token.strip()}")


def test_cookie_holds_nothing_that_oned_accepts(site, tenant):
    cookie = json.loads(unquote(tenant.web.cookies["FireedgeToken"]))["token"]
    text = b"".join(base64.urlsafe_b64decode(f"{part}==") for part in cookie.split(".")).decode("latin1")
    for token in (cookie, *re.findall(r'"jti":"([^"]+)"', text)):
        answer = call(site.endpoints["one1"], "one.user.info", (f"serveradmin:{tenant.name}:{token}", -1), 60)
        assert "authenticated" in answer.reason


def test_group_administrator_creates_only_ordinary_accounts(site, group_admin):
    name = f"member-{secrets.token_hex(2)}"
    number = group_admin.api.call("one.user.allocate", name, "<a:b:c&", "", [])
    try:
        for way in WAYS:
            assert wait_for(lambda way=way: logs_in(way, group_admin, f"{name}:<a:b:c&"), bool, 30)
        for way in PORTS:
            for arguments in (
                ("allocate", f"{name}2", "a", "server_cipher", []),
                ("chauth", number, "server_x509", ""),
            ):
                assert "Only the group" in call_by(way, group_admin, f"one.user.{arguments[0]}", *arguments[1:]).reason
            assert "line break" in call_by(way, group_admin, "one.user.allocate", f"{name}2", "a\nb", "ldap", []).reason
        with pytest.raises(RefusedError, match="Only the group"):
            group_admin.send("POST", "user/allocate", username=f"{name}2", password="a", driver="server_cipher")
    finally:
        site.call("one.user.delete", number)


@pytest.mark.parametrize("port", PORTS.values())
def test_oneadmins_login_cannot_be_changed(site, port):
    def refuse(verb, *arguments):
        return call(f"{site.web}:{port}/RPC2", f"one.user.{verb}", (site.session, *arguments), 60, site.ca).reason

    # The present values, so that a failure leaves the zone working.
    assert "nebula.ha.passwords" in refuse("passwd", 0, site.session.partition(":")[2])
    assert "nebula.ha.passwords" in refuse("chauth", 0, "core", "")
    assert "Cannot enable/disable oneadmin" in refuse("enable", 0, True)


def test_each_gate_applies_a_right_and_its_revocation_at_once(site, tenant):
    template = site.call("one.template.allocate", f"NAME={tenant.name}")

    def count_reads():
        urls = [url.replace(":2633", ":2651") for url in site.endpoints.values()]
        return sum(
            call(url, "one.template.info", (tenant.api.session, template), 60).payload is not None for url in urls
        )

    # USE of that template, for that user.
    rule = site.call("one.acl.addrule", f"{1 << 32 | tenant.id:x}", f"{1 << 41 | 1 << 32 | template:x}", "1")
    try:
        granted = count_reads()
        site.call("one.acl.delrule", rule)
        assert (granted, count_reads()) == (len(site.endpoints), 0)
    finally:
        site.call("one.template.delete", template)


def test_account_with_a_stored_line_break_cannot_log_in(site, tenant):
    name, leader = f"multiline-{secrets.token_hex(2)}", site.leader().name
    # Past the gate, as before it refused such passwords.
    number = call(site.endpoints[leader], "one.user.allocate", (site.session, name, "a\nb", "ldap", []), 60).payload
    try:
        site.shell(leader, "systemctl restart nebula-api-gate")
        assert "line break" in call_by("api", tenant, "one.user.info", -1, session=f"{name}:any").reason
        site.call("one.user.chauth", number, "core", "other")
        assert wait_for(lambda: logs_in("api", tenant, f"{name}:other"), bool, 30)
    finally:
        site.call("one.user.delete", number)


def test_only_an_administrator_flushes_a_host(site, tenant):
    administrator = FireEdgeUser(site.web, site.ca, timeout=60)
    assert administrator.login(site.session) == 200
    # Nothing is moved: FireEdge has no such route for GET, and no such host. It would never respond to that error.
    assert administrator.send("GET", "host/flush/9999", {}).status == 404
    assert tenant.web.send("POST", "host/flush/9999", {}).status == 403


def test_text_is_stored_as_typed(tenant):
    quoted = TEXT.replace('"', '\\"')
    for number in (
        tenant.api.call("one.template.allocate", f'NAME="é 1"\nCONTEXT=[START_SCRIPT="{quoted}"]'),
        tenant.api.call("one.template.allocate", to_xml({"NAME": "é 2", "CONTEXT": {"START_SCRIPT": TEXT}})),
        tenant.send("PUT", "template/allocate", template=to_xml({"NAME": "é 3", "CONTEXT": {"START_SCRIPT": TEXT}})),
    ):
        stored = tenant.read("template", number)
        assert (stored.findtext("NAME")[0], stored.findtext("TEMPLATE/CONTEXT/START_SCRIPT")) == ("é", TEXT)


def test_unstorable_text_is_refused(tenant):
    for template in ('NAME=a\nNOTE="a\n]]>b"', to_xml({"NAME": "a", "NOTE": "a]]>b"})):
        for way in PORTS:
            assert "NOTE contains" in call_by(way, tenant, "one.template.allocate", template).reason
        with pytest.raises(RefusedError, match="NOTE contains"):
            tenant.send("PUT", "template/allocate", template=template)
    assert b"description contains" in call_flow(tenant, "POST", "service_template", b'{"description": "]]>"}').body


def test_generated_login_token_works(tenant):
    """One with an expiry cannot start a web session, which test_recipes.py checks."""
    token = tenant.api.call("one.user.login", tenant.name, "", -1, int(tenant.read("user", -1).findtext("GID")))
    for way in WAYS:
        assert wait_for(lambda way=way: logs_in(way, tenant, f"{tenant.name}:{token}"), bool, 30)


def test_oneflow_gives_a_user_no_other_group(site, tenant, stranger):
    other = site.call("one.document.allocate", 'NAME=private\nBODY="{}"', 101)
    site.call("one.document.chown", other, stranger.id, -1)
    site.call("one.user.update", tenant.id, f"LOGIN_TOKEN=[TOKEN={tenant.password},EGID=0]", 1)
    assert call_flow(stranger, "GET", f"service_template/{other}").status == 200
    assert b"Not authorized" in call_flow(tenant, "GET", f"service_template/{other}").body


def test_audit_says_who_deleted_a_vm(site, tenant):
    vm = tenant.create("held", hold=True)
    tenant.api.call("one.vm.rename", vm.id, "doomed")
    vm.send("PUT", "action", action="terminate")
    entries = sorted(read_audit(site, f"--vm {vm.id}"), key=lambda entry: entry["time"])
    assert [(entry["via"], entry["action"]) for entry in entries] == [
        ("web", "template.instantiate"),
        ("api", "vm.rename"),
        ("web", "vm.action terminate"),
    ]
    assert {(one["user"], one["address"], one["result"]) for one in entries} == {
        (tenant.name, str(site.lab.gateway), "ok")
    }


@pytest.mark.parametrize("way", WAYS)
def test_guesses_are_slowed_and_lock_nobody_out(site, tenant, stranger, way):
    started = time.monotonic()
    with ThreadPoolExecutor(12) as pool:
        guesses = pool.map(lambda n: logs_in(way, stranger, f"{stranger.name}:guess-{way}-{n}"), range(40))
        assert logs_in(way, tenant, tenant.api.session)
        assert not any(guesses)
    assert time.monotonic() - started > 6
    assert logs_in(way, stranger, stranger.api.session)
    entries = read_audit(site, f"--user {stranger.name}")
    assert {entry["address"] for entry in entries if "Too many" in entry["message"]} == {str(site.lab.gateway)}
    assert "guess-" not in str(entries)
