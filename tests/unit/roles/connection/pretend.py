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
from ansible.plugins.connection import ConnectionBase

DOCUMENTATION = """
name: pretend
short_description: Answer modules without a machine
description:
  - Answers are in the file that the environment variable C(PRETEND_ANSWERS) names, by host and module; of a list each
    call gets the next one, and the last again. What was called goes to C(PRETEND_LOG), a line each.
"""


class Connection(ConnectionBase):  # type: ignore[misc]
    """Accept pipelined modules without running them. Some actions first request a temporary directory."""

    transport = "pretend"
    has_pipelining = True
    always_pipeline_modules = True

    def __init__(self, *arguments: Any, **options: Any) -> None:
        """Point Ansible's cache of module payloads, which lasts for one run, at the directory that all runs share."""
        super().__init__(*arguments, **options)
        with contextlib.suppress(FileExistsError):
            Path(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache").symlink_to(os.environ["PRETEND_PAYLOADS"])

    def _connect(self) -> Connection:
        return self

    def close(self) -> None:
        """Nothing was opened."""

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        """Return a module's prepared result. Other commands succeed, with output only for a temporary directory."""
        text = (in_data or b"").decode()
        found = re.search(r"^module_fqn='[\w.]*\.(\w+)',\n.*?^params=(.*?),$", text, re.MULTILINE | re.DOTALL)
        if not found:
            folder = re.search(r"""echo (ansible-tmp-[\d.-]+=)"` echo (\S+) `\"""", cmd)
            return 0, "".join(folder.groups()).encode() if folder else b"", b""
        return 0, json.dumps(self._answer(found[1], json.loads(ast.literal_eval(found[2])))).encode(), b""

    def _answer(self, module: str, given: Any) -> Any:
        host = self._play_context.remote_addr
        log = Path(os.environ["PRETEND_LOG"])
        known = json.loads(Path(os.environ["PRETEND_ANSWERS"]).read_text())
        answers = known.get(host, {}).get(module, known["all"].get(module, [{"changed": True}]))
        earlier = log.read_text().count(f"{host} {module} ")
        arguments = {name: value for name, value in given["ANSIBLE_MODULE_ARGS"].items() if name[0] != "_"}
        with log.open("a") as lines:
            lines.write(f"{host} {module} {json.dumps(arguments)}\n")
        return answers[min(earlier, len(answers) - 1)]

    def put_file(self, in_path: str, out_path: str) -> None:
        """Nothing is sent."""

    def fetch_file(self, in_path: str, out_path: str) -> None:
        """Nothing is fetched."""
