# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask apt what an upgrade to other sources would do, without changing the host."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from .._network.proxy import Proxy
from .apt_query import DownloadError, Query, Source, find_last_error, open_query, problems

GEMS = "opennebula-rubygems"
_ORIGINS = '?origin("^(Debian|ceph.com)")'
# Installed in a version of another origin. An outdated version has no origin either, but a newer one from Debian.
_FOREIGN = f"?narrow(?installed,?not({_ORIGINS})) ?not(?and(?upgradable,{_ORIGINS}))"
_UNITS_MB = {"B": 1e-6, "kB": 1e-3, "MB": 1, "GB": 1e3}


class RehearsalError(Exception):
    """apt cannot read a source, or finds no way to upgrade."""


@dataclass(frozen=True)
class Package:
    """A package of which dpkg has more than the configuration."""

    version: str
    is_held: bool = False
    is_complete: bool = True


@dataclass(frozen=True)
class Rehearsal:
    """What apt would do."""

    # The new version of each package that it would unpack.
    installs: dict[str, str] = field(default_factory=dict)
    removals: list[str] = field(default_factory=list)
    download_mb: int = 0
    growth_mb: int = 0
    # The Ruby ABIs for which the new OpenNebula has compiled gems.
    ruby_abis: list[str] = field(default_factory=list)


def read_packages(root: Path) -> dict[str, Package]:
    """Read dpkg's database."""
    shown = "--showformat=${Package} ${Version} ${Status}\\n"
    command = ("dpkg-query", f"--admindir={root}/var/lib/dpkg", "--show", shown)
    rows = (line.split(" ") for line in subprocess.check_output(command, text=True).splitlines())
    return {
        name: Package(version, wanted == "hold", state == "installed")
        for name, version, wanted, _flag, state in rows
        if state not in ("not-installed", "config-files")
    }


def list_requested(packages: Mapping[str, Package], split_packages: Mapping[str, str]) -> list[str]:
    """List what apt must install besides the upgrades. OpenNebula's builds for all releases have the same version."""
    own = [name for name in packages if name.startswith("opennebula")]
    return sorted([*own, *(new for old, new in split_packages.items() if old in packages)])


def parse_simulation(output: str) -> tuple[dict[str, str], list[str]]:
    """Return the new versions and the removals in the output of apt-get --simulate."""
    installs = dict(re.findall(r"^Inst ([^\s:]+)\S* (?:\[\S+\] )?\((\S+) ", output, re.M))
    return installs, [name for name in re.findall(r"^Remv ([^\s:]+)", output, re.M) if name not in installs]


def parse_megabytes(output: str, following: str) -> int:
    """Return the size that precedes some words in apt-get's summary, or 0."""
    match = re.search(rf"([\d.,]+) ([kMG]?B) {following}", output)
    return round(float(match[1].replace(",", "")) * _UNITS_MB[match[2]]) if match else 0


def _ask(query: Query, root: Path, program: str, *arguments: str) -> str:
    status, output = query.apt(program, f"--option=Dir::State::status={root}/var/lib/dpkg/status", *arguments)
    if status:
        unreadable = [f"{address} ({reason})" for address, reason in problems(output).items()]
        unmet = re.findall(r"^ (\S+ : .*)", output, re.M)
        raise RehearsalError("; ".join([*unreadable, *unmet[:5], find_last_error(output)]).strip("; ."))
    return output


def _update(query: Query, root: Path, sources: Mapping[Path, str]) -> None:
    for number, (path, text) in enumerate(sources.items()):
        # A URL may have a login.
        query.write(f"sources/{number}{path.suffix}", text.encode(errors="replace").decode(), 0o600)
    _ask(query, root, "apt-get", "update", "--option=APT::Update::Error-Mode=any")


def list_foreign(root: Path, sources: Mapping[Path, str], proxy: Proxy) -> list[str]:
    """List the installed packages that the sources do not offer as Debian's or Ceph's."""
    with open_query(proxy, []) as query:
        _update(query, root, sources)
        return sorted(set(re.findall(r"^([^\s/]+)/", _ask(query, root, "apt", "list", _FOREIGN), re.M)))


def rehearse(
    root: Path, sources: Mapping[Path, str], opennebula: Source | None, requested: Sequence[str], proxy: Proxy
) -> Rehearsal:
    """Simulate the upgrade to the sources, with the host's own pins."""
    with open_query(proxy, [*opennebula.addresses, opennebula.key] if opennebula else []) as query:
        if opennebula and (problem := query.list_versions(opennebula, "opennebula-common").key_problem):
            raise RehearsalError(f"OpenNebula's signing key cannot be fetched ({problem})")
        _update(query, root, sources)
        options = ("--yes", "--reinstall", "--no-install-recommends", "--allow-change-held-packages")
        upgrade = ("full-upgrade", *options, *requested)
        installs, removals = parse_simulation(_ask(query, root, "apt-get", "--simulate", *upgrade))
        summary = _ask(query, root, "apt-get", "--print-uris", *upgrade)
        abis = set()
        if GEMS in installs:
            try:
                abis = {path.name for path in Path(query.unpack([GEMS], installs[GEMS])).glob("**/extensions/*/?.?.0")}
            except DownloadError as error:
                raise RehearsalError(f"{GEMS} cannot be downloaded ({error})") from error
    sizes = parse_megabytes(summary, "of archives"), parse_megabytes(summary, "of additional")
    return Rehearsal(installs, removals, *sizes, sorted(abis))
