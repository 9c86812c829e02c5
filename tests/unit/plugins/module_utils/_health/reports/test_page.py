# SPDX-License-Identifier: Apache-2.0
"""The health report as an HTML page."""

from __future__ import annotations

import re
from html.parser import HTMLParser

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.cloud_report import cloud_report

from tests.unit.plugins.module_utils._health.clouds import Scenario

from .samples import CLOUDS, degraded_cloud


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
        assert text.count(problem["sentence"]) == 1
        assert problem["next_step"] in text
    assert health["sentence"].partition(". ")[0] in text


def test_html_report_begins_with_planned_work_and_room() -> None:
    planned = [
        {"host": "node2", "sentence": "node2 is in maintenance.", "next_step": "End <it>."},
        {"host": None, "sentence": "HA is paused.", "next_step": "Resume it."},
    ]
    storage = [{"name": "shared storage", "free": 120 << 30, "full_in_days": 40}]
    room = {
        "sentence": "Some is left.",
        "memory": (19 << 30) - 1,
        "cpu": 7.5,
        "largest_vm": 9 << 30,
        "storage": storage,
    }
    health = {**CLOUDS["healthy"], "headline": "in maintenance", "planned": planned, "room": room}
    top, _title, rest = "|".join(Page(cloud_report(health, "x.html")).text).partition("|Hosts|")
    for expected in ("|in maintenance|", "End <it>.", "HA is paused.", "|18.9 GiB|", "|7.5|", "|9 GiB|", "40 days"):
        assert expected in top
    assert "|node2|maintenance|" in rest
    assert "node2 (10.0.0.9): in maintenance" in rest
    unknown = {**room, **dict.fromkeys(("memory", "cpu", "largest_vm"))}
    assert "120 GiB" in cloud_report({**health, "room": unknown}, "x.html")


def test_html_report_flags_the_test_double() -> None:
    scenario = Scenario()
    for name in scenario.members("frontends"):
        scenario.probes(name)["package"]["version"] = "6.10.5-1+standin1"
    assert "the STAND-IN: a test double" in cloud_report(scenario.evaluate().as_dict(), "x.html")
    assert "STAND-IN" not in cloud_report(CLOUDS["healthy"], "x.html")
