# SPDX-License-Identifier: Apache-2.0
"""The hosts keep their time zone and their time servers."""

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts import collect_host_warnings

from .test_proposal import cloud, host, plan, three

CLOCK = {"settable": True, "servers": None, "replaced": ["ntp.example.org", "2001:db8::1"]}


def in_zones(*zones):
    return [host(11 + number, timezone=zone) for number, zone in enumerate(zones)]


@pytest.mark.parametrize(
    ("zones", "expected"),
    [
        (["US/Eastern"] * 3, "America/New_York"),
        (["Europe/Kiev", "Europe/Kyiv", "posix/Europe/Kyiv"], "Europe/Kyiv"),
        (["UTC", "Etc/UTC", "Universal"], None),
    ],
)
def test_time_zone_is_proposed_under_its_current_name(zones, expected):
    proposal = plan(in_zones(*zones))
    assert cloud(proposal).get("one_timezone") == expected and "one_timezone" not in str(proposal.questions)


@pytest.mark.parametrize("zones", [["Mars/Olympus"] * 3, ["Europe/Berlin", "Europe/Berlin", "UTC"]])
def test_unknown_or_differing_zones_name_the_option_that_chooses_one(zones):
    assert "-e one_timezone=" in str(plan(in_zones(*zones)).questions)
    chosen = plan(in_zones(*zones), one_timezone="Europe/Berlin")
    assert cloud(chosen)["one_timezone"] == "Europe/Berlin" and "one_timezone" not in str(chosen.questions)


def test_own_time_servers_are_proposed_unless_the_user_names_others():
    found = three(facts={"clock": {**CLOCK, "replaced": [*CLOCK["replaced"], "ntp://typo"]}})
    assert cloud(plan(found))["one_ntp_servers"] == CLOCK["replaced"]
    assert cloud(plan(found, one_ntp_servers="192.0.2.1"))["one_ntp_servers"] == ["192.0.2.1"]


def test_preflight_warns_until_the_advised_servers_are_set():
    found = {"one1": {"clock": CLOCK}, "container": {"clock": {**CLOCK, "settable": False}}}
    (warning,) = collect_host_warnings(found, Settings(version="7.4"))
    servers = yaml.safe_load(warning.partition("one_ntp_servers: ")[2])
    assert warning.startswith("one1: ") and servers == CLOCK["replaced"]
    assert collect_host_warnings(found, Settings(version="7.4", ntp_servers=servers)) == []
