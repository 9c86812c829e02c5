#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configure libvirt on a node and bring its units into the right state."""

from __future__ import annotations

DOCUMENTATION = r"""
module: libvirt_host
short_description: Configure libvirt on a node and start its units
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Edits libvirt's configuration, and gives the user that runs the VMs access to libvirt and KVM. This is a single task
    because it runs on every node.
  - Masks libvirt's network sockets, because migrations connect over SSH. Starts its local sockets, and
    C(libvirt-guests) unless that is disabled.
  - Restarts libvirtd if it runs with outdated O(settings) or O(hooks), which does not affect running VMs. This is
    determined from timestamps, so the next run completes an interrupted one.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  settings:
    description:
      - Settings for libvirt's existing configuration files, by path. Each has the lines as C(block), and the file's
        C(mode) as an octal string.
      - A new block goes to the top of its file, because libvirt uses the first occurrence of a setting.
    type: dict
    default: {}
  apparmor:
    description: Rules for the AppArmor profiles of VMs, by path. A missing file is created.
    type: dict
    default: {}
  guests_defaults:
    description: Settings of C(libvirt-guests), by path. The file's own settings win. A missing file is created.
    type: dict
    default: {}
    version_added: 0.7.0
  hooks:
    description: Hook scripts by path.
    type: dict
    default: {}
  author:
    description: Name included in the marker comments of O(settings) and O(apparmor).
    type: str
    required: true
  user:
    description: The user to add to the groups C(kvm) and C(libvirt).
    type: str
    required: true
  user_directories:
    description: Directories that O(user) must own, with their contents.
    type: list
    elements: path
    default: []
  fallback_links:
    description: Targets of symbolic links by path. A link is created only if nothing exists at its path.
    type: dict
    default: {}
  configure:
    description: Whether to change files and the user.
    type: bool
    default: true
  manage_units:
    description: Whether to change the units.
    type: bool
    default: true
"""

EXAMPLES = r"""
- name: Run VMs as oneadmin
  nebula.ha.libvirt_host:
    author: nebula.ha.kvm_node
    user: oneadmin
    settings:
      /etc/libvirt/qemu.conf: {block: user = "oneadmin", mode: "0600"}
    fallback_links:
      /usr/bin/qemu-kvm-one: qemu-system-x86_64
"""

RETURN = r"""
written:
  description: Files, directories and links that changed, or would.
  returned: success
  type: list
  elements: str
units:
  description: Units that were masked, started, enabled or restarted, or would be.
  returned: success
  type: list
  elements: str
"""

import grp
import os
import pwd
from collections.abc import Collection
from functools import partial

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.declared_files import (
    Declaration,
    apply_declaration,
    parse_file,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.marked_blocks import edit_file, set_blocks
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import (
    STARTED,
    enable_unit,
    outdated,
    run_systemctl,
    unit_states,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import (
    MODE,
    Changes,
    make_diff,
    make_directory,
    reporting_errors,
)

GROUPS = ("kvm", "libvirt")
# libvirtd is socket-activated and exits when idle. libvirt-guests shuts VMs down with the host.
DAEMON = "libvirtd.service"
GUESTS = "libvirt-guests.service"
POLKIT = "polkit.service"
LOCAL_SOCKETS = ("libvirtd.socket", "libvirtd-ro.socket")
NETWORK_SOCKETS = ("libvirtd-tcp.socket", "libvirtd-tls.socket")


def configure_files(module: AnsibleModule) -> Changes:
    """Write the hooks, links and blocks that differ."""
    params = module.params
    links = {path: target for path, target in params["fallback_links"].items() if not os.path.lexists(path)}
    targets = [os.path.join(os.path.dirname(path), target) for path, target in links.items()]
    for path in (*params["settings"], *targets):
        if not module.check_mode and not os.path.exists(path):
            module.fail_json(msg=f"{path} does not exist: install the node's packages, or reinstall the one with it.")
    hooks = {path: parse_file(text, secret=False) for path, text in params["hooks"].items()}
    changes = apply_declaration(module, Declaration({}, hooks, links))
    edit = partial(set_blocks, author=params["author"])
    for path, wanted in params["settings"].items():
        blocks = {"settings of OpenNebula": wanted["block"]}
        edit_file(module, path, int(wanted["mode"], 8), partial(edit, blocks=blocks, prepend=True), changes)
    for path, rules in params["apparmor"].items():
        edit_file(module, path, MODE, partial(edit, blocks={"datastores of OpenNebula": rules}), changes)
    for path, lines in params["guests_defaults"].items():
        edit_file(module, path, MODE, partial(edit, blocks={"shutdown of VMs": lines}, prepend=True), changes)
    return changes


def is_member(user: str, group: str) -> bool:
    """Return whether a group exists and lists the user."""
    try:
        return user in grp.getgrnam(group).gr_mem
    except KeyError:
        return False


def join_groups(module: AnsibleModule, user: str, changes: Changes) -> None:
    """Add the user to the groups that it lacks."""
    missing = ",".join(group for group in GROUPS if not is_member(user, group))
    if missing:
        changes.add("/etc/group", make_diff("/etc/group", "", f"{user} is in {missing}\n"))
        if not module.check_mode:
            usermod = module.get_bin_path("usermod", required=True)
            module.run_command([usermod, "--append", "--groups", missing, user], check_rc=True)


def own_directory(module: AnsibleModule, path: str, user: str) -> bool:
    """Give a directory and its contents to the user, without following links in it. Return whether that is a change."""
    try:
        uid = pwd.getpwnam(user).pw_uid
    except KeyError:
        # Only in check mode: otherwise usermod has already failed.
        return True
    changed = not os.path.isdir(path)
    if changed and module.check_mode:
        return True
    make_directory(path)
    for _root, directories, files, parent in os.fwalk(os.path.realpath(path)):
        for name in (".", *directories, *files):
            if os.lstat(name, dir_fd=parent).st_uid != uid:
                changed = True
                if not module.check_mode:
                    os.chown(name, uid, -1, dir_fd=parent, follow_symlinks=False)
    return changed


def manage_units(module: AnsibleModule, predicted: Collection[str]) -> list[str]:
    """Bring libvirt's units into the right state, and return those that changed."""
    units = unit_states(module, [DAEMON, GUESTS, POLKIT, *LOCAL_SOCKETS, *NETWORK_SOCKETS])
    active = {name for name, unit in units.items() if unit.get("ActiveState") == "active"}
    enabled = {name for name, unit in units.items() if unit.get("UnitFileState") == "enabled"}
    if POLKIT not in active:
        # libvirt asks polkit about each of the user's connections, which starts it on demand. If polkitd was installed
        # while packages could not touch services, D-Bus refuses it its name. Starting polkit is no test for that:
        # polkit 126 reports success before it exits.
        run_systemctl(module, "reload-or-restart", "dbus.service")
    masked = [name for name in NETWORK_SOCKETS if name in active or units[name].get("UnitFileState") != "masked"]
    for name in masked:
        run_systemctl(module, "mask", name)
        if name in active:
            run_systemctl(module, "stop", name)
    started = [name for name in (*LOCAL_SOCKETS, *enabled & {GUESTS}) if name not in active & enabled]
    for name in started:
        enable_unit(module, name, units[name], wanted=True)
        run_systemctl(module, "start", name)
    files = [os.path.realpath(path) for path in (*module.params["settings"], *module.params["hooks"])]
    if not outdated(units[DAEMON], files, STARTED, predicted):
        return [*masked, *started]
    run_systemctl(module, "restart", DAEMON)
    return [*masked, *started, DAEMON]


def main() -> None:
    """Correct the files and the user, then the units."""
    module = AnsibleModule(
        argument_spec={
            "settings": {"type": "dict", "default": {}},
            "apparmor": {"type": "dict", "default": {}},
            "guests_defaults": {"type": "dict", "default": {}},
            "hooks": {"type": "dict", "default": {}},
            "author": {"type": "str", "required": True},
            "user": {"type": "str", "required": True},
            "user_directories": {"type": "list", "elements": "path", "default": []},
            "fallback_links": {"type": "dict", "default": {}},
            "configure": {"type": "bool", "default": True},
            "manage_units": {"type": "bool", "default": True},
        },
        supports_check_mode=True,
    )
    user, changes = module.params["user"], Changes([], [], [])
    if module.params["configure"]:
        changes = configure_files(module)
        join_groups(module, user, changes)
        for path in module.params["user_directories"]:
            with reporting_errors(module, path):
                if own_directory(module, path, user):
                    changes.add(path, make_diff(path, "", f"owned by {user}\n"))
    predicted = changes.modified if module.check_mode else []
    units = manage_units(module, predicted) if module.params["manage_units"] else []
    module.exit_json(changed=bool(changes.written or units), written=changes.written, units=units, diff=changes.diff)


if __name__ == "__main__":
    main()
