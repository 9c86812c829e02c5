"""Image layers for hosts on which a test installs OpenNebula without the collection. That part is not under test."""

from __future__ import annotations

import re
from pathlib import Path

from lab.hosts import image
from lab.hosts.run import run

GROUP = "preinstalled_hosts"
# What upstream's packages depend on. The lab's builds and the test double declare only a part of it.
PACKAGES = (
    *("libvirt-daemon-system", "libvirt-clients", "qemu-system-x86", "qemu-utils", "nodejs", "ruby", "ruby-sqlite3"),
    *("curl", "ethtool", "file", "ipset", "iptables", "jq", "libxml2-utils", "netcat-openbsd", "pciutils"),
    *("python3-numpy", "rsync", "uuid-runtime", "wget", "xorriso"),
)


def list_dependencies(directory: Path) -> list[str]:
    """Return the Debian packages on which the OpenNebula packages in a directory depend."""
    fields = ",".join(run(["dpkg-deb", "--field", package, "Depends"]) for package in directory.glob("*.deb"))
    names = set(re.findall(r"(?:^|,)\s*([\w.+-]+)", fields))
    return sorted(name for name in names if not name.startswith("opennebula"))


def stack(apt: image.Apt, mirrors: dict[str, str], source: str) -> tuple[Path, ...]:
    """Return the layers of such a host, newest first, and build those that are missing."""
    layers = image.extend((image.base(apt),), f"hypervisor-{apt.suite}", mirrors, PACKAGES)
    if not source.startswith("/"):
        return layers
    return image.extend(layers, f"dependencies-{apt.suite}", mirrors, list_dependencies(Path(source)))
