# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options for files and directories that the modules `service` and `text_files` share."""

from __future__ import annotations

import grp
import os
import pwd
import re
import stat
from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

from . import safe_paths
from .safe_paths import DIRECTORY_MODE, Access
from .text_file import Changes, TextFile, choose_mode, make_diff, reporting_errors, update_file

SECRET_MODE = 0o600
# `files` is not secret, but a program's source would add hundreds of kilobytes to the host's journal in every run.
CONTENT_OPTIONS = ("files", "secret_files")
ARGUMENT_SPEC: dict[str, dict[str, Any]] = {
    "files": {"type": "dict", "default": {}},
    "secret_files": {"type": "dict", "default": {}, "no_log": False},
    "directories": {"type": "dict", "default": {}},
}


class Entry(NamedTuple):
    """A declared file or directory. An owner or group of None stands for that of the current user."""

    owner: str | None
    group: str | None
    mode: int
    content: str = ""
    secret: bool = False

    def find_access(self) -> Access | None:
        """Return the numeric owner, group and mode, or None if the user or group does not exist."""
        try:
            uid = os.geteuid() if self.owner is None else pwd.getpwnam(self.owner).pw_uid
            gid = os.getegid() if self.group is None else grp.getgrnam(self.group).gr_gid
        except KeyError:
            return None
        return Access(uid, gid, self.mode)


class Declaration(NamedTuple):
    """What a task declares, by path."""

    directories: dict[str, Entry]
    files: dict[str, Entry]
    links: dict[str, str]

    def find_unowned(self) -> list[str]:
        """Return the paths whose owner or group does not exist, and the files and directories below them."""
        entries = {**self.directories, **self.files}
        unknown = [path for path, entry in entries.items() if entry.find_access() is None]
        below = tuple(f"{path}/" for path in unknown)
        return unknown + [path for path in entries if path not in unknown and path.startswith(below)]

    def without(self, paths: Collection[str]) -> Declaration:
        """Return the declaration without some files and directories."""
        return self._replace(
            directories={path: entry for path, entry in self.directories.items() if path not in paths},
            files={path: entry for path, entry in self.files.items() if path not in paths},
        )


def parse_entry(value: Any, default_mode: int) -> Entry:
    """Parse a mapping of owner, group and mode. Errors quote no values, which may be misplaced secrets."""
    if not isinstance(value, Mapping) or not set(value) <= {"owner", "group", "mode"}:
        raise ValueError("only owner, group, mode and a file's content can be set")
    mode = value.get("mode", default_mode)
    if isinstance(mode, str) and re.fullmatch("0?[0-7]{3,4}", mode):
        mode = int(mode, 8)
    elif "mode" in value:
        raise ValueError("mode must be an octal number in quotes, such as '0640'")
    if not all(isinstance(value.get(name, ""), str) for name in ("owner", "group")):
        raise ValueError("owner and group must be names")
    return Entry(value.get("owner"), value.get("group"), mode)


def parse_file(value: Any, secret: bool) -> Entry:
    """Parse a file's contents, or a mapping of content, owner, group and mode."""
    fields = dict(value) if isinstance(value, Mapping) else {"content": value}
    content = fields.pop("content", None)
    if not isinstance(content, str):
        raise TypeError("the content must be a string")
    return parse_entry(fields, SECRET_MODE if secret else choose_mode(content))._replace(content=content, secret=secret)


def read_declaration(module: Any) -> Declaration:
    """Parse the options of a module that hides CONTENT_OPTIONS."""
    files, secrets = module.params["files"] or {}, module.params["secret_files"] or {}
    declared = Declaration({}, {}, {})
    path = ""
    try:
        for path, value in sorted((module.params["directories"] or {}).items()):
            declared.directories[path.rstrip("/")] = parse_entry(value or {}, DIRECTORY_MODE)
        for path, value in files.items():
            declared.files[path] = parse_file(value, secret=False)
        for path, value in secrets.items():
            declared.files[path] = parse_file(value, secret=True)
    except (TypeError, ValueError) as error:
        module.fail_json(msg=f"{path}: {error}.")
    return declared


def _update_directory(module: Any, path: str, access: Access | None, changes: Changes) -> None:
    before = safe_paths.read_directory_access(path)
    if access is None or access != before:
        after = access.describe() if access else "an owner or group that does not exist yet\n"
        changes.add(path, make_diff(path, before.describe() if before else "", after), modified=False)
        if access and not module.check_mode:
            safe_paths.set_directory_access(path, access)


def _update_link(module: Any, path: str, target: str, changes: Changes) -> None:
    status = safe_paths.read_status(path)
    before = f"link to {os.readlink(path)}\n" if status and stat.S_ISLNK(status.st_mode) else ""
    after = f"link to {target}\n"
    if before != after:
        changes.add(path, make_diff(path, before, after))
        if not module.check_mode:
            safe_paths.replace_link(path, target)


def apply_declaration(module: Any, declared: Declaration, validate: Mapping[str, str] | None = None) -> Changes:
    """Correct the directories, then the files and links.

    Files that have a command in `validate` are written last, because the command may read the others.
    """
    validate = validate or {}
    unowned = declared.find_unowned()
    if unowned and not module.check_mode:
        module.fail_json(msg=f"The owner or group of {unowned[0]} does not exist: install the package that creates it.")
    changes = Changes([], [], [])

    def update_files(paths: Collection[str]) -> None:
        for path in paths:
            entry = declared.files[path]
            with reporting_errors(module, path):
                wanted = TextFile(entry.content, entry.find_access(), entry.secret, validate.get(path))
                update_file(module, path, wanted, changes)

    for path, entry in declared.directories.items():
        with reporting_errors(module, path):
            _update_directory(module, path, entry.find_access(), changes)
    update_files([path for path in declared.files if path not in validate])
    for path, target in declared.links.items():
        with reporting_errors(module, path):
            _update_link(module, path, target, changes)
    update_files([path for path in declared.files if path in validate])
    return changes
