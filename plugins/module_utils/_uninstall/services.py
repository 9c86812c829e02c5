# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop the cloud's services, and remove what they leave in the kernel and in libvirt."""

from __future__ import annotations

import os
import re
import signal
from collections.abc import Sequence
from contextlib import suppress

from .._network.packet_filter import OWN_TABLE_PREFIX
from .._system.facts import read
from .._system.systemd import expand_patterns, unit_states
from . import files
from .host import ONEADMIN, Host

# Debian's packages whose configuration the roles replace. Each has a unit of the same name.
CONFIGURED = {
    "keepalived": "etc/keepalived/keepalived.conf",
    "haproxy": "etc/haproxy/haproxy.cfg",
    "memcached": "etc/memcached.conf",
}
CEPH_UNITS = tuple(f"ceph-{daemon}@*.service" for daemon in ("mds", "mgr", "osd", "mon"))


def list_configured(host: Host) -> list[str]:
    """Return Debian's packages that run with the cloud's configuration."""
    return [package for package, path in CONFIGURED.items() if files.has_header(host.root / path)]


def list_own_units(host: Host) -> list[str]:
    """Return the units that the roles have written, with a pattern for the instances of a template."""
    paths = filter(files.has_header, host.glob("etc/systemd/system/nebula-*"))
    return [path.name.replace("@.", "@*.") for path in paths]


def stop(host: Host, patterns: Sequence[str]) -> None:
    """Disable units, and stop them in one transaction, which systemd orders as at a shutdown."""
    states = unit_states(host.module, list(dict.fromkeys(expand_patterns(host.module, patterns))))
    if enabled := [name for name, unit in states.items() if unit.get("UnitFileState") == "enabled"]:
        host.change(f"Disable {', '.join(enabled)}", "systemctl", "disable", *enabled)
    if active := [name for name, unit in states.items() if unit.get("ActiveState") not in ("inactive", "failed")]:
        host.change(f"Stop {', '.join(active)}", "systemctl", "stop", *active)
    if not host.module.check_mode:
        for name, unit in unit_states(host.module, list(states)).items():
            if unit.get("ActiveState") == "failed":
                host.query("systemctl", "reset-failed", name)


def stop_probes(host: Host) -> None:
    """End the monitoring probes and shared SSH connections that oned has started outside any unit."""
    for process in host.glob("proc/[0-9]*"):
        with suppress(FileNotFoundError, ProcessLookupError):
            command = read(str(process / "cmdline"))
            ours = process.stat().st_uid == ONEADMIN and re.search(r"monitord-client|/run/one/ssh-socks/", command)
            if ours and host.act(f"End oneadmin's process {process.name}"):
                os.kill(int(process.name), signal.SIGKILL)


def delete_tables(host: Host) -> None:
    """Delete the collection's nftables tables. All of them only drop packets, so the host stays reachable."""
    listed = host.query("nft", "list", "tables") if host.module.get_bin_path("nft") else ""
    for family, name in re.findall(rf"(?m)^table (\w+) ({OWN_TABLE_PREFIX}\w+)$", listed):
        host.change(f"Delete the nftables table {name}", "nft", "delete", "table", family, name)


def delete_libvirt_secrets(host: Host) -> None:
    """Delete the Ceph key that the role ceph has given to libvirt."""
    for path in host.glob("etc/libvirt/secrets/*.xml"):
        if " of nebula.ha</name>" in read(str(path)):
            # A running libvirtd also has the key in memory. A stopped one has only the files.
            if host.act(f"Delete the libvirt secret {path.stem}") and host.module.get_bin_path("virsh"):
                host.module.run_command(["virsh", "--connect", "qemu:///system", "secret-undefine", path.stem])
            host.delete([path.with_suffix(".base64"), path])
