# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils.cloud import checks, probes
from ansible_collections.nebula.ha.plugins.module_utils.cloud.view import Checks

from tests.ports import free_port

from .conftest import Run


def test_a_machine_that_carries_nothing_knows_its_addresses(run: Run) -> None:
    result = run("machine_info")
    assert (result["changed"], list(result["looks"])) == (False, ["addresses"])


@pytest.mark.parametrize("check", [False, True])
def test_each_part_has_its_questions(run: Run, monkeypatch: pytest.MonkeyPatch, check: bool) -> None:
    monkeypatch.setattr(probes, "units", lambda names: {"opennebula-flow": "active", "keepalived": "active"})
    closed = free_port()
    here = {"address": "127.0.0.1", "port": closed}
    result = run(
        "machine_info",
        check=check,
        timeout=30,
        names=["localhost", "name.invalid"],
        balancer={"socket": "/nowhere", "certificate": "/nowhere", "units": ["keepalived"]},
        cache=here,
        sunstone={**here, "console_port": closed, "cache_port": closed, "oned_port": closed},
        frontend={
            **here,
            "auth_file": "/nowhere",
            "services": [{"name": "OneFlow", "unit": "opennebula-flow.service", "port": closed}],
            "login": {**here, "name": "cloud.example.org"},
        },
        share={"path": "/proc", "sentinel": ".nebula-share", "belongs_to": "us"},
        node={},
    )
    assert set(result["looks"]) >= {
        *("addresses", "haproxy", "certificate", "units", "cache", "web", "consoles", "web_cache", "web_zone"),
        *("web_interface", "package", "hosts", "names", "services", "login", "share", "libvirt", "ha_manager"),
    }
    assert result["looks"]["names"]["lost"] == ["name.invalid"]
    refused = [name for name, look in result["looks"].items() if look["failure"] == "connection refused"]
    assert set(refused) == {"cache", "web", "consoles", "web_cache", "web_zone"}
    assert result["looks"]["services"]["services"] == {
        "OneFlow": {"unit": "opennebula-flow", "runs": True, "serves": False}
    }
    assert result["looks"]["login"]["step"] == "login"


def test_what_a_web_machine_has_not_on_its_loopback_is_not_asked(run: Run) -> None:
    result = run("machine_info", timeout=1, sunstone={"address": "127.0.0.1", "port": 1})
    assert set(result["looks"]) == {"addresses", "web_interface", "web"}


def test_a_question_reads_settings_and_the_options_of_its_part(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    question = probes.Probe("it", dict, of="cache")
    monkeypatch.setattr(checks, "CHECKS", [Checks({}, (), (question,))])
    result = run("machine_info", timeout=9, settings={"limit": 3, "port": 4}, cache={"address": "127.0.0.1", "port": 5})
    assert result["looks"] == {"it": {"limit": 3, "address": "127.0.0.1", "port": 5, "timeout": 9, "failure": None}}


def test_no_time_is_refused(run: Run) -> None:
    assert run("machine_info", timeout=0)["msg"] == "timeout is 0: use a number of seconds above 0."
