"""The lab's persistent state in /var/lib/nebula-lab."""

from __future__ import annotations

import ipaddress
import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab.hosts.network import UsedNetwork
from lab.hosts.plan import DEBIAN, SNAPSHOTS, STATE, Host, Lab, LabError

CHECKOUT = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Record:
    """The saved description of a lab host as it was created. It may since have been removed from the inventory."""

    host: Host
    layers: tuple[Path, ...]


def _load(path: Path) -> Any:
    try:
        return json.loads(path.read_text())
    except json.JSONDecodeError as error:
        raise LabError(f"{path} is damaged ({error}): remove it and run destroy again.") from error


def write(path: Path, content: object) -> None:
    part = path.with_suffix(".part")
    part.write_text(json.dumps(content, indent=2) + "\n")
    part.rename(path)


def belongs_here(name: str) -> None:
    """Refuse a lab that belongs to another checkout, because the two would destroy each other's hosts."""
    path = STATE / name / "lab.json"
    if not path.exists():
        return
    owner = Path(_load(path)["checkout"])
    if owner != CHECKOUT and owner.exists():
        raise LabError(
            f"The lab {name} belongs to the checkout {owner}: use it or destroy it there, or set another lab_name here."
        )


def save_lab(lab: Lab, inventory: Path) -> None:
    write(
        lab.folder / "lab.json",
        {"subnet": str(lab.subnet), "checkout": str(CHECKOUT), "inventory": str(inventory.resolve())},
    )


def save_host(host: Host, layers: tuple[Path, ...]) -> None:
    write(
        host.folder / "host.json",
        {
            "address": str(host.address),
            "debian": host.debian,
            "own_kernel": host.own_kernel,
            "layers": [str(layer) for layer in layers],
        },
    )


def debian(lab: str, host: str) -> str:
    """Return the Debian release of an existing host, or the default if the host does not exist."""
    path = STATE / lab / "hosts" / host / "host.json"
    return _debian(_load(path)) if path.exists() else DEBIAN


def _debian(known: dict[str, Any]) -> str:
    return str(known.get("debian", DEBIAN))  # older labs did not record the release


def record(host: Host) -> Record | None:
    path = host.folder / "host.json"
    if not path.exists():
        return None
    known = _load(path)
    if known["address"] != str(host.address):
        raise LabError(f"{host.name} was created at {known['address']}, not at {host.address}: destroy the lab first.")
    if _debian(known) != host.debian:
        raise LabError(
            f"{host.name} was created with Debian {_debian(known)}, not {host.debian}: destroy the lab first, "
            "or change LAB_DEBIAN or lab_debian back."
        )
    if known.get("own_kernel", False) != host.own_kernel:
        raise LabError(f"lab_kernel of {host.name} changed since the host was created: destroy the lab first.")
    return Record(host=host, layers=tuple(Path(layer) for layer in known["layers"]))


def load_lab(name: str) -> Lab | None:
    """Return the lab as it exists, regardless of the current inventory, or None."""
    folder = STATE / name
    if not (folder / "lab.json").exists():
        return None
    records = {path.parent.name: _load(path) for path in sorted((folder / "hosts").glob("*/host.json"))}
    hosts = tuple(
        Host(host, ipaddress.IPv4Address(known["address"]), name, own_kernel=known.get("own_kernel", False))
        for host, known in records.items()
    )
    return Lab(name=name, subnet=ipaddress.IPv4Network(_load(folder / "lab.json")["subnet"]), hosts=hosts)


def list_other_subnets(name: str) -> list[UsedNetwork]:
    """Return the subnets of all other labs on the lab server."""
    return [
        UsedNetwork(ipaddress.IPv4Network(_load(path)["subnet"]), f"the lab {path.parent.name}")
        for path in sorted(STATE.glob("*/lab.json"))
        if path.parent.name != name
    ]


def needs_resolver(lab: Lab) -> bool:
    """Return whether the hosts fetch OpenNebula from a remote repository, and so need DNS."""
    path = lab.folder / "source"
    return path.exists() and str(_load(path)["one_source"]).partition(":")[0] in ("upstream", "http", "https")


def list_layer_users(place: Path) -> list[str]:
    """List the labs and snapshots that use the layers in `place`, which must therefore be kept."""
    found = set()
    for path in STATE.glob("*/hosts/*/host.json"):
        if any(place in Path(layer).parents for layer in _load(path)["layers"]):
            found.add(f"the lab {path.parents[2].name}")
    for path in SNAPSHOTS.glob("*/snapshot.json"):
        layers = [Path(layer) for stack in _load(path)["hosts"].values() for layer in stack]
        if path.parent != place and any(place in layer.parents for layer in layers):
            found.add(f"the snapshot {path.parent.name}")
    return sorted(found)
