# SPDX-License-Identifier: Apache-2.0
"""Debian's fence agents against simulated BMCs on the loopback address."""

from __future__ import annotations

import getpass
import random
import re
import string
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.power_fencing import power_off, switch
from ansible_collections.nebula.ha.plugins.module_utils._fencing.bmc import Bmc, BmcError, explain

from tests.support.guests import ipmi, redfish

README = Path(__file__).resolve().parents[5] / "roles/vm_failover/README.md"
WRAPPER = README.parents[2] / "plugins/daemons/vm_failover/ipmitool"
LOOPBACK, PASSWORD = "127.0.0.1", "made-up-word"
# The fence agents' default timeouts, from 3 to 20 s, are too short under load.
TIMEOUTS = dict.fromkeys(("login_timeout", "shell_timeout", "power_timeout"), 60)


@pytest.fixture
def ipmi_bmc(tmp_path, monkeypatch):
    monkeypatch.setattr(
        "ansible_collections.nebula.ha.plugins.module_utils._fencing.bmc.IPMITOOL_WRAPPER", str(WRAPPER)
    )
    with ipmi.serving(LOOPBACK, "cloud", PASSWORD, tmp_path) as settings:
        yield {**settings, "power_wait": 0, **TIMEOUTS}


@pytest.fixture
def redfish_bmc(tmp_path, monkeypatch):
    """Yield the README's example, pointed at a self-signed BMC whose password has quotes and ends with a space."""
    resets, password = ["On"], f'"{PASSWORD}" '
    monkeypatch.setenv("no_proxy", LOOPBACK)
    monkeypatch.setattr(redfish.BmcServer, "runs", lambda _self, _name: resets[-1] == "On")
    monkeypatch.setattr(redfish.BmcServer, "reset", lambda _self, _name, kind: resets.append(kind))
    example = next(text for text in re.findall(r"```yaml(.*?)```", README.read_text(), re.DOTALL) if "redfish" in text)
    lab = SimpleNamespace(gateway=LOOPBACK, hosts=[SimpleNamespace(name="1")])
    with redfish.serving(lab, "cloud", password, tmp_path) as server:
        here = {"ip": LOOPBACK, "ipport": server.server_address[1], "password": password, **TIMEOUTS}
        yield yaml.safe_load(example)["vm_failover_bmc"] | here


@pytest.mark.parametrize("kind", ["ipmi_bmc", "redfish_bmc"])
def test_node_is_powered_off_and_on_through_its_bmc(request, kind):
    bmc = Bmc(request.getfixturevalue(kind))
    assert (power_off(bmc), bmc.is_on()) == ("", False)
    assert (switch(bmc, "on"), bmc.is_on()) == ("", True)


@pytest.mark.parametrize(
    ("kind", "change", "cause"),
    [
        ("ipmi_bmc", {"ipmitool_path": "/nonexistent"}, "Ipmitool not found"),
        ("ipmi_bmc", {"password": f"{PASSWORD}2"}, "username and password"),
        ("ipmi_bmc", {"lanplus": False}, "lanplus: true"),
        ("redfish_bmc", {"ssl_insecure": None}, "self.signed.*ssl_insecure: true"),
        ("redfish_bmc", {"ssl_insecure": False}, "CERTIFICATE_VERIFY_FAILED"),
        ("redfish_bmc", {"password": PASSWORD}, "check username, password"),
        ("redfish_bmc", {"password": None, "kennwort": PASSWORD}, "unknown option kennwort"),
    ],
)
def test_fence_agent_error_omits_warnings_usage_and_the_password(request, kind, change, cause):
    with pytest.raises(BmcError, match=cause) as caught:
        Bmc(request.getfixturevalue(kind) | change).is_on()
    assert not re.search(f"Warning|for usage|{PASSWORD}", str(caught.value))


@pytest.mark.parametrize(("agent", "option"), [("fence_ipmilan", "password"), ("/usr/sbin/fence_idrac", "passwd")])
def test_the_password_is_not_an_argument_of_ipmitool(ipmi_bmc, tmp_path, monkeypatch, agent, option):
    spy = tmp_path / "spy"
    spy.write_text(f'#!/bin/sh\necho "$@" >{tmp_path}/arguments\nexec {WRAPPER} "$@"\n')
    spy.chmod(0o755)
    monkeypatch.setattr("ansible_collections.nebula.ha.plugins.module_utils._fencing.bmc.IPMITOOL_WRAPPER", str(spy))
    assert Bmc(ipmi_bmc | {"password": None} | {"agent": agent, option: PASSWORD}).is_on()
    assert PASSWORD not in (tmp_path / "arguments").read_text()


def test_a_custom_ipmitool_still_gets_the_password(ipmi_bmc):
    assert Bmc(ipmi_bmc | {"ipmitool_path": "/usr/bin/ipmitool"}).is_on()


@pytest.mark.parametrize("user", ["", getpass.getuser()])
def test_fence_agent_ignores_proxy_variables(redfish_bmc, monkeypatch, user):
    monkeypatch.setenv("no_proxy", "example.org")
    monkeypatch.setenv("https_proxy", f"http://{LOOPBACK}:{redfish_bmc['ipport']}")
    assert Bmc(redfish_bmc, user=user).is_on()


def test_password_is_masked_in_any_agent_output():
    rng = random.Random(1)
    for _ in range(200):
        password = "".join(rng.choices(string.ascii_letters + string.punctuation, k=12))
        lines = [
            "/usr/sbin/fence_x:5: DeprecationWarning: old\n  import pipes\n",
            "2026-01-01 10:00:00,000 ERROR: Please use '-h' for usage\n\n",
            f"2026-01-01 10:00:00,000 ERROR: {password} was rejected\n\n",
            f"ERROR:root:{password} was rejected\n",
        ]
        rng.shuffle(lines)
        assert explain("".join(lines), {"password": password}) == "*** was rejected"
