"""Run a lab host as a QEMU VM: with KVM where it works, emulated otherwise."""

from __future__ import annotations

import functools
import re
import socket
import subprocess
import time
from pathlib import Path

from lab.hosts import clock
from lab.hosts.plan import NFS, Host, Lab, LabError

QEMU = "qemu-system-x86_64"
# Without virtualization extensions the host has no /dev/kvm, like the containers, so VMs can migrate between both.
KVM = ("-accel", "kvm", "-cpu", "host,-vmx,-svm")
EMULATED = ("-accel", "tcg,tb-size=1024", "-cpu", "qemu64,-svm")
# Debian's Ceph daemons crash without these CPU features.
CEPH_FEATURES = ",+ssse3,+sse4.1,+sse4.2,+popcnt,+pclmulqdq"
MACHINE = ("-nodefaults", "-no-user-config", "-display", "none", "-serial", "stdio")
# no_timer_check: the kernel's timer test fails on a starved emulator. Self-tests and mitigations only cost time.
# norandmaps: QEMU 7.2 translates a program's code again for each address at which it is loaded.
KERNEL_OPTIONS = "root=/dev/vda ro console=ttyS0 quiet no_timer_check cryptomgr.notests mitigations=off norandmaps"
REPOSITORY_TAG = "one-repo"
FIRST_NIC_SLOT = 3
PROBE_S = 20
CPUINFO = Path("/proc/cpuinfo")


def memory_mib(host: Host) -> int:
    return 512 if NFS in host.groups else 3072


def nics(host: Host) -> list[str]:
    """Return the names that udev derives from the PCI slots of the host's NICs."""
    return [f"ens{FIRST_NIC_SLOT + index}" for index in range(len(host.links))]


def mac(host: Host, index: int) -> str:
    return bytes([0x52, index, *host.address.packed]).hex(":")


@functools.cache
def kvm_works(kernel: Path) -> bool:
    """Check whether KVM boots the kernel. Some cloud machines have a /dev/kvm that cannot run a stock kernel."""
    if not Path("/dev/kvm").exists() or not re.search(r"\b(vmx|svm)\b", CPUINFO.read_text()):
        return False
    boot = ["-kernel", str(kernel), "-append", "console=ttyS0 panic=-1", "-no-reboot"]
    probe = [QEMU, *MACHINE, *KVM, "-m", "256", *boot]
    try:
        done = subprocess.run(probe, stdin=subprocess.DEVNULL, capture_output=True, timeout=PROBE_S, check=False)
    except subprocess.TimeoutExpired:
        return False
    return b"Unable to mount root fs" in done.stdout


def time_dilation(lab: Lab) -> int:
    """Return the factor by which the hosts' clocks are slow. With KVM, they run in real time."""
    return 1 if lab.time_dilation == 1 or kvm_works(lab.hosts[0].folder / "vmlinuz") else lab.time_dilation


def command(lab: Lab, host: Host) -> list[str]:
    """Build the command that boots the host."""
    kernel = host.folder / "vmlinuz"
    emulated = (*EMULATED[:-1], EMULATED[-1] + CEPH_FEATURES) if host.spare_disks else EMULATED
    words = [QEMU, "-name", host.machine, *MACHINE, *(KVM if kvm_works(kernel) else emulated)]
    options = KERNEL_OPTIONS
    if (factor := time_dilation(lab)) > 1:
        options += f" {clock.kernel_options(factor, CPUINFO.read_text())}"
        # The slow clocks count from the lab's creation, for which the mtime of its SSH key stands.
        words += ["-rtc", f"base={clock.rtc_base(factor, lab.key.stat().st_mtime, time.time())}"]
    for index, link in enumerate(host.links):
        words += ["-netdev", f"tap,id=nic{index},ifname={link},script=no,downscript=no"]
        words += ["-device", f"virtio-net-pci,netdev=nic{index},mac={mac(host, index)},addr={FIRST_NIC_SLOT + index}"]
    return [
        *words,
        *("-m", str(memory_mib(host))),
        *("-kernel", str(kernel), "-initrd", str(host.folder / "initrd.img"), "-append", options),
        # cache=unsafe suffices: after a simulated power loss, flushed writes are still in the lab server's page cache.
        *("-drive", f"file={host.image},format=raw,if=none,id=root,cache=unsafe"),
        *("-device", "virtio-blk-pci,drive=root"),
        *("-device", "virtio-rng-pci"),
        *("-virtfs", f"local,path={lab.repository},mount_tag={REPOSITORY_TAG},security_model=none,readonly=on"),
        *("-qmp", f"unix:{host.folder / 'qmp'},server=on,wait=off"),
    ]


def press_power_button(host: Host) -> None:
    """Ask the host to shut down gracefully, by ACPI."""
    try:
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.settimeout(30)
            monitor.connect(str(host.folder / "qmp"))
            monitor.sendall(b'{"execute": "qmp_capabilities"}\n{"execute": "system_powerdown"}\n')
            with monitor.makefile() as responses:
                if not any("POWERDOWN" in line for line in responses):
                    raise ConnectionError("the monitor closed the connection")
    except OSError as error:
        raise LabError(f"QEMU did not shut down {host.name} ({error}): read {host.folder}/console.log.") from error
