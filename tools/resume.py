"""Record which test steps passed, and on which work tree, so that the long suites can resume."""

from __future__ import annotations

import hashlib
import os
import re
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from lab.tree import hash_tree

# Environment variables that change what a step tests.
SELECTORS = re.compile(
    r"(ANSIBLE|DRILL|FAULT|GRAY|GUESTS|HCI|KERNEL|KILLED|LAB|NEBULA|ONE|PLANNED|RETURNS|STANDIN)_.*|PYTEST_ADDOPTS"
)


class Pass(NamedTuple):
    key: str
    seconds: float


class PassedSteps:
    """One file per step whose last run passed, with a hash of the step's inputs and its duration."""

    def __init__(self, root: Path, directory: Path) -> None:
        self._root, self._directory = root, directory

    def key(self, command: Sequence[str]) -> str:
        """Hash the inputs of a step: the work tree, its command and its environment."""
        environment = sorted(item for item in os.environ.items() if SELECTORS.fullmatch(item[0]))
        return hashlib.sha256(repr((hash_tree(self._root), command, environment)).encode()).hexdigest()

    def find(self, name: str) -> Pass | None:
        path = self._directory / name
        if not path.exists():
            return None
        key, _, seconds = path.read_text(encoding="utf-8").partition(" ")
        return Pass(key, float(seconds or 0))

    def add(self, name: str, result: Pass) -> None:
        self._directory.mkdir(parents=True, exist_ok=True)
        (self._directory / name).write_text(f"{result.key} {result.seconds:.0f}", encoding="utf-8")

    def discard(self, name: str) -> None:
        (self._directory / name).unlink(missing_ok=True)
