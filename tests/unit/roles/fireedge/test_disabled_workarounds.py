# SPDX-License-Identifier: Apache-2.0
"""FireEdge works with each workaround switched off: the test double runs with what the role installs."""

from __future__ import annotations

import os
import re
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.standin.tests.conftest import maria
from lab.standin.tests.fireedge import PROGRAM, FireEdge
from lab.standin.tests.zone import NUMBERS, SESSION, Database, Oned, wait_for
from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.unit.roles.simulated_hosts import role_play, run_play

__all__ = ["maria"]

UNIT = "/etc/systemd/system/opennebula-fireedge.service.d/nebula-ha.conf"
LIBRARY = "/usr/local/lib/nebula-ha"
# Values of one_workarounds_off.
CASES = {
    "default": [],
    "no_sessions": ["fireedge_sessions"],
    "no_vm_logs": ["vm_logs"],
    "neither": ["fireedge_sessions", "vm_logs"],
}
# FireEdge fetches the zones in the background after the first login.
REPORT_ZONES = "setInterval(() => global.zones && console.log('zones are known'), 50).unref()"


@pytest.fixture(scope="module")
def oned(maria: Database, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Oned]:
    """An oned whose zone has a public endpoint that FireEdge cannot use."""
    server = Oned(tmp_path_factory.mktemp("oned"), f"off{next(NUMBERS)}", maria, version="7.4.0")
    server.start()
    assert server.call("one.zone.update", 0, f'ENDPOINT="https://127.0.0.1:{free_port()}/RPC2"', 1)[0]
    (server.root / "var/.one/fireedge_key").write_text("k" * 32)
    yield server
    server.kill()


@pytest.fixture(scope="module")
def installed(oned: Oned, tmp_path_factory: pytest.TempPathFactory) -> dict[str, dict[str, str]]:
    """The files that the role writes in each case."""
    hosts = {
        name: {"one_address": f"192.0.2.{number}", "one_workarounds_off": off}
        for number, (name, off) in enumerate(CASES.items(), 1)
    }
    given = {"one_version": "7.4", "fireedge_xmlrpc": oned.endpoint, "fireedge_memcached_port": free_port()}
    calls = run_play(
        tmp_path_factory.mktemp("play"), role_play("fireedge"), hosts, {"all": {}}, "--tags=configure", **given
    )
    return {host: arguments["files"] for host, module, arguments in calls if module == "service"}


@pytest.fixture(params=CASES)
def fireedge(request, oned: Oned, installed, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FireEdge:
    """A FireEdge that will start in the environment of the role's unit."""
    files = installed[request.param]
    for path, text in files.items():
        (tmp_path / Path(path).name).write_text(text)
    for name, value in re.findall(r'(?m)^Environment="?(\w+)=(.*?)"?$', files[UNIT]):
        monkeypatch.setenv(name, value.replace(LIBRARY, str(tmp_path)))
    (tmp_path / "report.js").write_text(REPORT_ZONES)
    monkeypatch.setenv("NODE_OPTIONS", f"--require={tmp_path}/report.js", prepend=" ")
    return FireEdge(oned, tmp_path.name)


def test_fireedge_still_serves_logins_and_calls_after_it_has_fetched_the_zones(fireedge: FireEdge) -> None:
    fireedge.start()
    try:
        cookie = fireedge.log_in(SESSION).cookie
        wait_for("the list of zones", lambda: "zones are known" in (fireedge.root / "fireedge.log").read_text())
        assert fireedge.log_in(SESSION).status == 200
        assert fireedge.api("user/info", cookie).json["data"]["USER"]["NAME"] == "oneadmin"
    finally:
        fireedge.stop()


def test_fireedge_exits_when_it_cannot_open_its_port(fireedge: FireEdge) -> None:
    environment = {**os.environ, "ONE_LOCATION": str(fireedge.root)}
    with socket.create_server(("127.0.0.1", fireedge.port)):
        done = subprocess.run(["node", PROGRAM], env=environment, capture_output=True, timeout=TIMEOUT_S, check=False)
    assert done.returncode == 1
    assert b"EADDRINUSE" in done.stderr
