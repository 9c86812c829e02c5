# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select a cloud's OpenNebula release from the requested version, the installed packages and the repositories."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .series import NEWEST, of_every


@dataclass(frozen=True, order=True)
class Release:
    """X.Y.Z, or X.Y.Z.P for a patch of the Community Edition; X.Y is a series. Releases compare by number."""

    numbers: tuple[int, ...]

    def __str__(self) -> str:
        return ".".join(str(number) for number in self.numbers)

    @property
    def series(self) -> str:
        """The series, X.Y."""
        return ".".join(str(number) for number in self.numbers[:2])

    @property
    def is_series(self) -> bool:
        """Whether this is a whole series and not a specific release."""
        return len(self.numbers) == 2


def parse(text: str) -> Release | None:
    """Parse a series or release. Return None for any other string."""
    if not re.fullmatch(r"\d{1,4}(\.\d{1,4}){1,3}", text, re.ASCII):
        return None
    return Release(tuple(int(part) for part in text.split(".")))


def packaged(version: str) -> Release | None:
    """The release in a package's version, such as 6.10.5 in 6.10.5-1+standin1."""
    found = parse(re.split("[-+~]", version.rpartition(":")[2])[0])
    return None if found is None or found.is_series else found


def is_tested(release: Release) -> bool:
    """Whether the collection has been tested with a release."""
    return str(release) in of_every("tested_releases")


def is_standin(version: str) -> bool:
    """Whether a package is the lab's test double."""
    return "standin" in version


def declared(value: Any) -> Release | None:
    """Parse one_version. Return None if it is empty or invalid."""
    return parse(str("" if value is None else value).strip())


def own_packages(packages: Iterable[str]) -> list[str]:
    """Select OpenNebula's packages from a list of package names."""
    return sorted(name for name in packages if name.startswith("opennebula"))


def outdated(packages: Mapping[str, str], release: Release | None) -> list[str]:
    """Return the installed OpenNebula packages that are not of the given release."""
    return [] if release is None else [name for name in own_packages(packages) if packaged(packages[name]) != release]


@dataclass(frozen=True)
class PackageHost:
    """A host that has or needs OpenNebula packages."""

    # The installed packages' versions, by name.
    packages: Mapping[str, str] = field(default_factory=dict)
    frontend: bool = False
    # Whether the host's database contains a zone.
    zone: bool = False
    # Packages on hold (apt-mark hold).
    held: Sequence[str] = ()

    @property
    def release(self) -> Release | None:
        """The newest installed release. An interrupted upgrade can leave packages of two."""
        found = (packaged(self.packages[name]) for name in own_packages(self.packages))
        return max((release for release in found if release is not None), default=None)


def running(machines: Iterable[PackageHost]) -> Release | None:
    """Return the cloud's release: the newest on a front-end that has the zone, or else on any front-end.

    An interrupted upgrade leaves two releases, and a database opened by the newer one cannot be downgraded.
    """
    frontends = [host for host in machines if host.frontend and host.release]
    zone = [host for host in frontends if host.zone]
    return max((host.release for host in zone or frontends if host.release), default=None)


def list_directories(wanted: Release | None, current: Release | None = None) -> list[str]:
    """Return the upstream repository directories to query, starting with the one to install from.

    A series directory may have only its latest release. A three-part release also has its own directory, without the
    four-part patches. Unless a version is declared, that is used for a release which the series directory lacks.
    """
    release = wanted or current or parse(NEWEST.tested_releases[-1])
    if release is None or len(release.numbers) != 3:
        return [release.series if release else NEWEST.name]
    return [str(release), release.series] if wanted else [release.series, str(release)]


def select_hosts_to_query(wanted: Release | None, machines: Mapping[str, PackageHost]) -> frozenset[str]:
    """Return the hosts that must query their repository, because they lack packages or may be upgraded.

    If the inventory tracks a series, all hosts query on every run, because that is the only way to find new patches.
    """
    if wanted is not None and wanted.is_series:
        return frozenset(machines)
    target = wanted or running(machines.values())
    return frozenset(
        name
        for name, host in machines.items()
        if host.release is None or target is None or outdated(host.packages, target)
    )


def choose(
    wanted: Release | None, machines: Mapping[str, PackageHost], offers: Mapping[str, Sequence[Release]]
) -> Release | None:
    """Select one release for all hosts. Return None if their repositories share no suitable release.

    `offers` has the results of the successful repository queries. An explicit release is used as given. With no version
    set, the cloud keeps its current release, and a new one prefers a tested release. A series is upgraded to its newest
    patch and never downgraded.
    """
    current = running(machines.values())
    if wanted is not None and not wanted.is_series:
        return wanted
    if wanted is None and current is not None:
        return current
    series = NEWEST.name if wanted is None else str(wanted)
    if current is not None and current.series != series:
        return None
    common = [release for release in _common(offers.values()) if release.series == series]
    tested = [release for release in common if wanted is None and is_tested(release)]
    newest = max(tested or common, default=None)
    return max((release for release in (newest, current) if release is not None), default=None)


def _common(offers: Iterable[Sequence[Release]]) -> frozenset[Release]:
    """Return the releases that all repositories offer."""
    sets = [frozenset(releases) for releases in offers]
    return frozenset.intersection(*sets) if sets else frozenset()


# Patterns that classify apt's error messages. The first match wins.
_REASONS: dict[str, str] = {
    "proxy": r"\b407\b|proxy auth|invalid response from proxy",
    "login": r"\b40[13]\b|unauthori[sz]ed|forbidden",
    "absent": r"\b404\b|not have a release file|file not found|no such file",
    "certificate": r"certificate (verification|is)\b",
    "key": r"no_pubkey|signature|not signed|expkeysig|badsig|keyring|clearsigned",
}


def reason_kind(text: str) -> str:
    """Classify an apt error as proxy, login, absent, key, certificate or unreachable."""
    return next((kind for kind, words in _REASONS.items() if re.search(words, text, re.IGNORECASE)), "unreachable")
