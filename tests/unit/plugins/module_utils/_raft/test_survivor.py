# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from pathlib import Path

import pytest

from plugins.module_utils._api.model import ZoneServer, parse_zone
from plugins.module_utils._raft.leadership import LEAP
from plugins.module_utils._raft.survivor import SurvivorError, reduce_zone

RECORDED = Path(__file__).parents[3] / "fixtures" / "zone" / "ha3.zone.info.from-leader-ob1.payload.xml"
ZONE = RECORDED.read_text(encoding="utf-8")
RAFT = (
    "<TEMPLATE><MESSAGE><![CDATA[bootstrap state]]></MESSAGE><TERM><![CDATA[7]]></TERM><VOTEDFOR>2</VOTEDFOR>"
    "</TEMPLATE>"
)
SURVIVOR = "http://10.98.0.2:2633/RPC2"


def test_recovery_removes_the_lost_servers_and_keeps_the_rest_of_the_zone() -> None:
    before, changes = parse_zone(ZONE), reduce_zone(ZONE, RAFT, SURVIVOR, 5)
    after = parse_zone(changes.zone)
    assert after.servers == (ZoneServer(1, "ob2", SURVIVOR),) == (changes.server,)
    assert (after.id, after.name, after.enabled, after.endpoint) == (0, "OpenNebula", True, before.endpoint)
    assert [server.name for server in changes.lost] == ["ob1", "ob3"]


@pytest.mark.parametrize(
    ("last_term", "term"), [(5, 7 + LEAP), (9, 9 + LEAP)], ids=["Raft state is newer", "log is newer"]
)
def test_raft_term_after_recovery_exceeds_any_term_of_the_lost_servers(last_term: int, term: int) -> None:
    changes = reduce_zone(ZONE, RAFT, SURVIVOR, last_term)
    assert changes.term == term
    assert f"<TERM>{term}</TERM><VOTEDFOR>-1</VOTEDFOR>" in changes.raft
    assert "bootstrap state" in changes.raft


def test_repeating_a_zones_recovery_removes_no_further_server() -> None:
    changes = reduce_zone(ZONE, RAFT, SURVIVOR, 5)
    assert reduce_zone(changes.zone, changes.raft, SURVIVOR, changes.term).lost == ()


def test_server_to_recover_from_must_be_a_zone_member() -> None:
    with pytest.raises(SurvivorError, match=r"lists http://10.98.0.9:2633/RPC2 0 times; it lists ob1 \(http"):
        reduce_zone(ZONE, RAFT, "http://10.98.0.9:2633/RPC2", 5)


def test_recovery_is_refused_if_the_zone_lists_the_surviving_server_twice() -> None:
    with pytest.raises(SurvivorError, match="2 times"):
        reduce_zone(ZONE.replace("10.98.0.3", "10.98.0.2"), RAFT, SURVIVOR, 5)
