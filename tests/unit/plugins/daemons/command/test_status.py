# SPDX-License-Identifier: Apache-2.0
"""What nebula-ha status makes of the hosts' responses."""

from copy import deepcopy
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.command import commands, screen, status
from ansible_collections.nebula.ha.plugins.daemons.lib.health import probing
from ansible_collections.nebula.ha.plugins.daemons.lib.health.config import Config
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Poll
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import describe_timeout

from ...module_utils._api.zones import down, expected, up, zone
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


def judge(cloud, slow=(), routes=("fe1",)):
    """Return the state, and whether it gets a second look, if some oneds time out and HAProxy has these leaders."""
    for number in slow:
        cloud.responses[number] = replace(down(number), failure=Failure(FailureKind.TIMEOUT, "no response within 2 s"))
    for name in cloud.members("balancers"):
        cloud.set_leaders(cloud.probes(name)["haproxy"].get("servers", []), *routes)
    cloud.probes("fe1")["zone"] = cloud.zone()
    found = status.evaluate(configure(cloud), cloud.results, NOW)
    return found["state"], status.may_be_slow(found)


@pytest.mark.parametrize("dead", [(), ("fe2", "fe3")])
def test_silent_majority_gets_more_time_unless_its_hosts_are_dead(dead):
    cloud = Scenario()
    cloud.unreachable(*dead)
    assert judge(cloud, (1, 2), ("fe1",) if dead else ()) == ("no_service", not dead)


@pytest.mark.parametrize("slow", [(0,), (1, 2), (0, 1, 2)])
@pytest.mark.parametrize(
    ("routes", "state"), [(["fe1"], "degraded"), ([], "no_service"), (["fe1", "fe2"], "no_service")]
)
def test_slow_poll_is_an_outage_only_if_the_api_has_no_route(slow, routes, state):
    assert judge(Scenario(), slow, routes) == (state, True)


def test_slow_poll_is_no_outage_if_the_probe_of_haproxy_is_slow_too():
    cloud = Scenario()
    for name in cloud.members("balancers"):
        cloud.probes(name)["haproxy"], cloud.results[name]["unfinished"] = describe_timeout(4), ["haproxy"]
    assert judge(cloud, (0,)) == ("degraded", True)


def test_stale_route_does_not_excuse_servers_that_refuse_connections():
    cloud = Scenario()
    cloud.responses[1:] = [down(1), down(2)]
    assert judge(cloud) == ("no_service", False)


def test_closed_route_to_a_responsive_leader_gets_a_second_look():
    assert judge(Scenario(), routes=()) == ("no_service", True)


def test_one_slow_follower_is_reported_at_once():
    assert judge(Scenario(), (2,)) == ("degraded", False)


@pytest.mark.parametrize(
    ("second", "state"), [({"failure": None, "lost": []}, "healthy"), (describe_timeout(30), "unknown")]
)
def test_second_round_tells_each_host_when_its_first_began(monkeypatch, second, state):
    cloud, since = Scenario(), {}
    cloud.probes("fe1")["zone"] = {**cloud.zone(), "failure": None}

    def ask(_source, address, request, *_timeouts):
        host = next(name for name, own in cloud.address.items() if own == address)
        since.setdefault(host, []).append(request["since"])
        looks = dict(cloud.probes(host))
        if host == "fe1":
            looks["names"] = describe_timeout(4) if request["seconds"] == commands.QUICK_S else second
        return {"looks": looks, "unfinished": [name for name, one in looks.items() if one["failure"]], "began": host}

    monkeypatch.setattr(commands.protocol, "ask", ask)
    monkeypatch.setattr(commands.time, "time", lambda: NOW)
    found = commands._await_status(configure(cloud), SimpleNamespace(timeout=None, fresh=True))
    assert found["state"] == state
    assert since == {host: [None, host] for host in cloud.groups}


@pytest.fixture
def hosts(monkeypatch):
    """Hosts with the stored results of a healthy cloud. `asked` records their probing, and `override` replaces it."""
    cloud, entry = Scenario(), {"age": 9, "services_changed": False}
    stored = {
        host: {name: {**entry, "result": one} for name, one in cloud.probes(host).items()} for host in cloud.groups
    }
    found = SimpleNamespace(cloud=cloud, config=configure(cloud), stored=deepcopy(stored), asked=[], override=None)

    def ask(_source, address, request, *_timeouts):
        host = next(name for name, own in cloud.address.items() if own == address)
        if request["subject"] == "stored":
            return {"stored": dict(found.stored[host])}
        found.asked.append((host, request["only"]))
        looks = {name: cloud.probes(host)[name] for name in request["only"]}
        return found.override or {"looks": looks, "unfinished": [], "ages": dict.fromkeys(looks, 1)}

    monkeypatch.setattr(commands.protocol, "ask", ask)
    monkeypatch.setattr(commands, "probe_zone", lambda *_arguments: cloud.zone())
    monkeypatch.setattr(commands.time, "time", lambda: NOW)
    return found


def test_stored_results_count_only_while_the_zone_is_healthy_now(hosts):
    assert "0 to 9 s ago" in screen.format_status(hosts.config, commands._recall_status(hosts.config))
    hosts.cloud.responses[2], hosts.stored["cache1"]["cache"] = down(2), None
    assert (commands._recall_status(hosts.config), hosts.asked) == (None, [])


@pytest.mark.parametrize("change", [{"age": 31}, {"services_changed": True}, None])
def test_only_the_outdated_result_is_probed_and_its_old_success_never_counts(hosts, change):
    hosts.stored["cache1"]["cache"] = change and hosts.stored["cache1"]["cache"] | change
    found = commands._recall_status(hosts.config)
    assert (found["healthy"], hosts.asked) == (True, [("cache1", ["cache"])])
    assert (found["ages"]["cache1"]["cache"], found["ages"]["cache1"]["addresses"]) == (1, 9)
    hosts.cloud.fail("cache1", "cache")
    assert commands._recall_status(hosts.config) is None
    for hosts.override in ({"msg": "refused"}, {"looks": {"cache": describe_timeout(4)}, "unfinished": ["cache"]}):
        assert commands._recall_status(hosts.config)["state"] == "unknown"


def test_outdated_result_is_dropped_if_its_probe_no_longer_applies():
    stored = {"protection": {"age": 31, "result": {"status": {}}}}
    assert status.complete(stored, {"looks": {}}, ["protection"]) == {"looks": {}, "ages": {}}


@pytest.mark.parametrize(("indexes", "waits"), [([100], False), ([98, 98, 99], False), ([98] * 4, True)])
def test_zone_probe_waits_for_a_second_sample_only_if_a_follower_does_not_advance(monkeypatch, indexes, waits):
    def list_responses(leader, follower):
        roles = (ServerState.LEADER, leader), (ServerState.FOLLOWER, leader), (ServerState.FOLLOWER, follower)
        return [up(number, role, zone(3), index=index) for number, (role, index) in enumerate(roles)]

    def poll(endpoints, *_arguments, **_options):
        return Poll(tuple(one for one in list_responses(100, next(polled)) if one.endpoint in endpoints), {})

    polled, servers = iter(indexes), [{"name": one.name, "endpoint": one.endpoint} for one in expected(3)]
    monkeypatch.setattr(probing, "read_own_session", lambda _config: "")
    monkeypatch.setattr(probing, "poll_zone", poll)
    monkeypatch.setattr(probing, "poll_again", lambda first, *_: Poll(list_responses(101, 98), {}, first.answers))
    found = probing.probe_zone(Config("fe1", {}, {}, servers, 0))
    assert [one["code"] for one in found["problems"]] == ["out_of_window"] * waits
