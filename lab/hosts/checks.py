"""Check that the lab server can run the lab, and report the first problem before anything is changed."""

from __future__ import annotations

import os
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path

from lab.hosts import network, qemu, state
from lab.hosts.cgroups import DEVICES
from lab.hosts.plan import CACHE, CEPH, SHARE, STATE, SUITES, Host, Lab, LabError
from lab.hosts.run import succeeds

TOOLS = {
    "systemd-nspawn": "systemd-container",
    "mmdebstrap": "mmdebstrap",
    "nft": "nftables",
    "ip": "iproute2",
    "ssh": "openssh-client",
    "ssh-keygen": "openssh-client",
}
OWN_KERNEL_TOOLS = {qemu.QEMU: "qemu-system-x86", "mke2fs": "e2fsprogs"}
GIB = 1024**3
BASE_GIB = 1.0
OWN_KERNEL_GIB = 4.0


@dataclass(frozen=True)
class Requirements:
    """A host's peak memory and disk usage, measured with the real OpenNebula, plus a margin."""

    mib: int
    gib: float


REQUIREMENTS = {
    "frontends": Requirements(600, 1.2),
    "one_web_hosts": Requirements(150, 0.7),
    "nodes": Requirements(200, 0.7),
    SHARE: Requirements(80, 0.3),
    CEPH: Requirements(600, 1.0),
}
OTHER = Requirements(50, 0.3)


def check_root() -> None:
    if os.geteuid() != 0:
        raise LabError("The lab creates containers, network links and mounts: run it as root.")


def get_requirements(host: Host) -> Requirements:
    """Return the requirements of the host's most demanding group."""
    if host.own_kernel:
        return Requirements(qemu.memory_mib(host), OWN_KERNEL_GIB)
    return max(
        (REQUIREMENTS[group] for group in host.groups & REQUIREMENTS.keys()), key=lambda need: need.mib, default=OTHER
    )


def memory_available(meminfo: str) -> int:
    """Parse the available memory in MiB from /proc/meminfo."""
    for line in meminfo.splitlines():
        if line.startswith("MemAvailable:"):
            return int(line.split()[1]) // 1024
    return 0


def existing(path: Path) -> Path:
    while not path.exists():
        path = path.parent
    return path


def filesystems() -> set[str]:
    return {line.split()[-1] for line in Path("/proc/filesystems").read_text().splitlines()}


def check_machine(lab: Lab) -> None:
    check_root()
    if not sys.platform.startswith("linux"):
        raise LabError("The lab needs Linux: its containers share the lab server's kernel.")
    tools = TOOLS | (OWN_KERNEL_TOOLS if any(host.own_kernel for host in lab.hosts) else {})
    for tool, package in tools.items():
        if shutil.which(tool) is None:
            raise LabError(f"The command {tool} is missing: run lab/bootstrap, or apt-get install {package}.")
    if "overlay" not in filesystems() and not _loadable("overlay"):
        raise LabError(
            "The kernel has no overlayfs, which the hosts' root file systems need: use a kernel that supports it."
        )
    for device, module in DEVICES.items():
        if not Path(device).exists() and not (_loadable(module) and Path(device).exists()):
            raise LabError(
                f"The lab server has no {device}, which the hosts need: use a kernel with the module {module}."
            )
    missing = [host for host in lab.hosts if state.record(host) is None]
    if missing:
        needs = [get_requirements(host) for host in missing]
        suites = {SUITES[host.debian] for host in missing}
        bases = sum(BASE_GIB for suite in suites if not list(CACHE.glob(f"base-{suite}-*/root")))
        needed = sum(one.gib for one in needs) + bases
        for path in (existing(STATE), existing(CACHE)):
            free = shutil.disk_usage(path).free / GIB
            if free < needed:
                raise LabError(
                    f"The lab needs {needed:.1f} GiB under {path} and {free:.1f} GiB are free: free some space."
                )
        free_mib = memory_available(Path("/proc/meminfo").read_text())
        needed_mib = sum(one.mib for one in needs)
        if free_mib < needed_mib:
            raise LabError(f"The lab needs {needed_mib} MiB of memory and {free_mib} MiB are free: free some memory.")
    current = state.load_lab(lab.name)
    if current is not None and current.subnet != lab.subnet:
        raise LabError(
            f"The lab {lab.name} uses {current.subnet}, but the inventory sets {lab.subnet}: destroy it first."
        )
    network.check_kernel(lab)
    network.check_subnet(lab, state.list_other_subnets(lab.name))


def _loadable(module: str) -> bool:
    return shutil.which("modprobe") is not None and succeeds(["modprobe", module])
