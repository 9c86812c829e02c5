# SPDX-License-Identifier: Apache-2.0
"""What nebula-ha status makes of the hosts' responses."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.command import commands, screen, status
from ansible_collections.nebula.ha.plugins.daemons.lib.health.config import Config
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import describe_timeout

from ...module_utils._api.zones import down, up, zone
from ...module_utils._health.clouds import GROUPS, NOW, VIP, Scenario


def configure(cloud):
    hosts = {name: {"address": cloud.address[name], "groups": groups} for name, groups in cloud.groups.items()}
    return Config(
        "fe1", hosts, {"settings": {"floating_address": VIP, "share": cloud.cloud.share}, "share": {"path": "/"}}, [], 0
    )


def show(cloud, unfinished=()):
    config = configure(cloud)
    cloud.probes("fe1")["zone"] = cloud.zone()
    for host, probe in unfinished:
        cloud.probes(host)[probe] = describe_timeout(4)
        cloud.results[host].setdefault("unfinished", []).append(probe)
    found = status.evaluate(config, cloud.results, NOW)
    assert found["healthy"] == (found["state"] == "healthy") == ("is healthy" in found["sentence"])
    lines = screen.format_status(config, found).splitlines()
    return status.EXIT_STATUS[found["state"]], [" ".join(line.split()) for line in lines]


def test_healthy_cloud_of_any_size_fits_one_screen():
    code, lines = show(Scenario({**GROUPS, **{f"node{number}": ("nodes",) for number in range(1, 61)}}))
    assert (code, len(lines) < 24) == (0, True)
    assert lines[1:3] == ["Leader fe1, with 3 of 3 front-ends", f"Virtual IP {VIP} on lb1"]
    assert lines[-2:] == ["fe3 10.0.0.3 healthy web, front-end (follower)", "and 64 more, all healthy"]


def test_dead_host_is_one_problem_with_a_remedy():
    cloud = Scenario()
    cloud.unreachable("fe3")
    cloud.responses[2] = down(2)
    code, lines = show(cloud)
    assert (code, lines[1]) == (1, "Leader fe1, with 2 of 3 front-ends")
    assert "fe3 10.0.0.3 down unreachable" in lines
    assert sum(line.startswith("! fe3") for line in lines) == 1
    assert any(line.startswith("Check the host's power") for line in lines)


def test_front_end_without_quorum_warns_that_it_may_be_cut_off():
    cloud = Scenario()
    cloud.unreachable("fe2", "fe3")
    cloud.responses = [up(0, ServerState.CANDIDATE, zone(3)), down(1), down(2)]
    code, lines = show(cloud)
    assert (code, lines[0].split()[1], lines[2].split()[1]) == (2, "fe2", "fe3")
    assert "Leader none, 1 of 3 front-ends responding" in lines
    assert "VMs unknown" in lines
    assert "may be the one that is cut off" in lines[-2]


@pytest.mark.parametrize("host", ["fe1", "lb1", "cache1", "node1"])
def test_unfinished_probe_is_neither_healthy_nor_a_fault(host):
    for probe in [*Scenario().probes(host), "zone", "bmcs"]:
        cloud = Scenario()
        code, lines = show(cloud, [(host, probe)])
        assert code == 3, lines
        assert f"{host} {cloud.address[host]} unknown not fully checked" in lines


def test_host_that_refuses_the_request_is_unknown():
    cloud = Scenario()
    cloud.results["cache1"] = {"msg": "refused\x1b[2J"}
    code, lines = show(cloud)
    assert (code, lines[-2]) == (3, "! cache1 could not be probed: refused?[2J.")


def test_unfinished_probe_hides_no_fault():
    cloud = Scenario()
    cloud.fail("cache1", "cache")
    assert show(cloud, [("cache1", "clock")])[0] == 1


@pytest.mark.parametrize(("failure", "code"), [("timed out", 1), ("HTTP status 500", 2)])
def test_slow_login_is_no_outage(failure, code):
    cloud = Scenario()
    for host in ("fe1", "fe2", "fe3"):
        cloud.probes(host)["login"] = {"failure": failure, "step": "login"}
    assert show(cloud)[0] == code


@pytest.mark.parametrize("dead", [(), ("fe2", "fe3")])
def test_silent_majority_gets_more_time_unless_its_hosts_are_dead(dead):
    cloud, failure = Scenario(), Failure(FailureKind.TIMEOUT, "no response within 1.6 s")
    cloud.unreachable(*dead)
    cloud.responses[1:] = [replace(down(number), failure=failure) for number in (1, 2)]
    cloud.probes("fe1")["zone"] = cloud.zone()
    found = status.evaluate(configure(cloud), cloud.results, NOW)
    assert (found["state"], status.may_be_slow(found)) == ("no_service", not dead)


def test_stored_results_count_only_while_the_zone_is_healthy_now(monkeypatch):
    cloud, entry = Scenario(), {"age": 9, "services_changed": False}
    stored = {
        host: {"stored": {name: {**entry, "result": one} for name, one in cloud.probes(host).items()}}
        for host in cloud.groups
    }
    monkeypatch.setattr(commands.protocol, "ask_all", lambda *_arguments: stored)
    monkeypatch.setattr(commands, "probe_zone", lambda *_arguments: cloud.zone())
    monkeypatch.setattr(commands.time, "time", lambda: NOW)
    config = configure(cloud)
    assert "9 to 9 s ago" in screen.format_status(config, commands._recall_status(config))
    cloud.responses[2] = down(2)
    assert commands._recall_status(config) is None
