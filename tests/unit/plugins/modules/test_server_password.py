# SPDX-License-Identifier: Apache-2.0
"""serveradmin's password and the users' TOKEN_PASSWORD, against the test double."""

import hashlib
import time
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.leader_services import weak_tokens
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.modules import server_password

from lab.standin.tests import zone as double
from lab.standin.tests.conftest import maria  # noqa: F401
from tests.support.pace import TIMEOUT_S, wait_until
from tests.support.ports import free_port

NEXT = "Next" * 12
RUNNING = ["opennebula-fireedge", "opennebula-flow"]


class Frontend:
    """The double's oned, and a systemd with two running services."""

    def __init__(self, run, oned):
        self.home = oned.root / "var/.one"
        self.run, self.port = run, oned.port
        session = (self.home / "one_auth").read_text().strip()
        self.call = Client(f"http://127.0.0.1:{oned.port}/RPC2", session, TIMEOUT_S).call
        self.started, self.restarts = time.monotonic(), []

    def module(self, **options):
        result = self.run(
            "server_password", host="127.0.0.1", port=self.port, auth_file=str(self.home / "one_auth"), **options
        )
        assert not result["failed"], result
        return result

    def check(self):
        result = self.module(state="checked")
        return result["status"], result["changed"]

    def files(self):
        return {path.name: path.read_text() for path in self.home.iterdir()}

    def token_passwords(self):
        pool = fromstring(self.call("one.userpool.info"))
        users = sorted(pool.findall("USER"), key=lambda user: user.findtext("ID"))
        return [user.findtext("TEMPLATE/TOKEN_PASSWORD") for user in users]

    def unit_states(self, _module, units):
        active = {"ActiveState": "active", server_password.STARTED: str(int(self.started * 1e6))}
        return {unit: active if unit in RUNNING else {} for unit in units}

    def run_systemctl(self, _module, _verb, *units):
        self.started = time.monotonic() + 1
        self.restarts += units


@pytest.fixture
def host(run, maria, tmp_path, monkeypatch):  # noqa: F811
    oned = double.Oned(tmp_path, f"secrets{next(double.NUMBERS)}", maria, version="7.4.0")
    oned.start()
    frontend = Frontend(run, oned)
    for name in ("unit_states", "run_systemctl"):
        monkeypatch.setattr(server_password, name, getattr(frontend, name))
    yield frontend
    oned.kill()


def test_generated_password_is_replaced_and_each_interruption_is_detected(host):
    (host.home / "oneks_auth").write_text("portal:own\n")
    before, tokens = host.files(), host.token_passwords()
    for state in ("stored", "written"):
        assert host.module(state=state, password=NEXT, check=True)["changed"]
    assert (host.check(), host.files(), host.token_passwords()) == (("weak", False), before, tokens)

    host.module(state="stored", password=NEXT)
    assert hashlib.sha256(NEXT.encode()).hexdigest() in host.call("one.user.info", 1)
    assert host.check() == ("rejected", False)

    started = host.started
    host.module(state="written", password=NEXT)
    names = ("sunstone_auth", "oneflow_auth", "onegate_auth", "oneform_auth")
    assert host.files() == {**before, **dict.fromkeys(names, f"serveradmin:{NEXT}\n")}
    assert (host.restarts, host.check()) == (RUNNING, ("strong", False))

    host.started = started
    assert (host.check(), host.restarts) == (("strong", True), RUNNING * 2)


def test_token_password_stays_if_a_vm_needs_it_or_somebody_chose_it(host):
    host.call("one.user.update", host.call("one.user.allocate", "eve", "pw", "core"), "TOKEN_PASSWORD=own", 1)
    host.call("one.vm.allocate", 'CPU=1\nMEMORY=64\nCONTEXT=[TOKEN="YES"]', True)
    before = host.token_passwords()
    (warning,) = host.module(state="stored", password=NEXT)["warnings"]
    oneadmin, serveradmin, eve = host.token_passwords()
    assert (oneadmin, len(serveradmin), eve) == (before[0], 48, "own")
    assert "depend on it: 0." in warning


def test_vm_without_a_token_does_not_keep_a_weak_token_password(host):
    host.call("one.vm.allocate", 'CPU=1\nMEMORY=64\nCONTEXT=[NETWORK="YES"]', True)
    assert host.module(state="stored", password=NEXT)["warnings"] == []
    assert [len(value) for value in set(host.token_passwords())] == [48, 48]


def test_leader_replaces_a_token_password_once_no_vm_needs_it(host, tmp_path, capsys):
    def run(port=host.port):
        arguments = [f"http://127.0.0.1:{port}/RPC2", str(tmp_path / "kept"), f"--auth={host.home / 'one_auth'}"]
        return weak_tokens.main(arguments)

    vm = host.call("one.vm.allocate", 'CPU=1\nMEMORY=64\nCONTEXT=[TOKEN="YES"]', True)
    in_use = host.token_passwords()[0]
    run()
    user = host.call("one.user.allocate", "eve", "pw", "core")
    host.call("one.vm.update", vm, f"CREATED_BY={user}", 1)
    run()
    oneadmin, _serveradmin, eve = host.token_passwords()
    assert (oneadmin, len(eve)) == (in_use, 48)
    assert capsys.readouterr().err.count("user 0 keeps") == 1

    host.call("one.system.sql", f"UPDATE vm_pool SET state = 6 WHERE oid = {vm}", False)
    wait_until("the replacement", lambda: run() == 0 and host.token_passwords()[0] != in_use)
    assert host.token_passwords()[2] == eve

    assert run(free_port()) == 0
    assert "may keep a weak TOKEN_PASSWORD" in capsys.readouterr().err


def test_host_without_opennebula_is_left_alone(run, tmp_path):
    options = {"auth_file": str(tmp_path / ".one/one_auth"), "port": free_port()}
    assert run("server_password", state="checked", check=True, **options)["status"] == "unknown"
    assert run("server_password", state="written", password=NEXT, **options)["changed"] is False
