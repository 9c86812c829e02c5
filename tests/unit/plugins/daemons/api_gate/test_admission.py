# SPDX-License-Identifier: Apache-2.0
"""Who may do what, by each way into a running gate."""

from __future__ import annotations

import re
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from tests.support.zone.api import wait_for
from tests.unit.plugins.daemons.api_gate.conftest import GateClient

TYPED = {"service": True, "headers": {"X-Nebula-Typed": "1"}}
SERVER_NAMES = ["serveradmin", "ServerAdmin", "sérveradmin", "serveradmin\x7f", "billing", "forgotten", "FORGOTTEN"]
NIC = "<TEMPLATE><NIC><NAME>a</NAME></NIC></TEMPLATE>"


@pytest.mark.parametrize("name", SERVER_NAMES)
@pytest.mark.parametrize("way", [{}, {"path": "/oneflow/RPC2"}, TYPED])
def test_client_cannot_present_a_server_account(gate, oned, name, way):
    success, message, code, *_ = gate.call("one.acl.info", f"{name}:alice:token", **way)
    assert (success, code, oned.received) == (False, 256, [])
    assert "one_server_accounts" in message


@pytest.mark.parametrize("name", SERVER_NAMES)
def test_client_of_oneflow_cannot_present_a_server_account(gate, oned, name):
    assert gate.flow("GET", "/service", f"{name}:alice:token")[0] == 401
    assert oned.received == []


def test_new_server_account_is_refused_at_once(gate, oned):
    assert gate.call("one.acl.info", "new:alice:token")[0]
    oned.users["new"] = ("server_cipher", [100])
    assert not gate.call("one.acl.info", "new:alice:token")[0]


@pytest.mark.parametrize("name", ["alice", "Alice", "zoé", "first-directory-login"])
def test_password_may_contain_colons(gate, oned, name):
    assert gate.call("one.acl.info", f"{name}:a:0:]]><&")[0]
    assert oned.received == [("one.acl.info", f"{name}:a:0:]]><&")]


def test_declared_account_works_only_from_its_addresses(gate, oned):
    assert gate.call("one.acl.info", "billing:alice:token", client="192.0.2.202")[0]
    assert gate.call("one.acl.info", "billing:alice:token", service=True, path="/oneflow/RPC2")[0]
    assert not gate.call("one.acl.info", "billing:alice:token", client="192.0.2.204")[0]
    assert not gate.call("one.acl.info", "billing:alice:token", service=True)[0]
    assert not gate.call("one.acl.info", "serveradmin:alice:token", client="192.0.2.202")[0]


def test_only_cloud_hosts_name_a_client_or_use_the_services_port(gate, oned):
    assert not gate.call("one.acl.info", "billing:alice:token", client="192.0.2.202", source="127.0.0.9")[0]
    assert gate.call("one.acl.info", "serveradmin:alice:token", service=True, source="127.0.0.9") == 403


@pytest.mark.parametrize(("asked", "granted"), [("", ""), ("-1:", ""), ("101:", "101:"), ("0:", ""), ("102:", "")])
def test_service_acts_only_in_the_users_own_groups(gate, oned, asked, granted):
    assert gate.call("one.acl.info", f"serveradmin:alice:{asked}token", service=True, path="/oneflow/RPC2")[0]
    assert oned.received == [("one.acl.info", f"serveradmin:alice:{granted}token")]


@pytest.mark.parametrize("group", ["+0", " 0", "-0", "101:0"])
def test_group_must_be_a_plain_number(gate, oned, group):
    assert not gate.call("one.acl.info", f"serveradmin:alice:{group}:token", service=True)[0]


@pytest.mark.parametrize(
    ("method", "arguments"),
    [
        ("one.user.allocate", ("bob", "secret", "server_cipher", [100])),
        ("one.user.chauth", (5, "serverless", "")),
        ("one.user.chauth", (5, " server_x509", "")),
        ("one.system.sql", ("UPDATE vm_pool SET body = '<![CDATA[]]>'", False)),
        ("one.vm.updatenic", (7, 0, NIC, 0)),
        ("one.vm.updatenic", (7, 0, NIC)),
        ("one.backupjob.allocate", ("<TEMPLATE><BACKUP_VMS>7,9</BACKUP_VMS></TEMPLATE>",)),
    ],
)
def test_call_needs_an_administrator(gate, oned, method, arguments):
    for session in ("alice:right", "oneadmin:scoped", "serveradmin:alice:token", "serveradmin:oneadmin:100:token"):
        assert gate.call(method, session, *arguments, service=True)[2] == 512
    assert gate.call(method, "oneadmin:right", *arguments)[0]
    assert oned.received == [(method, "oneadmin:right", *arguments)]


@pytest.mark.parametrize(
    ("method", "arguments"),
    [
        ("one.user.allocate", ("bob", "<secret", "", [100])),
        ("one.user.chauth", (5, "ldap", "")),
        ("one.vm.updatenic", (7, 0, NIC, 1)),
        ("one.backupjob.allocate", ("<TEMPLATE><BACKUP_VMS>7, 8</BACKUP_VMS></TEMPLATE>",)),
        ("one.user.login", ("alice", "my-token", 60, -1)),
        ("one.user.login", ("alice", "", 0, -1)),
    ],
)
def test_users_call_passes_unchanged(gate, oned, method, arguments):
    assert gate.call(method, "alice:right", *arguments)[0]
    assert oned.received == [(method, "alice:right", *arguments)]


def test_new_user_has_a_strong_token_password_when_the_call_returns(gate, oned):
    assert gate.call("one.user.allocate", "alice:right", "bob", "secret", "", [100]) == [True, 12, 0]
    ((session, user, template, merges),) = oned.token_passwords
    assert (session, user, merges) == ("oneadmin:right", 12, 1)
    assert re.fullmatch(r'TOKEN_PASSWORD = "[\w-]{48}"', template)


def test_refused_user_changes_no_token_password(gate, oned):
    oned.result = [False, "NAME is already taken by USER 12.", 16384, 12]
    assert gate.call("one.user.allocate", "alice:right", "bob", "secret", "", [100]) == oned.result
    assert oned.token_passwords == []


def test_creation_of_a_user_succeeds_although_its_token_password_stays(gate, oned):
    oned.documents["one.user.update", 12] = lambda _name: [False, "no leader", 8192]
    assert gate.call("one.user.allocate", "alice:right", "bob", "secret", "", [100]) == [True, 12, 0]


@pytest.mark.parametrize("template", ['NAME=a\nbackup_vms="7,9"', "<T><xml:BACKUP_VMS>9</xml:BACKUP_VMS></T>"])
def test_backup_job_takes_only_own_vms_in_any_spelling(gate, oned, template):
    assert gate.call("one.backupjob.update", "alice:right", 1, template, 1)[2] == 512


def test_gate_generates_login_tokens_and_refuses_markup_in_them(gate, oned):
    assert not gate.call("one.user.login", "alice:right", "alice", "a<b", 60, -1)[0]
    for _ in range(2):
        gate.call("one.user.login", "alice:right", "alice", "", -1, -1)
    first, second = (call[3] for call in oned.received)
    assert re.fullmatch("[0-9a-f]{64}", first) and first != second


@pytest.mark.parametrize("password", ["a\nb", "a\r"])
def test_password_cannot_contain_a_line_break(gate, oned, password):
    for method, *arguments in (
        ("one.user.allocate", "bob", password, "ldap", [100]),
        ("one.user.passwd", 5, password),
        ("one.user.chauth", 5, "saml", password),
    ):
        assert "line break" in gate.call(method, "alice:right", *arguments)[1]
    assert oned.received == []


@pytest.mark.parametrize("way", [{}, {"service": True}])
def test_oneadmins_login_cannot_be_changed(gate, oned, way):
    for method, *arguments in (
        ("one.user.passwd", 0, "new"),
        ("one.user.chauth", 0, "ldap", ""),
        ("one.user.chauth", 0, "core", "new"),
        ("one.user.login", "oneadmin", "right", 60, -1),
    ):
        assert "nebula.ha.passwords" in gate.call(method, "oneadmin:right", *arguments, **way)[1]
    assert oned.received == []


@pytest.mark.parametrize(
    ("session", "method", "arguments"),
    [
        ("oneadmin:right", "one.user.passwd", (5, "new")),
        ("oneadmin:right", "one.user.login", ("oneadmin", "chosen", 60, -1)),
        ("oneadmin:right", "one.user.login", ("oneadmin", "right", 0, -1)),
        ("alice:right", "one.user.login", ("oneadmin", "right", 60, -1)),
    ],
)
def test_other_changes_of_logins_are_left_to_oned(gate, oned, session, method, arguments):
    assert gate.call(method, session, *arguments)[0]


def test_account_with_a_stored_line_break_is_refused_until_it_has_another_password(oned, tmp_path):
    class QuickGate(GateClient):
        prelude = "from plugins.daemons.api_gate import admission\nadmission.ADMISSION_AGE_S = 0\n"

    oned.users["old"], url = ("ldap", [100], "a\nb"), f"http://127.0.0.1:{oned.server_port}"
    with closing(QuickGate(tmp_path, url, url)) as gate:
        for name in ("old", "OLD", "öld", "old "):
            assert "line break" in gate.call("one.acl.info", f"{name}:any")[1]
        assert "line break" in gate.call("one.acl.info", "old:any", **TYPED)[1]
        assert (gate.flow("GET", "/service", "old:any")[0], oned.received) == (401, [])
        assert all(gate.call("one.acl.info", f"{name}:any")[0] for name in ("alice", "zoé", "first-login"))
        oned.users["old"] = ("ldap", [100])
        assert gate.call("one.acl.info", "old:any")[0]


def test_unstorable_text_is_refused_by_every_way(gate, oned):
    for way in ({}, {"service": True}, {"service": True, "path": "/onegate/RPC2"}):
        assert "NOTE contains" in gate.call("one.vm.update", "alice:right", 7, 'NOTE="a\n]]>"', 1, **way)[1]
    status, message = gate.flow("POST", "/service_template", "alice:right", rb'{"roles": [{"note": "]]\u003e"}]}')
    assert (status, message[:13], oned.received) == (400, b"note contains", [])


def test_guesses_are_slowed_and_reported_but_lock_nobody_out(gate, oned):
    def guess(number):
        if number % 2:
            return gate.flow("GET", "/service", f"alice:wrong{number}", client="192.0.2.66")[1].decode()
        return gate.call("one.acl.info", f"alice:wrong{number}", client="192.0.2.66")[1]

    started = time.monotonic()
    with ThreadPoolExecutor(10) as pool:
        answers = pool.map(guess, range(60))
        assert gate.call("one.acl.info", "alice:right", client="192.0.2.67")[0]
        assert gate.call("one.acl.info", "oneadmin:right", client="192.0.2.66")[0]
        assert gate.call("one.acl.info", "serveradmin:alice:token", client="192.0.2.66", service=True)[0]
        checked = sum("Too many" not in answer for answer in answers)
    assert 5 < checked <= 5 + (time.monotonic() - started) / 3
    assert gate.call("one.acl.info", "alice:right", client="192.0.2.66")[0]
    assert gate.read_status()["guessing"] == [{"address": "192.0.2.66", "user": "alice", "count": 60}]


def test_status_names_the_undeclared_server_accounts(gate, oned):
    found = wait_for(lambda: gate.read_status()["undeclared_server_accounts"], bool, 30)
    assert set(found) - {"new"} == {"forgotten"}


def test_status_is_not_served_to_a_program_that_acts_for_a_user(gate):
    for headers in ({}, {"User-Agent": "curl/8"}, {"Authorization": "Basic"}):
        assert (b"guessing" in gate.send(b"", "/status", "GET", service=True, headers=headers)[1]) == (not headers)


@pytest.mark.parametrize("padding", [0, 200_000])
def test_datastores_secret_is_hidden_in_a_response_of_any_length(gate, oned, padding):
    oned.result = [True, f"<POOL>{' ' * padding}<RESTIC_PASSWORD><![CDATA[marker]]></RESTIC_PASSWORD></POOL>", 0]
    assert gate.call("one.datastorepool.info", "alice:right")[1] == oned.result[1].replace("marker", "***")
    assert gate.call("one.datastorepool.info", "oneadmin:right") == oned.result


def test_oversized_write_is_refused_by_every_way(gate, oned):
    for way in ({}, {"service": True}, {"service": True, "path": "/onegate/RPC2"}):
        assert "512 KiB" in gate.call("one.vm.update", "oneadmin:right", 7, f"A={'x' * 600_000}", 1, **way)[1]
    assert oned.received == []
