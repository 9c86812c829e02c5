# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for modules that read and replace text files without altering encoding or line endings."""

from __future__ import annotations

import os
import shlex
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple

from .safe_paths import DIRECTORY_MODE, Access, read_file, replace_file

MODE = 0o644
PROGRAM_MODE = 0o755


class TextFile(NamedTuple):
    """The desired state of a file. `access` is None in check mode if its owner or group does not exist yet."""

    text: str
    access: Access | None
    secret: bool = False
    validate: str | None = None


class Changes(NamedTuple):
    """The paths that changed, those among them whose contents changed, and the diff."""

    written: list[str]
    modified: list[str]
    diff: list[dict[str, str]]

    def add(self, path: str, diff: dict[str, str] | None, modified: bool = True) -> None:
        """Record a change."""
        self.written.append(path)
        if modified:
            self.modified.append(path)
        if diff:
            self.diff.append(diff)


def _read_verbatim(path: str) -> str:
    with open(path, encoding="utf-8", errors="surrogateescape", newline="") as handle:
        return handle.read()


def read_text(module: Any, path: str) -> str:
    """Read a file. In check mode a missing file reads as empty, so that a first deployment can be predicted."""
    try:
        return _read_verbatim(path)
    except FileNotFoundError:
        if not module.check_mode:
            module.fail_json(msg=f"{path} does not exist: install OpenNebula first, or correct the path.")
        module.warn(f"{path} does not exist yet: the change is predicted from an empty file.")
    except OSError as error:
        module.fail_json(msg=f"{path} cannot be read: {error.strerror}; run this as root.")
    return ""


def replace_text(module: Any, path: str, text: str) -> None:
    """Replace a file atomically. atomic_move preserves its owner, group and mode."""
    descriptor, temporary = tempfile.mkstemp(dir=module.tmpdir)
    with os.fdopen(descriptor, "w", encoding="utf-8", errors="surrogateescape", newline="") as handle:
        handle.write(text)
    module.atomic_move(temporary, path)


def rewrite_text(path: str, text: str, keep_time: bool) -> None:
    """Replace an existing file atomically. With `keep_time`, no service looks outdated because of it."""
    status = os.stat(path)
    data = text.encode("utf-8", "surrogateescape")
    replace_file(path, data, Access.from_status(status), status.st_mtime_ns if keep_time else None)


def printable(text: str) -> str:
    """Replace undecodable bytes, so that the text can be serialized as JSON in a diff."""
    return text.encode("utf-8", "surrogateescape").decode("utf-8", "replace")


def make_diff(path: str, before: str, after: str) -> dict[str, str]:
    """Return the `diff` result of a module for one file."""
    return {
        "before": printable(before),
        "after": printable(after),
        "before_header": path,
        "after_header": path,
    }


@contextmanager
def reporting_errors(module: Any, path: str) -> Iterator[None]:
    """Fail the module with a message that names the path if an operation on it fails."""
    try:
        yield
    except OSError as error:
        module.fail_json(msg=f"Cannot update {path}: {error.strerror}.")


def update_file(module: Any, path: str, wanted: TextFile, changes: Changes) -> None:
    """Replace a file if it differs, and record the change.

    A file with the right contents keeps its modification time, so that no service looks outdated.
    """
    data = wanted.text.encode("utf-8", "surrogateescape")
    before, status = read_file(path) or (b"", None)
    modified_ns = None
    if status is None or before != data:
        changes.add(path, None if wanted.secret else make_diff(path, before.decode("utf-8", "replace"), wanted.text))
    elif (access := Access.from_status(status)) != wanted.access:
        changes.add(path, wanted.access and make_diff(path, access.describe(), wanted.access.describe()), False)
        modified_ns = status.st_mtime_ns
    else:
        return
    if wanted.access and not module.check_mode:
        if wanted.validate:
            validate_text(module, path, wanted.text, wanted.validate, wanted.secret)
        replace_file(path, data, wanted.access, modified_ns)


def write_files(
    module: Any, files: Mapping[str, str], validate: Mapping[str, str] | None = None
) -> dict[str, list[Any]]:
    """Write world-readable files that only the current user can modify. Return the changed paths and the diff.

    Files that have a command in `validate` are validated and written last, because the command may read the others.
    """
    commands = validate or {}
    changes = Changes([], [], [])
    for path in sorted(files, key=lambda path: path in commands):
        access = Access(os.geteuid(), os.getegid(), choose_mode(files[path]))
        with reporting_errors(module, path):
            update_file(module, path, TextFile(files[path], access, validate=commands.get(path)), changes)
    return {"written": changes.written, "diff": changes.diff}


def validate_text(module: Any, path: str, text: str, command: str, secret: bool = False) -> None:
    """Run a validation command on the text and fail the module if it is rejected. %s is replaced by the file."""
    with tempfile.NamedTemporaryFile("w", dir=module.tmpdir, encoding="utf-8", newline="") as candidate:
        candidate.write(text)
        candidate.flush()
        code, out, error = module.run_command([word.replace("%s", candidate.name) for word in shlex.split(command)])
    if code != 0:
        reason = "the output is hidden, because it may quote secrets." if secret else (error or out).strip()
        module.fail_json(msg=f"{path} was not written, because '{command}' rejected it: {reason}")


def read_or_empty(path: str) -> str:
    """Return a file's contents, or an empty string if it does not exist."""
    try:
        return _read_verbatim(path)
    except FileNotFoundError:
        return ""


def is_up_to_date(path: str, text: str) -> bool:
    """Return whether a file already has the desired contents, mode, owner and group."""
    if not os.path.exists(path) or read_or_empty(path) != text:
        return False
    status = os.stat(path)
    return (status.st_mode & 0o777, status.st_uid, status.st_gid) == (choose_mode(text), os.geteuid(), os.getegid())


def choose_mode(text: str) -> int:
    """Return the mode for a file: world-readable, and executable if it starts with a shebang."""
    return PROGRAM_MODE if text.startswith("#!") else MODE


def make_directory(path: str) -> None:
    """Create a directory and its parents with DIRECTORY_MODE, regardless of the umask."""
    if not os.path.isdir(path):
        make_directory(os.path.dirname(path))
        os.mkdir(path)
        os.chmod(path, DIRECTORY_MODE)


def replace_block(text: str, begin: str, end: str, block: str) -> str:
    """Replace the block between two marker lines, or append it. An empty block is removed with its markers."""
    lines = text.splitlines()
    wanted = [begin, *block.splitlines(), end] if block.strip() else []
    # Use the last begin marker. An earlier one that has lost its end marker may be followed by unrelated lines.
    first = max((number for number, line in enumerate(lines) if line == begin), default=len(lines))
    if end in lines[first:]:
        lines[first : lines.index(end, first) + 1] = wanted
    elif wanted:
        lines += wanted
    else:
        return text
    return "".join(line + "\n" for line in lines)
