# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import re
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import checks, probes
from ansible_collections.nebula.ha.plugins.module_utils._health.cloud_view import Checks

from tests.support.pace import TIMEOUT_S, growing_timeouts
from tests.support.ports import free_port

from .conftest import Run

# These probes depend on the machine that runs the tests.
LOCAL = {"raid", "bonds", "smart", "clock", "memory"}


def test_host_without_roles_probes_only_its_addresses(run: Run) -> None:
    result = run("machine_info", timeout=TIMEOUT_S)
    assert (result["changed"], set(result["looks"]) - LOCAL) == (False, {"addresses"})


@pytest.mark.parametrize("check", [False, True])
def test_each_host_role_adds_its_probes(run: Run, monkeypatch: pytest.MonkeyPatch, check: bool) -> None:
    monkeypatch.setattr(probes, "units", lambda names: {"opennebula-flow": "active", "keepalived": "active"})
    closed = free_port()
    endpoint = {"address": "127.0.0.1", "port": closed}
    result = run(
        "machine_info",
        check=check,
        timeout=TIMEOUT_S,
        names=["localhost", "name.invalid"],
        balancer={"socket": "/nowhere", "certificate": "/nowhere", "units": ["keepalived"]},
        cache=endpoint,
        sunstone={**endpoint, "console_port": closed, "cache_port": closed, "oned_port": closed},
        frontend={
            **endpoint,
            "auth_file": "/nowhere",
            "services": [{"name": "OneFlow", "unit": "opennebula-flow.service", "port": closed}],
            "login": {**endpoint, "name": "cloud.example.org"},
        },
        share={"path": "/proc", "sentinel": ".nebula-share", "belongs_to": "us"},
        node={},
    )
    assert set(result["looks"]) >= {
        *("addresses", "haproxy", "certificate", "units", "cache", "web", "consoles", "web_cache", "web_zone"),
        *("web_interface", "package", "hosts", "names", "services", "login", "share", "libvirt", "ha_manager"),
    }
    assert result["looks"]["names"]["lost"] == ["name.invalid"]
    refused = [name for name, probe in result["looks"].items() if probe["failure"] == "connection refused"]
    assert set(refused) == {"cache", "web", "consoles", "web_cache", "web_zone"}
    assert result["looks"]["services"]["services"] == {
        "OneFlow": {"unit": "opennebula-flow", "runs": True, "serves": False}
    }
    assert result["looks"]["login"]["step"] == "login"


def test_web_host_skips_the_probes_whose_port_is_not_given(run: Run) -> None:
    result = run("machine_info", timeout=TIMEOUT_S, sunstone={"address": "127.0.0.1", "port": 1})
    assert set(result["looks"]) - LOCAL == {"addresses", "web_interface", "web"}


def test_probe_receives_global_settings_and_the_options_of_its_role(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    probe = probes.Probe("it", dict, of="cache")
    monkeypatch.setattr(checks, "CHECKS", [Checks({}, (), (probe,))])
    result = run(
        "machine_info", timeout=99, settings={"limit": 3, "port": 4}, cache={"address": "127.0.0.1", "port": 5}
    )
    options = {"names": [], "limit": 3, "address": "127.0.0.1", "port": 5, "timeout": 99}
    assert result["looks"] == {"it": {**options, "failure": None}}


def test_zero_probe_timeout_is_rejected(run: Run) -> None:
    assert run("machine_info", timeout=0)["msg"] == "timeout is 0: use a number of seconds above 0."


@pytest.mark.parametrize("name", ["login", "cache", "haproxy"])
def test_critical_probes_are_retried_once_after_a_timeout(run: Run, tmp_path: Path, name: str) -> None:
    assert any(is_repeated(run, tmp_path, name, seconds) for seconds in growing_timeouts(0.5))


def is_repeated(run: Run, directory: Path, name: str, timeout: float) -> bool:
    """Run a probe against a server that never responds to the first connection, and closes the second."""
    auth, path = directory / "one_auth", str(directory / f"socket-{timeout}")
    auth.write_text("oneadmin:secret")
    endpoint = {"address": "127.0.0.1", "port": free_port()}
    options = {
        "login": {
            "frontend": {**endpoint, "port": free_port(), "auth_file": str(auth), "login": {**endpoint, "name": "x"}}
        },
        "cache": {"cache": endpoint},
        "haproxy": {"balancer": {"socket": path, "certificate": "/nowhere"}},
    }[name]
    with socket.socket(socket.AF_UNIX if name == "haproxy" else socket.AF_INET) as listener:
        listener.bind(path if name == "haproxy" else tuple(endpoint.values()))
        listener.listen()

        def serve() -> None:
            with listener.accept()[0], listener.accept()[0] as second:
                second.shutdown(socket.SHUT_RDWR)

        with ThreadPoolExecutor(1) as pool:
            served = pool.submit(serve)
            try:
                failure = run("machine_info", timeout=timeout, **options)["looks"][name]["failure"]
            finally:
                listener.shutdown(socket.SHUT_RDWR)
    return not served.exception() and not re.search("timed out|no response", failure)


def test_probe_is_retried_once_after_a_timeout_and_never_after_other_errors() -> None:
    for error, attempts in ((TimeoutError(), 2), (probes.ProbeError("timed out"), 2), (ConnectionRefusedError(), 1)):
        probe = Mock(side_effect=error)
        with pytest.raises(type(error)):
            probes.confirm_timeout(probe)
        assert probe.call_count == attempts
