# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start and stop a node's dnsmasq instances, and connect the VMs to them."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ...module_utils._network import vm_filter
from . import dhcp
from .commands import run, run_script

NAMESPACE = "nebula-dhcp-{}"


def serve(leases: Sequence[dhcp.Lease]) -> None:
    """Serve the leases whose tap devices exist, and no others."""
    before = vm_filter.list_dhcp_servers()
    servers = _plan(leases)
    for number, own in enumerate(servers):
        _start(number, dhcp.render_config(own))
    if servers or before:
        try:
            run_script(dhcp.render_rules(servers))
        except OSError:
            if _plan(leases) == servers:
                raise
            # A VM has stopped meanwhile.
            serve(leases)
            return
    for number in before:
        if number >= len(servers):
            _control("stop", number)
            _disconnect(number)
            vm_filter.locate_dhcp_config(number).unlink()


def _plan(leases: Sequence[dhcp.Lease]) -> list[list[dhcp.Lease]]:
    devices = vm_filter.list_devices()
    return dhcp.distribute(lease for lease in leases if lease.tap in devices)


def _start(number: int, config: str) -> None:
    path = vm_filter.locate_dhcp_config(number)
    if not path.exists() or dhcp.name_link(number) not in vm_filter.list_devices():
        _disconnect(number)
        _connect(number)
    elif path.read_text() == config:
        _control("start", number)
        return
    path.write_text(config)
    try:
        # After a mere reload, dnsmasq would keep an address for the NIC that had it before.
        _control("restart", number)
    except OSError:
        path.write_text("")
        raise


def _control(action: str, number: int) -> None:
    """Do not wait for systemd, which may be waiting for this program."""
    run("systemctl", "--no-block", action, vm_filter.DHCP_UNIT.format(number))


def _connect(number: int) -> None:
    namespace, outer, inner = NAMESPACE.format(number), dhcp.name_link(number), dhcp.SERVER_LINK
    run("ip", "netns", "add", namespace)
    run("ip", "link", "add", outer, "up", "type", "veth", "peer", "name", inner, "netns", namespace)
    commands = (
        f"link set {inner} address {dhcp.SERVER_MAC} arp off up",
        f"address add {dhcp.SERVER}/32 dev {inner}",
        f"route add default dev {inner}",
    )
    run("ip", "-netns", namespace, "-batch", "-", stdin="\n".join(commands))
    # No hardware is on the way to complete the checksums, and some DHCP clients verify them.
    run("ip", "netns", "exec", namespace, "ethtool", "--offload", inner, "tx", "off")


def _disconnect(number: int) -> None:
    if dhcp.name_link(number) in vm_filter.list_devices():
        run("ip", "link", "delete", dhcp.name_link(number))
    if Path("/run/netns", NAMESPACE.format(number)).exists():
        run("ip", "netns", "delete", NAMESPACE.format(number))
