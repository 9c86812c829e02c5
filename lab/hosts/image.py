"""The hosts' base images: a minimal server with SSH for each Debian release, with the lab server's apt setup."""

from __future__ import annotations

import hashlib
import json
import os
import re
import shutil
import socket
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from lab.hosts import layers, state
from lab.hosts.plan import CACHE, CEPH, SHARE, SUITES, USER, LabError
from lab.hosts.run import locked, run, succeeds

# The apt suite suffixes that every Debian release has, unlike backports.
PARTS = ("", "updates", "security")
PACKAGES = (
    "ca-certificates",
    "dbus",
    "gpgv",
    "iproute2",
    "iputils-ping",
    "libpam-systemd",
    "netbase",
    "openssh-server",
    "procps",
    "python3",
    "python3-apt",
    "sudo",
    "systemd",
    "systemd-sysv",
)
RECIPE = 6  # increment when the output of build() changes
# Extra packages for the storage servers, and the units to enable.
STORAGE_PACKAGES = {SHARE: ("glusterfs-server",), CEPH: ("ceph-mgr", "ceph-mon", "ceph-osd")}
STORAGE_UNITS = {SHARE: ("glusterd.service",), CEPH: ()}
SERVICE_PACKAGES = ("ldap-utils", "openssl", "pebble", "samba-ad-dc", "samba-ad-provision", "slapd")
# nspawn mounts cgroup v1 read-only, but a hypervisor needs to create CPU cgroups for its VMs.
CPU_GROUPS = """\
[Unit]
Description=Control groups of the processor for guests
ConditionPathIsMountPoint=/sys/fs/cgroup/cpu
DefaultDependencies=no
Before=sysinit.target

[Service]
Type=oneshot
ExecStart=mount -o remount,bind,rw /sys/fs/cgroup/cpu

[Install]
WantedBy=sysinit.target
"""
# systemd generators to mask: only a host with its own firmware and disks needs them, and they run on every reload,
# dozens of times during package installation.
GENERATORS = (
    "cryptsetup",
    "debug",
    "getty",
    "gpt-auto",
    "hibernate-resume",
    "integritysetup",
    "run",
    "system-update",
    "veritysetup",
)
# The apt options that hosts inherit: how to reach repositories and how to validate them.
INHERITED_OPTIONS = re.compile(
    r"Acquire::((http|https)::.*|ForceIPv[46]|Retries|Check-Valid-Until|Check-Date|Languages.*)$"
)


@dataclass(frozen=True)
class Apt:
    """The apt configuration with which a host installs packages as the lab server does."""

    suite: str
    sources: tuple[str, ...]
    options: tuple[str, ...]
    names: tuple[str, ...]  # mirror and proxy names, to resolve for hosts that have no resolver


def parse_targets(text: str, suite: str) -> tuple[str, ...]:
    """Build sources.list lines for `suite` from `apt-get indextargets`, keeping only Debian's own repositories.

    If the lab server runs another release, its mirrors are used with the name of `suite`.
    """
    own: dict[tuple[str, str], list[str]] = {}
    others: dict[tuple[str, str], list[str]] = {}
    for line in text.splitlines():
        address, name, component, origin = line.split("|")
        release, dash, part = name.partition("-")
        if release not in SUITES.values() or origin not in ("Debian", "$(ORIGIN)"):
            continue
        if release != suite and part not in PARTS:
            continue
        components = (own if release == suite else others).setdefault((address, f"{suite}{dash}{part}"), [])
        if component not in components:
            components.append(component)
    found = own or others
    return tuple(f"deb {address} {name} {' '.join(parts)}" for (address, name), parts in sorted(found.items()))


def parse_options(text: str) -> tuple[str, ...]:
    """Return the lines of `apt-config dump` that hosts inherit."""
    kept = []
    for line in text.splitlines():
        name, _, value = line.partition(" ")
        if INHERITED_OPTIONS.fullmatch(name) and value not in ('"";', ""):
            kept.append(line)
    return tuple(kept)


def names_of(sources: tuple[str, ...], options: tuple[str, ...]) -> tuple[str, ...]:
    addresses = [line.split()[1] for line in sources] + re.findall(r'"(https?://[^"]+)"', "\n".join(options))
    return tuple(sorted({name for address in addresses if (name := urlsplit(address).hostname)}))


def machine_apt(suite: str) -> Apt:
    wanted = "$(REPO_URI)|$(RELEASE)|$(COMPONENT)|$(ORIGIN)"
    sources = parse_targets(run(["apt-get", "indextargets", "--format", wanted, "Created-By: Packages"]), suite)
    if not sources:
        raise LabError(
            f"apt has no source for Debian {suite}, which the lab's hosts need: add one and run apt-get update."
        )
    options = parse_options(run(["apt-config", "dump", "Acquire"]))
    return Apt(suite=suite, sources=sources, options=options, names=names_of(sources, options))


def resolve(names: tuple[str, ...]) -> dict[str, str]:
    """Resolve the names of the package mirrors on the lab server, omitting those that fail."""
    found = {}
    for name in names:
        try:
            found[name] = str(socket.getaddrinfo(name, None, socket.AF_INET, socket.SOCK_STREAM)[0][4][0])
        except socket.gaierror:
            continue
    return found


def base_key(apt: Apt) -> str:
    text = json.dumps([RECIPE, apt.suite, PACKAGES, apt.sources, apt.options])
    return hashlib.sha256(text.encode()).hexdigest()[:12]


def base(apt: Apt) -> Path:
    """Return the root directory of the base image, and build it if it is missing."""
    folder = CACHE / f"base-{apt.suite}-{base_key(apt)}"
    with locked(CACHE / ".base.lock"):
        if not folder.exists():
            for old in CACHE.glob(f"base-{apt.suite}-*"):
                if not state.list_layer_users(old):
                    shutil.rmtree(old)
            build(apt, folder)
    return folder / "root"


def extend(
    lower: tuple[Path, ...],
    kind: str,
    mirrors: dict[str, str],
    packages: Sequence[str],
    units: Sequence[str] = (),
    files: Mapping[str, str] | None = None,
) -> tuple[Path, ...]:
    """Return the image layers `lower` plus a cached overlay layer that adds these files, packages and enabled units."""
    recipe = json.dumps([list(map(str, lower)), packages, units, files])
    folder = CACHE / f"{kind}-{hashlib.sha256(recipe.encode()).hexdigest()[:12]}"
    with locked(CACHE / f".{kind}.lock"):
        if not folder.exists():
            for old in CACHE.glob(f"{kind}-*"):
                if not state.list_layer_users(old):
                    layers.unstack(old)  # an interrupted build may have left its overlay mounted
                    shutil.rmtree(old)
            part = folder.with_suffix(".part")
            root = layers.stack(f"lab-{folder.name}", part, lower)
            try:
                for name, text in (files or {}).items():
                    (root / name).parent.mkdir(parents=True, exist_ok=True)
                    (root / name).write_text(text)
                install(root, mirrors, packages)
                if units:
                    run(["chroot", root, "systemctl", "enable", "--quiet", *units])
            finally:
                layers.unstack(part)
            part.rename(folder)
    return (folder / "upper", *lower)


def storage(apt: Apt, mirrors: dict[str, str], group: str) -> tuple[Path, ...]:
    """Return the layers of a storage server. Its installation is not under test, so it is done only once."""
    kind = f"{group.removesuffix('_servers')}-{apt.suite}"
    return extend((base(apt),), kind, mirrors, STORAGE_PACKAGES[group], STORAGE_UNITS[group])


def install(root: Path, mirrors: dict[str, str], packages: Sequence[str]) -> None:
    """Install packages in a chroot without starting their services."""
    # Each host replaces /etc/hosts and /etc/resolv.conf when it is created.
    (root / "etc/hosts").write_text("".join(f"{address} {name}\n" for name, address in mirrors.items()))
    (root / "etc/resolv.conf").write_text("")
    policy = root / "usr/sbin/policy-rc.d"
    policy.write_text("#!/bin/sh\nexit 101\n")
    policy.chmod(0o755)
    # Maintainer scripts need /proc, and must not see the lab server's processes.
    chroot: list[str | Path] = ["unshare", "--pid", "--fork", f"--mount-proc={root}/proc", "chroot", root]
    apt_get = [*chroot, "apt-get", "-qq", "-o", "DPkg::Options::=--force-unsafe-io"]
    command = [*apt_get, "install", "--yes", "--no-install-recommends", *packages]
    environment = {**os.environ, "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C"}
    if not succeeds(command, env=environment):  # the base image's package lists may be outdated
        run([*apt_get, "update"], env=environment)
        run(command, env=environment)
    for archive in (root / "var/cache/apt/archives").glob("*.deb"):  # apt-get clean would delete apt's index too
        archive.unlink()
    run([*chroot, "apt-cache", "gencaches"])
    policy.unlink()


def build(apt: Apt, folder: Path) -> None:
    part = folder.with_suffix(".part")
    if part.exists():
        shutil.rmtree(part)
    part.mkdir(parents=True)
    root = part / "root"
    options = [f"--aptopt={line}" for line in apt.options]
    with tempfile.TemporaryDirectory() as scratch:
        listing = Path(scratch) / "sources.list"
        listing.write_text("".join(f"{line}\n" for line in apt.sources))
        run(
            [
                "mmdebstrap",
                "--mode=root",
                "--variant=minbase",
                "--skip=cleanup/apt/lists",
                "--aptopt=APT::Install-Recommends false",
                # Short-lived lab hosts need no documentation.
                "--dpkgopt=path-exclude=/usr/share/doc/*",
                "--dpkgopt=path-exclude=/usr/share/man/*",
                "--dpkgopt=path-exclude=/usr/share/locale/*",
                *options,
                f"--include={','.join(PACKAGES)}",
                apt.suite,
                root,
                listing,
            ],
            env={**os.environ, "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C"},
        )
    prepare(root, apt)
    part.rename(folder)


def prepare(root: Path, apt: Apt) -> None:
    """Apply the configuration common to all hosts: apt, the user, SSH and the network service."""
    (root / "etc/apt/sources.list.d/0000sources.list").unlink(missing_ok=True)  # mmdebstrap's copy of sources.list
    (root / "etc/apt/apt.conf.d/99mmdebstrap").unlink(missing_ok=True)
    (root / "etc/apt/apt.conf.d/90lab").write_text("".join(f"{line}\n" for line in apt.options))
    (root / "etc/apt/sources.list").write_text("".join(f"{line}\n" for line in apt.sources))
    # Backdate the apt lists, or cache_valid_time would skip the update that a real server needs.
    lists = root / "var/lib/apt/lists"
    for path in (lists, *lists.iterdir()):
        os.utime(path, (946684800, 946684800))
    (root / "var/lib/apt/periodic/update-success-stamp").unlink(missing_ok=True)
    run(["chroot", root, "apt-cache", "gencaches"])  # or every host would build apt's cache on its first install

    run(["chroot", root, "useradd", "--create-home", "--gid", "operator", "--shell", "/bin/bash", USER])
    sudoers = root / "etc/sudoers.d" / USER
    sudoers.write_text(f"{USER} ALL=(ALL) NOPASSWD: ALL\n")
    sudoers.chmod(0o440)
    (root / "home" / USER / ".ssh").mkdir(mode=0o700)
    run(["chroot", root, "chown", f"{USER}:{USER}", f"/home/{USER}/.ssh"])
    for key in (root / "etc/ssh").glob("ssh_host_*"):  # each host gets its own SSH host key
        key.unlink()
    (root / "etc/ssh/sshd_config.d/lab.conf").write_text(
        # One host key is enough for a short-lived host, and an RSA key takes seconds to generate.
        "PermitRootLogin no\nPasswordAuthentication no\nUseDNS no\nHostKey /etc/ssh/ssh_host_ed25519_key\n"
    )
    (site,) = (root / "usr/local/lib").glob("python3.*/dist-packages")  # Python runs its .pth files at startup
    shutil.copy(Path(__file__).with_name("compiled.py"), site)
    (site / "compiled.pth").write_text("import compiled\n")
    (root / "var/cache/compiled").mkdir()
    (root / "etc/systemd/system/lab-cpu-groups.service").write_text(CPU_GROUPS)
    services = ("systemd-networkd.service", "ssh.service", "lab-cpu-groups.service")
    run(["chroot", root, "systemctl", "enable", "--quiet", *services])
    # Disable the systemd units that the lab does not need, because they delay every boot.
    run(
        [
            "chroot",
            root,
            "systemctl",
            "mask",
            "--quiet",
            "systemd-networkd-wait-online.service",
            "apt-daily.timer",
            "apt-daily-upgrade.timer",
        ]
    )
    masked = root / "etc/systemd/system-generators"
    masked.mkdir(exist_ok=True)
    for name in GENERATORS:
        (masked / f"systemd-{name}-generator").symlink_to("/dev/null")
    (root / "etc/machine-id").write_text("uninitialized\n")
