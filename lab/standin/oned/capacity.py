"""The capacity that VMs hold on their hosts. It is computed for each response and not stored with the host."""

from __future__ import annotations

from collections.abc import Sequence

from . import cloud
from .api import Request
from .cloud import Host
from .guests import Guest, guests
from .wire import Scalar


def _usage(vms: Sequence[Guest]) -> tuple[int, int]:
    """Return the memory that VMs use in KiB, and their CPU in hundredths of a core."""
    sizes = [dict(guest.template) for guest in vms]
    memory = sum(1024 * int(str(size.get("MEMORY", 0))) for size in sizes)
    return memory, sum(round(100 * float(str(size.get("CPU", 0)))) for size in sizes)


def residents(host: Host, vms: Sequence[Guest]) -> list[Guest]:
    return [guest for guest in vms if host.oid in guest.hosts]


def find_shortage(guest: Guest, host: Host, vms: Sequence[Guest]) -> str:
    """Return what a host lacks for a VM. Like oned, name only the CPU if both are short."""
    memory, cpu = _usage([guest, *residents(host, vms)])
    return "CPU" if cpu > host.cpu else "memory" if memory > host.memory else ""


def fits(guest: Guest, host: Host, vms: Sequence[Guest]) -> bool:
    return not find_shortage(guest, host, vms)


def _with_usage(document: str, vms: Sequence[Guest]) -> str:
    own = residents(Host.read(document), vms)
    for tag, value in zip(("MEM_USAGE", "CPU_USAGE", "RUNNING_VMS"), (*_usage(own), len(own)), strict=True):
        document = document.replace(f"<{tag}>0<", f"<{tag}>{value}<", 1)
    ids = "".join(f"<ID>{oid}</ID>" for oid in sorted(guest.oid for guest in own))
    return document.replace("<VMS></VMS>", f"<VMS>{ids}</VMS>", 1)


def host_info(request: Request) -> Scalar:
    return _with_usage(str(cloud.host_info(request)), guests(request.store))


def hostpool_info(request: Request) -> Scalar:
    vms = guests(request.store)
    return f"<HOST_POOL>{''.join(_with_usage(text, vms) for text in request.store.bodies('host_pool'))}</HOST_POOL>"
