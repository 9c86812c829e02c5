# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The zone's API, with a client that finds the leader."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, TypeVar
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from ....module_utils._api.client import ALL_OWNERS, MERGE, CallError, Client, Errno, read_session
from ....module_utils._api.model import ServerState, template_text
from ....module_utils._api.vm_document import read_vm
from ....module_utils._opennebula.paths import LEADER_MARKER, ONE_AUTH
from ..attributes import ZONE
from .config import ZoneConfig
from .model import DONE, LOCKED, RELEASED, RETAINED_ATTRIBUTE, Image, Vm
from .system import CloudError, summarize

# The state filter of one.vmpool.infoextended for all VMs that are not DONE.
NOT_DONE = -1
# Some calls wait for a driver that reads the repository.
CALL_TIMEOUT_S, PEER_TIMEOUT_S = 300.0, 3.0
POLL_S = 1.0
# oned reports no progress of a deletion, which takes hours for terabytes in Ceph.
DELETION_S = 43200

Result = TypeVar("Result")


def read_term() -> str:
    """Return the term in which this front-end leads, or an empty string."""
    try:
        return Path(LEADER_MARKER).read_text(encoding="utf-8").strip() or "unknown"
    except FileNotFoundError:
        return ""


def wait_for(probe: Callable[[], Result | None], what: str, timeout: float) -> Result:
    """Poll until a probe returns a true value."""
    deadline = time.monotonic() + timeout
    while not (result := probe()):
        if time.monotonic() >= deadline:
            raise CloudError(f"Timed out after {timeout:g} s waiting for {what}")
        time.sleep(POLL_S)
    return result


class LeadershipLostError(Exception):
    """This front-end no longer leads in the term in which a run began."""


class Zone:
    """A connection to the oned of one front-end. With `term`, calls fail once this front-end has stopped leading."""

    def __init__(self, config: ZoneConfig, frontend: str = "", term: str = "") -> None:
        self.frontend = frontend or config.name
        self._config = config
        self._term = term

    @classmethod
    def of_leader(cls, config: ZoneConfig, timeout: float = 60) -> Zone:
        """Connect to the leader, because a follower may not show a write at once."""

        def find() -> str:
            for name, endpoint in config.frontends.items():
                try:
                    status = Client(endpoint, read_session(ONE_AUTH), PEER_TIMEOUT_S).raft_status()
                    if status.state is ServerState.LEADER:
                        return name
                except CallError:
                    continue
            return ""

        return cls(config, wait_for(find, "a leader", timeout))

    @property
    def endpoint(self) -> str:
        """The URL of oned."""
        return self._config.frontends[self.frontend]

    def call(self, method: str, *arguments: Any) -> Any:
        """Call a method. The password is read each time, because it may be rotated during a long run."""
        if self._term and read_term() != self._term:
            raise LeadershipLostError
        client = Client(self.endpoint, read_session(ONE_AUTH), CALL_TIMEOUT_S, PEER_TIMEOUT_S)
        return client.call(method, *arguments)

    def read(self, method: str, *arguments: Any) -> Element:
        """Call a method that returns a document."""
        return ElementTree.fromstring(self.call(method, *arguments))

    def pool(self, kind: str) -> list[Element]:
        """Return all users' objects of a kind, such as template."""
        return list(self.read(f"one.{kind}pool.info", ALL_OWNERS, -1, -1))

    def vm_records(self) -> list[Element]:
        """Return the documents of all VMs that have not been terminated."""
        return list(self.read("one.vmpool.infoextended", ALL_OWNERS, -1, -1, NOT_DONE))

    def vms(self) -> list[Vm]:
        """Return all VMs that have not been terminated."""
        return [Vm.parse(item, self._config.vms) for item in self.vm_records()]

    def record(self, vm: int) -> Element:
        """Return a VM's document, or that of a terminated VM if it has been purged from the database."""
        try:
            return ElementTree.fromstring(read_vm(self.call, vm))
        except CallError as error:
            if error.failure.errno != Errno.NO_EXISTS:
                raise
        return ElementTree.fromstring(f"<VM><ID>{vm}</ID><NAME>vm-{vm}</NAME><STATE>{DONE}</STATE></VM>")

    def vm(self, vm: int) -> Vm:
        """Return one VM."""
        return Vm.parse(self.record(vm), self._config.vms)

    def image(self, image: int) -> Image:
        """Return one image."""
        return Image.parse(self.read("one.image.info", image))

    def images(self) -> list[Image]:
        """Return all images and VM backups."""
        return [Image.parse(item) for item in self.pool("image")]

    def set_retention(self, image: int, value: str) -> None:
        """Unlock a backup, and set its RETAINED_ATTRIBUTE."""
        self.call("one.image.unlock", image)
        self.call("one.image.update", image, template_text({RETAINED_ATTRIBUTE: value}), MERGE)

    def delete_image(self, image: Image, force: bool = False) -> None:
        """Delete an image or a backup, and wait until its driver has finished. `force` ignores the driver's failure."""

        def is_gone() -> bool:
            left = [one for one in self.images() if one.id == image.id]
            if left and left[0].error != image.error:
                raise CloudError(f"{image} was not deleted: {summarize(left[0].error)}")
            return not left

        if image.is_retained:
            self.set_retention(image.id, RELEASED)
        self.call("one.image.delete", image.id, force or image.state == LOCKED)
        wait_for(is_gone, f"the deletion of {image}", DELETION_S)

    def datastores(self) -> dict[int, Element]:
        """Return all datastores by ID."""
        return {int(item.findtext("ID", "")): item for item in self.read("one.datastorepool.info")}

    def attributes(self) -> dict[str, str]:
        """Return the zone's template."""
        return {
            one.tag: (one.text or "").strip() for one in self.read("one.zone.info", ZONE, False).findall("TEMPLATE/*")
        }

    def set_attributes(self, attributes: Mapping[str, str]) -> None:
        """Merge attributes into the zone's template."""
        self.call("one.zone.update", ZONE, template_text(attributes), MERGE)
