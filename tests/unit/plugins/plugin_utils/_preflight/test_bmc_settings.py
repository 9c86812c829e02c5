# SPDX-License-Identifier: Apache-2.0
"""Preflight's checks of vm_failover_bmc."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.bmc_settings import check_bmcs

from tests.unit.plugins.action.test_preflight import INVENTORY, SECRETS, Play, three_frontends

PASSWORD = "made-up-word"
OPTIONS = {"ip": "192.0.2.101", "username": "cloud", "password": PASSWORD, "lanplus": True}
VALID = {"agent": "fence_ipmilan", **OPTIONS}
COMMAND = f"fence_ipmilan -P -a 192.0.2.101 -l cloud -p {PASSWORD}"


@pytest.mark.parametrize(
    ("bmc", "message"),
    [
        (OPTIONS, ".agent: it is not set"),
        (COMMAND, "not a mapping"),
        (f"agent=fence_ipmilan password={PASSWORD}", "not a mapping"),
        ([VALID], "not a mapping"),
        ({"agent": COMMAND}, ".agent: it is not the name"),
        ({**VALID, f"password:{PASSWORD}": None}, "key number 6"),
        ({**VALID, "--ssl-insecure": 1}, "key number 6"),
        ({**VALID, "password": f"{PASSWORD}\nmore"}, ".password: it is not a single value"),
        ({"agent": "fence_ipmilan", "options": OPTIONS}, ".options: it is not a single value"),
    ],
)
def test_invalid_bmc_setting_is_reported_with_its_node_and_without_the_password(bmc, message):
    (finding,) = check_bmcs({"node1": bmc})
    assert finding.sentence.startswith("node1: vm_failover_bmc") and message in finding.sentence
    assert PASSWORD not in str(finding.as_dict())


def test_nodes_may_share_a_bmc_address_only_with_different_plugs():
    blades = {f"node{n}": {**VALID, "plug": n, "password": f"{PASSWORD}\n"} for n in (1, 2)}
    assert check_bmcs({**blades, "node3": {}, "node4": {}, "node5": None}) == []
    (finding,) = check_bmcs({"node1": VALID, "node2": {**VALID, "password": "another"}})
    assert (finding.host, "same BMC as that of node1" in finding.problem) == ("node2", True)


def test_preflight_reports_one_bmc_error_per_node(tmp_path):
    hosts = three_frontends()
    for host, bmc in zip(hosts.values(), (OPTIONS, COMMAND, {**VALID, "ip": "{{ undefined }}"}), strict=True):
        host["vm_failover_bmc"] = bmc
    groups = {"frontends": {"hosts": hosts}, "nodes": {"hosts": dict.fromkeys(hosts)}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"vars": SECRETS, "children": groups}}))
    _code, text, found = Play(tmp_path).run("localhost", INVENTORY)
    refused = [finding["host"] for finding in found["localhost"]["faults"] if "vm_failover_bmc" in finding["variable"]]
    assert (refused, PASSWORD in text) == (list(hosts), False)
