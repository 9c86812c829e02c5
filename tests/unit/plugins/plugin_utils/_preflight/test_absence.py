# SPDX-License-Identifier: Apache-2.0
"""Which hosts a run may leave out, and what it refuses without them."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.absence import Absence, Run, evaluate_absence
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings

MEMBERS = {f"one{n}": f"192.0.2.{n}" for n in (1, 2, 3)}
STORING = ["nodes", "ceph_hosts"]
DOWN = {"unreachable": "No route to host"}
UP = {
    "deployed": True,
    "members": MEMBERS,
    "database": {"populated": True},
    "opennebula": {"servers": [{"endpoint": f"http://{address}:2633/RPC2"} for address in MEMBERS.values()]},
}


def evaluate(found=(), new=(), addresses=(), ports=(), **options):
    """Evaluate a hyperconverged cloud whose first host is down. None in `found` stands for an excluded host."""
    parts = {name: ["frontends", "balancers", *STORING] for name in MEMBERS} | dict(new)
    found = {"one1": DOWN, "one2": UP, "one3": UP} | {name: {} for name in new} | dict(found)
    addresses = {name: f"192.0.2.{name[-1]}" for name in parts} | dict(addresses)
    run = Run(
        {name: facts for name, facts in found.items() if facts is not None},
        Settings(addresses=addresses, parts=parts, ports=dict(ports)),
        ceph_hosts=[name for name in parts if "ceph_hosts" in parts[name]],
        **{"monitors": ["one2", "one3"], **options},
    )
    return evaluate_absence(run)


@pytest.mark.parametrize(
    "options",
    [
        {},
        {"found": {"one1": None}},
        {"found": {"one1": None}, "responding": ["one1"]},
        {"new": {"one4": ["nodes"]}, "found": {"one4": None}, "leaving": ["one4"]},
        {"found": {"one2": {**UP, "opennebula": {"encrypts_s3": True}}}, "s3_backups": True},
    ],
)
def test_member_that_is_down_or_excluded_is_left_out(options):
    assert evaluate(**options) == Absence(absent=["one1"], explained=["one1"])


def test_fourth_host_joins_and_the_osds_of_the_absent_one_are_held():
    result = evaluate(new={"one4": STORING})
    assert (result.findings, result.held) == ([], ["one1"])


def test_complete_cloud_accepts_any_host_and_knows_the_one_that_has_returned():
    found = {"one1": UP, "one2": {**UP, "missed": ["one1"]}}
    assert evaluate(found, new={"one4": ["frontends"]}) == Absence(returned=["one1"])


def test_no_host_of_a_new_cloud_is_absent():
    assert evaluate({"one2": {}, "one3": {}}) == Absence()


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"addresses": {"one1": "192.0.2.99"}}, "the cloud knows it at 192.0.2.1;"),
        ({"addresses": {"one1": "192.0.2.99"}, "found": {"one1": None}}, "the cloud knows it at 192.0.2.1;"),
        ({"new": {"one4": STORING}, "found": {"one4": DOWN}}, "no such member"),
        ({"found": {"one1": None, "one2": {}, "one3": {}}}, "no such member"),
        ({"ports": {"one_rpc_port": 2634}}, "restore one_rpc_port"),
        ({"responding": ["one1"]}, "the other hosts reach its SSH port"),
        ({"found": {"one2": DOWN}}, "only 1 of 3 servers"),
        ({"found": {"one2": {}}}, "only 1 of 3 servers"),
        ({"monitors": ["one3"]}, "only 1 of 3 monitors"),
        ({"new": {"one4": ["balancers"]}}, "would not accept it as a peer"),
        ({"new": {"one4": STORING, "one5": STORING}}, "would run a Ceph monitor"),
        ({"new": {"one4": STORING}, "found": {"one1": None}, "responding": ["one1"]}, "firewall of one1"),
        ({"new": {"one4": STORING}, "found": {"one4": None}, "leaving": ["one4"]}, "ceph_hosts already lacks one1"),
        ({"s3_backups": True}, "could read the S3 key"),
    ],
)
def test_mistake_or_unsafe_change_is_refused(options, message):
    assert message in evaluate(**options).findings[0].sentence
