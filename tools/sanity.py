"""Run ansible-test sanity on the built collection, at the path that ansible-test requires.

All of its tests run except those in OMITTED. They need no service other than the package index.
"""

from __future__ import annotations

import importlib.util
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tools.build import COLLECTION, ROOT, build, link_dependencies

# ansible-test would download pip from a site that not every host can reach.
ENSUREPIP = "import ensurepip\nensurepip.bootstrap(upgrade=True)\n"
OMITTED = {
    "pslint": "requires PowerShell, which the collection does not use",
}


def pip_script() -> str:
    """Return the file name under which this ansible-test looks for its pip bootstrap script."""
    found = importlib.util.find_spec("ansible_test")
    if found is None or found.origin is None:
        sys.exit("ansible-test is not installed: run make tools.")
    source = Path(found.origin).parent / "_internal" / "python_requirements.py"
    version = re.search(r"\bpip='([\d.]+)'", source.read_text(encoding="utf-8"))
    if version is None:
        sys.exit(f"{source} no longer names a pip version: adapt pip_script in tools/sanity.py.")
    return f"get_pip_{version[1].replace('.', '_')}.py"


def main(arguments: list[str]) -> int:
    home = ROOT / ".cache" / "ansible-test"
    cache = home / ".ansible" / "test" / "cache"
    cache.mkdir(parents=True, exist_ok=True)
    (cache / pip_script()).write_text(ENSUREPIP, encoding="utf-8")
    python = f"{sys.version_info.major}.{sys.version_info.minor}"
    with tempfile.TemporaryDirectory(prefix="nebula-sanity-") as directory:
        scratch = Path(directory)
        collection = link_dependencies(scratch / "collections") / COLLECTION
        collection.mkdir(parents=True)
        subprocess.run(["tar", "--extract", f"--file={build(scratch)}", f"--directory={collection}"], check=True)
        ignores = ROOT / "tests" / "sanity"
        if ignores.exists():
            shutil.copytree(ignores, collection / "tests" / "sanity")
        environment = {**os.environ, "HOME": str(home), "LC_ALL": "C.UTF-8"}
        environment.pop("ANSIBLE_CONFIG", None)
        command = ["ansible-test", "sanity", "--python", python, "--color", "no", "--truncate", "0"]
        for test in OMITTED:
            command += ["--skip-test", test]
        return subprocess.run([*command, *arguments], cwd=collection, env=environment, check=False).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
