#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add, remove or reset a zone server."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_server
short_description: Add, remove or reset a zone server
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Adds a server to the zone, removes it, or makes the leader restart replication to it from the end of the log.
  - OpenNebula allows duplicate entries, so the module first checks for the name and endpoint. If a call gets no
    response, the module checks for its effect instead of repeating it.
  - Fails if a change is needed and the zone is disabled.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
attributes:
  check_mode:
    details:
      - A new server is reported with the next free ID, or without an ID if oned does not respond yet.
  idempotent:
    support: partial
    details:
      - V(state=reset) always reports a change.
options:
  name:
    description:
      - Name of the server in the zone.
      - Optional for V(state=absent) and V(state=reset) if O(endpoint) or O(id) identifies the server.
    type: str
  endpoint:
    description:
      - Endpoint of the server, such as C(http://192.0.2.11:2633/RPC2).
      - Optional for V(state=absent) and V(state=reset) if O(name) or O(id) identifies the server.
    type: str
  id:
    description:
      - Server ID for V(state=absent) and V(state=reset). It distinguishes entries with the same name and endpoint.
    type: int
  state:
    description:
      - V(present) adds the server unless an entry has its name and endpoint. An entry that matches only one of them is
        an error, because OpenNebula cannot modify entries.
      - V(absent) removes all matching entries. Stop the server first. Removing a running member is an error, because it
        would keep requesting votes.
      - V(reset) makes the leader restart replication to a follower from the end of its log. Use it once the follower
        runs with a fresh database copy. An idle leader replicates nothing, so the module writes a no-op record to make
        the follower catch up.
      - V(replicated) does the same without the restart, for a follower whose position the leader knows.
    type: str
    choices: [present, absent, reset, replicated]
    default: present
  force:
    description:
      - Remove a server even if it is running.
    type: bool
    default: false
  wait:
    description:
      - Seconds to wait for oned to respond, and again for the change to become visible. The time starts again while a
        follower catches up.
    type: float
    default: 30
"""

EXAMPLES = r"""
- name: Add a server to the zone
  nebula.ha.zone_server:
    name: fe3
    endpoint: http://192.0.2.13:2633/RPC2
  register: entry

- name: Remove a stopped server
  nebula.ha.zone_server:
    name: fe3
    state: absent

- name: Reset replication to a server that received a new database copy
  nebula.ha.zone_server:
    name: fe3
    state: reset
"""

RETURN = r"""
server:
  description: The entry's id, name and endpoint, or null if it is absent. The host's SERVER_ID must be set to this id.
  returned: success
  type: dict
  sample: {id: 2, name: fe3, endpoint: "http://192.0.2.13:2633/RPC2"}
servers:
  description: The zone's servers afterwards, each with id, name and endpoint.
  returned: success
  type: list
  elements: dict
zone_id:
  description: Id of the zone.
  returned: success
  type: int
"""

from collections.abc import Callable, Sequence
from typing import Any, NoReturn

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client, poll_servers
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    ServerResponse,
    ServerState,
    Zone,
    ZoneServer,
    endpoint_key,
    zone_dict,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import authority


def entry_dict(server: ZoneServer) -> dict[str, Any]:
    """Convert a zone server entry to a dict."""
    return {"id": server.id, "name": server.name, "endpoint": server.endpoint}


def format_servers(servers: Sequence[ZoneServer]) -> str:
    """Format the server list for a diff."""
    return "".join(f"{server.id} {server.name} {server.endpoint}\n" for server in servers)


class ServerTask:
    """Bring one zone server entry to the requested state."""

    def __init__(self, module: AnsibleModule, client: Client) -> None:
        self.module = module
        self.params: dict[str, Any] = module.params
        self.client = client

    def fail(self, message: str) -> NoReturn:
        """Fail the module with a message."""
        self.module.fail_json(msg=message)
        raise AssertionError("fail_json does not return")

    def run(self) -> None:
        """Apply the `state` option and exit the module."""
        local = retry_read(self.module, lambda: self.client.zone(self.params["zone_id"]), self.params["wait"])
        if local is None:
            self.predict_without_zone()
        state = self.params["state"]
        if state == "present":
            self.ensure_present(local)
        elif state == "absent":
            self.ensure_absent(local)
        else:
            self.reset(local)

    def predict_without_zone(self) -> NoReturn:
        """Predict the result in check mode before the first deployment, when oned is not running yet."""
        name, endpoint = self.params["name"], self.params["endpoint"]
        wanted = {"id": None, "name": name, "endpoint": endpoint} if self.params["state"] == "present" else None
        self.module.exit_json(
            changed=wanted is not None,
            server=wanted,
            servers=[],
            zone_id=self.params["zone_id"],
            diff={"before": "", "after": f"- {name} {endpoint}\n" if wanted else ""},
        )
        raise AssertionError("exit_json does not return")

    def poll_zone(self, local: Zone) -> tuple[Zone, list[ServerResponse]]:
        """Poll all servers. Return the authoritative zone document and all responses."""
        responses = poll_servers(
            [self.client.endpoint], self.client.session, self.client.timeout, self.params["zone_id"]
        )
        best = authority(responses)
        return (best.zone if best is not None and best.zone is not None else local), responses

    def require_enabled(self, zone: Zone) -> None:
        """Fail the module if the zone is disabled and would reject the change."""
        if not zone.enabled:
            self.fail(f"The zone {zone.name} is disabled and rejects changes: run 'onezone enable {zone.id}' first.")

    def ensure_present(self, local: Zone) -> None:
        """Add the server unless the zone already lists it."""
        name, endpoint = self.params["name"], self.params["endpoint"]
        zone = local
        if not zone.find(name, endpoint):
            # A lagging server may not have the entry yet, so poll all servers before adding it.
            zone = self.poll_zone(local)[0]
        found = zone.find(name, endpoint)
        if len(found) > 1:
            ids = ", ".join(str(server.id) for server in found)
            self.fail(
                f"The zone {zone.name} lists {name} ({endpoint}) {len(found)} times, as servers {ids}. Remove the "
                "entries whose ID differs from SERVER_ID in that server's oned.conf (state absent, with id)."
            )
        if found:
            self.finish(False, found[0], zone, zone)
        for server in (*zone.find(name=name), *zone.find(endpoint=endpoint)):
            self.fail(
                f"The zone {zone.name} lists server {server.id} as {server.name} at {server.endpoint}, and OpenNebula "
                f"cannot change that to {name} at {endpoint}. Stop its oned and remove it (state absent), then add it "
                "again."
            )
        self.require_enabled(zone)
        if self.module.check_mode:
            predicted = ZoneServer(max((server.id for server in zone.servers), default=-1) + 1, name, endpoint)
            after = Zone(zone.id, zone.name, zone.enabled, zone.endpoint, (*zone.servers, predicted))
            self.finish(True, predicted, zone, after)
        after = self.change(
            f"adding {name}",
            lambda: self.client.add_server(zone.id, name, endpoint),
            lambda now: bool(now.find(name, endpoint)),
            f"{name} is not in the zone's server list",
        )
        self.finish(True, after.find(name, endpoint)[0], zone, after)

    def find_matching(self, zone: Zone) -> tuple[ZoneServer, ...]:
        """Return the entries that match the `name`, `endpoint` and `id` options."""
        found = zone.find(self.params["name"], self.params["endpoint"])
        wanted = self.params["id"]
        return tuple(server for server in found if wanted is None or server.id == wanted)

    def ensure_absent(self, local: Zone) -> None:
        """Remove all matching entries."""
        zone, responses = self.poll_zone(local)
        found = self.find_matching(zone)
        if not found:
            self.finish(False, None, zone, zone)
        self.require_enabled(zone)
        by_endpoint = {endpoint_key(response.endpoint): response for response in responses}
        for server in found:
            response = by_endpoint.get(endpoint_key(server.endpoint))
            raft = response.raft if response is not None else None
            running = raft is not None and raft.state is not ServerState.SOLO and raft.server_id == server.id
            if running and not self.params["force"]:
                self.fail(
                    f"{server.name} is still running as server {server.id} and would keep requesting votes after its "
                    "removal. Stop its oned first, or set force."
                )
        removed = {server.id for server in found}
        remaining = tuple(server for server in zone.servers if server.id not in removed)
        after = Zone(zone.id, zone.name, zone.enabled, zone.endpoint, remaining)
        if not self.module.check_mode:
            for server in found:
                self.remove(zone, server)
            after = self.client.zone(zone.id)
        self.finish(True, None, zone, after)

    def remove(self, zone: Zone, server: ZoneServer) -> None:
        """Remove one entry and wait until the zone no longer lists it."""
        self.change(
            f"removing {server.name}",
            lambda: self.client.delete_server(zone.id, server.id),
            lambda now: all(other.id != server.id for other in now.servers),
            f"{server.name} (server {server.id}) is still in the zone's server list",
        )

    def reset(self, local: Zone) -> None:
        """Wait until a follower has caught up, for the state `reset` after restarting the replication to it."""
        found = self.find_matching(local)
        if len(found) != 1:
            # one.zone.resetserver succeeds for any ID, so the server must be validated here.
            names = ", ".join(server.name for server in local.servers) or "none"
            self.fail(
                f"{len(found)} servers of the zone {local.name} match the options (available: {names}). Select "
                "exactly one by name, endpoint or id."
            )
        self.require_enabled(local)
        server = found[0]
        if not self.module.check_mode:
            best = authority(self.poll_zone(local)[1])
            last = 0 if best is None or best.raft is None else best.raft.log_index
            if self.params["state"] == "reset":
                # A reset is safe to repeat. Replication of the following record verifies it.
                change(
                    f"resetting {server.name}",
                    lambda: self.client.reset_server(local.id, server.id),
                    lambda: True,
                    "",
                    self.params["wait"],
                )
            self.replicate(local, server, last + 1)
        self.finish(True, server, local, local)

    def replicate(self, zone: Zone, server: ZoneServer, index: int) -> None:
        """Write a record, and wait until the server's log has reached `index` or has stopped growing."""
        follower = Client(server.endpoint, self.client.session, self.client.timeout)
        missing = 0

        def poll() -> bool | None:
            nonlocal missing
            missing = index - follower.raft_status().log_index
            return missing <= 0 or None

        change(
            f"a test write for {server.name}",
            lambda: self.client.touch_zone(zone),
            poll,
            f"{server.name} has not replicated record {index}",
            self.params["wait"],
            lambda: missing,
        )

    def change(
        self, description: str, call: Callable[[], None], is_visible: Callable[[Zone], bool], timeout_message: str
    ) -> Zone:
        """Make a call and return the zone once the change is visible."""

        def poll() -> Zone | None:
            zone = self.client.zone(self.params["zone_id"])
            return zone if is_visible(zone) else None

        return change(description, call, poll, timeout_message, self.params["wait"])

    def finish(self, changed: bool, server: ZoneServer | None, before: Zone, after: Zone) -> NoReturn:
        """Exit the module with its result and diff."""
        self.module.exit_json(
            changed=changed,
            server=None if server is None else entry_dict(server),
            servers=zone_dict(after)["servers"],
            zone_id=after.id,
            diff={
                "before_header": f"servers of zone {before.name}",
                "after_header": f"servers of zone {before.name}",
                "before": format_servers(before.servers),
                "after": format_servers(after.servers),
            },
        )
        raise AssertionError("exit_json does not return")


def main() -> None:
    """Check the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "str"},
            "endpoint": {"type": "str"},
            "id": {"type": "int"},
            "state": {"type": "str", "choices": ["present", "absent", "reset", "replicated"], "default": "present"},
            "force": {"type": "bool", "default": False},
            "wait": {"type": "float", "default": 30},
        },
        required_if=[("state", "present", ("name", "endpoint"))],
        required_one_of=[("name", "endpoint", "id")],
        supports_check_mode=True,
    )
    error_message = ""
    for option in ("name", "endpoint"):
        value = module.params[option]
        if value is not None and (not value.strip() or any(char in value for char in '"\\[]\n\r')):
            error_message = (
                f"{option} is '{value}': it must not be empty or contain quotes, brackets, backslashes or line breaks."
            )
    if module.params["state"] == "present" and module.params["id"] is not None:
        error_message = "id cannot be used with state present, because the zone assigns the ID. Omit it."
    run_task(module, lambda client: ServerTask(module, client).run(), error_message)


if __name__ == "__main__":
    main()
