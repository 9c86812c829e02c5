# SPDX-License-Identifier: Apache-2.0
"""The switching of many gateways' bridge ports, in a network namespace."""

import os
from contextlib import ExitStack

import pytest
from ansible_collections.nebula.ha.plugins.daemons.gateway.router import Router, switch_ports
from ansible_collections.nebula.ha.plugins.daemons.gateway.system import entered, ip, read_links
from ansible_collections.nebula.ha.plugins.daemons.lib.process import run

from tests.support.gateway.rig import Machine, wait_until

NETWORKS = 150


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_all_ports_forward_soon_after_they_are_connected():
    ports = {f"ngw{number}{side}": Router(number).group for number in range(NETWORKS) for side in "io"}
    with ExitStack() as stack, entered(Machine(stack).net):
        run("sysctl", "-e", "net.ipv6.conf.default.disable_ipv6=1")
        ip("link add br0 up type bridge")
        ip(*(f"link add p{port} up type veth peer name {port} group {group}" for port, group in ports.items()))
        ip(*(f"link set {port} master br0" for port in ports))
        switch_ports(active=True)
        wait_until(lambda: run("bridge", "link").stdout.count("state forwarding") == len(ports), 1.5)
        switch_ports(active=False)
        assert not read_links("up", "master", "br0")
