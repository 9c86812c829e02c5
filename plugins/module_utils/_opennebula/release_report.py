# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report what a release of OpenNebula would break, from its unpacked or installed files."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field

from . import fireedge_needs, known_names, oned_conf
from .patch_installer import FRONTEND, read_version, try_patches
from .patches import Patch
from .series import NEWEST, Series

ONED = "/usr/bin/oned"
# The packages' own copies of the files in /etc/one, which nobody edits.
DEFAULTS = "/usr/share/one/conf"
CONFIGURATION = ("oned.conf", "monitord.conf")
SYNC_LIBRARY = "/usr/lib/one/ruby/HostSyncManager.rb"
# Each value of these settings protects an attribute from tenants.
PROTECTIONS = ("_RESTRICTED_ATTR", "_ENCRYPTED_ATTR")


@dataclass(frozen=True)
class Cloud:
    """What a cloud asks of a release."""

    series: Series
    patches: Sequence[Patch] = ()
    has_fireedge: bool = False
    workarounds_off: Collection[str] = ()
    # Whether the API gate, unless it is turned off, refuses what its allow-list lacks.
    enforces_allow_list: bool = False
    # Whether the packages may be the test double, which has no drivers.
    allows_standin: bool = False


@dataclass
class Report:
    """The findings, as sentences. A release is clean without `faults`."""

    faults: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    # The workarounds under which the release changes code.
    revised: list[str] = field(default_factory=list)


def _read(path: str) -> str:
    try:
        with open(path, encoding="latin-1") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def list_methods(program: str) -> set[str]:
    """Return the names of the API's methods among the C strings of oned."""
    return set(re.findall(r"one\.[a-z]+\.[a-z0-9_.]+(?=\0)", program))


def list_settings(text: str) -> set[str]:
    """Return a file's settings as NAME and VECTOR/KEY, and its protected attributes as NAME/ATTRIBUTE."""
    names = set()
    for entry in oned_conf.parse(text):
        keys = [entry.value] if entry.name.endswith(PROTECTIONS) else [item.key for item in entry.items]
        names |= {f"{entry.name}/{key}" for key in keys} or {entry.name}
    # oned ignores their case.
    return {name.upper() for name in names}


def _check_node_scripts(top: str, expected: str) -> Iterator[str]:
    """Compare the directory to which the leader copies the drivers. Later series have it in the code."""
    entries = oned_conf.parse(_read(f"{top}{DEFAULTS}/oned.conf"))
    found = [entry.value for entry in entries if entry.name == "SCRIPTS_REMOTE_DIR"]
    found = found or re.findall(r"@remote_scripts_base_path *= *['\"](/[^'\"]+)", _read(top + SYNC_LIBRARY))
    if found != [expected]:
        yield f"The nodes' drivers are in {found[0] if found else 'an unknown directory'}, instead of {expected}."


def _name(sentence: str, names: Collection[str]) -> list[str]:
    return [f"{sentence}: {', '.join(sorted(names))}."] if names else []


def _compare_names(top: str, enforces_allow_list: bool) -> tuple[list[str], list[str]]:
    """Return the differences from the newest tested release that may do harm, and the others."""
    methods = list_methods(_read(top + ONED))
    harmful, harmless = _name("These API methods are gone", known_names.METHODS - methods), []
    openings = _name("These API methods are new", methods - known_names.METHODS)
    for file in CONFIGURATION:
        known, found = known_names.SETTINGS[file], list_settings(_read(f"{top}{DEFAULTS}/{file}"))
        unrestricted = {name for name in known - found if "_RESTRICTED_ATTR/" in name}
        openings += _name("These attributes are no longer restricted", unrestricted)
        harmful += _name(f"These settings of {file} are gone", known - found - unrestricted)
        harmless += _name(f"These settings of {file} are new", found - known)
    if enforces_allow_list:
        return harmful, openings + harmless
    return harmful + [f"{one} Only `one_allow_list: enforce` keeps tenants from them." for one in openings], harmless


def report_on(cloud: Cloud, top: str, root: str = "") -> Report:
    """Examine the release below `top`. `root` has the host's installed one, and is empty on a real host.

    A patch or a guard that does not fit is always a fault. Other harm is one only in an untested series.
    """
    if not read_version(top + FRONTEND["remotes"]):
        is_standin = cloud.allows_standin and not read_version(root + FRONTEND["remotes"])
        return Report([] if is_standin else [f"No patch applies: {FRONTEND['remotes']}/VERSION is missing."])
    faults, revised = try_patches(cloud.patches, top, root)
    doubts: list[str] = []
    notes: list[str] = []
    if cloud.has_fireedge:
        server = _read(top + fireedge_needs.SERVER)
        for script in fireedge_needs.SCRIPTS:
            if script.switch not in cloud.workarounds_off:
                (faults if script.guard else doubts).extend(fireedge_needs.describe_misfits([script], server))
    try:
        faults += _check_node_scripts(top, cloud.series.node_scripts)
        if cloud.series == NEWEST or not cloud.series.is_tested:
            harmful, notes = _compare_names(top, cloud.enforces_allow_list and "api_gate" not in cloud.workarounds_off)
            doubts += harmful
    except oned_conf.ConfError as error:
        faults.append(f"A file in {DEFAULTS} cannot be parsed: {error}.")
    if cloud.series.is_tested:
        return Report(faults, doubts + notes, revised)
    return Report(faults + doubts, notes, revised)
