"""Three hosts with all roles: colocated services do not conflict."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest
from testinfra.host import Host as Machine

from tests.support.client.web import Browser
from tests.support.listeners import list_addresses
from tests.support.zone import api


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
        own = list_addresses(machines[name], port)
        assert own and None not in own, (name, own)


def test_cli_reaches_oned_through_localhost(machines: Mapping[str, Machine], frontends: Mapping[str, Machine]) -> None:
    for name in frontends:
        shown = machines[name].check_output("sudo -u oneadmin onezone show 0")
        assert "leader" in shown
