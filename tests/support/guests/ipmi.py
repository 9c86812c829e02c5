# SPDX-License-Identifier: Apache-2.0
"""An IPMI 2.0 BMC for tests: OpenIPMI's simulator, with the power state in a file."""

from __future__ import annotations

import contextlib
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

from tests.support.pace import TIMEOUT_S
from tests.support.zone.api import wait_for

SIMULATOR = Path(__file__).resolve().parents[3] / ".cache/openipmi/usr/bin/ipmi_sim"
CONFIG = """\
name "bmc"
set_working_mc 0x20
startlan 1
  addr {address} {port}
  priv_limit admin
  guid 0123456789abcdef0123456789abcdef
endlan
chassis_control "sh {directory}/chassis"
user 2 true "{user}" "{password}" admin 10
"""
COMMANDS = "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 1 1 0 0x9f 0 0\nmc_enable 0x20\n"
CHASSIS = 'cd "${0%/*}"; if [ "$1" = get ]; then echo "power:$(cat power)"; else echo "$3" >power; fi\n'


@contextlib.contextmanager
def serving(address: str, user: str, password: str, directory: Path) -> Iterator[dict[str, object]]:
    """Run the simulator and yield its vm_failover_bmc. The file `power` in the directory holds 1 or 0."""
    with socket.socket(type=socket.SOCK_DGRAM) as free:
        free.bind((address, 0))
        port = free.getsockname()[1]
    config = CONFIG.format(address=address, port=port, directory=directory, user=user, password=password)
    for name, text in {"lan.conf": config, "commands": COMMANDS, "chassis": CHASSIS, "power": "1\n"}.items():
        (directory / name).write_text(text)
    with subprocess.Popen([SIMULATOR, "-n", "-c", "lan.conf", "-f", "commands", "-s", directory], cwd=directory) as bmc:
        try:
            assert wait_for(lambda: f":{port:04X} " in Path("/proc/net/udp").read_text(), bool, TIMEOUT_S, 0.05)
            login = {"username": user, "password": password}
            # The simulator does not list its cipher suites, and ipmitool would wait for that list.
            yield {"agent": "fence_ipmilan", "ip": address, "ipport": port, **login, "lanplus": True, "cipher": 3}
        finally:
            bmc.kill()
