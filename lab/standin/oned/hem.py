"""The hook manager: runs the commands of the known API hooks for the calls that the local oned handles.

It reads the hooks once at startup and then follows the local events. Like the real one, it therefore misses a hook that
was created through another server. It honours ONE_LOCATION and ONE_XMLRPC.
"""

from __future__ import annotations

import json
import os
import shlex
import socket
import subprocess
import sys
import time
import xmlrpc.client
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

from . import conf, events
from .hooks import Hook

RETRY_S = 0.5
MAX_WORKERS = 10


class Manager:
    def __init__(self, endpoint: str, session: str, hooks: Path) -> None:
        self._endpoint, self._session, self._hooks = endpoint, session, hooks
        self._known: dict[int, Hook] | None = None
        self._pool = ThreadPoolExecutor(MAX_WORKERS)

    def _call(self, method: str, *arguments: int) -> str:
        """Return the response document. Raise an error if oned rejects the call, as for a hook that was already
        deleted.
        """
        with xmlrpc.client.ServerProxy(self._endpoint) as oned:
            answer = getattr(oned, method)(self._session, *arguments)
        if not isinstance(answer, list) or not answer[0]:
            raise xmlrpc.client.Error(str(answer))
        return str(answer[1])

    def listen(self, lines: Iterable[str]) -> None:
        """Process oned's hook events.

        The caller connects first, so that no hook is missed between reading the pool and listening.
        """
        if self._known is None:
            pool = ElementTree.fromstring(self._call("one.hookpool.info", -2, -1, -1))
            found = [Hook.read(ElementTree.tostring(hook, "unicode")) for hook in pool]
            self._known = {hook.oid: hook for hook in found}
            log(f"knows {len(found)} hooks")
        for line in lines:
            event = json.loads(line)
            self._learn(self._known, event["call"], int(event["object"]))
            for hook in self._known.values():
                if hook.kind == "api" and hook.get("CALL") == event["call"]:
                    self._pool.submit(self._run, hook, event["api"])

    def _learn(self, known: dict[int, Hook], call: str, oid: int) -> None:
        if call == "one.hook.delete":
            known.pop(oid, None)
        elif call.startswith("one.hook."):
            known[oid] = Hook.read(self._call("one.hook.info", oid))

    def _run(self, hook: Hook, api: str) -> None:
        words = shlex.split(hook.get("ARGUMENTS").replace("$API", api))
        by_stdin = hook.get("ARGUMENTS_STDIN").upper() == "YES"
        command = [str(self._hooks / hook.get("COMMAND")), *([] if by_stdin else words)]
        try:
            done = subprocess.run(
                command, input=" ".join(words) if by_stdin else "", capture_output=True, text=True, check=False
            )
        except OSError as error:
            log(f"hook {hook.name} ({hook.oid}) cannot be run: {error}")
        else:
            log(f"hook {hook.name} ({hook.oid}) ended with {done.returncode} {done.stderr.strip()}".rstrip())


def log(text: str) -> None:
    print(f"stand-in's hook manager: {text}", flush=True)


def main() -> int:
    root = os.environ.get("ONE_LOCATION")
    etc, var = (Path(root, "etc"), Path(root, "var")) if root else (Path("/etc/one"), Path("/var/lib/one"))
    configuration = conf.parse((etc / "oned.conf").read_text())
    where = events.address(configuration)
    if where is None:
        log("oned.conf has no HM_MAD with a port: there is nobody to listen to")
        return 1
    endpoint = os.environ.get("ONE_XMLRPC") or f"http://localhost:{configuration.single('PORT', '2633')}/RPC2"
    auth = Path(os.environ.get("ONE_AUTH") or var / ".one/one_auth")
    manager = Manager(endpoint, auth.read_text().strip(), var / "remotes/hooks")
    while True:
        try:
            with socket.create_connection(where) as bus, bus.makefile() as lines:
                manager.listen(lines)
        except (OSError, xmlrpc.client.Error, ElementTree.ParseError) as error:
            log(f"oned does not answer: {error}")
        time.sleep(RETRY_S)


if __name__ == "__main__":
    sys.exit(main())
