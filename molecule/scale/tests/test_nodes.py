"""The zone after two runs of site.yml with 20 nodes."""

from __future__ import annotations

import xml.etree.ElementTree as ET

from tests.support.members.steps import Zone
from tests.support.zone import api

NODES = sorted(f"node{number}" for number in range(1, 21))
MONITORED = "2"
TIMEOUT_S = 120


def read_host_pool(zone: Zone) -> str:
    return str(api.ask(zone.leads(list(zone.frontends)).endpoint, zone.session, "one.hostpool.info"))


def test_every_node_is_registered_once(zone: Zone) -> None:
    assert sorted(host.findtext("NAME", "") for host in ET.fromstring(read_host_pool(zone))) == NODES


def test_every_node_is_monitored(zone: Zone) -> None:
    expected = dict.fromkeys(NODES, MONITORED)
    assert api.wait_for(lambda: api.states(read_host_pool(zone)), expected.__eq__, TIMEOUT_S) == expected


def test_the_leader_has_monitoring_data_of_every_node(zone: Zone) -> None:
    leader = zone.leads(list(zone.frontends)).endpoint
    times = api.wait_for(lambda: api.measured(leader, zone.session), lambda found: all(found.values()), TIMEOUT_S, 5)
    assert sorted(name for name, time in times.items() if time) == NODES
