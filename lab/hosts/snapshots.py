"""Snapshots from which hosts boot in seconds. Each host's writable layer becomes a read-only one."""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import time
from pathlib import Path

from lab.hosts import access, disks, layers, machines, network, state
from lab.hosts.cgroups import Groups, groups
from lab.hosts.plan import NAME, SNAPSHOTS, Host, Lab, LabError
from lab.hosts.run import locked, run
from lab.tree import hash_tree

# Written by playbooks/secrets.yml. A snapshot's hosts accept only these secrets.
SECRETS = (Path("group_vars/all/vault.yml"), Path(".vault-password"), Path("group_vars/all/ca.crt"))
# The files and environment variables that decide what a deployment leaves on the hosts.
PRODUCT = (
    *("plugins", "roles", "playbooks", "inventories", "lab/standin"),
    "molecule/containers.yml",
    *("molecule/inventory", "molecule/hyperconverged/inventory", "molecule/hyperconverged/prepare.yml"),
    *(":(exclude)*.md", ":(exclude)*/tests/*"),
)
SELECTORS = ("ONE_SOURCE", "ONE_SERIES")
# Snapshots expire before the hyperconverged cloud's first backup, which starts 11 to 12 hours after its deployment.
LIFETIME_S = 8 * 3600


def key(lab: Lab) -> str:
    """Hash the hosts' names, addresses and releases. A snapshot is valid only for the same values."""
    text = json.dumps(sorted((host.name, str(host.address), host.debian) for host in lab.hosts))
    return hashlib.sha256(text.encode()).hexdigest()[:10]


def folder(lab: Lab, name: str) -> Path:
    if not NAME.fullmatch(name):
        raise LabError(f"{name!r} is not a valid snapshot name: use lowercase letters, digits and hyphens.")
    return SNAPSHOTS / f"{name}-{key(lab)}"


def complete(directory: Path) -> bool:
    return (directory / "snapshot.json").exists()


def stacks_of(directory: Path) -> dict[str, tuple[Path, ...]]:
    """Return the layers of each host, by name."""
    known = json.loads((directory / "snapshot.json").read_text())["hosts"]
    return {host: tuple(map(Path, stack)) for host, stack in known.items()}


def names(lab: Lab) -> list[str]:
    end = f"-{key(lab)}"
    return sorted(directory.name.removesuffix(end) for directory in SNAPSHOTS.glob(f"*{end}") if complete(directory))


def list_matching(lab: Lab, inventory: Path) -> list[str]:
    """List the snapshots that match the inventory's secrets. Another checkout may have left one with its own."""
    return [
        name
        for name in names(lab)
        if all(same(folder(lab, name) / "lab" / path.name, inventory / path) for path in SECRETS)
    ]


def hash_product() -> str:
    return " ".join([hash_tree(state.CHECKOUT, PRODUCT), *(os.environ.get(name, "") for name in SELECTORS)])


def is_current(lab: Lab, name: str) -> bool:
    """Return whether a snapshot is recent, and was taken with the product code that the checkout has now."""
    record = folder(lab, name) / "snapshot.json"
    recent = time.time() - record.stat().st_mtime < LIFETIME_S
    return recent and json.loads(record.read_text()).get("product") == hash_product()


def stop_hosts(lab: Lab, runner: Groups) -> None:
    """Stop all hosts. Ceph hosts are powered off together, because the last to shut down could not unmount CephFS."""
    together = [host for host in lab.of("ceph_hosts") if runner.running(host)]
    machines.each(lambda host: network.switch(host, "down"), together)
    machines.each(machines.power_cut, together)
    machines.shut_down(lab, runner)


def copy_tree(source: Path, target: Path) -> None:
    run(["cp", "-a", "--reflink=auto", "--sparse=always", source, target])


def take(lab: Lab, inventory: Path, name: str) -> None:
    """Shut the hosts down and snapshot their disks."""
    directory = folder(lab, name)
    runner = groups()
    if own := [host.name for host in lab.hosts if host.own_kernel]:
        raise LabError(f"Snapshots support only containers, but these hosts have their own kernel: {', '.join(own)}.")
    with locked(lab.lock):
        if complete(directory):
            raise LabError(f"The snapshot {name} already exists: remove it with forget, or choose another name.")
        records = {host: state.record(host) for host in lab.hosts}
        for host, known in records.items():
            if known is None:
                raise LabError(f"{host.name} has not been created: run create before snapshot.")
            if runner.frozen(host):
                raise LabError(f"{host.name} is frozen and cannot shut down: thaw it first.")
        stop_hosts(lab, runner)
        for host in lab.hosts:
            runner.clear(host)
            layers.unmount(host)
            disks.detach(host)  # flushes the loop devices into their files
        if directory.exists():  # left by an interrupted attempt; its layers must stay if they are in use
            if stuck := state.list_layer_users(directory):
                raise LabError(f"The snapshot {name} is incomplete and used by {', '.join(stuck)}: remove that first.")
            shutil.rmtree(directory)
        stacks: dict[str, tuple[Path, ...]] = {}
        for host, known in records.items():
            if known is not None:
                layer = directory / "hosts" / host.name
                layers.freeze_upper(host, layer)
                stacks[host.name] = (layer, *known.layers)
                state.save_host(host, stacks[host.name])
        save_lab_state(lab, inventory, directory)
        hosts = {host: [str(path) for path in stack] for host, stack in stacks.items()}
        state.write(directory / "snapshot.json", {"hosts": hosts, "product": hash_product()})


def save_lab_state(lab: Lab, inventory: Path, directory: Path) -> None:
    """Save the state that is stored outside the hosts: SSH key, packages, extra disks and secrets."""
    outside = directory / "lab"
    outside.mkdir(mode=0o700)
    for name in (lab.key.name, f"{lab.key.name}.pub", "source"):
        if (lab.folder / name).exists():
            shutil.copy2(lab.folder / name, outside / name)
    copy_tree(lab.repository, outside / lab.repository.name)
    for host in lab.hosts:
        if host.disk.is_dir():
            (directory / "disks").mkdir(exist_ok=True)
            copy_tree(host.disk, directory / "disks" / host.name)
    for path in SECRETS:
        if (inventory / path).exists():
            shutil.copy2(inventory / path, outside / path.name)


def restore(lab: Lab, inventory: Path, name: str) -> None:
    """Create the lab's hosts from a snapshot, without starting them."""
    directory = folder(lab, name)
    if not complete(directory):
        known = ", ".join(names(lab)) or "none"
        raise LabError(f"There is no snapshot {name} of these hosts (available: {known}): take it, or omit the option.")
    with locked(lab.lock):
        stacks = stacks_of(directory)
        current = {host.name: made.layers for host in lab.hosts if (made := state.record(host)) is not None}
        if current:
            if all(stacks[host] == layers_now[-len(stacks[host]) :] for host, layers_now in current.items()):
                return  # the lab is already based on this snapshot
            raise LabError(
                f"The lab {lab.name} exists, but was not created from the snapshot {name}: destroy it first."
            )
        outside = directory / "lab"
        for path in SECRETS:
            check_secret(outside / path.name, inventory / path, name)
        machines.prepare_lab(lab, inventory, key=outside / lab.key.name)
        restore_source(lab, outside, name)
        for path in SECRETS:
            if (outside / path.name).exists() and not (inventory / path).exists():
                (inventory / path).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(outside / path.name, inventory / path)
        for host in lab.hosts:
            host.folder.mkdir(parents=True, exist_ok=True)
            if (directory / "disks" / host.name).is_dir():
                copy_tree(directory / "disks" / host.name, host.disk)
            layers.mount(host, stacks[host.name])
            access.save_host_key(host)
            state.save_host(host, stacks[host.name])


def rewind(lab: Lab, host: Host, name: str) -> None:
    """Power off one host of an existing lab, and reset it to the snapshot."""
    directory = folder(lab, name)
    if not complete(directory):
        raise LabError(f"There is no snapshot {name} of these hosts (available: {', '.join(names(lab)) or 'none'}).")
    with locked(lab.lock):
        if groups().running(host):
            machines.power_cut(host)
        layers.unmount(host)
        for own in ("upper", "work"):
            run(["rm", "-rf", "--one-file-system", host.folder / own])
        state.save_host(host, stacks_of(directory)[host.name])


def same(kept: Path, current: Path) -> bool:
    return not (kept.exists() and current.exists()) or kept.read_bytes() == current.read_bytes()


def check_secret(kept: Path, current: Path, name: str) -> None:
    if not same(kept, current):
        raise LabError(f"{current} differs from the secrets of the snapshot {name}: move the file away.")


def restore_source(lab: Lab, outside: Path, name: str) -> None:
    kept, current = outside / "source", lab.folder / "source"
    if kept.exists() and current.exists():
        if json.loads(kept.read_text()) != json.loads(current.read_text()):
            raise LabError(
                f"The snapshot {name} has another OpenNebula source than this lab: run create without --from-snapshot."
            )
    elif kept.exists():
        shutil.copy2(kept, current)
    if not any(lab.repository.iterdir()):  # keep the directory itself: hosts bind-mount it
        run(["cp", "-a", f"{outside / lab.repository.name}/.", lab.repository])


def forget(lab: Lab, name: str) -> None:
    directory = folder(lab, name)
    if state.list_layer_users(directory):
        raise LabError(
            f"{', '.join(state.list_layer_users(directory))} still uses the snapshot {name}: remove that first."
        )
    if directory.exists():
        shutil.rmtree(directory)
