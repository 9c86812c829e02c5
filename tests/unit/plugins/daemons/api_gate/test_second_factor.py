# SPDX-License-Identifier: Apache-2.0
"""An account with a second factor needs a login token, except in the web interface."""

from contextlib import closing

import pytest

from tests.support.zone.api import wait_for
from tests.unit.plugins.daemons.api_gate.conftest import GateClient, describe_user

HOST, STRANGER = "192.0.2.11", "192.0.2.66"


class QuickGate(GateClient):
    prelude = "from plugins.daemons.api_gate import admission\nadmission.ADMISSION_AGE_S = 0.5\n"


@pytest.fixture
def gate(oned, tmp_path):
    url = f"http://127.0.0.1:{oned.server_port}"
    with closing(QuickGate(tmp_path, url, url, own_addresses=[HOST], server_accounts={"billing": [HOST]})) as running:
        yield running


def set_factor(oned, section="FIREEDGE", seed="MFRGG"):
    template = f"<TEMPLATE><{section}><TWO_FACTOR_AUTH_SECRET>{seed}</TWO_FACTOR_AUTH_SECRET></{section}></TEMPLATE>"
    document = describe_user("any", "ldap", [100]).replace("</USER>", f"{template}</USER>")
    oned.documents["one.user.info", -1] = lambda _name: [True, document, 0]


@pytest.mark.parametrize("section", ["FIREEDGE", "SUNSTONE"])
def test_password_is_refused_and_recorded(gate, oned, section):
    set_factor(oned, section)
    for session, client in (("alice:right", HOST), ("ALICE:right", STRANGER), ("oneadmin:right", STRANGER)):
        for method, *arguments in (("one.user.info", -1), ("one.user.login", "alice", "", 60, -1)):
            _success, message, code, *_ = gate.call(method, session, *arguments, client=client)
            assert code == 256 and "login token" in message
        assert gate.flow("GET", "/service", session, client=client)[0] == 401
    assert oned.received == []
    assert gate.read_status()["failed_logins"] == 9


def test_tokens_web_logins_portals_and_health_checks_pass(gate, oned):
    set_factor(oned)
    for session, way in (
        ("alice:scoped", {}),
        ("serveradmin:alice:token", {"service": True}),
        ("billing:alice:token", {"client": HOST}),
        ("oneadmin:right", {"client": HOST}),
    ):
        assert gate.call("one.acl.info", session, **way)[0], session
        assert gate.flow("GET", "/service", session, **way)[0] == 200
    assert gate.call("one.user.info", "alice:right", -1, service=True, headers={"X-Nebula-Typed": "1"})[0]


def test_new_factor_applies_to_a_password_that_is_in_use(gate, oned):
    set_factor(oned, seed="")
    assert gate.call("one.acl.info", "alice:right")[0]
    set_factor(oned)
    assert not wait_for(lambda: gate.call("one.acl.info", "alice:right")[0], lambda passes: not passes, 30)
