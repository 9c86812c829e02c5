# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a host's OpenNebula files with the table of patches, for `site`, the start of oned, and health."""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cache

from .._system import safe_paths
from .._system.safe_paths import DIRECTORY_MODE, Access
from .._system.text_file import choose_mode
from .node_scripts import read_node_scripts
from .patch_table import Table
from .patches import Patch, PatchError, find_needed, insert_line, remove_line

# What the first component of a path in the table stands for.
FRONTEND = {"lib": "/usr/lib/one", "remotes": "/var/lib/one/remotes"}
# A dedicated web host has no drivers, but runs `onevm save` with this library.
CLIENT_LIBRARY = "lib/ruby/opennebula/"
# Only a host with oned has these drivers.
ONED_DRIVERS = "lib/mads/"
REMEDY = (
    "Restore a changed file from its package (on a node: `onehost sync --force`). For a new release of OpenNebula, "
    "update the collection, or add the workaround to one_workarounds_off. Then run nebula.ha.site."
)


@dataclass(frozen=True)
class File:
    """The text, owner and mode of a file."""

    text: str
    access: Access


@dataclass(frozen=True)
class Change:
    """A file to write or delete."""

    path: str
    before: File | None
    after: File | None

    def apply(self) -> None:
        """Replace the file atomically, or delete it."""
        if self.after is None:
            safe_paths.remove_file(self.path)
        else:
            _make_directory(os.path.dirname(self.path), self.after.access._replace(mode=DIRECTORY_MODE))
            safe_paths.replace_file(self.path, self.after.text.encode("utf-8", "surrogateescape"), self.after.access)


@dataclass(frozen=True)
class Fault:
    """Why a patch does not apply."""

    patch: Patch
    cause: str

    def describe(self) -> str:
        """Return the error message."""
        owner = f" of the workaround {self.patch.switch}" if self.patch.switch else ""
        return f"The patch {self.patch.name}{owner} does not apply: {self.cause}."


@dataclass
class Plan:
    """The changes in a safe order, the names of the patches that they restore, and the patches that do not apply."""

    changes: list[Change] = field(default_factory=list)
    missing: set[str] = field(default_factory=set)
    faults: list[Fault] = field(default_factory=list)


def _make_directory(path: str, access: Access) -> None:
    # With the file's owner, because oneadmin's rsync must be able to update a node's copy.
    if safe_paths.read_directory_access(path) is None:
        _make_directory(os.path.dirname(path), access)
        safe_paths.set_directory_access(path, access)


def _read(path: str) -> File | None:
    found = safe_paths.read_file(path)
    return File(found[0].decode("utf-8", "surrogateescape"), Access.from_status(found[1])) if found else None


def _resolve(top: str, relative: str) -> str:
    # A driver may be a link to another. oneadmin owns them, so safe_paths judges a link out of the tree.
    real = os.path.relpath(os.path.realpath(f"{top}/{relative}"), os.path.realpath(top))
    return f"{top}/{relative if real.startswith(os.pardir) else real}"


def _is_tightened(found: Access, wanted: Access) -> bool:
    """Return whether only the group and others have lost rights, which a package's script may take from the drivers."""
    return found.uid == wanted.uid and found.mode | (wanted.mode & ~stat.S_IRWXU) == wanted.mode


class _Draft:
    """One installation of the drivers, as it will be. Nothing is written."""

    def __init__(self, trees: Mapping[str, str]) -> None:
        self.trees = trees
        self.files: dict[str, File | None] = {}
        # Many patches name the same files, and health makes a plan every 20 s.
        self.read_original = cache(_read)
        self._resolve = cache(_resolve)

    def locate(self, name: str) -> Iterator[str]:
        """Yield the path for a name in the table, unless it is in a tree that only front-ends have."""
        tree, _slash, relative = name.partition("/")
        if top := self.trees.get(tree):
            yield self._resolve(top, relative)

    def read(self, path: str) -> File | None:
        """Return a file with the changes so far."""
        return self.files[path] if path in self.files else self.read_original(path)

    def find_needed(self, patch: Patch) -> dict[str, str]:
        """Return the code that a patch relies on, by need and file, or raise PatchError."""
        found: dict[str, str] = {}
        for name, needs in patch.needs.items():
            for path in self.locate(name):
                if not (file := self.read(path)):
                    raise PatchError(f"{path} is missing")
                try:
                    found.update(
                        zip((f"{need} in {name}" for need in needs), find_needed(file.text, *needs), strict=False)
                    )
                except PatchError as error:
                    raise PatchError(f"{path} {error}") from None
        return found

    def add(self, patch: Patch, own_lines: Collection[str]) -> bool:
        """Add a whole patch, or raise PatchError and add nothing. Return whether a part of it was missing."""
        self.find_needed(patch)
        wanted: dict[str, File] = {}
        for name, text in patch.files.items():
            for path in self.locate(name):
                owner = os.stat(self.trees[name.partition("/")[0]])
                access, found = Access(owner.st_uid, owner.st_gid, choose_mode(text)), self.read(path)
                # oneadmin owns only the drivers, and reads the libraries with the rights of others.
                if found and name.startswith("remotes/") and _is_tightened(found.access, access):
                    access = found.access
                wanted[path] = File(text, access)
        for edit in patch.edits:
            for path in (path for name in edit.paths for path in self.locate(name)):
                if file := wanted.get(path) or self.read(path):
                    try:
                        wanted[path] = replace(file, text=insert_line(file.text, edit, own_lines))
                    except PatchError as error:
                        raise PatchError(f"{path} {error}") from None
                elif not edit.optional:
                    raise PatchError(f"{path} is missing, or is a link out of the drivers' directory")
        changed = {path: file for path, file in wanted.items() if file != self.read(path)}
        self.files.update(changed)
        return bool(changed)

    def remove(self, unwanted: Sequence[Patch], wanted: Sequence[Patch]) -> None:
        """Remove the lines and files that only unwanted patches have."""
        for path, line in sorted(self._list_lines(unwanted) - self._list_lines(wanted)):
            if file := self.read(path):
                self.files[path] = replace(file, text=remove_line(file.text, line))
        self.files.update(dict.fromkeys(sorted(self._list_files(unwanted) - self._list_files(wanted))))

    def _list_lines(self, patches: Sequence[Patch]) -> set[tuple[str, str]]:
        edits = (edit for patch in patches for edit in patch.edits)
        return {(path, edit.line) for edit in edits for name in edit.paths for path in self.locate(name)}

    def _list_files(self, patches: Sequence[Patch]) -> set[str]:
        return {path for patch in patches for name in patch.files for path in self.locate(name)}


def read_version(remotes: str) -> str:
    """Return the version of the drivers in a directory, or "" if it has none."""
    found = _read(f"{remotes}/VERSION")
    return found.text if found and re.match(r"\s*\d+\.\d+", found.text) else ""


def _edits_installed(patch: Patch, directory: str, draft: _Draft) -> bool:
    names = (name for edit in patch.edits for name in edit.paths if name.startswith(directory))
    return any(draft.read(path) for name in names for path in draft.locate(name))


def list_installations(table: Table, root: str = "", node_scripts: str = "") -> list[Mapping[str, str]]:
    """Return the trees of each installation of the drivers. `node_scripts` overrides the host's record."""
    # A leader copies its drivers to a node only when it starts to monitor it, so the copy gets the same patches.
    return [FRONTEND, {"remotes": node_scripts or read_node_scripts(root)}] if table.node else [FRONTEND]


def plan_host(table: Table, former: Sequence[Patch] = (), root: str = "", node_scripts: str = "") -> Plan:
    """Plan the changes for each installation of the drivers on this host. What only `former` has is removed."""
    plan = Plan()
    own_lines = {edit.line for patch in table.patches for edit in patch.edits}
    for trees in list_installations(table, root, node_scripts):
        version = read_version(root + trees["remotes"])
        draft = _Draft({name: root + path for name, path in trees.items() if version or name == "lib"})
        if not version and any(_edits_installed(patch, ONED_DRIVERS, draft) for patch in table.patches):
            # Otherwise this would pass for a host without drivers, and oned would start without its guards.
            cause = f"{root}{trees['remotes']}/VERSION is missing or has no version"
            plan.faults += [Fault(patch, cause) for patch in table.patches if patch.enabled and patch.guard]
            continue
        known = [one for one in (*former, *table.patches) if version or _edits_installed(one, CLIENT_LIBRARY, draft)]
        if version:
            wanted = [patch for patch in table.patches if patch.is_wanted(version)]
        else:
            wanted = [patch for patch in table.patches if patch.enabled and patch in known]
        if unwanted := [patch for patch in known if patch not in wanted]:
            draft.remove(unwanted, wanted)
        for patch in wanted:
            try:
                if draft.add(patch, own_lines):
                    plan.missing.add(patch.name)
            except (PatchError, OSError) as error:
                plan.faults.append(Fault(patch, str(error)))
        changes = (Change(path, draft.read_original(path), file) for path, file in draft.files.items())
        plan.changes += [change for change in changes if change.before != change.after]
    # Drivers run meanwhile, so a file must exist for as long as a line loads it.
    plan.changes.sort(key=lambda change: (change.after is None, change.before is not None))
    return plan


def try_patches(patches: Sequence[Patch], unpacked: str, root: str = "") -> tuple[list[str], list[str]]:
    """Return why patches do not apply to unpacked packages, and which code under the others differs from the host's."""
    version = read_version(unpacked + FRONTEND["remotes"])
    faults = plan_host(Table(patches, node=False), root=unpacked).faults
    old, new = (_Draft({name: top + path for name, path in FRONTEND.items()}) for top in (root, unpacked))
    revised = []
    for patch in (patch for patch in patches if patch.is_wanted(version)):
        # There is nothing to compare unless both releases have the code.
        with suppress(PatchError):
            before, after = old.find_needed(patch), new.find_needed(patch)
            revised += [f"{patch.switch or patch.name} ({need})" for need in after if before[need] != after[need]]
    return [fault.describe().replace(unpacked, "") for fault in faults], revised
