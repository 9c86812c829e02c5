# SPDX-License-Identifier: Apache-2.0
"""Which tunnels get peers, and which bridges a conntrack zone."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.gateway.segments import plan_flooding, render_rules

ALL = "00:00:00:00:00:00"
NETWORKS = [["192.0.2.1", "192.0.2.2"], ["10.1.0.1", "10.1.0.2"]]


def build_links(address="10.1.0.1", name="eth1.5", group=True):
    data = {"link": "eth1", "id": 5, **({"group": "239.0.0.5"} if group else {})}
    tunnel = {"ifname": name, "master": "b5", "addr_info": [], "linkinfo": {"info_kind": "vxlan", "info_data": data}}
    return [{"ifname": "eth1", "addr_info": [{"local": address}]}, tunnel]


def test_peers_in_the_tunnels_network_replace_a_removed_host():
    assert list(plan_flooding(build_links(), [{"mac": ALL, "ifname": "eth1.5", "dst": "10.1.0.9"}], NETWORKS)) == [
        f"fdb append {ALL} dev eth1.5 dst 10.1.0.2",
        f"fdb delete {ALL} dev eth1.5 dst 10.1.0.9",
    ]


@pytest.mark.parametrize("difference", [{"address": "10.9.0.1"}, {"name": "vxlan0"}, {"group": False}])
def test_foreign_tunnel_or_one_in_an_unknown_network_is_left_alone(difference):
    assert not list(plan_flooding(build_links(**difference), [], NETWORKS))


@pytest.mark.parametrize("scope", ["link", "global"])
def test_bridge_with_an_address_of_the_host_stays_in_the_default_zone(scope):
    bridge = {"ifname": "b5", "ifindex": 9, "addr_info": [{"scope": scope}]}
    assert ("b5" in render_rules([*build_links(), bridge], [])) == (scope == "link")
