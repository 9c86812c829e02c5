"""Writes of guests and of an API client, with their times and the checks that none is lost."""

from __future__ import annotations

import abc
import contextlib
import dataclasses
import itertools
import statistics
import threading
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Sequence

from lab.hosts import access
from tests.support.client.rpc import call
from tests.support.guests import qemu
from tests.support.guests.client import run_script
from tests.support.guests.cloud import Guest, Site
from tests.support.pace import in_background
from tests.support.tenants.users import list_ids
from tests.support.zone import database
from tests.support.zone.api import wait_for

IMAGE, IMAGE_FILE, DOCUMENT_TYPE = "eight-objects", "var/tmp/eight-objects.img", 4200
# A guest writes one block to each of seven RBD objects, so that every OSD is likely to be the primary of one.
OBJECTS, BLOCKS = range(1, 8), 1024
INTERVAL_S, TIMEOUT_S = 1.0, 20.0
# The lock keeps abandoned requests from piling up behind a write that hangs.
ROUND = """
trap '' HUP PIPE TERM; mkdir /run/busy 2>/dev/null || exit; read boot </run/boot; printf '%-4095s\\n' {mark} >/run/block
read began _ </proc/uptime
for block in {blocks}; do dd if=/run/block of=/dev/vda bs=4k seek=$block conv=notrunc,fsync status=none || boot=; done
read ended _ </proc/uptime; rmdir /run/busy; echo $boot $began $ended
"""


@dataclasses.dataclass(frozen=True)
class Write:
    mark: str
    sent: float
    done: float
    # A guest measures this itself.
    seconds: float
    error: str = ""


class Writer(abc.ABC):
    """Write in a thread of its own, one write at a time."""

    interval_s = INTERVAL_S

    def __init__(self, name: str) -> None:
        self.name, self.prefix = name, f"gray-{time.time_ns()}-"
        self.writes: list[Write] = []

    @abc.abstractmethod
    def write(self, number: int) -> tuple[float, str]:
        """Return the seconds that a write took, and its error."""

    @abc.abstractmethod
    def list_violations(self) -> list[str]:
        """Describe each acknowledged write that is lost, and any other broken guarantee."""

    def running(self) -> contextlib.AbstractContextManager[None]:
        def repeat(ends: threading.Event) -> None:
            while not ends.wait(self.interval_s):
                number, sent = len(self.writes), time.monotonic()
                seconds, error = self.write(number)
                self.writes.append(Write(f"{self.prefix}{number}", sent, time.monotonic(), seconds, error))

        return in_background(repeat)

    def list_acknowledged(self) -> list[Write]:
        return [write for write in self.writes if not write.error]

    def await_writes(self, count: int, seconds: float) -> None:
        wanted = len(self.list_acknowledged()) + count
        assert wait_for(lambda: len(self.list_acknowledged()) >= wanted, bool, seconds), self.writes[-1:]

    def between(self, start: float, end: float) -> list[Write]:
        """Return the writes that were under way at some time in this period."""
        return [write for write in self.writes if write.done > start and write.sent < end]


def median(writes: Sequence[Write]) -> float:
    return statistics.median([write.seconds for write in writes if not write.error] or [float("inf")])


def longest_pause(writes: Sequence[Write], start: float, end: float) -> float:
    moments = [start, *(write.done for write in writes if not write.error and start < write.done < end), end]
    return max(later - earlier for earlier, later in itertools.pairwise(moments))


class ApiWriter(Writer):
    method = "one.document.allocate"
    options: Sequence[object] = (DOCUMENT_TYPE,)

    def __init__(self, site: Site) -> None:
        super().__init__("API")
        self.site = site

    def provide_ca(self) -> str:
        return self.site.ca

    def write(self, number: int) -> tuple[float, str]:
        began, arguments = time.monotonic(), (self.site.session, f'NAME = "{self.prefix}{number}"', *self.options)
        answer = call(self.site.api, self.method, arguments, TIMEOUT_S, self.provide_ca())
        return time.monotonic() - began, "" if answer.outcome == "acknowledged" else answer.reason or answer.outcome

    def list_violations(self) -> list[str]:
        acknowledged = {write.mark for write in self.list_acknowledged()}

        def list_missing() -> list[str]:
            return [
                f"{host.name} lacks the acknowledged document {name}"
                for host in self.site.lab.of("frontends")
                for name in acknowledged.difference(database.documents(self.site.machines[host.name], self.prefix))
            ]

        return wait_for(list_missing, [].__eq__, 20)


class GuestWriter(Writer):
    def __init__(self, site: Site, guest: Guest) -> None:
        super().__init__(f"guest of {guest.node}")
        self.site, self.guest = site, guest
        self.boots: set[str] = set()

    def write(self, number: int) -> tuple[float, str]:
        assert number < BLOCKS
        blocks = " ".join(str(index * BLOCKS + number) for index in OBJECTS)
        words = run_script(self.guest.address, ROUND.format(mark=f"{self.prefix}{number}", blocks=blocks)).split()
        if len(words) != 3:
            return 0.0, " ".join(words) or "no response"
        self.boots.add(words[0])
        return float(words[2]) - float(words[1]), ""

    def list_violations(self) -> list[str]:
        found = []
        for index in OBJECTS:
            read = f"dd if=/dev/vda bs=4k skip={index * BLOCKS} count={len(self.writes)} iflag=direct status=none"
            stored = run_script(self.guest.address, f"{read} | tr -d ' \\0'", 120).split()
            found += [
                f"{one.mark} is not in object {index}" for one in self.list_acknowledged() if one.mark not in stored
            ]
        if (count := len(qemu.processes(self.site, self.guest))) != 1:
            found.append(f"runs {count} times")
        return [f"{self.name}: {text}" for text in found]


def provide_image(site: Site) -> None:
    if IMAGE in list_ids(site, "image"):
        return
    for host in site.lab.of("frontends"):
        access.put(site.lab, host, IMAGE_FILE, bytes(4096 * BLOCKS * OBJECTS.stop))
    stores = ET.fromstring(site.call("one.datastorepool.info"))
    store = next(int(one.findtext("ID", "")) for one in stores if one.findtext("DS_MAD") == "ceph")
    template = f'NAME = "{IMAGE}"\nPATH = "/{IMAGE_FILE}"\nTYPE = DATABLOCK\nFORMAT = raw\nDEV_PREFIX = vd'
    site.wait_for_image(site.call("one.image.allocate", template, store))


def place_guests(site: Site, nodes: Sequence[str]) -> list[Guest]:
    """Return a running guest on each of these nodes, with as few migrations as possible."""
    names, known = [f"gray-{index}" for index in range(len(nodes))], site.guests()
    placed = {known[name].node: name for name in names if name in known and known[name].node in nodes}
    spare = (name for name in names if name not in set(placed.values()))
    for node in nodes:
        if node not in placed:
            placed[node] = name = next(spare)
            if name not in known:
                site.create(name, f'DISK = [ IMAGE = "{IMAGE}" ]', node)
    return [site.move(site.running(placed[node]), node) for node in nodes]


@contextlib.contextmanager
def writing(site: Site, nodes: Sequence[str], baseline: int = 10) -> Iterator[list[Writer]]:
    """Write to the API and in a guest on each node. Each has made its first writes when the block begins."""
    writers: list[Writer] = [ApiWriter(site), *(GuestWriter(site, guest) for guest in place_guests(site, nodes))]

    def has_begun() -> bool:
        return all(len(writer.list_acknowledged()) >= baseline for writer in writers)

    with contextlib.ExitStack() as stack:
        for writer in writers:
            stack.enter_context(writer.running())
        assert wait_for(has_begun, bool, site.timeout), [writer.writes[-1:] for writer in writers]
        yield writers
