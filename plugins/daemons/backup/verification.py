# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and check another part of each repository every day. This takes no lock, so it delays no backup or restore."""

from __future__ import annotations

import time
from dataclasses import replace

from ...module_utils._backup.schedule import is_open
from ..lib.cloud.system import CloudError, run
from ..lib.cloud.transfer import transfer
from ..lib.cloud.zone import Zone, read_term
from ..lib.journal import ERROR, WARNING, log
from . import upkeep
from .config import Config
from .restic import Repository
from .state import RESTORED_ATTRIBUTE
from .upkeep import DAILY_S, HOUR_S, PRUNING_ATTRIBUTE, VERIFICATION_ATTRIBUTE, Check, Pruning

POLL_S = 60.0
# A check is followed by a pause of this many times its duration, so checks take at most two hours a day.
PAUSE = 11
# How restic 0.14 to 0.18 end when they have found errors, unlike when they cannot reach the repository.
FINDINGS = ("repository contains errors", "LoadIndex returned errors")


def list_files(repository: Repository, kind: str) -> set[bytes]:
    """Return the names of a repository's files of one kind, such as packs."""
    return set(run(repository.command("list", kind, "--no-lock")).split())


def select_part(repository: Repository, count: int, bandwidth_kib: int) -> str:
    """Return the part that follows `count` checks."""
    return upkeep.select_part(count, len(list_files(repository, "packs")), upkeep.budget(bandwidth_kib))


def check_options(part: str, bandwidth_kib: int) -> list[str]:
    """Return the options of `restic check`. Its temporary cache would take gigabytes of the root file system."""
    return ["--no-lock", "--no-cache", f"--limit-download={bandwidth_kib}", f"--read-data-subset={part}"]


def find_damage(repository: Repository, part: str, bandwidth_kib: int) -> str:
    """Check the structure and one part of the data. Return restic's findings, or raise CloudError if undecided."""
    findings = ""
    # restic also counts a failed download as an error in the repository, so findings must repeat.
    for _attempt in range(2):
        before = list_files(repository, "index") | list_files(repository, "snapshots")
        try:
            transfer(repository.command("check", *check_options(part, bandwidth_kib)))
        except CloudError as error:
            if not any(ending in str(error) for ending in FINDINGS):
                raise
            findings = str(error)
        else:
            return ""
        # A prune replaces index files before it deletes data.
        if before - list_files(repository, "index") - list_files(repository, "snapshots"):
            raise CloudError("backups were deleted during the check")
    return findings


def store(zone: Zone, name: str, check: Check) -> None:
    """Record a repository's verification in the zone."""
    attributes = zone.attributes()
    checks = {**upkeep.read_checks(attributes), name: check}
    zone.set_attributes({VERIFICATION_ATTRIBUTE: upkeep.serialize(checks, upkeep.read_repository_id(attributes))})


def verify(config: Config, zone: Zone, name: str, check: Check) -> None:
    """Check a repository's next part. A damaged part is repeated until it passes."""
    repository = Repository.of(config, name)
    try:
        part = select_part(repository, check.count, config.bandwidth_kib)
        findings = find_damage(repository, part, config.bandwidth_kib)
    except CloudError as error:
        log(f"{name} was not verified: {error}", WARNING)
        store(zone, name, replace(check, due=int(time.time()) + HOUR_S))
        return
    now = int(time.time())
    if findings:
        log(f"{name} is damaged: {findings}", ERROR)
        store(zone, name, replace(check, due=now + DAILY_S, damaged=check.damaged or now))
    else:
        log(f"Part {part} of {name} was verified")
        store(zone, name, Check(now + DAILY_S, now, check.count + 1))


def verify_next(config: Config, zone: Zone, now: float) -> None:
    """Check the repository that has been due for longest. Clean-ups record which repositories there are."""
    attributes = zone.attributes()
    if attributes.get(RESTORED_ATTRIBUTE):
        return
    checks = upkeep.read_checks(attributes)
    known = upkeep.parse(attributes.get(PRUNING_ATTRIBUTE, ""), upkeep.read_repository_id(attributes), Pruning)
    for name in known.keys() - checks.keys():
        store(zone, name, Check(int(now) + HOUR_S, int(now)))
    # A date that is too far ahead comes from a wrong clock.
    due = sorted((check.due, name) for name, check in checks.items() if not now < check.due <= now + DAILY_S)
    if due and is_open(config.window, now):
        verify(config, zone, due[0][1], checks[due[0][1]])


class Verification:
    """The service's loop that verifies the repositories while this front-end leads."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._paused_until = 0.0

    def poll(self) -> None:
        """Make a check if one is due and the pause after the last is over."""
        began = time.monotonic()
        if began >= self._paused_until and (term := read_term()):
            try:
                verify_next(self._config, Zone(self._config, term=term), time.time())
            finally:
                self._paused_until = time.monotonic() + max(PAUSE * (time.monotonic() - began), POLL_S)
