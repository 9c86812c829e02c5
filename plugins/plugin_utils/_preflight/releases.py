# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the OpenNebula release and package source against the inventory and the hosts' repositories."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import PACKAGED
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import (
    PackageHost,
    Release,
    choose,
    declared,
    is_standin,
    is_tested,
    list_directories,
    outdated,
    packaged,
    parse,
    reason_kind,
    running,
    select_hosts_to_query,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import (
    NEWEST,
    SERIES,
    accepted_series,
    inherit,
    series_of,
)

from .adoption import has_zone
from .findings import Finding, format_value

VERSION, SOURCE, KEY, TOKEN = "one_version", "one_source", "one_source_key", "one_enterprise_token"
UNTESTED = "one_untested_series"
CEPH_URLS = ("one_ceph_repository", "one_ceph_repository_key")


def warn_about_source(values: Mapping[str, Any]) -> list[str]:
    """Warn about a password in a repository URL, which every local user can read in apt's sources."""
    fixes = {
        **dict.fromkeys((SOURCE, KEY), f"store user:password in the vault as {TOKEN}"),
        **dict.fromkeys(CEPH_URLS, "put the login into a file in /etc/apt/auth.conf.d on the Ceph hosts"),
    }
    return [
        f"{variable} contains a password, which all users on the hosts can read: remove it from the URL, and {fix}."
        for variable, fix in fixes.items()
        if re.match(r"\w+://[^/]*@", str(values.get(variable)))
    ]


def check_release_settings(values: Mapping[str, Any]) -> list[Finding]:
    """Return the errors in one_version and the package source settings."""
    consent = str(values.get(UNTESTED) or "")
    findings = _check_version(values.get(VERSION), consent) + _check_consent(consent)
    source = values.get(SOURCE)
    if source is not None and not _is_source(source):
        fix = "write upstream, an http(s):// URL, or the absolute path of a directory on the hosts"
        findings.append(Finding(SOURCE, format_value("", source), None, "it is not a valid package source", fix))
    key = values.get(KEY)
    if key and not (isinstance(key, str) and (key.startswith("/") or re.match(r"https?://[^/\s]+/\S+$", key))):
        fix = "write an http(s):// URL or an absolute path on the hosts, or leave it empty"
        findings.append(Finding(KEY, format_value("", key), None, "it is not a valid key location", fix))
    return findings + _check_token(values.get(TOKEN), source)


def _check_consent(consent: str) -> list[Finding]:
    # The setting may stay after an update of the collection has added its series.
    series = accepted_series(consent, consent)
    if not consent or (series and series.name == consent):
        return []
    problem = f"it is not a series after {NEWEST.name}"
    return [Finding(UNTESTED, format_value("", consent), None, problem, "write X.Y in quotes, or leave it empty")]


def _offer_consent(release: Release) -> str:
    """Return the addition to a fix for a series that the operator may accept."""
    if not inherit(str(release)):
        return ""
    return (
        f"; to use that series untested, read the collection's docs/series.md and set {UNTESTED} to '{release.series}'"
    )


def _check_version(version: Any, consent: str) -> list[Finding]:
    text = "" if version is None else str(version).strip()
    release = parse(text)
    if not text or (release is not None and accepted_series(text, consent)):
        return []
    # YAML parses an unquoted 6.10 as the number 6.1.
    intended = next((series for series in SERIES if isinstance(version, float) and float(series) == version), "")
    if intended:
        problem = f"without quotes, YAML reads it as the number {text} instead of the series {intended}"
        fix = f"write '{intended}' in quotes, or leave it empty"
    elif release is None:
        problem = "it is not a valid version"
        fix = f"write a series ('{NEWEST.name}') or a release ('{NEWEST.name}.0.1') in quotes, or leave it empty"
    else:
        problem = "this collection does not support that series"
        fix = f"choose one of {', '.join(SERIES)}, in quotes, or leave it empty{_offer_consent(release)}"
    return [Finding(VERSION, format_value("", text), None, problem, fix)]


def _is_source(source: Any) -> bool:
    if not isinstance(source, str):
        return False
    return (
        source == "upstream" or bool(re.match(r"https?://[^/\s]+(/\S*)?$", source)) or bool(re.match(r"/\S+$", source))
    )


def _check_token(token: Any, source: Any) -> list[Finding]:
    if not token:
        return []
    if not isinstance(token, str) or not re.fullmatch(r"[^:\s]+:\S+", token):
        fix = "write it as user:password, in quotes and without spaces"
        return [Finding(TOKEN, "", None, "it is not a valid token", fix)]
    if str(source).startswith("http://"):
        fix = "use an https:// URL in one_source, or leave the token empty"
        return [Finding(TOKEN, "", None, f"one_source is {source}, so the token would be sent unencrypted", fix)]
    return []


@dataclass(frozen=True)
class Offer:
    """The result of one host's repository query."""

    address: str
    # Versions of the package opennebula at `address`, and elsewhere in the same series.
    versions: Sequence[str] = ()
    others: Sequence[str] = ()
    # The errors from fetching the index and the signing key.
    problem: str = ""
    key_problem: str = ""

    @property
    def failed(self) -> bool:
        """Whether the query failed, so that the repository's contents are unknown."""
        return bool(self.key_problem or (self.problem and reason_kind(self.problem) != "absent"))

    def releases(self, allow_standin: bool) -> list[Release]:
        """Return the releases that may be installed from the repository."""
        return _releases(self.versions, allow_standin)


def _releases(versions: Sequence[str], allow_standin: bool) -> list[Release]:
    found = {packaged(version) for version in versions if allow_standin or not is_standin(version)}
    return sorted(release for release in found if release is not None)


@dataclass(frozen=True)
class PackageSettings:
    """The inventory's settings for OpenNebula's packages."""

    version: str = ""
    source: str = ""
    key: str = ""
    token: bool = False
    allow_standin: bool = False
    untested_series: str = ""
    # Whether the run may change the series.
    upgrading: bool = False

    @property
    def release(self) -> Release | None:
        """The series or release, if one is declared."""
        return declared(self.version)

    @property
    def version_text(self) -> str:
        """The value of one_version, formatted for an error message."""
        return format_value("", self.version) if self.version else "empty"


@dataclass(frozen=True)
class Choice:
    """The release selected for all hosts, with the resulting errors, warnings and upgrades."""

    release: Release | None = None
    faults: Sequence[Finding] = ()
    advice: Sequence[str] = ()
    # The packages of a different release, by host.
    outdated: Mapping[str, list[str]] = field(default_factory=dict)
    # The release whose installation waits for an absent front-end.
    postponed: Release | None = None


def select_package_hosts(
    found: Mapping[str, Mapping[str, Any]],
    parts: Mapping[str, Sequence[str]],
    elsewhere: Mapping[str, str] | None = None,
) -> dict[str, PackageHost]:
    """Return the hosts that need OpenNebula packages, from the results of preflight_facts.

    `elsewhere` has the versions on front-ends outside this run, which determine the cloud's current release.
    """
    hosts = {
        name: PackageHost({"opennebula": version}, frontend=True)
        for name, version in (elsewhere or {}).items()
        if version
    }
    for name, facts in found.items():
        groups = parts.get(name, ())
        if "opennebula" in facts and set(PACKAGED) & set(groups):
            packages = facts["opennebula"].get("packages") or {}
            zone = has_zone(facts)
            hosts[name] = PackageHost(packages, "frontends" in groups, zone, facts["opennebula"].get("held") or ())
    return hosts


def plan_queries(
    version: Any, machines: Mapping[str, PackageHost], found: Mapping[str, Mapping[str, Any]]
) -> dict[str, list[str]]:
    """Return the repository directories to query by host, skipping hosts whose system has no packages."""
    wanted, current = declared(version), running(machines.values())
    systems = (series_of(str(wanted or current or "")) or NEWEST).systems
    return {
        name: list_directories(wanted, current)
        for name in sorted(select_hosts_to_query(wanted, machines) & set(found))
        if str(found[name].get("release", "")) in systems.get(str(found[name].get("system", "")), ())
    }


def select_release(
    wanted: PackageSettings,
    machines: Mapping[str, PackageHost],
    offers: Mapping[str, Offer],
    unreachable: Sequence[str] = (),
) -> Choice:
    """Select the release and report the hosts on which it is unavailable.

    `machines` are the hosts that need OpenNebula packages. `unreachable` are the front-ends whose version is unknown.
    """
    release, current = wanted.release, running(machines.values())
    if unreachable and current is None and (release is None or release.is_series):
        problem = f"the cloud's current release cannot be read from {', '.join(unreachable)}"
        fix = "retry when a front-end is reachable, or set it to the current release"
        return Choice(None, [Finding(VERSION, wanted.version_text, None, problem, fix)])
    if current is not None and (unsupported := check_running_series(current, wanted.untested_series)):
        return Choice(None, [unsupported])
    if release is not None and current is not None and release.series != current.series:
        if not wanted.upgrading or release < current:
            return Choice(None, [_describe_series_change(wanted, current)])
        # The release is selected as for a new cloud.
        machines, current = {name: replace(host, frontend=False) for name, host in machines.items()}, None
    if release is None:
        # The filter release_source then selects the directory that has the release.
        offers = {name: replace(one, versions=[*one.versions, *one.others], others=()) for name, one in offers.items()}
    failed = [name for name, offer in offers.items() if offer.failed]
    responses = {name: offers[name].releases(wanted.allow_standin) for name in offers if name not in failed}
    advice = []
    # For a running cloud, a failed check for newer patches is only a warning.
    if release is not None and release.is_series and current is not None and failed:
        reasons = sorted({_describe_query_failure(offers[name], wanted).problem for name in failed})
        advice.append(
            f"The cloud keeps OpenNebula {current}, because the check for patches failed: {'; '.join(reasons)}."
        )
        chosen = choose(release, machines, {})
    else:
        chosen = choose(release, machines, responses)
    if chosen is not None and inherit(str(chosen)):
        advice.append(
            f"This collection has not been tested with OpenNebula {chosen.series}, and treats it like {NEWEST.name}."
        )
    elif chosen is not None and chosen != current:
        advice += _advise_on(chosen, None if release else choose(parse(chosen.series), machines, responses))
    left = {name: outdated(host.packages, chosen) for name, host in machines.items()}
    findings = []
    for name, offer in offers.items():
        if machines[name].release is not None and not left[name] and (chosen or not wanted.upgrading):
            continue
        held = [package for package in left[name] if package in machines[name].held]
        if held:
            findings.append(replace(_describe_hold(held, chosen, current), host=name))
        if name in failed:
            findings.append(replace(_describe_query_failure(offer, wanted), host=name))
        elif chosen is None or chosen not in responses[name]:
            findings.append(replace(_describe_missing_release(offer, wanted, chosen, current), host=name))
    return Choice(
        chosen, _merge_hosts(findings), advice, {name: packages for name, packages in left.items() if packages}
    )


def _advise_on(chosen: Release, newest: Release | None) -> list[str]:
    """Say that the release to be installed is untested, or that a newer one was passed over."""
    if not is_tested(chosen):
        tested = " and ".join((series_of(chosen.series) or NEWEST).tested_releases)
        return [f"This collection has not been tested with OpenNebula {chosen}, only with {tested}."]
    if newest is not None and newest > chosen:
        message = (
            f"The cloud gets OpenNebula {chosen}, the newest release that this collection has been tested with. "
            f"The repository also has {newest}; to install that, set {VERSION} to '{newest}'."
        )
        return [message]
    return []


def keep_release(
    wanted: PackageSettings, machines: Mapping[str, PackageHost], offers: Mapping[str, Offer], absent: Sequence[str]
) -> Choice:
    """Select the release while front-ends are absent. Nothing is upgraded, because no oned may restart."""
    choice, current = select_release(wanted, machines, offers), running(machines.values())
    # The rest of an upgrade restarts no oned.
    if not choice.outdated or current is None or (wanted.upgrading and choice.release == current):
        return choice
    reason = f"OpenNebula is not updated to {choice.release} without {', '.join(absent)}"
    if wanted.release is not None and not wanted.release.is_series and wanted.release != current:
        return Choice(current, [Finding(VERSION, wanted.version_text, None, reason, f"set it to '{current}' for now")])
    kept = select_release(replace(wanted, version=str(current)), machines, offers)
    return Choice(current, kept.faults, postponed=choice.release)


def check_running_series(current: Release, consent: str = "") -> Finding | None:
    """Return the error for a cloud that runs a series which the collection does not support."""
    if accepted_series(str(current), consent):
        return None
    fix = (
        f"upgrade the cloud to {NEWEST.name} first, with OpenNebula's upgrade guide and the notes in the collection's "
        "docs/series.md"
    )
    if current > (parse(NEWEST.name) or current):
        fix = f"use a newer release of this collection{_offer_consent(current)}"
    return Finding("OpenNebula", str(current), None, f"this collection supports only {' and '.join(SERIES)}", fix)


def _describe_series_change(wanted: PackageSettings, current: Release) -> Finding:
    """Build the error for a change of series."""
    problem = f"the cloud runs {current}, and this playbook cannot change its series"
    fix = f"leave it empty to keep {current}"
    if wanted.release and wanted.release > current:
        fix += ", or run nebula.ha.upgrade, as the collection's docs/series.md describes"
    return Finding(VERSION, wanted.version_text, None, problem, fix)


def _describe_hold(held: Sequence[str], chosen: Release | None, current: Release | None) -> Finding:
    """Build the error for held packages, on which apt would fail after the host's services have been stopped."""
    names = " ".join(held)
    fix = f"run `sudo apt-mark unhold {names}` on the host (this collection already pins the release)"
    if current is not None and chosen != current:
        fix += f", or set {VERSION} to '{current}'"
    problem = f"{', '.join(held)} cannot be changed to {chosen}, because it is on hold"
    return Finding("apt", "", None, problem, fix)


def _describe_query_failure(offer: Offer, wanted: PackageSettings) -> Finding:
    """Build the error for a repository that could not be read."""
    network_fix = "check the host's network access, set one_http_proxy or one_no_proxy, or use a reachable mirror"
    if reason_kind(offer.key_problem or offer.problem) == "proxy":
        problem = f"the proxy refuses a request for {offer.address} ({offer.key_problem or offer.problem})"
        fix = "write it as http://USER:PASSWORD@HOST:PORT, and check what the proxy allows"
        return Finding("one_http_proxy", "", None, problem, fix)
    if offer.key_problem:
        problem = f"the signing key of {offer.address} cannot be fetched ({offer.key_problem})"
        return Finding(KEY, format_value("", wanted.key), None, problem, network_fix)
    kind = reason_kind(offer.problem)
    if kind == "login" and wanted.token:
        fix = "store your subscription token in the vault (ansible-vault edit group_vars/all/vault.yml)"
        return Finding(TOKEN, "", None, f"{offer.address} rejects it", fix)
    if kind == "login":
        problem = f"it is not set, and {offer.address} requires authentication"
        return Finding(TOKEN, "", None, problem, "store user:password in the vault, or choose another one_source")
    if kind == "key":
        problem = f"it does not match the signature of {offer.address} ({offer.problem})"
        return Finding(KEY, format_value("", wanted.key), None, problem, "set it to that repository's signing key")
    if kind == "certificate":
        problem = f"the certificate of {offer.address} is not trusted ({offer.problem})"
        fix = "check the host's clock, and install ca-certificates or your own CA's certificate on it"
        return Finding(SOURCE, format_value("", wanted.source), None, problem, fix)
    problem = f"{offer.address} cannot be reached ({offer.problem})"
    return Finding(SOURCE, format_value("", wanted.source), None, problem, network_fix)


def _describe_missing_release(
    offer: Offer, wanted: PackageSettings, chosen: Release | None, current: Release | None
) -> Finding:
    """Build the error for a release that the repository does not offer, listing the alternatives."""
    versions = [*offer.versions, *offer.others]
    available = _releases(versions, wanted.allow_standin)
    if not available:
        problem = f"{offer.address} has no OpenNebula packages for this operating system"
        if any(is_standin(version) for version in versions):
            problem = f"{offer.address} has only the lab's test double, which cannot run VMs"
        return Finding(
            SOURCE, format_value("", wanted.source), None, problem, "use a repository with OpenNebula's own packages"
        )
    if chosen is not None and chosen in _releases(offer.others, wanted.allow_standin):
        problem = f"{offer.address} does not have {chosen}"
        series = offer.address.replace(f"/{chosen}/", f"/{chosen.series}/")
        problem += ", but the directory of its series does"
        return Finding(SOURCE, format_value("", wanted.source), None, problem, f"set it to {series}")
    if current is not None:
        # Releases of another series are not an option for a running cloud.
        available = [release for release in available if release.series == current.series] or available
    names = ", ".join(str(release) for release in available)
    if chosen is None and any(release.series == NEWEST.name for release in available):
        problem = f"{offer.address} offers {names}, but the hosts' repositories have no release in common"
        return Finding(SOURCE, format_value("", wanted.source), None, problem, "use the same repository on all hosts")
    want = str(chosen or wanted.release or NEWEST.name)
    problem = f"{offer.address} offers {names}, but not {want}"
    if chosen is not None and chosen == current:
        problem += ", which the cloud runs"
    # Never suggest a downgrade.
    behind = current is not None and (max(available) < current or available[0].series != current.series)
    fix = "use a repository that has this release" if behind else "set it to one of these"
    if wanted.version and not behind:
        fix += (
            ", or leave it empty for the newest tested one"
            if current is None
            else f", or leave it empty to keep {current}"
        )
    if wanted.source == "upstream" and not wanted.token:
        fix += f"; other releases require a subscription token, stored in the vault as {TOKEN}"
    if behind:
        return Finding(SOURCE, format_value("", wanted.source), None, problem, fix)
    return Finding(VERSION, wanted.version_text, None, problem, fix)


def _merge_hosts(findings: Sequence[Finding]) -> list[Finding]:
    """Merge identical errors of several hosts into one."""
    hosts: dict[Finding, list[str]] = {}
    for finding in findings:
        hosts.setdefault(replace(finding, host=None), []).append(finding.host or "")
    return [replace(finding, host=", ".join(names)) for finding, names in hosts.items()]
