"""Three hosts with all roles: colocated services do not conflict, and the cloud survives the loss of one host."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.client import rpc, trial
from tests.support.client.evaluation import compare_writes, list_balancer_periods, measure_service
from tests.support.client.web import Browser
from tests.support.faults.injectors import kill_host
from tests.support.zone import api, database

# The allowed outages in seconds. The session cache dies with the host, and a new login waits for the election like a
# write. Requests to the read port wait only for the VIP to move.
LIMITS = {"write": 12.0, "read": 5.0, "page": 12.0}


def test_zone_is_healthy(endpoints: Mapping[str, str], session: str) -> None:
    assert api.wait_until_healthy(list(endpoints.values()), session, 60) == []


def test_login_through_the_vip_succeeds(cloud: Any, session: str) -> None:
    """The TLS certificate is verified against the cloud's CA."""
    browser = Browser(cloud.web, session, cloud.ca, 5)
    assert browser.login().outcome == "acknowledged"
    assert browser.page().outcome == "acknowledged"


def test_both_nodes_are_monitored(endpoints: Mapping[str, str], session: str) -> None:
    pool = api.ask(next(iter(endpoints.values())), session, "one.hostpool.info")
    assert api.states(str(pool)) == {"node1": "2", "node2": "2"}


@pytest.mark.parametrize("port", [2633, 9869, 11211])
def test_services_on_a_balancer_do_not_bind_all_addresses(machines: Mapping[str, Machine], port: int) -> None:
    """On a front-end that is also a balancer, only HAProxy may listen on the VIP."""
    for name in ("one1", "one2"):
        listening = machines[name].check_output("ss --listening --tcp --numeric --no-header 'sport = %s'", str(port))
        own = {line.split()[3].rsplit(":", 1)[0] for line in listening.splitlines()}
        assert own
        everywhere = {"0.0.0.0", "*", "[::]"}  # noqa: S104
        assert not own & everywhere, (name, own)


def test_cli_reaches_oned_through_localhost(machines: Mapping[str, Machine], frontends: Mapping[str, Machine]) -> None:
    for name in frontends:
        shown = machines[name].check_output("sudo -u oneadmin onezone show 0")
        assert "leader" in shown


def test_cloud_survives_the_loss_of_the_host_that_holds_the_vip(
    lab: Lab,
    cloud: Any,
    endpoints: Mapping[str, str],
    session: str,
    auth_file: Path,
    variables: Mapping[str, Any],
    frontends: Mapping[str, Machine],
    tmp_path: Path,
    figures: list[str],
) -> None:
    """The host that holds the VIP and fails also runs oned, Sunstone and a session cache."""
    holder = rpc.request("GET", cloud.web, 5, ca=cloud.ca).headers[rpc.BALANCED_BY]
    strike = kill_host(lab, lab.host(holder))
    try:
        reads = f"{cloud.web}:{variables['one_api_read_port']}/RPC2"
        asked = trial.ClientOptions(cloud.api, auth_file, cloud.web, cloud.ca, reads)
        calls, fault = trial.run(tmp_path, "compact-", asked, strike.do, strike.prove)
    finally:
        strike.heal()
    assert (
        api.wait_for(lambda: api.wait_until_healthy(list(endpoints.values()), session, 30), lambda wrong: not wrong, 90)
        == []
    )
    for kind, limit in LIMITS.items():
        service = measure_service(calls, kind, fault)  # type: ignore[arg-type]
        figures.append(f"{holder} killed: {kind}s back after {service.outage} s (limit {limit:g} s)")
        assert service.outage is not None
        assert service.longest_gap <= limit
    assert list_balancer_periods(calls)[0].balancer == holder
    assert len({turn.balancer for turn in list_balancer_periods(calls)}) == len(list_balancer_periods(calls)) == 2
    ledger = compare_writes(
        calls, {name: database.documents(host, "compact-") for name, host in frontends.items()}, "compact-"
    )
    assert ledger.sound, ledger
