"""Record which test steps passed on the current work tree, so that `make test-all` can resume."""

from __future__ import annotations

import hashlib
import os
import re
import subprocess
from collections.abc import Sequence
from pathlib import Path

# Environment variables that change what a step tests.
SELECTORS = re.compile(
    r"(ANSIBLE|DRILL|GUESTS|HCI|KERNEL|KILLED|LAB|NEBULA|ONE|PLANNED|RETURNS|STANDIN)_.*|PYTEST_ADDOPTS"
)


def hash_tree(root: Path) -> str:
    """Hash the name, mode and content of every file that git does not ignore, committed or not."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(command, cwd=root, capture_output=True, check=True).stdout.split(b"\0")
    digest = hashlib.sha256()
    for name in sorted(set(names)):
        path = root / os.fsdecode(name)
        if path.is_symlink() or path.is_file():
            content = bytes(path.readlink()) if path.is_symlink() else path.read_bytes()
            digest.update(b"%s\0%d %d\0%s" % (name, path.lstat().st_mode, len(content), content))
    return digest.hexdigest()


class PassedSteps:
    """One file per passed step, which holds a hash of the step's inputs."""

    def __init__(self, root: Path, directory: Path) -> None:
        self._root, self._directory = root, directory

    def key(self, command: Sequence[str]) -> str:
        """Hash the inputs of a step: the work tree, its command and its environment."""
        environment = sorted(item for item in os.environ.items() if SELECTORS.fullmatch(item[0]))
        return hashlib.sha256(repr((hash_tree(self._root), command, environment)).encode()).hexdigest()

    def contains(self, name: str, key: str) -> bool:
        path = self._directory / name
        return path.exists() and path.read_text(encoding="utf-8") == key

    def add(self, name: str, key: str) -> None:
        self._directory.mkdir(parents=True, exist_ok=True)
        (self._directory / name).write_text(key, encoding="utf-8")

    def discard(self, name: str) -> None:
        (self._directory / name).unlink(missing_ok=True)
