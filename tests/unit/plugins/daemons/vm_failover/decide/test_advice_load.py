# SPDX-License-Identifier: Apache-2.0
"""From single pings to the measures: load stops no service and moves no VM, and real faults are still mitigated."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.holds import ROUTING
from ansible_collections.nebula.ha.plugins.module_utils._gray.model import Port

from tests.support.ha_manager.model.gray import ONSET_S, PingRun

LINK, PATH = {"one3"}, {"one2", "one3"}


def play(hosts, loss, seconds, seed=0, ports=(), **more):
    run = PingRun(seed, lambda pair, size, now: loss(size, now) if pair >= hosts else 0, **more)
    run.ports = ports or run.ports
    run.play_for(ONSET_S + seconds)
    return run


CONGESTION = {
    "light": lambda _size, _now: 0.06,
    "heavy": lambda _size, _now: 0.4,
    "flood": lambda _size, _now: 0.9,
    "bursts that pass nothing": lambda _size, now: now % 20 < 8,
    "small packets fit the queue": lambda size, _now: 0.9 * (size > 700),
    "only the smallest fit": lambda size, _now: 0.9 * (size > 100),
    "loss grows with the size": lambda size, _now: 0.95 * size / 1500,
}


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("hosts", [LINK, PATH], ids=["link", "path"])
@pytest.mark.parametrize("kind", CONGESTION)
def test_congestion_is_reported_and_changes_only_routes(kind, hosts, seed):
    run = play(hosts, CONGESTION[kind], 600, seed)
    assert run.suspected_s and run.taken.keys() <= set(ROUTING), run.log


def test_delay_is_only_reported():
    run = play(LINK, lambda *_: 0, 120, delay_s=0.4)
    assert run.suspected_s and not run.taken


@pytest.mark.parametrize("loss", [0.005, 0.01, 0.015])
def test_loss_well_below_the_threshold_is_left_alone_for_an_hour(loss):
    run = play(LINK, lambda *_: loss, 3600)
    assert (run.taken.keys() - {"resend"}, run.suspected_s < 30) == (set(), True), run.log


def test_loss_just_above_the_threshold_is_reported_and_makes_no_host_a_relay():
    run = play(LINK, lambda *_: 0.045, 1200)
    assert (run.taken.keys(), run.suspected_s > 900) == ({"resend"}, True)


def test_lossy_path_gets_its_detour_after_half_a_minute():
    assert not play(PATH, lambda *_: 0.3, 32).taken
    assert "detour" in play(PATH, lambda *_: 0.3, 52).taken


def test_broken_path_whose_detour_fails_takes_one_end_out():
    assert play(PATH, lambda *_: 1, 32).taken.keys() >= {"detour", "cut", "zone", "osd", "vms"}


def test_wrong_mtu_moves_the_virtual_ip_and_no_vm():
    assert play(LINK, lambda size, _now: size > 1400, 12).taken.keys() == {"mtu", "edge"}


def test_host_with_crc_errors_stays_out_while_its_migrations_fill_the_port():
    run = play(LINK, lambda *_: 0.1, 600, ports=[Port("eth0", errors=0.05)])
    assert [run.taken[kind] for kind in ("zone", "monitor", "osd", "vms")] == [1, 1, 1, 1], run.log


@pytest.mark.parametrize("hosts", [LINK, PATH], ids=["all pings use it", "some do"])
def test_faulty_member_of_a_bond_causes_neither_a_stop_nor_a_detour(hosts):
    run = play(hosts, lambda *_: 0.2, 120, ports=[Port("eth0", errors=0.2), Port("eth1")])
    assert run.taken.keys() == {"resend"}


def test_crc_errors_without_lost_pings_stop_nothing():
    assert not play(LINK, lambda *_: 0, 60, ports=[Port("eth0", errors=0.05)]).taken
