# SPDX-License-Identifier: Apache-2.0
"""Preflight's choice of a release, and its errors when the release is unavailable."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import PackageHost
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.release_source import release_source
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.releases import (
    Offer,
    PackageSettings,
    check_release_settings,
    keep_release,
    plan_queries,
    select_package_hosts,
    select_release,
    warn_about_source,
)

UPSTREAM = "https://downloads.opennebula.io/repo/6.10/Debian/12"
COMMUNITY = Offer(UPSTREAM, ["6.10.0.1-1", "7.4.0-1"])
NEW_HOST = PackageHost()
DEPLOYED = PackageHost({"opennebula": "6.10.0.1-1"}, frontend=True, zone=True)


def error_messages(desired: PackageSettings, **offers: Offer) -> list[str]:
    """Return the error messages for a new cloud."""
    return [finding.sentence for finding in select_release(desired, dict.fromkeys(offers, NEW_HOST), offers).faults]


def test_new_cloud_gets_the_release_in_the_public_repository() -> None:
    for version, release in (("", "7.4.0"), ("6.10", "6.10.0.1")):
        choice = select_release(
            PackageSettings(version, "upstream"),
            {"fe1": NEW_HOST, "node1": NEW_HOST},
            dict.fromkeys(("fe1", "node1"), COMMUNITY),
        )
        assert (str(choice.release), choice.faults, choice.advice, choice.outdated) == (release, [], [], {})


def test_missing_release_is_reported_once_for_all_hosts() -> None:
    missing = Offer(UPSTREAM.replace("6.10", "6.10.5"), [], ["6.10.0.1-1"], problem="404 Not Found")
    (reported,) = error_messages(PackageSettings("6.10.5", "upstream"), fe1=missing, fe2=missing)
    assert reported == (
        "fe1, fe2: one_version is '6.10.5': https://downloads.opennebula.io/repo/6.10.5/Debian/12 offers 6.10.0.1, "
        "but not 6.10.5; set it to one of these, or leave it empty for the newest tested one; other releases "
        "require a subscription token, stored in the vault as one_enterprise_token."
    )


@pytest.mark.parametrize(
    ("offer", "token", "variable", "phrase"),
    [
        (
            Offer(UPSTREAM, problem="Could not resolve 'downloads.opennebula.io'"),
            False,
            "one_source",
            "cannot be reached",
        ),
        (Offer(UPSTREAM, problem="401 Unauthorized [IP: 192.0.2.1 443]"), True, "one_enterprise_token", "rejects it"),
        (Offer(UPSTREAM, problem="401 Unauthorized"), False, "one_enterprise_token", "requires authentication"),
        (
            Offer(UPSTREAM, problem="public key is not available: NO_PUBKEY 6AB1C2"),
            False,
            "one_source_key",
            "does not match",
        ),
        (
            Offer(UPSTREAM, problem="Certificate verification failed: insecure signature"),
            False,
            "one_source",
            "is not trusted",
        ),
        (Offer(UPSTREAM, key_problem="404 Not Found"), False, "one_source_key", "cannot be fetched (404 Not Found)"),
        (Offer(UPSTREAM, problem="404 Not Found"), False, "one_source", "no OpenNebula packages"),
        (Offer(UPSTREAM, ["6.10.5-1+standin1"]), False, "one_source", "test double"),
    ],
)
def test_each_repository_failure_has_its_own_message(offer: Offer, token: bool, variable: str, phrase: str) -> None:
    (reported,) = error_messages(PackageSettings(source="upstream", token=token), fe1=offer)
    assert reported.startswith(f"fe1: {variable}") and phrase in reported


def test_running_cloud_keeps_its_release_if_the_check_for_patch_releases_fails() -> None:
    unresponsive = Offer(UPSTREAM, problem="Connection timed out")
    later = Offer(UPSTREAM, ["6.10.0.1-1", "6.10.0.2-1"])
    series_only = PackageSettings("6.10", "upstream")
    choice = select_release(series_only, {"fe1": DEPLOYED, "fe2": DEPLOYED}, {"fe1": unresponsive, "fe2": later})
    assert (str(choice.release), choice.faults, choice.outdated) == ("6.10.0.1", [], {})
    assert choice.advice[0].startswith("The cloud keeps OpenNebula 6.10.0.1, because the check for patches failed")
    choice = select_release(series_only, {"fe1": DEPLOYED, "fe2": DEPLOYED}, {"fe1": later, "fe2": later})
    assert (str(choice.release), choice.outdated) == ("6.10.0.2", {"fe1": ["opennebula"], "fe2": ["opennebula"]})


def test_held_package_is_reported_before_the_upgrade() -> None:
    """With -y, apt would refuse the held package only after oned has been stopped for the upgrade."""
    facts = {"opennebula": {"packages": {"opennebula": "6.10.0.1-1"}, "held": ["opennebula"]}}
    hosts = select_package_hosts({"fe1": facts, "fe2": facts}, {"fe1": ["frontends"], "fe2": ["frontends"]})
    later = Offer(UPSTREAM, ["6.10.0.1-1", "6.10.0.2-1"])
    (finding,) = select_release(PackageSettings("6.10"), hosts, {"fe1": later, "fe2": later}).faults
    assert finding.sentence == (
        "fe1, fe2: apt: opennebula cannot be changed to 6.10.0.2, because it is on hold; run `sudo apt-mark unhold "
        "opennebula` on the host (this collection already pins the release), or set one_version to '6.10.0.1'."
    )
    assert select_release(PackageSettings("6.10.0.1"), hosts, {}).faults == []


def test_new_node_must_be_offered_the_release_that_the_cloud_runs() -> None:
    hosts = {"fe1": DEPLOYED, "node1": NEW_HOST}
    both = {"node1": Offer(UPSTREAM, ["6.10.0.1-1", "6.10.0.2-1"])}
    assert (
        str(select_release(PackageSettings(), hosts, both).release),
        select_release(PackageSettings(), hosts, both).faults,
    ) == (
        "6.10.0.1",
        [],
    )
    (finding,) = select_release(PackageSettings(), hosts, {"node1": Offer(UPSTREAM, ["6.10.0.2-1"])}).faults
    assert "offers 6.10.0.2, but not 6.10.0.1, which the cloud runs; set it to one of these" in finding.sentence


def test_downgrade_is_never_advised() -> None:
    """One front-end was upgraded manually, and a node's mirror lags. Preflight would refuse the older release too."""
    hosts = {"fe1": PackageHost({"opennebula": "6.10.0.2-1"}, frontend=True, zone=True), "node1": NEW_HOST}
    for version in ("", "6.10"):
        (finding,) = select_release(PackageSettings(version, "https://mirror/one"), hosts, {"node1": COMMUNITY}).faults
        assert finding.variable == "one_source" and finding.fix == "use a repository that has this release"


@pytest.mark.parametrize("version", ["7.4", "7.4.0"])
def test_a_running_cloud_never_gets_packages_of_another_series(version: str) -> None:
    later = Offer(UPSTREAM, ["7.4.0-1"])
    choice = select_release(PackageSettings(version), {"fe1": DEPLOYED, "fe2": NEW_HOST}, {"fe1": later, "fe2": later})
    (finding,) = choice.faults
    assert finding.sentence.startswith(
        f"one_version is '{version}': the cloud runs 6.10.0.1, and this playbook cannot change its series"
    )
    assert "docs/series.md" in finding.fix and choice.release is None and choice.outdated == {}


def test_error_points_to_the_repository_directory_that_has_the_release() -> None:
    deployed = {"fe1": PackageHost({"opennebula": "6.10.4-1"}, frontend=True, zone=True), "node1": NEW_HOST}
    older = Offer(UPSTREAM, ["6.10.5-1"], ["6.10.4-1"])
    assert select_release(PackageSettings(source="upstream"), deployed, {"node1": older}).faults == []
    own = Offer(UPSTREAM.replace("6.10", "6.10.4"), [], ["6.10.4-1"], problem="404 Not Found")
    (finding,) = select_release(PackageSettings("6.10.4", "upstream"), deployed, {"node1": own}).faults
    assert finding.fix == f"set it to {UPSTREAM}"


def test_repositories_without_a_common_release_are_reported() -> None:
    reported = error_messages(
        PackageSettings(source="/srv/one"),
        fe1=Offer("file:/srv/one", ["7.4.0-1"]),
        fe2=Offer("file:/srv/one", ["7.4.1-1"]),
    )
    assert len(reported) == 2 and "have no release in common" in reported[0]


def test_only_hosts_that_need_packages_query_the_repository() -> None:
    facts = {"system": "debian", "release": "12", "opennebula": {"packages": {}}}
    found = {"fe1": facts, "lb1": facts, "node1": {**facts, "release": "10"}, "web1": facts}
    parts = {"fe1": ["frontends"], "lb1": ["balancers"], "node1": ["nodes"], "web1": ["one_web_hosts"]}
    assert plan_queries("", select_package_hosts(found, parts), found) == {
        name: ["7.4", "7.4.0"] for name in ("fe1", "web1")
    }
    outside = select_package_hosts({"web1": facts}, parts, {"fe1": "6.10.4-1", "fe2": ""})
    assert plan_queries("", outside, {"web1": facts}) == {"web1": ["6.10", "6.10.4"]}
    assert (
        str(select_release(PackageSettings(), outside, {"web1": Offer(UPSTREAM, ["6.10.4-1", "6.10.5-1"])}).release)
        == "6.10.4"
    )


def test_web_host_is_not_upgraded_ahead_of_unreachable_front_ends() -> None:
    web, offer = {"web1": PackageHost({"opennebula-sunstone": "6.10.4-1"})}, {"web1": Offer(UPSTREAM, ["6.10.5-1"])}
    for version in ("", "6.10"):
        choice = select_release(PackageSettings(version), web, offer, ["fe1", "fe2"])
        assert choice.release is None and not choice.outdated
        assert "cannot be read from fe1, fe2" in choice.faults[0].sentence
    assert str(select_release(PackageSettings("6.10.5"), web, offer, ["fe1", "fe2"]).release) == "6.10.5"
    reachable = {**web, "fe3": DEPLOYED}
    assert select_release(PackageSettings(), reachable, {}, ["fe1", "fe2"]).release == DEPLOYED.release


@pytest.mark.parametrize("variable", ["one_source", "one_source_key"])
def test_password_in_a_source_url_gets_a_warning(variable: str) -> None:
    values = {variable: "https://user:kX3vR8mQ2pLw@enterprise.opennebula.io/repo/6.10/Debian/12"}
    assert check_release_settings(values) == []
    (message,) = warn_about_source(values)
    assert "one_enterprise_token" in message and "kX3vR8mQ2pLw" not in message


@pytest.mark.parametrize("variable", ["one_ceph_repository", "one_ceph_repository_key"])
def test_password_in_a_ceph_url_gets_a_warning(variable: str) -> None:
    assert warn_about_source({variable: "https://mirror.example.org/ceph@squid"}) == []
    (message,) = warn_about_source({variable: "https://user:kX3vR8mQ2pLw@mirror.example.org/ceph"})
    assert message.startswith(f"{variable} ") and "auth.conf.d" in message and "kX3vR8mQ2pLw" not in message


def test_enterprise_token_is_rejected_over_http() -> None:
    values = {"one_enterprise_token": "user:kX3vR8mQ2pLw", "one_source": "http://repo.example.com/one"}
    (finding,) = check_release_settings(values)
    assert "the token would be sent unencrypted" in finding.sentence and "kX3vR8mQ2pLw" not in finding.sentence


def test_release_is_kept_while_a_front_end_is_absent() -> None:
    hosts = {"fe2": DEPLOYED, "node4": NEW_HOST}
    offers = dict.fromkeys(hosts, Offer(UPSTREAM, ["6.10.0.1-1", "6.10.5-1"]))
    kept = keep_release(PackageSettings("6.10"), hosts, offers, ["fe1"])
    assert (kept.release, kept.faults, kept.outdated, str(kept.postponed)) == (DEPLOYED.release, [], {}, "6.10.5")
    (refusal,) = keep_release(PackageSettings("6.10.5"), hosts, offers, ["fe1"]).faults
    assert refusal.fix == "set it to '6.10.0.1' for now"
    assert not keep_release(PackageSettings("6.10.0.1"), hosts, offers, ["fe1"]).faults


@pytest.mark.parametrize(
    ("version", "offer", "release", "directory", "advice"),
    [
        ("", Offer(UPSTREAM, ["7.4.0-1", "7.4.9-1"], ["7.4.0-1"]), "7.4.0", "7.4", "also has 7.4.9"),
        ("", Offer(UPSTREAM, ["7.4.9-1"], ["7.4.0-1"]), "7.4.0", "7.4.0", "also has 7.4.9"),
        ("", Offer(UPSTREAM, ["7.4.9-1"]), "7.4.9", "7.4", "not been tested with OpenNebula 7.4.9"),
        ("7.4", Offer(UPSTREAM, ["7.4.0-1", "7.4.9-1"]), "7.4.9", "7.4", "not been tested"),
        ("7.4.9", Offer(UPSTREAM, ["7.4.9-1"]), "7.4.9", "7.4.9", "not been tested"),
    ],
)
def test_new_cloud_prefers_a_tested_release(
    version: str, offer: Offer, release: str, directory: str, advice: str
) -> None:
    choice = select_release(PackageSettings(version), {"fe1": NEW_HOST}, {"fe1": offer})
    (message,) = choice.advice
    assert (str(choice.release), choice.faults, advice in message) == (release, [], True)
    assert release_source(version, release, vars(offer))["folder"] == directory
    # Later runs keep the directory without a query, give a new host the same release, and repeat no advice.
    assert release_source(version, release, {}, directory)["folder"] == directory
    hosts = {"fe1": PackageHost({"opennebula": f"{release}-1"}, frontend=True), "node1": NEW_HOST}
    later = select_release(PackageSettings(version), hosts, {"node1": offer})
    assert (later.release, later.faults, later.advice) == (choice.release, [], [])


@pytest.mark.parametrize(
    ("version", "consent", "refused"),
    [
        ("9.2", "", ["one_version"]),
        ("9.2", "9.2", []),
        ("9.2.1", "9.2", []),
        ("9.4", "9.2", ["one_version"]),
        ("7.2", "7.2", ["one_version", "one_untested_series"]),
        ("", "9.2.1", ["one_untested_series"]),
        ("", "True", ["one_untested_series"]),
        ("7.4", "7.4", []),
    ],
)
def test_only_the_later_series_that_the_operator_names_is_accepted(
    version: str, consent: str, refused: list[str]
) -> None:
    findings = check_release_settings({"one_version": version, "one_untested_series": consent})
    assert [finding.variable for finding in findings] == refused


def test_consent_selects_no_series_and_changes_none() -> None:
    offers = {"fe1": Offer(UPSTREAM, ["7.4.0-1", "9.2.0-1"])}
    for version, release in (("", "7.4.0"), ("9.2", "9.2.0")):
        choice = select_release(PackageSettings(version, untested_series="9.2"), {"fe1": NEW_HOST}, offers)
        assert (str(choice.release), choice.faults) == (release, [])
    (fault,) = select_release(PackageSettings("9.2", untested_series="9.2"), {"fe1": DEPLOYED}, offers).faults
    assert "cannot change its series" in fault.problem


def test_cloud_of_an_untested_series_is_managed_only_with_consent_and_a_warning() -> None:
    hosts = {"fe1": PackageHost({"opennebula": "9.2.0-1"}, frontend=True, zone=True)}
    (fault,) = select_release(PackageSettings(), hosts, {}).faults
    assert "set one_untested_series to '9.2'" in fault.fix
    choice = select_release(PackageSettings(untested_series="9.2"), hosts, {})
    assert (str(choice.release), choice.faults) == ("9.2.0", [])
    assert "not been tested with OpenNebula 9.2" in choice.advice[0]


@pytest.mark.parametrize("version", ["7.4", "7.4.0"])
def test_upgrade_selects_the_later_series_for_all_hosts(version: str) -> None:
    choice = select_release(PackageSettings(version, upgrading=True), {"fe1": DEPLOYED}, {"fe1": COMMUNITY})
    assert (str(choice.release), choice.faults, choice.outdated) == ("7.4.0", [], {"fe1": ["opennebula"]})


@pytest.mark.parametrize("offer", [Offer(UPSTREAM, ["6.10.5-1"]), Offer(UPSTREAM, problem="Connection refused")])
@pytest.mark.parametrize("version", ["7.4", "7.4.0"])
def test_upgrade_needs_a_repository_with_the_later_series(version: str, offer: Offer) -> None:
    assert select_release(PackageSettings(version, upgrading=True), {"fe1": DEPLOYED}, {"fe1": offer}).faults


def test_upgrade_never_selects_an_earlier_series() -> None:
    hosts = {"fe1": PackageHost({"opennebula": "7.4.0-1"}, frontend=True, zone=True)}
    (fault,) = select_release(PackageSettings("6.10", upgrading=True), hosts, {"fe1": COMMUNITY}).faults
    assert "cannot change its series" in fault.problem


def test_rest_of_an_upgrade_does_not_wait_for_an_absent_front_end() -> None:
    hosts = {"fe1": PackageHost({"opennebula": "7.4.0-1"}, frontend=True), "web": PackageHost(DEPLOYED.packages)}
    choice = keep_release(PackageSettings("7.4", upgrading=True), hosts, dict.fromkeys(hosts, COMMUNITY), ["fe2"])
    assert choice.outdated == {"web": ["opennebula"]}
