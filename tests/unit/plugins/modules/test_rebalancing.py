# SPDX-License-Identifier: Apache-2.0
"""Rebalancing is switched on and off without touching what an operator has set."""

from pathlib import Path
from xml.etree import ElementTree

import pytest

from .test_resources_convergence import maria, server, values, zone  # noqa: F401

PACKAGED = Path(__file__).parents[4] / "lab/standin/packages/payload"


def test_rebalancing_policy_is_applied_unless_the_operator_configured_opennebulas_drs(zone):  # noqa: F811
    def apply(policy, **options):
        connection = {"host": zone.host, "port": zone.port, "auth_file": str(zone.auth)}
        result = zone.run("rebalancing", policy=policy, hosts=["node1"], **connection, **options)
        cluster = ElementTree.fromstring(zone.call("cluster.info", 0))
        return result["changed"], values(cluster, "TEMPLATE/ONE_DRS/POLICY"), len(result["warnings"])

    assert apply("balance") == (False, [], 0)
    zone.call("host.allocate", "node1", "dummy", "dummy", -1)
    assert apply("balance", check=True) == (True, [], 0)
    assert [apply("balance"), apply("balance")] == [(True, ["balance"], 0), (False, ["balance"], 0)]
    assert apply("pack") == (True, ["pack"], 0)
    assert [apply("off"), apply("off")] == [(True, [], 0), (False, [], 0)]
    zone.call("cluster.update", 0, "ONE_DRS = [ POLICY = pack, AUTOMATION = partial ]", 1)
    assert [apply("off"), apply("balance")] == [(False, ["pack"], 0), (False, ["pack"], 1)]


@pytest.mark.parametrize(("live", "arguments"), [(0, "-t 15 -p rank -o one_drs"), (1, "-o mine -p one_drs")])
def test_disabling_rebalancing_restores_the_original_oned_conf(run, tmp_path, live, arguments):
    original = (PACKAGED / "opennebula@7.4/etc/one/oned.conf").read_text()
    original = original.replace("-t 15 -p rank -o one_drs", arguments).replace("RESCHEDS = 0", f"RESCHEDS = {live}")
    path = tmp_path / "oned.conf"
    path.write_text(original)

    def switch(enabled):
        return run("oned_conf", files=[{"path": str(path), "rebalancing": enabled}])["changed"]

    assert [switch(False), switch(True), switch(True)] == [False, True, False]
    assert "\nLIVE_RESCHEDS = 1\n" in path.read_text() and path.read_text().count("-o nebula_drs") == 1
    assert switch(False) and path.read_text() == original
