"""The tests' independent zone check detects each kind of problem."""

from __future__ import annotations

import dataclasses

import pytest

from tests.support.zone.raft import Server, leader, parse, problems

ENDPOINTS = [f"http://10.0.0.{number}:2633/RPC2" for number in (1, 2, 3)]
IDS = {endpoint: number for number, endpoint in enumerate(ENDPOINTS)}


def zone(**changes: dict[str, object] | None) -> dict[str, Server | None]:
    """Build a healthy zone led by a, with changes to the servers a, b and c. None makes a server unresponsive."""
    result: dict[str, Server | None] = {}
    for number, (letter, endpoint) in enumerate(zip("abc", ENDPOINTS, strict=True)):
        change = changes.get(letter, {})
        whole = Server(server_id=number, state=2 if number else 3, term=4, index=9, commit=9, ids=IDS)
        result[endpoint] = None if change is None else dataclasses.replace(whole, **change)  # type: ignore[arg-type]
    return result


def test_healthy_zone_has_one_leader_and_no_problems() -> None:
    assert problems(zone()) == []
    assert leader(zone()) == ENDPOINTS[0]


@pytest.mark.parametrize(
    ("broken", "words"),
    [
        ({"b": None}, "does not respond"),
        ({"a": {"state": 2}}, "no single leader"),
        ({"b": {"state": 3}}, "no single leader"),
        ({"c": {"state": 1}}, "not leader or follower"),
        ({"c": {"term": 5}}, "differ in term"),
        ({"c": {"index": 8}}, "differ in index"),
        ({"c": {"commit": 8}}, "differ in commit"),
        ({"c": {"server_id": 1}}, "runs as server 1"),
        ({"b": {"ids": {ENDPOINTS[0]: 0}}}, "knows the endpoints"),
        ({"b": {"ids": {**IDS, ENDPOINTS[2]: 0}}}, "two servers with the same ID"),
    ],
)
def test_each_raft_inconsistency_is_reported(broken: dict[str, dict[str, object] | None], words: str) -> None:
    assert any(words in problem for problem in problems(zone(**broken)))


def test_leader_needs_the_highest_term_and_a_quorum() -> None:
    """oned has no leader lease, so its reported state alone proves nothing."""
    assert leader(zone(b={"state": 3, "term": 5})) == ENDPOINTS[1]
    assert leader(zone(b=None, c=None)) is None


def test_responses_are_parsed_with_and_without_cdata() -> None:
    numbers = {"SERVER_ID": 1, "STATE": 2, "TERM": 4, "COMMIT": 9, "LOG_INDEX": 9}
    raft = f"<RAFT>{''.join(f'<{tag}>{number}</{tag}>' for tag, number in numbers.items())}</RAFT>"
    pool = "".join(
        f"<SERVER><ENDPOINT><![CDATA[{endpoint}]]></ENDPOINT><ID><![CDATA[{number}]]></ID></SERVER>"
        for endpoint, number in IDS.items()
    )
    assert parse(raft, f"<ZONE><SERVER_POOL>{pool}</SERVER_POOL></ZONE>") == zone()[ENDPOINTS[1]]
