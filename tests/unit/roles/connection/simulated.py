"""A connection plugin for simulated hosts: it logs each module call and returns a prepared result."""

from __future__ import annotations

import ast
import contextlib
import json
import os
import re
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.connection import ConnectionBase

DOCUMENTATION = """
name: simulated
short_description: Return prepared module results without a host
description:
  - The file that the environment variable C(SIMULATED_RESULTS) names has a list of results per host and module. Each
    call gets the next result, and the last one repeats. Calls are logged to C(SIMULATED_LOG), one per line.
  - A host whose results have the key C(down) is unreachable.
"""


class Connection(ConnectionBase):  # type: ignore[misc]
    """Accept pipelined modules without running them. Some actions first request a temporary directory."""

    transport = "simulated"
    has_pipelining = True
    always_pipeline_modules = True

    def __init__(self, *arguments: Any, **options: Any) -> None:
        """Point Ansible's cache of module payloads, which lasts for one run, at the directory that all runs share."""
        super().__init__(*arguments, **options)
        with contextlib.suppress(FileExistsError):
            Path(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache").symlink_to(os.environ["SIMULATED_PAYLOADS"])

    def _connect(self) -> Connection:
        return self

    def close(self) -> None:
        """Do nothing: a simulated host has no connection to close."""

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        """Return a module's prepared result. Other commands succeed, with output only for a temporary directory."""
        if "down" in json.loads(Path(os.environ["SIMULATED_RESULTS"]).read_text()).get(
            self._play_context.remote_addr, ()
        ):
            raise AnsibleConnectionFailure("No route to host")
        text = (in_data or b"").decode()
        found = re.search(r"^module_fqn='[\w.]*\.(\w+)',\n.*?^params=(.*?),$", text, re.MULTILINE | re.DOTALL)
        if not found:
            directory = re.search(r"""echo (ansible-tmp-[\d.-]+=)"` echo (\S+) `\"""", cmd)
            return 0, "".join(directory.groups()).encode() if directory else b"", b""
        return 0, json.dumps(self._next_result(found[1], json.loads(ast.literal_eval(found[2])))).encode(), b""

    def _next_result(self, module: str, parameters: Any) -> Any:
        host = self._play_context.remote_addr
        log = Path(os.environ["SIMULATED_LOG"])
        known = json.loads(Path(os.environ["SIMULATED_RESULTS"]).read_text())
        results = known.get(host, {}).get(module, known["all"].get(module, [{"changed": True}]))
        earlier = log.read_text().count(f"{host} {module} ")
        arguments = {name: value for name, value in parameters["ANSIBLE_MODULE_ARGS"].items() if name[0] != "_"}
        with log.open("a") as lines:
            lines.write(f"{host} {module} {json.dumps(arguments)}\n")
        return results[min(earlier, len(results) - 1)]

    def put_file(self, in_path: str, out_path: str) -> None:
        """Do nothing: a simulated host has no files."""

    def fetch_file(self, in_path: str, out_path: str) -> None:
        """Do nothing: a simulated host has no files."""
