"""Run ansible-test sanity on the built collection, at the path that ansible-test requires.

All of its tests run except those in OMITTED. They need no service other than the package index.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.support.installed import install_oldest_ansible
from tools.build import COLLECTION, ROOT, build, link_dependencies

HOME = ROOT / ".cache" / "ansible-test"
# ansible-test would download pip from a site that not every host can reach.
ENSUREPIP = "import ensurepip\nensurepip.bootstrap(upgrade=True)\n"
OMITTED = {
    "pslint": "requires PowerShell, which the collection does not use",
    "pylint": "downloads dill from GitHub in ansible-core 2.22, so the oldest supported ansible-core runs it instead",
}


def pip_script(library: Path) -> str:
    """Return the file name under which the ansible-test in a Python library looks for its pip bootstrap script."""
    source = library / "site-packages/ansible_test/_internal/python_requirements.py"
    if not source.exists():
        sys.exit("ansible-test is not installed: run make tools.")
    version = re.search(r"\bpip='([\d.]+)'", source.read_text(encoding="utf-8"))
    if version is None:
        sys.exit(f"{source} no longer names a pip version: adapt pip_script in tools/sanity.py.")
    return f"get_pip_{version[1].replace('.', '_')}.py"


def run_tests(prefix: Path, collection: Path, arguments: list[str]) -> int:
    """Run the ansible-test of a virtual environment, on that environment's Python only."""
    (library,) = prefix.glob("lib/python3.*")
    cache = HOME / ".ansible" / "test" / "cache"
    cache.mkdir(parents=True, exist_ok=True)
    (cache / pip_script(library)).write_text(ENSUREPIP, encoding="utf-8")
    environment = {**os.environ, "HOME": str(HOME), "LC_ALL": "C.UTF-8"}
    environment.pop("ANSIBLE_CONFIG", None)
    python = library.name.removeprefix("python")
    command = [str(prefix / "bin/ansible-test"), "sanity", "--python", python, "--color", "no", "--truncate", "0"]
    return subprocess.run([*command, *arguments], cwd=collection, env=environment, check=False).returncode


def main(arguments: list[str]) -> int:
    with tempfile.TemporaryDirectory(prefix="nebula-sanity-") as directory:
        scratch = Path(directory)
        collection = link_dependencies(scratch / "collections") / COLLECTION
        collection.mkdir(parents=True)
        subprocess.run(["tar", "--extract", f"--file={build(scratch)}", f"--directory={collection}"], check=True)
        shutil.copytree(ROOT / "tests" / "sanity", collection / "tests" / "sanity")
        skipped = [f"--skip-test={test}" for test in OMITTED]
        status = run_tests(Path(sys.prefix), collection, [*skipped, *arguments])
        if arguments:
            return status
        oldest = install_oldest_ansible(scratch / "collections")
        return run_tests(oldest, collection, ["--test=pylint"]) or status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
