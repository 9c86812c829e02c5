"""Build the test double's packages under another release number."""

from __future__ import annotations

from pathlib import Path

from lab.standin.packages import build_all


def build(release: str, folder: Path) -> Path:
    """Build the test double's packages below a given directory, and return the directory that contains them."""
    build_all(folder / "packages", [release])
    return folder / "packages"
