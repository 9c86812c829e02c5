# SPDX-License-Identifier: Apache-2.0
"""Preflight's checks of vm_failover_bmc."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.bmc_settings import check_bmcs

from tests.unit.plugins.action.test_preflight import INVENTORY, SECRETS, Play, three_frontends

PASSWORD = "made-up-word"
OPTIONS = {"ip": "192.0.2.101", "username": "cloud", "password": PASSWORD, "lanplus": True}
GOOD = {"agent": "fence_ipmilan", **OPTIONS}
COMMAND = f"fence_ipmilan -P -a 192.0.2.101 -l cloud -p {PASSWORD}"


@pytest.mark.parametrize(
    ("board", "message"),
    [
        (OPTIONS, ".agent: it is not set"),
        (COMMAND, "not a mapping"),
        (f"agent=fence_ipmilan password={PASSWORD}", "not a mapping"),
        ([GOOD], "not a mapping"),
        ({"agent": COMMAND}, ".agent: it is not the name"),
        ({**GOOD, f"password:{PASSWORD}": None}, "key number 6"),
        ({**GOOD, "--ssl-insecure": 1}, "key number 6"),
        ({**GOOD, "password": f"{PASSWORD}\nmore"}, ".password: it is not a single value"),
        ({"agent": "fence_ipmilan", "options": OPTIONS}, ".options: it is not a single value"),
    ],
)
def test_an_error_names_the_node_and_hides_the_password(board, message):
    (fault,) = check_bmcs({"node1": board})
    assert fault.sentence.startswith("node1: vm_failover_bmc") and message in fault.sentence
    assert PASSWORD not in str(fault.as_dict())


def test_nodes_may_share_a_chassis_but_not_a_bmc():
    blades = {f"node{n}": {**GOOD, "plug": n, "password": f"{PASSWORD}\n"} for n in (1, 2)}
    assert check_bmcs({**blades, "node3": {}, "node4": {}, "node5": None}) == []
    (fault,) = check_bmcs({"node1": GOOD, "node2": {**GOOD, "password": "another"}})
    assert (fault.host, "same BMC as that of node1" in fault.problem) == ("node2", True)


def test_a_play_reports_each_node_once(tmp_path):
    hosts = three_frontends()
    for host, board in zip(hosts.values(), (OPTIONS, COMMAND, {**GOOD, "ip": "{{ undefined }}"}), strict=True):
        host["vm_failover_bmc"] = board
    groups = {"frontends": {"hosts": hosts}, "nodes": {"hosts": dict.fromkeys(hosts)}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"vars": SECRETS, "children": groups}}))
    _code, text, found = Play(tmp_path).run("localhost", INVENTORY)
    refused = [fault["host"] for fault in found["localhost"]["faults"] if "vm_failover_bmc" in fault["variable"]]
    assert (refused, PASSWORD in text) == (list(hosts), False)
