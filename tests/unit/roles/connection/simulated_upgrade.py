"""Simulated hosts that remember an upgrade's record and packages, which they derive from the logged calls."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.loader import connection_loader

DOCUMENTATION = """
name: simulated_upgrade
short_description: Simulated hosts whose state follows the calls of the playbook upgrade
description:
  - A host's results under C(earlier) are the calls of earlier runs. A prepared result C(down) makes it unreachable.
"""
OLD, NEW = "7.4.0-1", "9.2.0-1"
FRESH = {"resume_ha": False, "stopped": False, "applied": -1}


def replay(calls: list[tuple[str, dict[str, Any]]]) -> dict[str, Any]:
    """Return the record and the version after some calls."""
    record, version = None, OLD
    for module, given in calls:
        if module == "upgrade_state" and given.get("state") == "absent":
            record = None
        elif module == "upgrade_state" and "record" in given:
            record = {**(record or FRESH), **given["record"]}
        elif module == "apt" and given.get("state") == "latest":
            version = NEW
        elif module == "release_rollback" and given["state"] == "restored":
            version = OLD
    return {"record": record, "version": version}


class Connection(connection_loader.get("simulated", class_only=True)):  # type: ignore[misc]
    """Answer upgrade_state from the host's history."""

    transport = "simulated_upgrade"

    def _next_result(self, module: str, parameters: Any) -> Any:
        host, log = self._play_context.remote_addr, Path(os.environ["SIMULATED_LOG"])
        died = log.with_name(f"{host}.down")
        if died.exists() or (result := super()._next_result(module, parameters)) == "down":
            died.touch()
            raise AnsibleConnectionFailure("No route to host")
        if module != "upgrade_state":
            return result
        earlier = json.loads(Path(os.environ["SIMULATED_RESULTS"]).read_text()).get(host, {}).get("earlier", [])
        lines = (line.split(" ", 2) for line in log.read_text().splitlines())
        calls = [(name, json.loads(given)) for where, name, given in lines if where == host]
        return {**replay([*earlier, *calls]), "server_id": host[-1], **result}
