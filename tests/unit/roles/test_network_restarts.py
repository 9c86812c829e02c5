# SPDX-License-Identifier: Apache-2.0
"""A restart of ifupdown or systemd-networkd leaves the VMs connected. The tests have a private network namespace."""

import os
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not Path("/dev/net/tun").exists(), reason="needs root and taps")

FILES = Path(__file__).parents[3] / "roles/kvm_node/files"
# A tunnel on eno2 carries the bridge onebr5, and no VM uses eno3 and its bridge.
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


def run_on_node(links, script):
    script = f"mount -t sysfs sysfs /sys; mount -t tmpfs tmpfs /run; ip -batch -; {script}"
    return subprocess.check_output(["unshare", "--net", "--mount", "sh", "-ec", script], input=links, text=True)


def test_networkd_keeps_only_the_ports_of_bridges_that_it_does_not_manage():
    files = {"eno1": "Bridge=br0", "br0": "", "eno2.5": "Bridge=other", "eno3": "DHCP=no"}
    script = "mkdir -p /run/systemd/netif/links; cd /run/systemd/netif/links; "
    for name, line in files.items():
        script += f"echo {line} >/run/{name}.network; "
        script += f"echo NETWORK_FILE=/run/{name}.network >$(cat /sys/class/net/{name}/ifindex); "
    output = run_on_node(LINKS + VMS, f"{script} bash {FILES}/keep-bridge-ports; grep -r Keep /run/systemd/network")
    assert output == "/run/systemd/network/eno3.network.d/nebula-ha.conf:KeepMaster=yes\n"


@pytest.mark.parametrize(
    ("state", "vms", "kept"),
    [("degraded", VMS, {"br0", "eno1", "onebr5", "eno2.5", "eno2"}), ("running", "", set()), ("stopping", VMS, set())],
    ids=["restart under VMs", "restart without VMs", "shutdown"],
)
def test_ifupdown_leaves_only_interfaces_up_that_carry_vms(tmp_path, state, vms, kept):
    for name, text in {"systemctl": f"echo {state}; exit 1", "ifdown": 'echo "$@"'}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    output = run_on_node(LINKS + vms, f"PATH={tmp_path}:$PATH bash {FILES}/stop-networking")
    assert set(output.splitlines()[-1].split()) == {
        "-a",
        "--read-environment",
        *(f"--exclude={one}" for one in {"lo", *kept}),
    }
