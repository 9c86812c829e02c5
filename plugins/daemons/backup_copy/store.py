# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The generations on this host: plain directories that share files by hard links. No stored file is written again."""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
from collections.abc import Iterable, Mapping
from pathlib import Path

from ..lib.cloud.system import MIB, CloudError, Command, require_space, run, spare_mb
from ..lib.journal import WARNING, log
from . import rules
from .remote import ChangedError, Remote


def list_tree(root: Path) -> set[str]:
    """Return the relative paths of all files below a directory."""
    return {os.path.relpath(f"{parent}/{name}", root) for parent, _dirs, names in os.walk(root) for name in names}


def _is_intact(file: Path) -> bool:
    digest = hashlib.sha256()
    try:
        with file.open("rb") as stream:
            while block := stream.read(MIB):
                digest.update(block)
    except OSError:
        return False
    return file.name in ("config", digest.hexdigest())


def _remove(directory: Path) -> None:
    with contextlib.suppress(FileNotFoundError):
        shutil.rmtree(directory)


class Store:
    """The copy's directory. A generation appears and disappears by a rename, so any run may be killed."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self._incoming = root / ".incoming"
        self._scratch = root / ".scratch"
        # Its mtime is that of the last pull.
        self._pulled = root / ".pulled"
        self._pushing = root / ".pushing"

    def generations(self) -> list[str]:
        """Return the generations' names, oldest first."""
        return sorted(path.name for path in self.root.iterdir() if rules.GENERATION.fullmatch(path.name))

    def expire(self, days: int, months: int) -> None:
        """Delete the generations beyond the retention."""
        _remove(self._scratch)
        for name in rules.find_expired(self.generations(), days, months):
            _remove((self.root / name).rename(self._scratch))

    def pull(self, remote: Remote, now: float) -> tuple[str, list[str]]:
        """Store the location's state, unless it is the last generation's. Return its name, and the damaged files."""
        listed = remote.list_consistent()
        if not rules.has_backups(listed):
            raise CloudError("The repository has no backup: it is new, or was erased. All generations stay")
        files, rotten = self._find_stored(listed, now)
        missing = {path: size for path, size in listed.items() if path not in files}
        damaged = self._download(remote, missing)
        files.update(dict.fromkeys(missing.keys() - damaged, self._incoming))
        for path in rotten - damaged:
            self._repair(path)
        name = self._find_equal(files, not damaged) or self._commit(files, rules.name_generation(now, not damaged))
        _remove(self._incoming)
        self._pulled.touch()
        os.utime(self._pulled, (now, now))
        return name, sorted(damaged)

    def _find_stored(self, paths: Iterable[str], now: float) -> tuple[dict[str, Path], set[str]]:
        """Return a generation for each file that needs no download, and the files that this host's disk has damaged."""
        generations = [self.root / name for name in reversed(self.generations())]
        last_pull = self._pulled.stat().st_mtime if self._pulled.exists() else now
        stored, rotten = {}, set()
        for path in paths:
            holder = next((one for one in generations if (one / path).exists()), None)
            if holder is None or path.endswith(rules.CONFIG):
                continue
            suspect = holder != generations[0] or rules.is_scrub_due(path, last_pull, now)
            if suspect and not _is_intact(holder / path):
                log(f"{holder / path} is damaged, and is fetched again. Check this host's disk", WARNING)
                rotten.add(path)
            else:
                stored[path] = holder
        return stored, rotten

    def _download(self, remote: Remote, sizes: Mapping[str, int]) -> set[str]:
        """Continue the download of files, and return those whose contents do not match their name."""
        for path in list_tree(self._incoming):
            file = self._incoming / path
            # A killed run may have left a link into a generation, through which rclone would write.
            if path not in sizes or path.endswith(rules.CONFIG) or file.stat().st_nlink > 1:
                file.unlink()
        needed = sum(sizes[path] for path in sizes.keys() - list_tree(self._incoming))
        require_space("", str(self.root), needed // MIB + 1, "The pull")
        remote.download(sizes, self._incoming, spare_mb("", str(self.root)))
        if sizes.keys() - list_tree(self._incoming):
            raise ChangedError
        return {path for path in sizes if not _is_intact(self._incoming / path)}

    def _repair(self, path: str) -> None:
        link = self._incoming / "link"
        for name in self.generations():
            if (file := self.root / name / path).exists():
                os.link(self._incoming / path, link)
                link.replace(file)

    def _find_equal(self, files: Mapping[str, Path], complete: bool) -> str:
        for name in self.generations()[-1:]:
            last, configs = self.root / name, [path for path in files if path.endswith(rules.CONFIG)]
            same_files = name.endswith(rules.INCOMPLETE) != complete and list_tree(last) == files.keys()
            if same_files and all((last / one).read_bytes() == (files[one] / one).read_bytes() for one in configs):
                return name
        return ""

    def _commit(self, files: Mapping[str, Path], name: str) -> str:
        _remove(self._scratch)
        for path, holder in files.items():
            (self._scratch / path).parent.mkdir(parents=True, exist_ok=True)
            os.link(holder / path, self._scratch / path)
        run(Command(["sync", "--file-system", str(self.root)]))
        self._scratch.rename(self.root / name)
        return name

    def push(self, remote: Remote, name: str) -> None:
        """Write a generation to an empty location, or continue that."""
        if name not in self.generations():
            raise CloudError(f"There is no generation {name}. List them with: nebula-backup-copy list")
        paths, present = list_tree(self.root / name), remote.list_files("**")
        continues = self._pushing.exists() and self._pushing.read_text(encoding="utf-8") == name + remote.root
        if present and not (continues and present.keys() <= paths):
            raise CloudError(
                "The repository is not empty, and its files may be forged. Move its directories control-plane and vms "
                "away, or set another one_backup_repository and run nebula.ha.backup_copy"
            )
        self._pushing.write_text(name + remote.root, encoding="utf-8")
        # restic opens no repository without this file, so nothing uses or prunes a partial one.
        configs = {path for path in paths if path.endswith(rules.CONFIG)}
        remote.upload(paths - configs, self.root / name)
        remote.upload(configs, self.root / name)
        self._pushing.unlink()
