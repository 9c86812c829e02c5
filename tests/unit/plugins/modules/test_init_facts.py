# SPDX-License-Identifier: Apache-2.0
"""A host's gateways, DNS servers, unused NICs and time zone."""

from plugins.module_utils._host_network.links import Link
from plugins.modules.init_facts import list_dns_servers, list_gateways, list_unused_nics, read_timezone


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


def test_only_free_ethernet_ports_that_may_have_a_cable_are_unused(tmp_path):
    links = {name: Link() for name in ("down", "fast", "unplugged", "idrac", "wlan0", "vf", "ib0", "trunk")}
    links |= {"eno1": Link(leased=("192.0.2.11/24",)), "port": Link(master="bond0"), "v7": Link("vlan", parent="trunk")}
    files = {
        "fast": {"carrier": "1", "speed": "25000"},
        "unplugged": {"carrier": "0", "speed": "-1"},
        "wlan0": {"phy80211": ""},
        "vf": {"device/physfn": ""},
        "ib0": {"type": "32"},
    }
    for name in links:
        entry = tmp_path / ("usb1" if name == "idrac" else "pci0") / name
        (entry / "device").mkdir(parents=True)
        (tmp_path / name).symlink_to(entry)
        for file, text in {"type": "1", **files.get(name, {})}.items():
            (entry / file).write_text(f"{text}\n")
    assert list_unused_nics({**links, "lo": Link()}, tmp_path) == {"down": 0, "fast": 25000}


def test_etc_localtime_overrides_etc_timezone(tmp_path):
    (tmp_path / "timezone").write_text("Europe/Berlin\n")
    assert read_timezone(tmp_path) == "Europe/Berlin"
    (tmp_path / "localtime").symlink_to("../usr/share/zoneinfo/US/Eastern")
    assert read_timezone(tmp_path) == "US/Eastern"
