# SPDX-License-Identifier: Apache-2.0
"""The configuration of FireEdge hosts, and the key that each derives."""

from __future__ import annotations

import re
import stat
import subprocess
from pathlib import Path
from typing import Any

import pytest

from tests.unit.roles.simulated_hosts import Call, role_play, run_play

FILES = {".one/sunstone_auth": {"content": "c2VydmVyYWRtaW46eA==", "mode": "0600"}}
RESULTS = {
    "all": {
        "service": [{"changed": True, "started": [], "restart": [], "reload": []}],
        "wait_for": [{"failed": True, "msg": "no response"}, {"state": "started"}],
        "zone_credentials": [{"files": FILES}],
    }
}
UNIT = "/etc/systemd/system/opennebula-fireedge.service.d/nebula-ha.conf"
UPLOADS = "/var/tmp/sunstone/web1"  # noqa: S108  # the role `uploads` expects this path


@pytest.fixture(scope="module")
def calls(tmp_path_factory: pytest.TempPathFactory) -> list[Call]:
    """Return the calls on a front-end and on a separate web host. The first front-end is unreachable."""
    hosts = {"fe2": {"one_address": "192.0.2.2"}, "web1": {"one_address": "192.0.2.11"}}
    servers = [{"name": f"fe{number}", "endpoint": f"http://192.0.2.{number}:2633/RPC2"} for number in (1, 2)]
    given: dict[str, Any] = {"one_version": "7.4", "fireedge_servers": servers}
    return run_play(tmp_path_factory.mktemp("play"), role_play("fireedge"), hosts, RESULTS, **given)


def select_calls(calls: list[Call], host: str, module: str) -> list[dict[str, Any]]:
    return [given for name, called, given in calls if (name, called) == (host, module)]


def test_web_host_gets_credentials_from_a_reachable_front_end(calls: list[Call]) -> None:
    assert select_calls(calls, "fe2", "zone_credentials") == [{"names": [".one/sunstone_auth"]}]
    assert select_calls(calls, "web1", "zone_credentials") == [{"files": FILES}]


def test_fireedge_listens_on_the_sunstone_port_and_uses_the_loopback_proxy(calls: list[Call]) -> None:
    (service,) = select_calls(calls, "web1", "service")
    assert service["packages"] == ["opennebula-fireedge", "opennebula", "opennebula-guacd", "nodejs"]
    assert all(f"/var/lib/dpkg/info/{name}.list" in unit["restart"] for name, unit in service["units"].items())
    assert service["settings"] == {
        "/etc/one/fireedge-server.conf": {
            "settings": {
                "host": "192.0.2.11",
                "port": 9869,
                "one_xmlrpc": "http://127.0.0.1:12633/RPC2",
                "oneflow_server": "http://127.0.0.1:2474",
            }
        },
        "/etc/one/fireedge/sunstone/sunstone-server.conf": {"settings": {"tmpdir": UPLOADS}},
    }
    assert f"\nd {UPLOADS} 0700 oneadmin oneadmin 1d\n" in service["files"]["/etc/tmpfiles.d/nebula-uploads.conf"]


def test_only_front_ends_tunnel_consoles_through_ssh(calls: list[Call]) -> None:
    for host, value in (("fe2", "true"), ("web1", "false")):
        assert f"\nEnvironment=FIREEDGE_SSH={value}\n" in select_calls(calls, host, "service")[0]["files"][UNIT]


def test_consoles_exclude_the_hosts_without_a_restart(calls: list[Call]) -> None:
    (service,) = select_calls(calls, "web1", "service")
    path = "/etc/nebula-ha/console-exclusions"
    assert "192.0.2.2" in service["files"][path].splitlines()
    assert path not in service["units"]["opennebula-fireedge"]["restart"]


def test_guacd_has_its_own_account_and_none_of_the_clouds_files(calls: list[Call]) -> None:
    unit = select_calls(calls, "web1", "service")[0]["files"][UNIT.replace("fireedge", "guacd")]
    settings = dict(re.findall(r"^(\w+)=(.*)$", unit, re.MULTILINE))
    # The package's unit names oneadmin, and DynamicUser would use an account that exists.
    assert [settings[name] for name in ("DynamicUser", "User", "Group")] == ["true", "nebula-guacd", "nebula-guacd"]
    assert "/var/lib:ro" in settings["TemporaryFileSystem"].split()
    assert settings["Environment"] == f"HOME=/run/{settings['RuntimeDirectory']}"


def test_oned_is_stopped_on_web_only_hosts(calls: list[Call]) -> None:
    """Web hosts need OpenNebula's main package, which also installs oned and its units."""
    stopped = {host: select_calls(calls, host, "service")[0]["stopped"] for host in ("fe2", "web1")}
    assert stopped == {"fe2": [], "web1": ["opennebula", "opennebula-hem", "opennebula-showback.timer"]}


def test_web_hosts_with_the_same_credentials_derive_the_same_fireedge_key(calls: list[Call], tmp_path: Path) -> None:
    (service,) = select_calls(calls, "web1", "service")
    unit = service["files"][UNIT].replace("\\\n", "")
    (command,) = re.findall(r"^ExecStartPre=/bin/sh -c '(.*)'$", unit, re.MULTILINE)
    keys = []
    for name, auth in (("one", "serveradmin:x"), ("two", "serveradmin:x"), ("other", "serveradmin:y")):
        directory = tmp_path / name
        directory.mkdir()
        (directory / "sunstone_auth").write_text(auth)
        (directory / "fireedge_key").write_text("of an earlier FireEdge")
        subprocess.run(["sh", "-c", command.replace("/var/lib/one/.one", str(directory))], check=True)
        keys.append((directory / "fireedge_key").read_text())
        assert stat.S_IMODE((directory / "fireedge_key").stat().st_mode) == 0o600
    assert keys[0] == keys[1] != keys[2]
    assert re.fullmatch("[0-9a-f]{32}", keys[0])
