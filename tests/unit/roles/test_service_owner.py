# SPDX-License-Identifier: Apache-2.0
"""The patch service_owner: the calls that reach oned for a service of alice's, whose document she has edited."""

import json
import subprocess
from pathlib import Path

import pytest

from tests.unit.roles.simulated_hosts import ROOT

OWN, OTHER_OWN, FOREIGN = 1, 2, 51
ONEFLOW, OWNER, SCALING = None, "alice:100", 8
SHRINK = "resize[1]; role.shutdown(false)"
GROW = "service.replace_client(Oned.client('alice:100')); resize[2]; role.deploy"
ADD = "resize[2]; role.deploy"
DELETE = "role.shutdown(false); service.delete_networks"
MONITOR = "$calls.concat(role.info_nodes(:vm_pool => AllVms.new, :monitoring => []).map {|node| node['deploy_id'] })"


def case(user, code, vms, expected, networks=(), state=2):
    nodes = [{"deploy_id": vm} for vm in vms]
    role = {"name": "web", "cardinality": len(vms), "nodes": nodes, "state": state}
    role |= {"template_id": 9, "vm_template": 9}  # 7.4 and 6.10
    values = [{"given": {"id": 3}}, *({"made": {"id": network, "reserve_from": 0}} for network in networks)]
    return [user, {"roles": [role], "networks_values": values}, code], expected


CASES = {
    "policy shrinks as the owner": case(ONEFLOW, SHRINK, [OWN, OTHER_OWN], [f"{OWNER} vm.action 1"]),
    "policy spares a foreign VM": case(ONEFLOW, SHRINK, [FOREIGN, OWN], []),
    "foreign VM leaves the role": case(ONEFLOW, f"{SHRINK}; $calls.concat(role.nodes_ids)", [FOREIGN, OWN], [OWN]),
    "finished shrinking is not repeated": case(ONEFLOW, "role.shutdown(true)", [OWN], [], state=SCALING),
    "policy sees only own VMs": case(ONEFLOW, MONITOR, [FOREIGN, OWN], [OWN]),
    "policy searches only for numbers": case(ONEFLOW, MONITOR, ["1 or 2"], []),
    "recovery creates as the owner": case(ONEFLOW, ADD, [OWN], [f"{OWNER} template.instantiate 9"]),
    "owner creates with all her groups": case("alice", ADD, [OWN], ["alice template.instantiate 9"]),
    "owner grows in the service's group": case("alice", GROW, [OWN], [f"{OWNER} template.instantiate 9"]),
    "administrator creates as the owner": case("admin", ADD, [OWN], [f"{OWNER} template.instantiate 9"]),
    "reader cannot grow": case("eve", GROW, [OWN], []),
    "reader deletes with her own rights": case("eve", DELETE, [OWN], ["eve vm.action 1"]),
    "administrator deletes only the owner's objects": case(
        "admin", DELETE, [FOREIGN, OWN], ["admin vm.action 1", "admin vn.delete 2"], [FOREIGN, OTHER_OWN]
    ),
    "new owner gets VMs and created networks": case(
        "admin", "service.chown(5, -1)", [OWN], ["admin document.chown 7", "admin vm.chown 1", "admin vn.chown 2"], [2]
    ),
    "earlier owner's network stays without an error": case(
        "admin", "$calls.replace([service.chown(5, -1)])", [OWN], [None], [FOREIGN]
    ),
    "new owner gets no foreign object": case(
        "admin", "service.chown(5, -1); $calls.reject! {|call| call.include?('document') }", [FOREIGN], [], [FOREIGN]
    ),
}


@pytest.fixture(scope="module")
def calls():
    command = ["ruby", f"-I{ROOT}/roles/patches/files/lib/ruby", Path(__file__).with_name("oneflow.rb")]
    given = json.dumps({name: request for name, (request, _expected) in CASES.items()})
    return json.loads(subprocess.check_output(command, input=given, text=True))


@pytest.mark.parametrize("name", CASES)
def test_calls_to_oned(calls, name):
    assert calls[name] == CASES[name][1]
