# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Differences between the supported operating systems. Roles read this table with the of_system filter.

Debian's values come from its packages. Ubuntu's come from documentation and are untested.
_opennebula/series.py lists the systems that each OpenNebula series is accepted on.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Upgrade:
    """What the upgrade in place to a release of Debian needs, mostly from its release notes."""

    # The directory of OpenNebula's compiled gems, which tells its builds apart.
    ruby_abi: str
    # The oldest versions from which packages may be upgraded.
    minimum_versions: Mapping[str, str] = field(default_factory=dict)
    # The new package that has a part of an installed one, and that nothing depends on.
    split_packages: Mapping[str, str] = field(default_factory=dict)
    # The machine types that the release's QEMU lacks, and that of the release before has.
    dropped_machines: Sequence[str] = field(default_factory=list)
    # Whether the release stops reading /etc/sysctl.conf.
    drops_sysctl_conf: bool = False
    boot_mb: int = 300


@dataclass(frozen=True)
class System:
    """One release of a distribution."""

    codename: str
    # The file for local rules that libvirt includes in every VM's AppArmor profile.
    apparmor_vm_rules: str
    # Firmware paths that OpenNebula uses and the ovmf package lacks, each with the file that replaces it.
    firmware_links: Mapping[str, str]
    # The packages that provide the fence agents.
    fence_packages: tuple[str, ...]
    # Parts of QEMU that OpenNebula's VMs can use and that qemu-system-x86 only recommends.
    qemu_packages: tuple[str, ...] = ("qemu-system-modules-spice",)
    # The release of prometheus-alertmanager.
    alertmanager: tuple[int, int] = (0, 25)
    # Whether ceph-volume is a package of its own, as from Ceph 17.
    ceph_volume_packaged: bool = True
    # Whether the system's bcrypt keeps the modules of Ceph's manager from loading.
    bcrypt_breaks_ceph: bool = False
    # Whether systemd can lengthen the pause between restarts, as from version 254.
    restart_backoff: bool = True
    # The major release of the distribution's Ceph.
    ceph_release: int = 18
    # How a host gets here from the release before. Without it, nebula.ha.upgrade refuses the release.
    upgrade: Upgrade | None = None


# edk2 2023.11-2 dropped the 2 MB images. OpenNebula 7.4.0 still copies OVMF_VARS.fd for every VM that names a firmware
# file (kvmrc), and allows the other two (vmm_exec_kvm.conf). Those settings are zone-wide; links can differ by node.
_OVMF_4M = {
    "/usr/share/OVMF/OVMF_CODE.fd": "OVMF_CODE_4M.fd",
    "/usr/share/OVMF/OVMF_CODE.secboot.fd": "OVMF_CODE_4M.secboot.fd",
    "/usr/share/OVMF/OVMF_VARS.fd": "OVMF_VARS_4M.fd",
}
_APPARMOR_DROP_IN = "/etc/apparmor.d/abstractions/libvirt-qemu.d/nebula-ha"

# Keyed by ID and VERSION_ID of os-release.
SYSTEMS = {
    ("debian", "12"): System(
        codename="bookworm",
        ceph_release=16,
        qemu_packages=(),
        ceph_volume_packaged=False,
        restart_backoff=False,
        apparmor_vm_rules="/etc/apparmor.d/local/abstractions/libvirt-qemu",
        firmware_links={},
        fence_packages=("fence-agents",),
    ),
    ("debian", "13"): System(
        codename="trixie",
        upgrade=Upgrade(
            ruby_abi="3.3.0",
            # An older sshd accepts no connection while the new one is unpacked.
            minimum_versions={"openssh-server": "1:9.2p1-2+deb12u7"},
            split_packages={
                "ceph-osd": "ceph-volume",
                "cryptsetup": "systemd-cryptsetup",
                # It has the firmware of Intel's NICs.
                "firmware-misc-nonfree": "firmware-intel-misc",
                "procps": "linux-sysctl-defaults",
                "qemu-system-x86": "qemu-system-modules-spice",
            },
            dropped_machines=[f"pc-i440fx-{one}" for one in ("1.4", "1.5", "1.6", "1.7", "2.0", "2.1", "2.2", "2.3")],
            drops_sysctl_conf=True,
        ),
        alertmanager=(0, 28),
        bcrypt_breaks_ceph=True,
        apparmor_vm_rules=_APPARMOR_DROP_IN,
        firmware_links=_OVMF_4M,
        fence_packages=("fence-agents",),
    ),
    ("ubuntu", "24.04"): System(
        codename="noble",
        ceph_release=19,
        alertmanager=(0, 26),
        apparmor_vm_rules=_APPARMOR_DROP_IN,
        firmware_links=_OVMF_4M,
        fence_packages=("fence-agents-base", "fence-agents-extra"),
    ),
}


def find_system(distribution: str, version: str) -> System:
    """Look up a system, ignoring Debian's point release.

    Other systems get Debian 12's values: preflight accepts them only on hosts that were deployed with those.
    """
    keys = ((distribution.lower(), release) for release in (version, version.partition(".")[0]))
    return next((SYSTEMS[key] for key in keys if key in SYSTEMS), SYSTEMS["debian", "12"])
