# SPDX-License-Identifier: Apache-2.0
"""A front-end becomes a balancer: its proxy needs a port that oned still holds."""

from __future__ import annotations

import shlex
import subprocess
from pathlib import Path

from tests.unit.roles.simulated_hosts import role_play, run_play

PLAY = role_play("loopback_proxy")
SERVICE_RESULT = {"service": [{"changed": True, "started": [], "restart": [], "reload": []}]}


def test_role_does_not_wait_for_the_loopback_proxy_where_oned_may_still_hold_its_port(tmp_path: Path) -> None:
    """oned releases the proxy's port when it restarts later in the run, and its start makes the proxy bind the port."""
    hosts = {name: {"one_address": f"10.0.0.{number}"} for number, name in enumerate(("web", "balancer", "plain"), 1)}
    parts = {"loopback_proxy_web_servers": ["web"], "loopback_proxy_balancers": ["balancer"]}
    calls = run_play(tmp_path, PLAY, hosts, {"all": SERVICE_RESULT}, one_ldap={"schema": "ad"}, **parts)
    found = {host: given for host, module, given in calls if module == "service"}
    assert {host: given["units"]["nebula-loopback"]["wait"] for host, given in found.items()} == {
        "web": True,
        "balancer": False,
    }
    assert "\nbackend leader\n" in found["web"]["files"]["/etc/haproxy/loopback.cfg"]
    drop_in = "/etc/systemd/system/opennebula.service.d/nebula-loopback.conf"
    assert drop_in not in found["web"]["files"]
    assert (
        "\nExecStartPre=-+/usr/bin/systemctl --no-block try-reload-or-restart nebula-loopback\n"
        in (found["balancer"]["files"][drop_in])
    )


def test_proxy_leaves_the_port_to_an_adopted_oned_until_that_has_its_own_address(tmp_path: Path) -> None:
    hosts = {"fe1": {"one_address": "10.0.0.1"}}
    calls = run_play(tmp_path, PLAY, hosts, {"all": SERVICE_RESULT}, loopback_proxy_balancers=["fe1"])
    text = calls[0][2]["files"]["/etc/systemd/system/nebula-loopback.service.d/nebula-ha-adoption.conf"]
    command = text.partition("ExecStartPre=+")[2].replace("\\\n", " ")
    command = command.replace("/var/lib", str(tmp_path)).replace("/etc/one", str(tmp_path))

    def may_start(conf: str) -> bool:
        (tmp_path / "oned.conf").write_text(conf)
        return subprocess.run(shlex.split(command), check=False).returncode == 0

    original = '# LISTEN_ADDRESS = "10.0.0.1"\nLISTEN_ADDRESS = "0.0.0.0" # or 10.0.0.1\n'
    assert may_start(original)
    (tmp_path / "nebula-ha-adoption").symlink_to("saved")
    assert not may_start(original) and not may_start("")
    assert may_start('LISTEN_ADDRESS = "10.0.0.1"\n')


def test_former_balancer_stops_the_services_that_hold_oneds_port(tmp_path: Path) -> None:
    """oned listens on all addresses again, so the balancer's services must stop. An unrelated HAProxy is left alone."""
    hosts = {name: {"one_address": f"10.0.0.{number}"} for number, name in enumerate(("former", "stopped", "never"), 1)}
    results = {
        name: {"unit_info": [{"state": state}]} for name, state in (("former", "active"), ("stopped", "inactive"))
    }
    calls = run_play(tmp_path, PLAY, hosts, {"all": {"unit_info": [{"state": "absent"}], **SERVICE_RESULT}, **results})
    stopped = [(host, given["stopped"]) for host, module, given in calls if module == "service"]
    assert stopped == [
        (
            "former",
            [
                "keepalived",
                "nebula-acme.service",
                "nebula-certificate.timer",
                "nebula-certificate.service",
                "haproxy",
                "nebula-loopback",
            ],
        )
    ]
