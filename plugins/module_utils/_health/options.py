# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options that select a host's probes, for the module machine_info and for monitoring. No I/O."""

from __future__ import annotations

from typing import Any


def spec() -> dict[str, Any]:
    """Return the argument spec, which has one dictionary option for each component."""
    text, path = {"type": "str", "required": True}, {"type": "path", "required": True}

    def port(number: int) -> dict[str, Any]:
        return {"type": "int", "default": number}

    def part(**options: Any) -> dict[str, Any]:
        return {"type": "dict", "options": options}

    service = {
        "name": text,
        "unit": text,
        "address": {"type": "str", "default": "127.0.0.1"},
        "port": {"type": "int", "default": 0},
        "package": {"type": "str", "default": ""},
    }
    return {
        "timeout": {"type": "float", "default": 5},
        "names": {"type": "list", "elements": "str", "default": []},
        "settings": {"type": "dict", "default": {}},
        "balancer": part(
            socket=path,
            certificate=path,
            acme_status={"type": "str", "default": ""},
            units={"type": "list", "elements": "str", "default": []},
        ),
        "cache": part(address=text, port=port(11211)),
        "sunstone": part(address=text, port=port(9869), console_port=port(0), cache_port=port(0), oned_port=port(0)),
        "frontend": part(
            address=text,
            port=port(2633),
            auth_file={"type": "path", "default": "/var/lib/one/.one/one_auth"},
            services={"type": "list", "elements": "dict", "default": [], "options": service},
            login=part(address=text, port=port(443), name=text, ca={"type": "str", "default": ""}),
        ),
        "share": part(
            path={"type": "path", "default": "/var/lib/one/datastores"},
            sentinel=text,
            belongs_to=text,
            owner={"type": "int", "default": 9869},
        ),
        "ceph": part(conf=path, user=text, pool=text),
        "ceph_cluster": part(monitors={"type": "list", "elements": "str", "default": []}),
        "monitoring": part(address=text, servers={"type": "bool", "default": False}),
        "backup": {"type": "dict"},
        "node": part(uri={"type": "str", "default": "qemu:///system"}),
    }
