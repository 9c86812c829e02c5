"""Programs of Debian 13, for tests that need a newer release than the test host has."""

from __future__ import annotations

import tempfile
from pathlib import Path

from lab.hosts.image import machine_apt
from lab.hosts.plan import SUITES
from lab.hosts.run import locked, run
from lab.hosts.state import CHECKOUT

CACHE = CHECKOUT / ".cache/debian-13"


def unpack(package: str) -> Path:
    """Return a directory with a package's files. The first call downloads it from the host's mirror."""
    with locked(CACHE / ".lock"):
        if not (CACHE / package).exists():
            (CACHE / "lists/partial").mkdir(parents=True, exist_ok=True)
            (CACHE / "sources.list").write_text("\n".join([*machine_apt(SUITES["13"]).sources, ""]))
            # Keep these sources apart from the host's own.
            settings = {
                "Dir::Etc::SourceList": CACHE / "sources.list",
                "Dir::Etc::SourceParts": "/dev/null",
                "Dir::State::Lists": CACHE / "lists",
                "Dir::Cache": CACHE,
                "Acquire::Languages": "none",
                "APT::Sandbox::User": "root",
            }
            apt_get = ["apt-get", "-qq", *(f"--option={name}={value}" for name, value in settings.items())]
            run([*apt_get, "update"])
            with tempfile.TemporaryDirectory(dir=CACHE) as directory:
                scratch = Path(directory)
                run([*apt_get, "download", package], cwd=scratch)
                run(["dpkg-deb", "--extract", *scratch.glob("*.deb"), scratch / package])
                (scratch / package).rename(CACHE / package)
    return CACHE / package
