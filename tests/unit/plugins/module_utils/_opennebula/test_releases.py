# SPDX-License-Identifier: Apache-2.0
"""Parsing of OpenNebula releases, and the choice of one release for all hosts."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import (
    PackageHost,
    Release,
    choose,
    declared,
    list_directories,
    outdated,
    packaged,
    parse,
    running,
    select_hosts_to_query,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST
from hypothesis import given, settings
from hypothesis import strategies as st


def release(text: str) -> Release:
    """Parse a release that is known to be valid."""
    found = parse(text)
    assert found is not None
    return found


def package_host(version: str = "", *, frontend: bool = False, zone: bool = False, **others: str) -> PackageHost:
    packages = {"opennebula": f"{version}-1"} if version else {}
    return PackageHost(
        {**packages, **{f"opennebula-{name}": f"{text}-1" for name, text in others.items()}}, frontend, zone
    )


def test_releases_compare_by_number() -> None:
    texts = ["6.10", "6.10.0", "6.10.0.1", "6.10.2", "6.10.10", "7.0.0"]
    assert [str(one) for one in sorted(map(release, reversed(texts)))] == texts


@pytest.mark.parametrize("text", ["", "6", "6.", "6.10.", "6.10.0.1.2", "v6.10", "6.10.5-1", "6.10.x"])
def test_invalid_release_number_is_not_parsed(text: str) -> None:
    assert parse(text) is None


@pytest.mark.parametrize(
    ("version", "found"),
    [("6.10.0.1-1", "6.10.0.1"), ("6.10.5-1+standin1", "6.10.5"), ("1:6.10.5~rc1", "6.10.5"), ("2024a", "None")],
)
def test_release_is_read_from_a_package_version(version: str, found: str) -> None:
    assert str(packaged(version)) == found


def test_release_maps_to_its_upstream_repository_directories() -> None:
    assert list_directories(None) == [NEWEST.name, NEWEST.tested_releases[-1]]
    assert (
        list_directories(release("6.10"))
        == list_directories(release("6.10.0.1"))
        == list_directories(None, release("6.10.0.1"))
        == ["6.10"]
    )
    assert list_directories(release("6.10.5")) == ["6.10.5", "6.10"]
    assert list_directories(None, release("6.10.5")) == ["6.10", "6.10.5"]


def test_running_release_is_the_newest_among_zone_members() -> None:
    new = release("6.10.5")
    zone = [
        package_host("6.10.4", frontend=True, zone=True),
        package_host("6.10.4", sunstone="6.10.5", frontend=True, zone=True),
    ]
    assert running(zone) == new
    assert running([*zone, package_host("6.10.9", frontend=True), package_host("6.10.9")]) == new
    assert running([package_host("6.10.9")]) is None
    assert outdated({"opennebula": "6.10.4-1", "opennebula-flow": "6.10.5-1", "ruby": "3"}, new) == ["opennebula"]


def test_only_hosts_that_may_need_packages_query_the_repository() -> None:
    cloud = {
        "fe1": package_host("6.10.5", frontend=True),
        "old": package_host("6.10.5", sunstone="6.10.4"),
        "new": package_host(),
    }
    assert select_hosts_to_query(None, cloud) == select_hosts_to_query(release("6.10.5"), cloud) == {"old", "new"}
    assert select_hosts_to_query(release("6.10"), cloud) == set(cloud)
    assert select_hosts_to_query(None, {"fe1": cloud["fe1"]}) == set()


RELEASES = st.sampled_from([release(f"{NEWEST.name}.{end}") for end in ("0", "0.1", "1", "4", "5", "10")])
CLOUDS = st.dictionaries(
    st.sampled_from(["fe1", "fe2", "fe3", "node1", "web1"]),
    st.tuples(st.none() | RELEASES, st.lists(RELEASES, unique=True)),
    min_size=1,
)


@settings(max_examples=300)
@given(cloud=CLOUDS, desired=st.sampled_from(["", NEWEST.name, f"{NEWEST.name}.4", f"{NEWEST.name}.0.1"]))
def test_all_hosts_get_one_release_and_never_a_downgrade(
    cloud: dict[str, tuple[Release | None, list[Release]]], desired: str
) -> None:
    """Hypothesis generates the installed, offered and declared releases."""
    hosts = {
        name: package_host(str(installed or ""), frontend=name.startswith("fe"))
        for name, (installed, _offer) in cloud.items()
    }
    offers = {
        name: offer
        for name, (_installed, offer) in cloud.items()
        if name in select_hosts_to_query(declared(desired), hosts)
    }
    chosen, current = choose(declared(desired), hosts, offers), running(hosts.values())
    if desired.count(".") > 1:
        assert str(chosen) == desired
        return
    if current is None:
        # A new cloud gets the newest release that every host can install.
        common = [one for one in offers[next(iter(offers))] if all(one in offer for offer in offers.values())]
        tested = [one for one in common if not desired and str(one) in NEWEST.tested_releases]
        assert chosen == max(tested or common, default=None)
        return
    assert chosen is not None and chosen >= current
    if chosen != current:
        assert desired == NEWEST.name and all(chosen in offer for offer in offers.values())
    # Once all hosts have the release and nothing newer is offered, the choice is stable.
    after = {name: package_host(str(chosen), frontend=one.frontend) for name, one in hosts.items()}
    assert choose(declared(desired), after, offers) == chosen
    assert not desired or select_hosts_to_query(None, after) == set()
