# SPDX-License-Identifier: Apache-2.0
"""The gateways and DNS servers that VMs inherit from a host."""

from plugins.modules.init_facts import list_dns_servers, list_gateways


def test_dns_servers_exclude_stubs_comments_and_repeats():
    lines = ("nameserver 127.0.0.53", "#nameserver 192.0.2.9", "nameserver", "nameserver\t192.0.2.2 # a")
    assert list_dns_servers("\r\n".join((*lines, "nameserver fe80::1%eno1", "nameserver 192.0.2.2"))) == ["192.0.2.2"]


def test_gateways_come_from_default_routes_only():
    routes = [
        {"dst": "default", "gateway": "192.0.2.1"},
        {"dst": "default", "nexthops": [{"gateway": "198.51.100.1"}, {"dev": "ppp0"}]},
        {"dst": "203.0.113.0/24", "gateway": "192.0.2.3"},
    ]
    assert list_gateways(routes) == ["192.0.2.1", "198.51.100.1"]
