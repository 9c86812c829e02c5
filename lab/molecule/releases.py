"""Build the test double's packages under another release number."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from pathlib import Path

from lab.standin.packages import build_all


def build(release: str, folder: Path) -> Path:
    """Build the test double's packages below a given directory, and return the directory that contains them."""
    build_all(folder / "packages", [release])
    return folder / "packages"


def replace_files(packages: Path, files: Mapping[str, str]) -> None:
    """Add or replace files in the package opennebula that build() has made."""
    (deb,) = packages.glob("opennebula_*.deb")
    tree = packages.with_name("tree")
    subprocess.run(["dpkg-deb", "--raw-extract", deb, tree], check=True)
    for path, text in files.items():
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        (tree / path).write_text(text)
    subprocess.run(["dpkg-deb", "--root-owner-group", "--build", tree, deb], check=True)
