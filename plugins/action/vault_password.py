# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Encrypt an inventory's secrets with a new vault password. Documented in modules/vault_password.py."""

from __future__ import annotations

import os
import re
import secrets
import stat
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.plugins.action import ActionBase
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import Sync, write_atomically

# An encrypted file, or the indented text of a `!vault` value.
ENCRYPTED = re.compile(
    rb"^(?P<indent> *)\$ANSIBLE_VAULT;1\.[12];AES256(?:;(?P<label>\S+))?(?P<newline>\r?\n)"
    rb"(?P=indent)[0-9a-f]+(?:\r?\n(?P=indent)[0-9a-f]+(?=\r?$))*",
    re.MULTILINE,
)
# Larger files, such as disk images beside the inventory, hold no variables.
MAX_BYTES = 16 * 2**20


def rekey(text: bytes, old: bytes, new: bytes) -> bytes:
    """Return a file's content with the new password. Whatever another password has encrypted stays as it is."""

    def replace(found: re.Match[bytes]) -> bytes:
        try:
            plain = VaultLib([("default", VaultSecret(old))]).decrypt(b"\n".join(found[0].split()))
        except AnsibleError:
            return found[0]
        label = found["label"].decode() if found["label"] else None
        lines = VaultLib().encrypt(plain, VaultSecret(new), vault_id=label).split()
        return found["newline"].join(found["indent"] + line for line in lines)

    return ENCRYPTED.sub(replace, text)


def list_files(paths: Iterable[Path], seen: set[Path]) -> Iterator[Path]:
    """Yield each file once, with its links resolved."""
    for path in map(Path.resolve, paths):
        if path in seen:
            continue
        seen.add(path)
        if path.is_dir():
            yield from list_files(sorted(one for one in path.iterdir() if not one.name.startswith(".")), seen)
        elif path.is_file() and path.stat().st_size <= MAX_BYTES:
            yield path


def replace_together(contents: Mapping[Path, bytes]) -> None:
    """Write all files before any is renamed, so that a full disk leaves each with the old password."""
    drafts = {path: path.with_name(f".{path.name}.rekeyed") for path in contents}
    for path, draft in drafts.items():
        write_atomically(draft, contents[path], mode=stat.S_IMODE(path.stat().st_mode), sync=Sync.CONTENT_AND_NAME)
    for path, draft in drafts.items():
        draft.replace(path)
    os.sync()


class ActionModule(ActionBase):
    """Generate the password here, so that it passes through no task."""

    _requires_connection = False
    _VALID_ARGS = frozenset(("password_file", "paths"))

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _spec, args = self.validate_argument_spec(
            {
                "password_file": {"type": "path", "required": True},
                "paths": {"type": "list", "elements": "path", "required": True},
            }
        )
        password_file, new = Path(args["password_file"]).resolve(), secrets.token_hex(24).encode()
        try:
            old, contents = password_file.read_bytes().strip(), {}
            for path in list_files(map(Path, args["paths"]), set()):
                text = path.read_bytes()
                if (rekeyed := rekey(text, old, new)) != text:
                    contents[path] = rekeyed
            if not contents:
                raise AnsibleActionFail(f"{password_file} opens nothing in {', '.join(args['paths'])}.")
            if not self._task.check_mode:
                replace_together({**contents, password_file: new + b"\n"})
        except OSError as error:
            raise AnsibleActionFail(f"Cannot replace the vault password: {error}.") from None
        return {**result, "changed": True, "written": [str(path) for path in contents]}
