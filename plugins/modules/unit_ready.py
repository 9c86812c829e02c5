#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until a service is ready, or report its journal."""

from __future__ import annotations

DOCUMENTATION = r"""
module: unit_ready
short_description: Wait until systemd units run and their service responds
description:
  - Waits until the URLs and the port respond or, without any, until all units are active. Starts nothing.
  - Fails early if a unit has failed or keeps crashing. The error carries the last lines of the units' journal.
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  units:
    description: The units that make up the service.
    type: list
    elements: str
    required: true
  url:
    description: An HTTP URL that must respond with O(status). No proxy is used.
    type: str
    default: ""
  urls:
    description: Further URLs like O(url).
    type: list
    elements: str
    default: []
  status:
    description: The expected HTTP status.
    type: int
    default: 200
  address:
    description: The address of O(port).
    type: str
    default: 127.0.0.1
  port:
    description: A TCP port that must accept connections. V(0) checks none.
    type: int
    default: 0
  timeout:
    description: Seconds to wait.
    type: int
    default: 60
seealso:
  - module: nebula.ha.unit_started
"""

EXAMPLES = r"""
- name: Wait until OneFlow responds
  nebula.ha.unit_ready:
    units: [opennebula-flow]
    url: http://192.0.2.11:2474/
    status: 401
"""

RETURN = r"""
seconds:
  description: The time waited.
  returned: success
  type: float
"""

import socket
import time
from collections.abc import Mapping
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError
from urllib.request import ProxyHandler, build_opener

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import (
    PAUSE,
    crashed,
    fail_with_journal,
    unit_states,
)

PROBE_TIMEOUT_S = 10
# A service may crash for a moment while something that it needs is still starting.
GRACE_S = 15


def http_status(url: str) -> int:
    """Request the URL and return the status of the response."""
    try:
        # Ansible's open_url takes longer to import than this module takes to run.
        with build_opener(ProxyHandler({})).open(url, timeout=PROBE_TIMEOUT_S) as response:
            return int(response.status)
    except HTTPError as error:
        with error:
            return error.code


def probe(params: Mapping[str, Any], url: str) -> str:
    """Describe why the service does not respond; return an empty string if it does."""
    address, port = params["address"], params["port"]
    try:
        if port:
            socket.create_connection((address, port), PROBE_TIMEOUT_S).close()
        if url and (status := http_status(url)) != params["status"]:
            return f"{url} responds with HTTP {status} instead of {params['status']}"
    except (OSError, HTTPException) as error:
        return f"{url or f'{address}:{port}'} does not respond ({getattr(error, 'reason', error)})"
    return ""


def main() -> None:
    """Poll systemd and the service until it is ready, has crashed or the timeout expires."""
    module = AnsibleModule(
        argument_spec={
            "units": {"type": "list", "elements": "str", "required": True},
            "url": {"type": "str", "default": ""},
            "urls": {"type": "list", "elements": "str", "default": []},
            "status": {"type": "int", "default": 200},
            "address": {"type": "str", "default": "127.0.0.1"},
            "port": {"type": "int", "default": 0},
            "timeout": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    units, began = module.params["units"], time.monotonic()
    urls = [url for url in (module.params["url"], *module.params["urls"]) if url]
    first = states = unit_states(module, units)
    while True:
        down = [name for name in units if states[name].get("ActiveState") != "active"]
        if urls or module.params["port"]:
            problem = next(filter(None, (probe(module.params, url) for url in urls or [""])), "")
        else:
            problem = f"{', '.join(down)} is not running" if down else ""
        waited = time.monotonic() - began
        if not problem:
            module.exit_json(changed=False, seconds=round(waited, 1))
        crashing = [name for name in units if crashed(first[name], states[name])]
        if crashing and waited >= GRACE_S:
            fail_with_journal(module, f"{', '.join(crashing)} crashes at start.", crashing)
        if waited >= module.params["timeout"]:
            fail_with_journal(module, f"Timed out after {waited:.0f} s: {problem}.", units)
        time.sleep(PAUSE)
        states = unit_states(module, units)


if __name__ == "__main__":
    main()
