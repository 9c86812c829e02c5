# SPDX-License-Identifier: Apache-2.0
"""The interfaces that a stop of networking.service leaves up, in a private network namespace."""

import os
import subprocess
from pathlib import Path

import pytest

SCRIPT = Path(__file__).parents[3] / "roles/kvm_node/files/stop-networking"
# A tunnel on eno2 carries the bridge onebr5, and nothing uses eno3 and its bridge.
LINKS = """
link add eno1 type veth peer name eno3
link add eno2 type veth peer name switch
link add br0 type bridge
link add onebr5 type bridge
link add idle type bridge
link add eno2.5 type vxlan id 5 dev eno2 dstport 8472
link set eno1 master br0
link set eno2.5 master onebr5
link set eno3 master idle
"""
VMS = """
tuntap add one-7-0 mode tap
tuntap add one-7-1 mode tap
link set one-7-0 master br0
link set one-7-1 master onebr5
"""


@pytest.mark.parametrize(
    ("state", "vms", "kept"),
    [("degraded", VMS, {"br0", "eno1", "onebr5", "eno2.5", "eno2"}), ("running", "", set()), ("stopping", VMS, set())],
    ids=["restart under VMs", "restart without VMs", "shutdown"],
)
def test_only_interfaces_that_carry_vms_stay_up(tmp_path, state, vms, kept):
    if os.geteuid() != 0 or not Path("/dev/net/tun").exists():
        pytest.skip("needs root and tap devices")
    for name, text in {"systemctl": f"echo {state}; exit 1", "ifdown": 'echo "$@"'}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    script = f"mount -t sysfs sysfs /sys && ip -batch - && PATH={tmp_path}:$PATH bash {SCRIPT}"
    output = subprocess.check_output(["unshare", "--net", "--mount", "sh", "-c", script], input=LINKS + vms, text=True)
    assert set(output.splitlines()[-1].split()) == {
        "-a",
        "--read-environment",
        *(f"--exclude={one}" for one in {"lo", *kept}),
    }
