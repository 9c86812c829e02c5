"""SSH access to the lab: one user key, and host keys that are known before the first connection."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from lab.hosts.plan import USER, Host, Lab
from lab.hosts.run import run, succeeds, wait_for


def make_key(lab: Lab, kept: Path | None = None) -> None:
    """Create the lab's SSH key, or restore the one that a snapshot's hosts accept."""
    lab.masters.mkdir(parents=True, exist_ok=True, mode=0o700)
    if kept is not None:
        for suffix in ("", ".pub"):
            shutil.copy2(f"{kept}{suffix}", f"{lab.key}{suffix}")
    elif not lab.key.exists():
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", f"{USER}@{lab.name}", "-f", lab.key])


def install_keys(lab: Lab, host: Host) -> None:
    """Authorize the lab's SSH key on a host, and generate its host key."""
    folder = host.root / "home" / USER / ".ssh"
    owner = folder.stat()
    granted = folder / "authorized_keys"
    shutil.copyfile(lab.key.with_suffix(".pub"), granted)
    granted.chmod(0o600)
    shutil.chown(granted, owner.st_uid, owner.st_gid)
    key = host.root / "etc/ssh/ssh_host_ed25519_key"
    if not key.exists():
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", f"root@{host.name}", "-f", key])


def format_known_hosts_line(host: Host, public: str) -> str:
    kind, key = public.split()[:2]
    return f"{host.address},{host.name} {kind} {key}\n"


def write_known_hosts(lab: Lab, hosts: Iterable[Host]) -> None:
    text = "".join(
        format_known_hosts_line(host, (host.folder / "ssh_host_ed25519_key.pub").read_text()) for host in hosts
    )
    part = lab.known_hosts.with_suffix(".part")
    part.write_text(text)
    part.rename(lab.known_hosts)


def save_host_key(host: Host) -> None:
    shutil.copyfile(host.root / "etc/ssh/ssh_host_ed25519_key.pub", host.folder / "ssh_host_ed25519_key.pub")


def ssh_options(lab: Lab) -> list[str]:
    """Return the options of every SSH connection to a lab host."""
    return [
        # A destroyed lab has no gateway address, so ssh fails instead of taking the lab server's default route.
        *("-o", f"BindAddress={lab.gateway}"),
        *("-o", f"UserKnownHostsFile={lab.known_hosts}"),
        *("-o", "StrictHostKeyChecking=yes"),
        *("-o", "IdentitiesOnly=yes"),
    ]


def ssh(lab: Lab, host: Host, *command: str) -> list[str]:
    return [
        "ssh",
        "-F",
        "none",
        "-i",
        str(lab.key),
        *ssh_options(lab),
        *("-o", "BatchMode=yes"),
        *("-o", f"ConnectTimeout={5 * host.slowness}"),
        f"{USER}@{host.address}",
        *command,
    ]


def put(lab: Lab, host: Host, path: str, content: bytes) -> None:
    """Write a world-readable file on the host; the path is relative to its root."""
    if host.own_kernel:
        install = ssh(lab, host, "sudo", "install", "-D", "--mode=644", "/dev/stdin", f"/{path}")
        subprocess.run(install, input=content, check=True)
    # A VM may be booting from the file, so an unchanged one is not rewritten.
    elif not (host.root / path).is_file() or (host.root / path).read_bytes() != content:
        (host.root / path).parent.mkdir(parents=True, exist_ok=True)
        (host.root / path).write_bytes(content)


def accepts_ssh(lab: Lab, host: Host) -> bool:
    return succeeds(ssh(lab, host, "true"))


def wait_until_answering(lab: Lab, host: Host, seconds: float = 60) -> None:
    wait_for(
        lambda: accepts_ssh(lab, host),
        seconds * host.slowness,
        f"{host.name} to accept SSH connections at {host.address}",
        f"read {host.folder}/console.log",
        every=0.2 * host.slowness,
    )


def close_masters(folder: Path) -> None:
    """Close the SSH master connections whose sockets are in `folder`. Otherwise they outlive the hosts."""
    if not folder.is_dir():
        return
    for path in folder.iterdir():
        if path.is_socket():
            succeeds(["ssh", "-F", "none", "-O", "exit", "-o", f"ControlPath={path}", "lab"])
