# SPDX-License-Identifier: Apache-2.0
"""Health reports as text, HTML, SVG and JSON."""

from __future__ import annotations

import json
import re
from html.parser import HTMLParser
from typing import Any
from xml.etree import ElementTree

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.filter.cloud_health import cloud_health
from ansible_collections.nebula.ha.plugins.filter.cloud_report import cloud_report
from ansible_collections.nebula.ha.plugins.filter.health_table import health_table
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.diagram import WIDTH

from tests.unit.plugins.module_utils._health.clouds import GROUPS, Scenario

ALL_GROUPS = ("balancers", "sunstones", "caches", "frontends", "nodes")
SVG = "{http://www.w3.org/2000/svg}"


def degraded_cloud() -> dict[str, Any]:
    scenario = Scenario()
    scenario.unreachable("lb1")
    scenario.fail("cache1", "cache", "connection <refused>")
    health: dict[str, Any] = scenario.evaluate().as_dict()
    return health


def clouds() -> dict[str, dict[str, Any]]:
    """Return the status of clouds with different layouts, by name."""
    unreachable = Scenario()
    unreachable.unreachable(*unreachable.groups)
    unreachable.zone_known = False
    many = {**GROUPS, **{f"node{n}": ("nodes",) for n in range(3, 31)}}
    return {
        "healthy": Scenario().evaluate().as_dict(),
        "degraded": degraded_cloud(),
        "unreachable": unreachable.evaluate().as_dict(),
        "compact": Scenario({f"fe{n}": ALL_GROUPS for n in (1, 2, 3)}).evaluate().as_dict(),
        "front-ends": Scenario({f"fe{n}": ("frontends",) for n in (1, 2, 3)}, vip="").evaluate().as_dict(),
        "no balancer": Scenario({f"fe{n}": ("frontends", "sunstones") for n in (1, 2, 3)}, vip="").evaluate().as_dict(),
        "one balancer": Scenario({"fe1": ("frontends", "sunstones"), "lb1": ("balancers",)}, vip="")
        .evaluate()
        .as_dict(),
        "large": Scenario(many).evaluate().as_dict(),
    }


CLOUDS = clouds()


def test_text_report_lists_hosts_problems_and_urls() -> None:
    lines = health_table(degraded_cloud())
    assert lines[2:6] == [
        "  HOST    ROLES           ADDRESS   HEALTH   STATUS",
        "  fe1     web, front-end  10.0.0.1  healthy  serves the web UI, leader",
        "  fe2     web, front-end  10.0.0.2  healthy  serves the web UI, follower",
        "  fe3     web, front-end  10.0.0.3  healthy  serves the web UI, follower",
    ]
    assert "  lb1     balancer        10.0.0.4  down     unreachable" in lines
    assert "  fe1      0  leader       5    100    0  6.10.5   http://10.0.0.1:2633/RPC2" in lines
    assert " ! memcached on cache1 does not respond: connection <refused>; its sessions are lost." in lines
    assert "     On cache1: systemctl status memcached [cache_dead]" in lines
    assert lines[-7:] == [
        "",
        "Web          https://10.0.0.100/",
        "API          https://10.0.0.100:2633/RPC2",
        "Reads        https://10.0.0.100:2643/RPC2",
        "OneFlow      https://10.0.0.100:2474/",
        "OneGate      http://10.0.0.100:5030/",
        "Leader       fe1",
    ]
    assert health_table(CLOUDS["healthy"])[-1] == "Active LB    lb1, at 10.0.0.100"


class Page(HTMLParser):
    """A parsed HTML page: its unclosed tags, its text, and the URLs that a browser would fetch."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.open: list[str] = []
        self.fetched: list[str] = []
        self.text: list[str] = []
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag not in {"meta", "wbr", "link", "rect", "circle", "path"}:
            self.open.append(tag)
        self.fetched += [
            value or "" for key, value in attrs if key in {"src", "href", "xlink:href", "data"} and tag != "a"
        ]

    def handle_endtag(self, tag: str) -> None:
        if tag not in {"rect", "circle", "path"}:
            assert self.open.pop() == tag

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.handle_starttag(tag, attrs)

    def handle_data(self, data: str) -> None:
        self.text.append(data)


@pytest.mark.parametrize("name", CLOUDS)
def test_html_report_is_self_contained(name: str) -> None:
    text = cloud_report(CLOUDS[name], "x.html")
    page = Page(text)
    assert page.open == []
    assert page.fetched == ["data:,"]
    assert "<script" not in text
    assert "@import" not in text
    assert not re.findall(r"url\((?!#tip\))", text)
    assert 'content="default-src &#x27;none&#x27;' in text
    assert 'name="viewport"' in text


def test_html_report_contains_every_host_and_problem() -> None:
    health = degraded_cloud()
    text = "".join(Page(cloud_report(health, "x.html")).text)
    for host in health["machines"]:
        assert host["name"] in text
        assert host["does"] in text
    for problem in health["problems"]:
        assert problem["sentence"] in text
        assert problem["next_step"] in text
    assert health["sentence"] in text


def test_html_report_flags_the_test_double() -> None:
    scenario = Scenario()
    for name in scenario.members("frontends"):
        scenario.probes(name)["package"]["version"] = "6.10.5-1+standin1"
    assert "the STAND-IN: a test double" in cloud_report(scenario.evaluate().as_dict(), "x.html")
    assert "STAND-IN" not in cloud_report(CLOUDS["healthy"], "x.html")


def render_diagram(name: str) -> ElementTree.Element:
    return ElementTree.fromstring(cloud_report(CLOUDS[name], "x.svg"))


def cards(svg: ElementTree.Element) -> list[tuple[str, str]]:
    """Return the tooltip and colour class of each card in the diagram."""
    return [
        (str(group.findtext(f"{SVG}title")), str(path.get("class")))
        for group in svg.iter(f"{SVG}g")
        if group.find(f"{SVG}title") is not None and (path := group.find(f"{SVG}path")) is not None
    ]


@pytest.mark.parametrize("name", CLOUDS)
def test_diagram_has_one_card_per_host_role_without_overlap(name: str) -> None:
    svg = render_diagram(name)
    height = float(str(svg.get("viewBox")).split()[3])
    boxes = [rect for rect in svg.iter(f"{SVG}rect") if rect.get("class") == "card"]
    bounds = {tuple(float(str(box.get(key))) for key in ("x", "y", "width", "height")) for box in boxes}
    assert len(bounds) == sum(len(host["parts"]) for host in CLOUDS[name]["machines"])
    for x, y, width, card_height in bounds:
        assert x >= 0 and y >= 0 and x + width <= WIDTH and y + card_height <= height
        assert not [
            other
            for other in bounds - {(x, y, width, card_height)}
            if x < other[0] + other[2]
            and other[0] < x + width
            and y < other[1] + other[3]
            and other[1] < y + card_height
        ]


def test_diagram_colours_cards_by_health() -> None:
    colours = dict(cards(render_diagram("degraded")))
    assert colours["lb1 (10.0.0.4): unreachable"] == "down"
    assert colours["lb2 (10.0.0.5): standby, 7 of 7 up"] == "healthy"


def test_diagram_shows_the_configured_ports() -> None:
    health = Scenario().evaluate().as_dict()
    health["ports"] = {"oned": 1111, "sunstone": 2222, "memcached": 3333}
    health["api"] = "https://10.0.0.100:4444/RPC2"
    shown = set(re.findall(r":(\d{3,5})\b", re.sub(r"<style>.*</style>", "", cloud_report(health, "x.svg"))))
    assert {"443", "1111", "2222", "3333", "4444"} <= shown
    assert not {"2633", "9869", "11211"} & shown


def test_diagram_is_grey_when_no_host_responds() -> None:
    found = cards(render_diagram("unreachable"))
    assert {colour for _, colour in found} == {"unknown"}
    assert ("lb1 (10.0.0.4)", "unknown") in found


def test_json_report_contains_the_state() -> None:
    for path in ("/x/y.json", ".json"):
        assert json.loads(cloud_report(CLOUDS["healthy"], path))["state"] == "healthy"


def test_unknown_report_format_is_refused() -> None:
    with pytest.raises(AnsibleFilterError, match=r"'cloud\.pdf': use one of the extensions \.html, \.svg, \.json"):
        cloud_report(CLOUDS["healthy"], "cloud.pdf")
    with pytest.raises(AnsibleFilterError, match="cloud_health"):
        cloud_report({"sentence": "of a zone"}, "cloud.svg")


def test_cloud_health_filter_reads_registered_results() -> None:
    groups = {"frontends": ["fe1"], "sunstones": ["fe1"], "caches": ["c1", "old"], "all": ["other"]}
    hostvars = {
        "fe1": {
            "ansible_host": "10.0.0.1",
            "__health_machine": {"looks": {"web": {"failure": None}}},
            "__health_zone": {"msg": "one_auth is missing."},
        },
        "c1": {"one_address": "10.0.0.2", "__health_machine": {"unreachable": True, "msg": "timed out"}},
        "old": {},
    }
    health = cloud_health({"web_port": "443"}, groups, hostvars, leaving=["old"])
    assert [(item["name"], item["address"], item["state"]) for item in health["machines"]] == [
        ("fe1", "10.0.0.1", "healthy"),
        ("c1", "10.0.0.2", "down"),
    ]
    assert health["problems"][0]["sentence"].endswith("(fe1 queried): one_auth is missing.")
    with pytest.raises(AnsibleFilterError, match="hosts in the group frontends"):
        cloud_health({}, {"caches": ["c1"]}, hostvars)
