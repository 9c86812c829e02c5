# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host that is uninstalled: its files and commands, with check mode and a list of what has been done."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .._system.atomic_file import Sync, write_atomically
from .._system.facts import read
from .._system.mounts import Mount, parse_mounts
from . import files

HOME = "var/lib/one"
DATASTORES = f"{HOME}/datastores"
UPLOADS = "var/tmp/sunstone"
# The role firewall creates this directory on every host, before OpenNebula is installed. It is deleted last.
DEPLOYED = "etc/nebula-ha"
# Written after the check for VMs. It stays with the data, so that a later run may erase that.
BEGUN = "var/lib/nebula-ha-uninstalled"
ONEADMIN = 9869


@dataclass
class Host:
    """`module` is the AnsibleModule. `shared` is whether the inventory has shared storage."""

    module: Any
    root: Path = Path("/")
    shared: bool = False
    actions: list[str] = field(default_factory=list)

    @property
    def deployed(self) -> bool:
        """Whether the collection has deployed the host, and has not finished uninstalling it."""
        return (self.root / DEPLOYED).is_dir()

    @property
    def begun(self) -> bool:
        """Whether an uninstallation has passed the check for VMs."""
        return (self.root / BEGUN).exists()

    def read(self, name: str) -> str:
        """Return a file's text, or an empty string."""
        return read(str(self.root / name))

    def read_mounts(self) -> dict[str, Mount]:
        """Return the current mounts."""
        return parse_mounts(self.read("proc/self/mountinfo"))

    def locate(self, name: str) -> str:
        """Return a path as the mount table has it, without accessing what is mounted there."""
        path = self.root / name
        return str(path.parent.resolve() / path.name)

    def act(self, description: str) -> bool:
        """Record a change, and return whether to carry it out."""
        self.actions.append(description)
        return not self.module.check_mode

    def query(self, *command: str) -> str:
        """Return a command's output. Raise OSError if it fails."""
        status, output, error = self.module.run_command(list(command))
        if status:
            raise OSError(f"{' '.join(command[:3])} failed: {error.strip() or f'exit status {status}'}")
        return str(output)

    def change(self, description: str, *command: str) -> None:
        """Run a command that changes the host."""
        if self.act(description):
            self.query(*command)

    def glob(self, *patterns: str) -> list[Path]:
        """Return the paths that match the patterns."""
        return [path for pattern in patterns for path in sorted(self.root.glob(pattern))]

    def delete(self, paths: Iterable[Path], keep: Iterable[Path] = ()) -> None:
        """Delete files and trees, in this order. The paths in `keep` are spared, as mounts are."""
        mounts = {*self.read_mounts(), *(str(path.parent.resolve() / path.name) for path in keep)}
        self.actions += [f"Delete {path}" for path in paths if files.delete(path, mounts, self.module.check_mode)]

    def edit(self, name: str, change: Callable[[str], str]) -> None:
        """Replace a file's text atomically, with its owner and mode. A link in oneadmin's home is not followed."""
        path = self.root / name
        if not path.is_file() or (name.startswith(HOME) and path.is_symlink()):
            return
        path = path.resolve()
        before = path.read_bytes().decode(errors="surrogateescape")
        if change(before) != before and self.act(f"Edit {path}"):
            new, status = path.with_name(f".{path.name}.uninstall"), path.stat()
            content, owner = change(before).encode(errors="surrogateescape"), (status.st_uid, status.st_gid)
            write_atomically(path, content, mode=status.st_mode, owner=owner, sync=Sync.CONTENT, draft=new)

    def list_packages(self) -> dict[str, str]:
        """Return the abbreviated state of each package that is installed, or that has left its configuration."""
        rows = self.query("dpkg-query", "--show", "--showformat=${Package} ${db:Status-Abbrev}\\n").splitlines()
        return {row[0]: row[1] for row in map(str.split, rows) if len(row) == 2 and row[1][1] != "n"}


def is_opennebula(package: str) -> bool:
    """Return whether a package is one of OpenNebula's."""
    return bool(re.fullmatch(r"opennebula(-.*)?", package))
