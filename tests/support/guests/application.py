"""The load balancer of the example in docs/vm-ha.md, on the test host."""

from __future__ import annotations

import contextlib
import re
import socket
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from tests.support.drift.play import ROOT
from tests.unit.roles.balancer.proxy import HAPROXY

FRONTEND = """
defaults
    mode http
    timeout client 10s
    timeout server 10s
frontend app
    bind fd@{descriptor}
    default_backend app
"""


@contextlib.contextmanager
def balancer(addresses: Sequence[str], directory: Path) -> Iterator[str]:
    """Run HAProxy with the documented backend in front of these VMs, and yield its address and port."""
    (documented,) = re.findall(r"```text\n(backend app\n.*?)```", (ROOT / "docs/vm-ha.md").read_text(), re.DOTALL)
    remaining = iter(addresses)
    backend = re.sub(r"192\.0\.2\.\d+", lambda _match: next(remaining), documented)
    configuration = directory / "haproxy.cfg"
    with socket.create_server(("127.0.0.1", 0)) as listener:
        configuration.write_text(FRONTEND.format(descriptor=listener.fileno()) + backend)
        with subprocess.Popen([HAPROXY, "-db", "-f", configuration], pass_fds=[listener.fileno()]) as process:
            try:
                yield f"127.0.0.1:{listener.getsockname()[1]}"
            finally:
                process.terminate()
