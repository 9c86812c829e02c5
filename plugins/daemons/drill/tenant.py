# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A temporary user without privileges, who calls the API through the virtual IP."""

from __future__ import annotations

import copy
import http.client
import re
import secrets
from functools import partial
from typing import Any
from urllib.parse import urlsplit
from xml.etree.ElementTree import Element

from ...module_utils._api.model import serialize_template, template_text
from ..lib.cloud.config import ZoneConfig
from ..lib.cloud.guest import NAME, TIMEOUT_S, Guest
from ..lib.cloud.model import BACKUP_ATTRIBUTE, Image, Vm, number
from ..lib.cloud.system import CloudError
from ..lib.cloud.zone import Zone, wait_for
from .outage import Api

USERS, APPEND = 1, 1
# An ACL rule's flags (AclRule.cc, PoolObjectSQL.h). The group `users` may have lost these rights.
_ONE, _ALL = 1 << 32, 4 << 32
_VM, _HOST, _IMAGE, _DATASTORE, _SECURITY_GROUP = (1 << bit for bit in (36, 37, 39, 44, 48))
_USE, _MANAGE, _CREATE = 1, 2, 8
_RIGHTS = {_VM | _IMAGE | _SECURITY_GROUP: _CREATE, _HOST: _MANAGE, _DATASTORE: _USE}
ERROR = "USER_TEMPLATE/ERROR"


class NotApplicableError(Exception):
    """The cloud does not have the feature that a check is for."""


class _Oned(Api):
    """oned's own port, which only the cloud's hosts reach."""

    def connect(self, timeout: float) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.address, self.port, timeout)


class Tenant:
    """The user. `zone` has oneadmin's rights, for preparing and observing."""

    def __init__(self, zone: Zone, api: Api) -> None:
        self.zone, self._api = zone, api
        self.name, self.password = f"{NAME}-{secrets.token_hex(8)}", secrets.token_hex(16)
        self.id = int(zone.call("one.user.allocate", self.name, self.password, "core", [USERS]))
        for kinds, right in _RIGHTS.items():
            zone.call("one.acl.addrule", f"{_ONE | self.id:x}", f"{_ALL | kinds:x}", f"{right:x}")

    def call(self, method: str, *arguments: Any) -> Any:
        """Call a method as the user."""
        return self._api.call(f"{self.name}:{self.password}", method, *arguments, timeout=TIMEOUT_S)

    def bypassing_gate(self) -> Tenant:
        """Return the same user at oned's own port, where the API gate does not refuse a request before a guard can."""
        user, url = copy.copy(self), urlsplit(self.zone.endpoint)
        user._api = _Oned(url.hostname or "", url.port or 0, "", "")
        return user

    def create_vm(self, hold: bool = False, **attributes: str | dict[str, str]) -> int:
        """Create a VM that the HA manager and the scheduled backups leave alone."""
        base = {"NAME": NAME, "CPU": "0.1", "MEMORY": "128", "NEBULA_HA_FAILOVER": "NO"}
        vm = int(self.call("one.vm.allocate", serialize_template([*base.items(), *attributes.items()]), hold))
        # The allow-list leaves this to administrators.
        self.zone.call("one.vm.update", vm, template_text({BACKUP_ATTRIBUTE: "NO"}), APPEND)
        return vm

    def settle(self, vm: int, state: int | None = None, earlier: str = "") -> None:
        """Wait until a VM runs, or has a STATE. Raise a driver's error unless it is the `earlier` one."""

        def is_settled() -> bool:
            record = self.zone.record(vm)
            if (error := record.findtext(ERROR, "")) not in ("", earlier):
                raise CloudError(f"{error} (/var/log/one/{vm}.log on {self.zone.frontend})")
            found = Vm.parse(record)
            return found.is_running if state is None else found.state == state

        wait_for(is_settled, f"the test VM (onevm show {vm})", TIMEOUT_S)

    def change(self, vm: int, method: str, *arguments: Any, until: int | None = None) -> Any:
        """Call a method that changes a VM's state before it returns, and wait for the operation's end."""
        earlier = self.zone.record(vm).findtext(ERROR, "")
        result = self.call(method, *arguments)
        self.settle(vm, until, earlier)
        return result


def delete(config: ZoneConfig) -> None:
    """Delete the users of this and earlier drills, with all they own. oned removes their ACL rules."""
    zone = Zone.of_leader(config)
    for user in zone.read("one.userpool.info").findall("USER"):
        if not re.fullmatch(f"{NAME}-[0-9a-f]{{16}}", user.findtext("NAME", "")):
            continue
        owns = partial(_owns, user)
        for record in filter(owns, zone.vm_records()):
            Guest(config).terminate(Vm.parse(record))
        for image in filter(owns, zone.pool("image")):
            zone.delete_image(Image.parse(image))
        for kind in ("vn", "secgroup"):
            for item in filter(owns, zone.pool(kind)):
                zone.call(f"one.{kind}.delete", number(item, "ID"))
            wait_for(partial(_has_none, zone, user, kind), "the deletion of the test network", TIMEOUT_S)
        zone.call("one.user.delete", number(user, "ID"))


def _owns(user: Element, item: Element) -> bool:
    """oneadmin creates the network under the user's name, and then hands it over."""
    owner = number(item, "UID")
    return owner == number(user, "ID") or (owner == 0 and item.findtext("NAME") == user.findtext("NAME"))


def _has_none(zone: Zone, user: Element, kind: str) -> bool:
    return not any(_owns(user, item) for item in zone.pool(kind))
