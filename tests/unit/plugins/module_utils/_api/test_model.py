# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api import model

from .zones import down, up, zone


def test_all_recorded_zone_documents_parse(fixtures: Path) -> None:
    names = sorted((fixtures / "zone").glob("*zone.info*.xml"))
    assert len(names) >= 10
    for name in names:
        zone = model.parse_zone(name.read_text())
        assert zone.id == 0
        assert name.read_text().count("<SERVER>") == len(zone.servers), name


def test_all_recorded_raft_statuses_parse(fixtures: Path) -> None:
    names = sorted((fixtures / "zone").glob("*raftstatus*.xml"))
    assert len(names) >= 20
    states = {model.parse_raft(name.read_text()).state for name in names}
    assert states == set(model.ServerState)


def test_parse_three_server_zone(fixtures: Path) -> None:
    zone = model.parse_zone((fixtures / "zone" / "ha3.zone.info.readd-new-id.payload.xml").read_text())
    assert zone == model.Zone(
        0,
        "OpenNebula",
        True,
        "http://localhost:2633/RPC2",
        (
            model.ZoneServer(0, "ob1", "http://10.98.0.1:2633/RPC2"),
            model.ZoneServer(2, "ob3", "http://10.98.0.3:2633/RPC2"),
            model.ZoneServer(3, "ob2", "http://10.98.0.2:2633/RPC2"),
        ),
    )
    assert [item.id for item in zone.find(name="ob2")] == [3]
    assert [item.id for item in zone.find(endpoint="http://10.98.0.3:2633/RPC2/")] == [2]
    assert zone.find(name="ob1", endpoint="http://10.98.0.3:2633/RPC2") == ()


def test_parse_disabled_zone(fixtures: Path) -> None:
    assert model.parse_zone((fixtures / "zone" / "ha3-disabled.zone.info.payload.xml").read_text()).enabled is False


def test_parse_raft_status(fixtures: Path) -> None:
    text = (fixtures / "zone" / "ha3-cut.raftstatus.cut.ex-leader.payload.xml").read_text()
    assert model.parse_raft(text) == model.RaftStatus(0, model.ServerState.LEADER, 16, 0, 753, 754, 16, -1)


@pytest.mark.parametrize(
    ("text", "phrase"),
    [
        ("", "not XML"),
        ("<ZONE><ID>0</ID>", "not XML"),
        ("<RAFT></RAFT>", "expected a <ZONE> document but received <RAFT>"),
        ("<ZONE><NAME>x</NAME></ZONE>", "no <ID>"),
        ("<ZONE><ID>zero</ID><NAME>x</NAME><STATE>0</STATE></ZONE>", "is 'zero', which is not a number"),
    ],
)
def test_invalid_zone_document_error_names_the_cause(text: str, phrase: str) -> None:
    with pytest.raises(model.DocumentError, match=phrase):
        model.parse_zone(text)


def test_unknown_raft_state_is_rejected(fixtures: Path) -> None:
    text = (fixtures / "zone" / "solo.zone.raftstatus.payload.xml").read_text()
    with pytest.raises(model.DocumentError, match="STATE is 9"):
        model.parse_raft(text.replace("<STATE>0<", "<STATE>9<"))


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ("http://fe1:2633/RPC2", "http://FE1:2633/RPC2/", True),
        ("http://fe1:2633/RPC2", "http://fe1:2633", True),
        ("http://fe1:2633/RPC2", "http://fe1:2634/RPC2", False),
        ("http://fe1:2633/RPC2", "https://fe1:2633/RPC2", False),
        ("http://fe1:2633/RPC2", "http://fe2:2633/RPC2", False),
        ("http://fe1:80/RPC2", "http://fe1/RPC2", True),
        # Mistyped endpoints: oned accepts any string.
        ("http://[fe1:2633/RPC2", "http://fe1:2633/RPC2", False),
        ("http://[fe1:2633/RPC2", "http://[fe2:2633/RPC2", False),
        ("http://[fe1:2633/RPC2", " http://[fe1:2633/RPC2", True),
    ],
)
def test_endpoints_are_normalized_for_comparison(one: str, other: str, same: bool) -> None:
    assert (model.endpoint_key(one) == model.endpoint_key(other)) is same


def test_parse_recorded_hosts_in_mixed_states(fixtures: Path) -> None:
    hosts = model.parse_hosts((fixtures / "pools" / "ha3.hostpool.info.mixed.payload.xml").read_text())
    assert [(host.id, host.name, host.state.name, host.vm_mad, host.vms) for host in hosts] == [
        (1, "kvm2", "ERROR", "kvm", ()),
        (2, "nohost.invalid", "ERROR", "kvm", ()),
        (3, "kvm9", "INIT", "nosuch", ()),
        (5, "kvm1", "MONITORED", "qemu", (3,)),
    ]
    assert hosts[1].error == "Sat Nov 21 16:05:40 2026 : Error monitoring Host nohost.invalid (2):"
    assert [(host.state.monitored, host.state.failed) for host in hosts[2:]] == [(False, False), (True, False)]


def test_parse_recorded_ssh_and_shared_datastores(fixtures: Path) -> None:
    fresh, shared = (
        model.parse_datastores((fixtures / "pools" / f"ha3.datastorepool.info.{name}.payload.xml").read_text())
        for name in ("fresh", "shared")
    )
    assert [(item.id, item.name, item.attributes["TM_MAD"]) for item in fresh] == [
        (0, "system", "ssh"),
        (1, "default", "ssh"),
        (2, "files", "ssh"),
    ]
    assert [item.attributes["TM_MAD"] for item in shared] == ["shared"] * 3
    assert shared[0].attributes["SHARED"] == "YES"


def test_parse_recorded_clusters(fixtures: Path) -> None:
    assert model.parse_clusters((fixtures / "pools" / "ha3.clusterpool.info.payload.xml").read_text()) == {"default": 0}


def test_template_is_serialized_with_escapes_or_as_xml_if_a_value_cannot_be_escaped() -> None:
    assert model.template_text({"TM_MAD": "shared", "X": 'a "b" \\n'}) == 'TM_MAD = "shared"\nX = "a \\"b\\" \\n"'
    assert model.template_text({"A": "", "X": "<\\"}) == "<TEMPLATE><A><![CDATA[]]></A><X>&lt;\\</X></TEMPLATE>"


@pytest.mark.parametrize(
    ("text", "phrase"),
    [
        ("<HOST_POOL><HOST><STATE>99</STATE></HOST></HOST_POOL>", "is 99, which is not a valid host state"),
        ("<HOST_POOL><HOST><STATE>2</STATE><NAME>x</NAME></HOST></HOST_POOL>", "no <ID>"),
        ("<ZONE></ZONE>", "expected a <HOST_POOL> document but received <ZONE>"),
    ],
)
def test_invalid_host_pool_is_rejected(text: str, phrase: str) -> None:
    with pytest.raises(model.DocumentError, match=phrase):
        model.parse_hosts(text)


HOST_FACTS = model.HostFacts(
    model.DatabaseState.REFUSES_WRITES,
    "disk full",
    5,
    100,
    model.LogFacts(3, 900, 890, (17, 18), 40, ((3, 4), (880, 6))),
    "ab12",
    model.StartDelay(model.Awaited.LEADER, "It waits."),
    "f00",
    ("baa", "bee"),
)


@pytest.mark.parametrize("facts", [HOST_FACTS, model.HostFacts()])
@pytest.mark.parametrize(
    "response",
    [up(0, model.ServerState.LEADER, zone(3)), up(1, model.ServerState.SOLO, zone(1), version=None), down(2)],
)
def test_agent_status_round_trip(facts: model.HostFacts, response: model.ServerResponse) -> None:
    status = model.AgentStatus("fe1", 0.125, response, facts)
    read = model.parse_status(json.dumps(model.status_dict(status)))
    assert (read.name, read.age, read.machine) == ("fe1", 0.125, facts)
    # The duration of the agent's own poll is not transmitted.
    assert model.response_dict(read.answer) == {**model.response_dict(response), "seconds": None}


def status_with(path: str, value: Any) -> str:
    """Return a JSON status with the value at `path` replaced, or removed if the value is DROP."""
    status = model.status_dict(model.AgentStatus("fe1", 0.1, up(0, model.ServerState.LEADER, zone(3)), HOST_FACTS))
    *parents, last = path.split(".")
    parent = status
    for step in parents:
        parent = parent[step]
    if value is DROP:
        del parent[last]
    else:
        parent[last] = value
    return json.dumps(status)


DROP = object()


@pytest.mark.parametrize(
    ("path", "value", "message"),
    [
        ("name", 3, "status.name is 3"),
        ("age", "old", "status.age is 'old'"),
        ("age", True, "status.age is True"),
        ("endpoint", DROP, "status has no endpoint"),
        ("machine", None, "machine is not an object"),
        ("machine", DROP, "status has no machine"),
        ("machine.database", "dying", "machine.database is 'dying'"),
        ("machine.disk_free", 1.5, "machine.disk_free is 1.5"),
        ("machine.disk_free", True, "machine.disk_free is True"),
        ("machine.log", [], "machine.log is not an object"),
        ("machine.log.skipped", 3, "machine.log.skipped is 3"),
        ("machine.log.skipped", ["a"], "machine.log.skipped is 'a'"),
        ("machine.log.terms", [[1]], "machine.log.terms contains an item that is not a pair"),
        ("machine.log.terms", [5], "machine.log.terms is 5"),
        ("machine.credentials", 7, "machine.credentials is 7"),
        ("machine.held", "yes", "machine.held is not an object"),
        ("machine.held.awaited", "nobody", "machine.held.awaited is 'nobody'"),
        ("raft.state", "king", "status.raft.state is 'king'"),
        ("raft.term", "5", "status.raft.term is '5'"),
        ("zone.enabled", 1, "status.zone.enabled is 1"),
        ("zone.servers", [1], "status.zone.servers is not an object"),
        ("version", 6, "status.version is 6"),
    ],
)
def test_agent_status_with_invalid_field_is_rejected(path: str, value: Any, message: str) -> None:
    with pytest.raises(model.DocumentError, match=message):
        model.parse_status(status_with(path, value))


def test_caching_parser_of_agent_statuses_never_returns_a_stale_field() -> None:
    read = model.StatusReader()
    for path, value in (
        ("age", 1),
        ("age", 2.5),
        ("raft.term", 7),
        ("raft.term", 8),
        ("machine.log", None),
        ("age", 3),
    ):
        text = status_with(path, value)
        assert read(text) == model.parse_status(text)
    with pytest.raises(model.DocumentError, match="age is None"):
        read(status_with("age", None))


def test_status_of_an_older_agent_is_parsed() -> None:
    """Health agents are not all upgraded at once, and a leader needs its peers' statuses in the meantime."""
    status = json.loads(status_with("machine.held", DROP))
    del status["machine"]["log"]["terms"]
    facts = model.parse_status(json.dumps(status)).machine
    assert (facts.held, facts.log) == (None, model.LogFacts(3, 900, 890, (17, 18), 40))


def test_term_is_looked_up_by_log_index() -> None:
    log = model.LogFacts(3, 900, 890, terms=((3, 4), (880, 6)))
    assert [log.term(index) for index in (2, 3, 879, 880, 900, 901)] == [None, 4, 4, 6, 6, None]
    assert (log.last_term, model.LogFacts(3, 900, 890).last_term) == (6, 0)


@pytest.mark.parametrize("text", ["", "{", "[]", "3", "null"])
def test_status_that_is_not_a_json_object_is_rejected(text: str) -> None:
    with pytest.raises(model.DocumentError):
        model.parse_status(text)


@pytest.mark.parametrize(
    ("free", "total", "full"),
    [
        (None, None, False),
        (None, 2**40, False),
        (0, 2**40, True),
        (2**30 - 1, 2**40, True),
        (2**30, 2**40, False),
        (10, 200, False),
        (9, 200, True),
        (2**30 - 1, None, True),
        (2**30, None, False),
    ],
)
def test_disk_counts_as_full_when_free_space_is_below_the_threshold(
    free: int | None, total: int | None, full: bool
) -> None:
    assert model.HostFacts(disk_free=free, disk_total=total).disk_full is full
