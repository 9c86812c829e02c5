# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import random
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph import capacity

from .recorded import build_usage

HALF = (4, 0.5, "ssd")


def build(*hosts: list[tuple[float, float, str]]) -> dict[str, Any]:
    return build_usage({f"one{number}": disks for number, disks in enumerate(hosts, 1)})


def predict(responses: dict[str, Any]) -> dict[str, tuple[str, float]]:
    """Return the fullest OSD and its fill ratio after the failure of each OSD."""
    *maps, usage = responses.values()
    losses = capacity.predict_losses(capacity.parse_disks(usage), capacity.parse_placements(*maps))
    return {loss.lost.name: (loss.fullest.name, round(loss.fill, 2)) for loss in losses}


def find_osd(responses: dict[str, Any], number: int) -> Any:
    return next(node for node in responses["osd df"]["nodes"] if node["id"] == number)


@pytest.mark.parametrize(
    ("hosts", "disks", "fill"), [(3, 2, 1.0), (3, 4, 0.67), (4, 1, 0.67), (4, 2, 0.75), (5, 1, 0.62), (20, 1, 0.53)]
)
def test_failed_disk_fills_the_others_less_in_a_larger_cluster(hosts: int, disks: int, fill: float) -> None:
    assert predict(build(*[[HALF] * disks] * hosts))["osd.0"][1] == pytest.approx(fill, abs=0.011)


def test_only_disk_of_one_of_three_hosts_is_not_restored_anywhere() -> None:
    assert predict(build([HALF], [HALF], [(2, 0.5, "ssd")] * 2)) == {"osd.2": ("osd.3", 1.0), "osd.3": ("osd.2", 1.0)}


def test_large_disk_overfills_its_small_sibling() -> None:
    found = predict(build(*[[(8, 0.2, "ssd"), (1, 0.2, "ssd")]] * 3))
    assert (found["osd.0"], found["osd.1"][0]) == (("osd.1", 1.8), "osd.0")


def test_small_fourth_host_must_take_a_whole_replica() -> None:
    name, fill = predict(build(*[[(10, 0.3, "ssd")]] * 3, [(1, 0.5, "ssd")]))["osd.0"]
    assert name == "osd.3" and fill == pytest.approx(3.2, abs=0.25)


def test_fullest_sibling_is_named() -> None:
    assert predict(build(*[[HALF, (4, 0.4, "ssd"), (4, 0.7, "ssd")]] * 3))["osd.0"] == ("osd.2", 0.95)


@pytest.mark.parametrize("values", [{"reweight": 0}, {"crush_weight": 0}, {"kb": 0}], ids=["out", "drained", "new"])
def test_osd_that_takes_no_data_is_no_spare_capacity(values: dict[str, int]) -> None:
    responses = build(*[[HALF] * 3] * 3)
    assert predict(responses)["osd.0"][1] == 0.75
    find_osd(responses, 2).update(values)
    assert predict(responses)["osd.0"] == ("osd.1", 1.0)


def test_data_moves_by_weight_and_not_by_size() -> None:
    responses = build(*[[HALF] * 3] * 3)
    find_osd(responses, 1)["crush_weight"] = 1
    assert predict(responses)["osd.0"] == ("osd.2", 0.9)


def test_replica_count_and_failure_domain_decide_whether_other_hosts_help() -> None:
    responses = build(*[[HALF]] * 3)
    responses["osd dump"]["pools"][0]["size"] = 2
    assert predict(responses)["osd.0"][1] == 0.75
    responses = build(*[[HALF] * 2] * 3)
    responses["osd crush rule dump"][0]["steps"][1] = {"op": "choose_firstn", "type": "osd"}
    assert predict(responses)["osd.0"][1] == 0.6


def test_data_stays_in_its_device_class_beside_a_small_pool_on_all_disks() -> None:
    responses = build(*[[HALF, HALF, (16, 0, "hdd")]] * 3)
    assert predict(responses)["osd.0"] == ("osd.1", 0.6)
    steps = responses["osd crush rule dump"][0]["steps"]
    responses["osd crush rule dump"].append(
        {"rule_id": 1, "steps": [{"op": "take", "item_name": "default~ssd"}, *steps[1:]]}
    )
    responses["osd dump"]["pools"].append({"pool": 2, "size": 3, "crush_rule": 1})
    responses["df"]["pools"].append({"id": 2, "stats": {"bytes_used": 2**50}})
    assert predict(responses)["osd.0"] == ("osd.1", 1.0)


def test_empty_pool_and_rule_of_several_steps_are_left_out() -> None:
    empty, custom = build(*[[HALF] * 2] * 3), build(*[[HALF] * 2] * 3)
    empty["df"]["pools"][0]["stats"]["bytes_used"] = 0
    custom["osd crush rule dump"][0]["steps"].insert(1, {"op": "choose_firstn", "type": "rack"})
    assert predict(empty) == predict(custom) == {}


def test_random_cluster_never_gains_more_than_the_failed_disk_held() -> None:
    dice = random.Random(1)
    for _case in range(40):
        hosts = [
            [(dice.choice((0.005, 1, 4, 16)), dice.random(), "ssd") for _disk in range(dice.randint(1, 3))]
            for _host in range(dice.randint(3, 6))
        ]
        *maps, usage = build(*hosts).values()
        losses = list(capacity.predict_losses(capacity.parse_disks(usage), capacity.parse_placements(*maps)))
        assert len(losses) == sum(len(disks) for disks in hosts if len(hosts) > 3 or len(disks) > 1)
        for loss in losses:
            assert -1 < loss.fill * loss.fullest.size - loss.fullest.used <= loss.lost.used * 1.001


def predict_room(*hosts: list[tuple[float, float, str]]) -> set[float]:
    """Return the pools' room, as multiples of the first disk's size."""
    *maps, usage = build(*hosts).values()
    disks = capacity.parse_disks(usage)
    maps[2]["pools"][0]["stats"]["bytes_used"] = 1024 * sum(disk.used for disk in disks)
    return {round(room / 1024 / disks[0].size, 2) for room in capacity.predict_room(disks, *maps).values()}


@pytest.mark.parametrize("hosts", [2, 3])
def test_room_of_three_hosts_ends_at_the_full_ratio_and_does_not_grow_without_one(hosts: int) -> None:
    assert predict_room(*[[HALF, HALF]] * hosts) == {0.9}


@pytest.mark.parametrize(("hosts", "fill", "room"), [(4, 0.3, 0.5), (4, 0.7, 0), (7, 0.3, 1.1)])
def test_room_is_what_the_other_hosts_hold_below_the_backfill_limit(hosts: int, fill: float, room: float) -> None:
    """That is (0.9 * (hosts - 1) - fill * hosts) / 3 disks."""
    assert predict_room(*[[(4, fill, "ssd")]] * hosts) == {room}


def test_room_does_not_grow_while_the_manager_knows_nothing_of_a_host() -> None:
    responses = build(*[[(4, 0.3, "ssd")]] * 4)
    *maps, usage = responses.values()
    maps[2]["pools"][0]["stats"]["bytes_used"] = 1024 * sum(disk.used for disk in capacity.parse_disks(usage))
    before = capacity.predict_room(capacity.parse_disks(usage), *maps)
    find_osd(responses, 0).update(kb=0, kb_used=0)
    after = capacity.predict_room(capacity.parse_disks(capacity.estimate_unreported(usage)), *maps)
    assert after == pytest.approx(before, rel=0.01)
