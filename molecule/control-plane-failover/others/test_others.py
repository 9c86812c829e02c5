"""Faults of a follower, a balancer, a cache or an API gate, while a client writes, reads and stays logged in.

The leader's faults run earlier, in `tests`.
"""

from __future__ import annotations

import time

import pytest

from tests.support.client import trial
from tests.support.client.evaluation import (
    Service,
    Sessions,
    compare_writes,
    count_lost_sessions,
    list_balancer_periods,
    measure_service,
)
from tests.support.client.run import Plan
from tests.support.client.web import FireEdgeBrowser, open_browser
from tests.support.faults.injectors import Injector, freeze_host, kill_host, kill_unit, stop_unit
from tests.support.guests.cloud import Site
from tests.support.listeners import count_in_caches
from tests.support.zone import api, database
from tests.support.zone.raft import leader, term

FOLLOWER = "a follower's machine is killed"
FROZEN = "a follower is frozen"
BALANCER = "the active balancer's machine is killed"
BALANCER_FROZEN = "the active balancer is frozen"
HAPROXY = "HAProxy of the active balancer is killed"
KEEPALIVED = "keepalived of the active balancer is killed"
CACHE = "the cache that holds the session is stopped"
GATE = "the leader's API gate is killed"
FAULTS = (FOLLOWER, FROZEN, BALANCER, BALANCER_FROZEN, HAPROXY, KEEPALIVED, CACHE, GATE)
# The faults that always run, one for each kind of host. The other faults are variants of these.
ONCE = (FOLLOWER, BALANCER, CACHE, GATE)
AT_BALANCER = (BALANCER, BALANCER_FROZEN, HAPROXY, KEEPALIVED)
HEALS_WITHIN = 90.0
# Seconds to observe after the fault. A call that was forwarded to a dead server may hang for ten seconds.
WATCH, WATCH_BALANCER = 20.0, 12.0
# The allowed outages in seconds: the documented target, or a value well above the measurements in docs/figures.md.
BALANCER_LIMIT = 3.0
BEHIND_LIMIT = 5.0  # until the balancers mark a backend as down and no request waits for it
# HAProxy marks a frozen FireEdge down within 7.5 s: 1 s until its next check, and two checks of 3 s that are 0.5 s
# apart. The checks are slow on purpose, because a busy FireEdge that is marked down loses its requests.
FROZEN_FIREEDGE_LIMIT = 9.5
SETTLES = 5.0  # seconds after recovery, by which exactly one balancer must hold the VIP


def find_cache_in_use(site: Site) -> str:
    browser = open_browser(site.web, site.session, site.ca, 3)
    # FireEdge writes nothing for a user who is logged in already, but it polls the cache.
    counter = "cmd_get" if isinstance(browser, FireEdgeBrowser) else "cmd_set"

    def counts() -> dict[str, int]:
        found = count_in_caches(site.lab, site.machines[next(iter(site.endpoints))])
        return {name: counters[counter] for name, counters in found.items()}

    before = counts()
    assert browser.login().outcome == "acknowledged"
    (name,) = [name for name, count in api.wait_for(counts, before.__ne__, 5).items() if count > before[name]]
    return name


def prepare_fault(site: Site, name: str, leading: str) -> tuple[str, Injector]:
    """Prepare the fault. Return the name of its target, and the fault."""
    if name == GATE:
        return leading, kill_unit(site.machines[leading], "nebula-api-gate")
    if name == CACHE:
        victim = find_cache_in_use(site)
        return victim, stop_unit(site.machines[victim], "memcached")
    victim = site.active() if name in AT_BALANCER else next(other for other in site.endpoints if other != leading)
    host = site.lab.host(victim)
    units = {HAPROXY: "haproxy", KEEPALIVED: "keepalived"}
    if name in units:
        return victim, kill_unit(site.machines[victim], units[name])
    if name in (FROZEN, BALANCER_FROZEN):
        return victim, freeze_host(host)
    return victim, kill_host(site.lab, host)


def assert_service_resumed(name: str, service: Service, web: str, watched: float, figures: list[str]) -> None:
    """The time limit applies to the outage after the fault, and to any later gap."""
    limit = BALANCER_LIMIT if name in AT_BALANCER else BEHIND_LIMIT
    if (name, service.kind, web) == (FROZEN, "page", "fireedge"):
        limit = FROZEN_FIREEDGE_LIMIT
    figures.append(
        f"{name}: {service.kind}s back after {service.outage and round(service.outage, 2)} s (limit {limit:g} s), "
        f"longest gap {service.longest_gap:.2f} s, {dict(service.counts)}"
    )
    assert service.before >= trial.WARM
    assert service.watched >= watched - 2
    assert service.outage is not None
    assert service.outage <= limit
    assert service.longest_gap <= limit


def assert_sessions_survived(name: str, sessions: Sessions, web: str, figures: list[str]) -> None:
    """Only the Ruby Sunstone loses a session with its cache, and a new login then works within seconds.

    One login is enough, unless another web host serves a page before it has marked the cache as down too.
    """
    if (name, web) == (CACHE, "sunstone"):
        figures.append(
            f"{name}: {sessions.lost} sessions lost, back after {sessions.holds_after} s (limit {BEHIND_LIMIT:g} s)"
        )
        assert sessions.lost > 0, "no session was lost, so the failed cache did not hold the session"
        assert sessions.holds_after is not None
        assert sessions.holds_after <= BEHIND_LIMIT
    else:
        assert sessions.lost == 0


@pytest.mark.parametrize(
    "name",
    [pytest.param(fault, marks=() if fault in ONCE else pytest.mark.soak) for fault in FAULTS],
    ids=lambda text: text.replace(" ", "-").replace("'", ""),
)
def test_fault_costs_no_election_write_or_long_outage(name, site, frontends, series, write, tmp_path, figures) -> None:
    assert site.wrong(HEALS_WITHIN) == [], "the zone was not healthy before the fault"
    before, leading = site.servers(), site.leader().name
    victim, strike = prepare_fault(site, name, leading)
    prefix, watched = f"trial-{FAULTS.index(name)}-", WATCH if name in (FOLLOWER, FROZEN) else WATCH_BALANCER
    plan = Plan(site.api, site.session, prefix, web=site.web, ca=site.ca)
    try:
        calls, fault = trial.run(tmp_path, plan, strike.do, strike.prove, watched)
        during = site.servers()
    finally:
        strike.heal()
    healed = time.monotonic()
    api.wait_for(site.servers, lambda servers: all(servers.values()) and leader(servers) is not None, HEALS_WITHIN)
    time.sleep(max(0.0, healed + SETTLES - time.monotonic()))  # the VIP must be on a single balancer by this time
    holders = site.holders()
    # Write once, because a lagging Raft server catches up only with the next write, not in an idle zone.
    write(site.endpoints[leader(site.servers()) or leading], "settle")
    assert site.wrong(HEALS_WITHIN) == []
    assert (leader(during), term(during)) == (leading, term(before))

    for kind in ("write", "read", "page"):
        assert_service_resumed(name, measure_service(calls, kind, fault), series.web, watched, figures)
    assert_sessions_survived(name, count_lost_sessions(calls, fault), series.web, figures)

    # The two balancers never alternate.
    balancers = [turn.balancer for turn in list_balancer_periods(calls)]
    assert len(balancers) == len(set(balancers)) <= (2 if name in AT_BALANCER else 1)
    if name in (BALANCER, BALANCER_FROZEN):
        assert (balancers[0], len(balancers)) == (victim, 2)
    assert len(holders) == 1, holders

    assert database.wait_until_equal(frontends) == []
    assert [database.unapplied(host) for host in frontends.values()] == [[], [], []]
    ledger = compare_writes(calls, {one: database.documents(host, prefix) for one, host in frontends.items()}, prefix)
    figures.append(
        f"{name}: {len(ledger.acknowledged)} writes acknowledged, in all three databases once; "
        f"{len(ledger.applied_unacknowledged)} applied without a response"
    )
    assert len(ledger.acknowledged) > 3 * watched
    assert ledger.sound, ledger
