# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the administrator's settings that turn off something which a host's groups need."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._system.prerequisites import KERNEL_MODULES, ONEADMIN, UNITS

from .findings import Finding
from .host_settings import Settings


def check_restrictions(name: str, facts: Mapping[str, Any], settings: Settings) -> Iterator[Finding]:
    """Report each restriction with the command that lifts it."""
    found, groups = facts.get("restrictions", {}), set(settings.parts.get(name, ()))

    def report(subject: str, problem: str, command: str) -> Finding:
        return Finding(subject, "", name, problem, f"run `{command}`")

    if units := " ".join(unit for unit in found.get("masked_units", ()) if groups & set(UNITS[unit])):
        yield report("systemd", f"the roles start {units}, which a mask prevents", f"sudo systemctl unmask {units}")
    for module, path in found.get("blocked_modules", {}).items():
        if groups & set(KERNEL_MODULES[module]):
            line = rf"^\s*(install|blacklist)\s+{module.replace('_', '[-_]')}(\s|$)"
            yield report(path, f"it blocks the kernel module {module}", f"sudo sed -Ei '/{line}/d' {path}")
    if files := " ".join(found.get("immutable_files", ())):
        yield report("immutable files", f"the roles and packages edit {files}", f"sudo chattr -i {files}")
    for path in found.get("cdrom_sources", ()):
        problem = "it names the installation medium, for which apt would ask"
        yield report(path, problem, f"sudo sed -i '/cdrom:/s/^/# /' {path}")
    if not groups & set(ONEADMIN.groups):
        return
    if found.get("sudoers_without_includes") and groups & {"frontends", "nodes"}:
        problem = "it does not include /etc/sudoers.d, which has the rules for OpenNebula's drivers"
        yield report("/etc/sudoers", problem, "echo '@includedir /etc/sudoers.d' | sudo tee -a /etc/sudoers")
    if found.get("hosts_without_localhost"):
        problem = "it lacks localhost, by which OpenNebula's services reach each other"
        yield report("/etc/hosts", problem, "sudo sed -i '1i 127.0.0.1 localhost' /etc/hosts")
    if rule := found.get("pam_access_rule"):
        problem = f"its rule '{rule}' keeps {ONEADMIN.name} from logging in from the cloud's hosts"
        line = f"+:{ONEADMIN.name}:{settings.subnet or 'ALL'} 127.0.0.1 ::1"
        yield report("pam_access", problem, f"sudo sed -i '1i {line}' /etc/security/access.conf")
