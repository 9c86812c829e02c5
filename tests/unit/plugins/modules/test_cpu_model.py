# SPDX-License-Identifier: Apache-2.0
"""The default CPU model is stored on the cluster."""

from dataclasses import dataclass
from xml.etree import ElementTree

import pytest
from ansible_collections.nebula.ha.plugins.modules import cpu_model

from tests.support.doubles.oned import SESSION
from tests.support.doubles.pools import Node, Pools

from .test_resources_convergence import maria, server, values, zone  # noqa: F401

OLD = {"name": "old", "models": ["Westmere"]}
NEW = {"name": "new", "models": ["Westmere", "Haswell-noTSX"]}


@pytest.fixture(autouse=True)
def driver_conf(tmp_path, monkeypatch):
    monkeypatch.setattr(cpu_model, "DRIVER_CONF", str(tmp_path / "kvm.conf"))
    return tmp_path / "kvm.conf"


def test_cpu_model_is_set_before_nodes_register_and_changes_only_on_request(zone):  # noqa: F811
    def apply(*nodes, **options):
        connection = {"host": zone.host, "port": zone.port, "auth_file": str(zone.auth)}
        result = zone.run("cpu_model", nodes=list(nodes), **connection, **options)
        cluster = ElementTree.fromstring(zone.call("cluster.info", 0))
        return result["changed"], values(cluster, "TEMPLATE/CPU_MODEL/MODEL"), list(result["errors"])

    assert apply(NEW, check=True) == (True, [], [])
    assert [apply(NEW), apply(NEW)] == [(True, ["Haswell-noTSX"], []), (False, ["Haswell-noTSX"], [])]
    zone.call("host.allocate", "new", "dummy", "dummy", -1)
    assert apply(NEW, OLD) == (False, ["Haswell-noTSX"], ["old"])
    assert apply(NEW, {"name": "fresh", "error": "no virsh"}, check=True) == (False, ["Haswell-noTSX"], [])
    assert apply({**OLD, "model": "westmere"}) == (False, ["Haswell-noTSX"], ["old"]), "new is outside this run"
    assert apply(NEW, {**OLD, "model": "westmere"}) == (True, ["Westmere"], [])
    assert apply(NEW) == (False, ["Westmere"], [])
    assert apply({**NEW, "model": "none"}) == (True, [], [])


@dataclass
class Zone(Pools):
    undeployed_from: int = -1

    def _vmpool_info(self, *_filters):
        history = f"<HISTORY_RECORDS><HISTORY><CID>{self.undeployed_from}</CID></HISTORY></HISTORY_RECORDS>"
        return f"<VM_POOL><VM>{history}</VM></VM_POOL>"


@pytest.mark.parametrize(
    ("vms", "undeployed_from", "conf", "changed"),
    [
        ([3], -1, "", ["other"]),
        ([], 100, "", ["default"]),
        ([], -1, '#CPU_MODEL = [ MODEL = "host-passthrough" ]', ["default", "other"]),
        ([], -1, 'CPU_MODEL = [ MODEL = "host-passthrough" ]', []),
    ],
)
def test_only_clusters_without_vms_or_a_driver_default_get_a_cpu_model(
    run, driver_conf, vms, undeployed_from, conf, changed
):
    driver_conf.write_text(f"VCPU = 1\n{conf}\n")
    auth = driver_conf.with_name("one_auth")
    auth.write_text(SESSION)
    nodes = [OLD, {**NEW, "cluster": "other"}]
    with Zone(nodes=[Node(0, "old", vms=vms)], undeployed_from=undeployed_from) as oned:
        result = run("cpu_model", check=True, host="127.0.0.1", port=oned.port, auth_file=str(auth), nodes=nodes)
    models = {diff["after_header"]: diff["after"].split('"')[1] for diff in result["diff"]}
    assert models == {name: {"default": "Westmere", "other": "Haswell-noTSX"}[name] for name in changed}
