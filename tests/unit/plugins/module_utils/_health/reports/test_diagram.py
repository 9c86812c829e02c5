# SPDX-License-Identifier: Apache-2.0
"""The health report as an SVG diagram."""

from __future__ import annotations

import re
from xml.etree import ElementTree

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.diagram import WIDTH
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.cloud_report import cloud_report

from tests.unit.plugins.module_utils._health.clouds import Scenario

from .samples import CLOUDS

SVG = "{http://www.w3.org/2000/svg}"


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
