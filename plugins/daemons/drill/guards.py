# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send each main guard a value that it must refuse, and that is harmless if it does not.

OpenNebula or libvirt rejects most of them too, so only the guard's own message counts.
"""

from __future__ import annotations

from collections.abc import Callable

from ...module_utils._api.model import template_text
from ..lib.cloud.model import number
from ..lib.cloud.system import CloudError
from .outage import UnknownMethodError
from .tenant import NotApplicableError, Tenant


def _allocate_image(tenant: Tenant, vm: int) -> None:
    datastore = number(tenant.zone.record(vm), "TEMPLATE/DISK/DATASTORE_ID")
    tenant.call("one.image.allocate", template_text({"NAME": "refused", "PATH": "/nonexistent\\d"}), datastore, False)


def _start(tenant: Tenant, **attributes: dict[str, str]) -> None:
    tenant.settle(tenant.create_vm(False, **attributes))


# By workaround: a part of its message, and the request, which gets the tenant and a running VM.
GUARDS: dict[str, tuple[str, Callable[[Tenant, int], object]]] = {
    "api_gate": ("Only the group oneadmin may", lambda tenant, _vm: tenant.call("one.system.sqlquery", "SELECT 1")),
    "restricted_attributes": (
        "restricted attribute NEBULA_HA_PRIORITY",
        lambda tenant, _vm: tenant.create_vm(True, NEBULA_HA_PRIORITY="1"),
    ),
    "datastore_guard": ("PATH must not contain", _allocate_image),
    "disk_guard": (
        "was refused: its CACHE",
        lambda tenant, _vm: _start(tenant, DISK={"TYPE": "fs", "SIZE": "1", "FORMAT": "raw", "CACHE": "none%"}),
    ),
    "domain_guard": ("OS/UUID must be a UUID", lambda tenant, _vm: _start(tenant, OS={"UUID": "none"})),
    "shell_guard": ("The command must be", lambda tenant, vm: tenant.change(vm, "one.vm.exec", vm, "true", "no_input")),
}


def check(name: str, tenant: Tenant, vm: int) -> None:
    """Raise CloudError unless a guard refuses its request."""
    message, request = GUARDS[name]
    try:
        request(tenant if name == "api_gate" else tenant.bypassing_gate(), vm)
    except UnknownMethodError as error:
        raise NotApplicableError(str(error)) from None
    except CloudError as error:
        if message not in str(error):
            raise CloudError(f"The guard did not refuse an invalid request, which ended with: {error}") from None
    else:
        raise CloudError("The guard did not refuse an invalid request, and OpenNebula accepted it")
