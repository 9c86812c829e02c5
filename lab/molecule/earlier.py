"""python -m lab.molecule.earlier PLAYBOOK INVENTORY: run a playbook of an earlier release of this collection.

versions.yml names a commit for each format of the files on hosts. NEBULA_FORMAT selects one; the default is the newest.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import yaml

from lab.hosts.plan import LabError
from lab.hosts.state import CHECKOUT
from lab.up import playbook
from plugins.plugin_utils._settings.former_names import GROUPS, VARIABLES

# On a busy host, probes time out while the last services start. Formats 1 to 3 know only this name.
HEALTH_ATTEMPTS = "--extra-vars=health_looks=12"


def read_formats() -> dict[int, str]:
    """Return the last commit that wrote each earlier format of the files on hosts."""
    return dict(yaml.safe_load((CHECKOUT / "versions.yml").read_text())["formats"])


def selected_format() -> int:
    return int(os.environ.get("NEBULA_FORMAT") or max(read_formats()))


def checkout(number: int | None = None) -> Path:
    """Return a directory with an earlier commit, and with the Ansible and the collections that it locked."""
    number = number or selected_format()
    commit = str(read_formats()[number])
    folder = CHECKOUT / ".cache" / "releases" / commit
    if not folder.exists():
        extract(commit, folder)
    # The ansible-core of the releases up to format 7 does not support this checkout's Python.
    environment = {**os.environ, "PYTHON": "/usr/bin/python3" if number <= 7 else sys.executable, "ANSIBLE_CORE": ""}
    subprocess.run([folder / "tools/bootstrap", "run"], env=environment, check=True)
    return folder


def extract(commit: str, folder: Path) -> None:
    archive = subprocess.run(["git", "archive", commit], cwd=CHECKOUT, capture_output=True, check=False)
    if archive.returncode != 0:
        raise LabError(
            f"This clone lacks commit {commit}, which the takeover starts from: run `git fetch --unshallow` first."
        )
    part = folder.with_suffix(".part")
    shutil.rmtree(part, ignore_errors=True)
    part.mkdir(parents=True)
    subprocess.run(["tar", "--extract", f"--directory={part}"], input=archive.stdout, check=True)
    part.rename(folder)


def port_inventory(inventory: Path) -> None:
    """Apply the porting guide's renames to an inventory's files."""
    renames = GROUPS | VARIABLES
    for path in inventory.rglob("*.yml"):
        path.write_text(re.sub(r"\w+", lambda word: renames.get(word[0], word[0]), path.read_text()))


def run(name: str, inventory: Path, *options: str) -> None:
    """Run a playbook of the selected release."""
    playbook(inventory, name, HEALTH_ATTEMPTS, *options, quiet=False, checkout=checkout())


if __name__ == "__main__":
    try:
        run(sys.argv[1], Path(sys.argv[2]))
    except LabError as wrong:
        sys.exit(str(wrong))
