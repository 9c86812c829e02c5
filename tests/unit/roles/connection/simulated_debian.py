"""Simulated hosts that remember their release and the record of Debian's upgrade."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.loader import connection_loader

DOCUMENTATION = """
name: simulated_debian
short_description: Simulated hosts whose state follows the calls of the playbook upgrade
description:
  - A host's results have its C(release) and C(phase) at the start, and under C(install) the script's exit status or
    V(down). The script and reboots are logged like modules.
"""


class Connection(connection_loader.get("simulated", class_only=True)):  # type: ignore[misc]
    """Answer debian_upgrade and preflight_facts from the host's history."""

    transport = "simulated_debian"

    def _read_own(self) -> dict[str, Any]:
        results = json.loads(Path(os.environ["SIMULATED_RESULTS"]).read_text())
        return dict(results.get(self._play_context.remote_addr, {}))

    def _list_calls(self, module: str) -> list[dict[str, Any]]:
        lines = (line.split(" ", 2) for line in Path(os.environ["SIMULATED_LOG"]).read_text().splitlines())
        return [json.loads(given) for *where, given in lines if where == [self._play_context.remote_addr, module]]

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        """Run the script, or answer the commands of a reboot."""
        if "boot_id" in cmd:
            return 0, str(len(self._list_calls("reboot"))).encode(), b""
        name = "script" if cmd.endswith("/install run") else "reboot" if "/shutdown" in cmd else ""
        if not name:
            return tuple(super().exec_command(cmd, in_data, sudoable))
        self._next_result(name, {"ANSIBLE_MODULE_ARGS": {}})
        if (status := self._read_own().get("install", 0)) == "down":
            raise AnsibleConnectionFailure("Connection closed")
        return status, b"dpkg's last words" if status else b"", b""

    def _next_result(self, module: str, parameters: Any) -> Any:
        result, own = super()._next_result(module, parameters), self._read_own()
        release = "13" if self._list_calls("script") else own.get("release", "12")
        if module == "setup":
            names = ("distribution", "distribution_version", "os_family")
            return {"ansible_facts": {f"ansible_{name}": "Debian" for name in names}}
        if module == "preflight_facts":
            facts = {"distribution": "Debian", "distribution_version": release, "distribution_major_version": release}
            return {"ansible_facts": {**facts, "packages": {}, "packages_outdated": [], "one_release": "7.4.0"}}
        if module != "debian_upgrade":
            return result
        phase = [own.get("phase"), *(call["phase"] for call in self._list_calls(module) if "phase" in call)][-1]
        record = {"phase": phase, "source": "12", "target": "13"} if phase not in (None, "finished") else None
        return {"record": record, "system": "debian", "release": release, "opennebula": "7.4.0-1", "deployed": True}
