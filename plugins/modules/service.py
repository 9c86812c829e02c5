#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage a service's packages, files and systemd units."""

from __future__ import annotations

DOCUMENTATION = r"""
module: service
short_description: Install, configure and start a service in one task
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Writes files, installs packages and starts units as needed. Files are written first, so that a service started by
    its package is already configured. Files and directories whose owner or group does not exist yet follow
    O(packages) and O(users).
  - A service that runs with outdated files is not restarted. It is listed in RV(restart) or RV(reload), so that a role
    can restart one host at a time. This is determined from file and unit timestamps, so the next run completes an
    interrupted one.
  - If O(files) has launchers of P(nebula.ha.program#lookup) whose code the host lacks, M(nebula.ha.runtime) runs first.
  - Files below C(/etc/sysctl.d), C(/etc/tmpfiles.d) and C(/usr/local/share/ca-certificates) take effect at once.
    So does a negative C(OOMScoreAdjust) in a drop-in.
  - In check mode, RV(missing) lists the packages that would be installed. If there are any, the units are not
    inspected.
  - C(--skip-tags install) ignores O(packages). C(--skip-tags configure) ignores O(files), O(secret_files),
    O(directories), O(settings) and O(users). C(--skip-tags service) ignores O(units) and O(stopped), and
    prevents packages from starting services.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.files
  - nebula.ha.internal
options:
  packages:
    description: Debian packages to install, without recommended packages.
    type: list
    elements: str
    default: []
  policy_rc_d:
    description: Exit status of C(policy-rc.d) during the installation. V(101) prevents packages from starting services.
    type: int
  obsolete:
    description:
      - Glob patterns of directories to remove after O(files) are written, such as earlier versions of a program.
      - A directory that holds one of O(files) is kept. Nothing is removed if O(files) is empty.
    type: list
    elements: str
    default: []
  validate:
    description:
      - Validation commands by path in O(files) or O(secret_files). A file is written only if its command succeeds.
        C(%s) is replaced by the file to check.
      - These files are written after the packages are installed, because the packages provide the commands.
    type: dict
    default: {}
  settings:
    description:
      - Edits to the configuration files of OpenNebula services other than oned, by path. Each has the C(settings) and
        C(items) of M(nebula.ha.service_conf). They are applied after the packages have installed the files.
    type: dict
    default: {}
  users:
    description: System users to create, without a home directory or login shell.
    type: list
    elements: str
    default: []
  units:
    description:
      - Units to start and enable, by name. The optional lists C(restart) and C(reload) name the files whose change
        requires a restart or reload.
      - Set C(started) to V(false) to leave a unit's running state unchanged, C(enabled) to V(false) to disable it at
        boot, or C(wait) to V(false) to request its start without waiting.
      - Set C(at_once) to V(true) to restart or reload a unit in this task, if it needs no coordination between hosts.
        A unit that has a launcher among its C(restart) files still restarts on one host at a time.
    type: dict
    default: {}
  has_turn:
    description: No other host is restarting its programs. The action plugin sets this.
    type: bool
    default: false
  stopped:
    description:
      - Units to stop and disable, unless they are in O(units). Units that do not exist are ignored.
      - A pattern, such as C(one@*.service), matches all loaded units.
    type: list
    elements: str
    default: []
seealso:
  - module: nebula.ha.service_conf
  - module: nebula.ha.unit_info
"""

EXAMPLES = r"""
- name: Install and start memcached
  nebula.ha.service:
    packages: [memcached]
    files:
      /etc/memcached.conf: "{{ lookup('ansible.builtin.template', 'memcached.conf.j2') }}"
    units:
      memcached:
        restart: [/etc/memcached.conf]
  register: memcached
"""

RETURN = r"""
missing:
  description: Packages that were not installed before.
  returned: success
  type: list
  elements: str
written:
  description: Files and directories that changed, or would.
  returned: success
  type: list
  elements: str
removed:
  description: Directories in O(obsolete) that were removed, or would be.
  returned: success
  type: list
  elements: str
started:
  description: Units that had to be started, or whose enabled state changed.
  returned: success
  type: list
  elements: str
inactive:
  description: Those of O(units) that were not active before.
  returned: if no package was missing
  type: list
  elements: str
restart:
  description: Running units that need a restart to read a changed file.
  returned: success
  type: list
  elements: str
reload:
  description: Running units that need a reload to read a changed file.
  returned: success
  type: list
  elements: str
needs_runtime:
  description: Tells the action plugin to install the runtime, and to run the module again.
  returned: if a launcher's code is missing or differs
  type: bool
needs_turn:
  description: The units that the action plugin must restart when it is this host's turn.
  returned: success
  type: list
  elements: str
"""

import glob
import os
import pwd
import re
import shutil
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.service_conf import write_settings
from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import ROOT, read_entry
from ansible_collections.nebula.ha.plugins.module_utils._runtime.tree import provides
from ansible_collections.nebula.ha.plugins.module_utils._system.declared_files import (
    ARGUMENT_SPEC,
    CONTENT_OPTIONS,
    apply_declaration,
    read_declaration,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.dpkg import installed
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import HiddenOptions
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import (
    CHANGED,
    STARTED,
    UNITS,
    apply_oom_score,
    enable_unit,
    expand_patterns,
    needs_daemon_reload,
    outdated,
    run_systemctl,
    start_unit,
    stop_unit,
    unit_states,
    unloaded_drop_ins,
)

# Seconds to wait for a unit to become active.
WAIT_S = 120
# (test, apply) commands by directory, which make boot-time configuration take effect immediately. A file is applied if
# its test fails, or on every run if there is no test.
APPLY_COMMANDS: dict[str, tuple[list[str], list[str]]] = {
    "/etc/sysctl.d/": ([], ["sysctl", "--quiet", "--load", "%s"]),
    "/etc/tmpfiles.d/": ([], ["systemd-tmpfiles", "--create", "%s"]),
    "/usr/local/share/ca-certificates/": (["openssl", "verify", "%s"], ["update-ca-certificates", "--fresh"]),
}
USERADD = ["useradd", "--system", "--no-create-home", "--home-dir", "/nonexistent", "--shell", "/usr/sbin/nologin"]


def find_missing_packages(module: Any, packages: Sequence[str]) -> list[str]:
    """Return the packages that are not installed. Names with a version or other qualifier are left to apt."""
    if not packages:
        return []
    plain = {name: re.split("[=>:]", name)[0] for name in packages}
    dpkg = module.get_bin_path("dpkg-query", required=True)
    showformat = "--showformat=${db:Status-Abbrev} ${Package}\\n"
    _code, out, _error = module.run_command([dpkg, "--show", showformat, *plain.values()])
    rows = [line.split() for line in out.splitlines()]
    present = {row[1] for row in rows if len(row) == 2 and installed(row[0])}
    return [name for name in packages if plain[name] not in present or (plain[name] != name and not module.check_mode)]


def add_users(module: Any, users: Sequence[str]) -> list[str]:
    """Create the missing system users and return their names."""
    known = {entry.pw_name for entry in pwd.getpwall()}
    added = [name for name in users if name not in known]
    if not module.check_mode:
        for name in added:
            module.run_command([*USERADD, "--user-group", name], check_rc=True)
    return added


def remove_obsolete(module: Any, patterns: Iterable[str], files: Collection[str]) -> list[str]:
    """Remove the directories that match a pattern and hold none of the files, and return them."""
    matches = sorted(path for pattern in patterns for path in glob.glob(pattern)) if files else []
    removed = [path for path in matches if not any(name.startswith(f"{path}/") for name in files)]
    if not module.check_mode:
        for path in removed:
            shutil.rmtree(path)
    return removed


def apply_files(module: Any, paths: Iterable[str]) -> list[str]:
    """Apply files that an interrupted run may have written but not applied. Return those whose test failed."""
    found = []
    for path in paths:
        for directory, commands in APPLY_COMMANDS.items():
            if not path.startswith(directory):
                continue
            test, command = ([word.replace("%s", path) for word in words] for words in commands)
            failed = bool(test) and module.run_command(test)[0] != 0
            if failed:
                found.append(path)
            if (failed or not test) and not module.check_mode:
                module.run_command(command, check_rc=True)
    return found


def find_affected_units(paths: Iterable[str], known: Sequence[str]) -> list[str]:
    """Return the units, other than `known` and templates, that have unit files or drop-ins among the paths."""
    names = dict.fromkeys(path[len(UNITS) :].split(".d/")[0] for path in paths if path.startswith(UNITS))
    named = {*known, *(f"{name}.service" for name in known)}
    return [name for name in names if name not in named and "@." not in name]


def load_unit_files(module: Any, states: Sequence[Mapping[str, str]], files: Collection[str]) -> list[str]:
    """Reload systemd if a unit needs it, and return those of `files` that are drop-ins it had not loaded.

    A service that started in the meantime runs without such a drop-in. A new modification time marks the service as
    outdated, also for the next run if this one is interrupted.
    """
    unloaded = [path for state in states for path in unloaded_drop_ins(state) if path in files]
    if not module.check_mode:
        for path in unloaded:
            os.utime(path)
    if any(map(needs_daemon_reload, states)):
        run_systemctl(module, "daemon-reload")
    return unloaded


def ensure_started(module: Any, name: str, unit: dict[str, str], wanted: Mapping[str, Any]) -> bool:
    """Enable and start a unit as requested. Return whether that is a change."""
    enabled = enable_unit(module, name, unit, wanted=wanted.get("enabled", True))
    wait = WAIT_S if wanted.get("wait", True) else None
    return (wanted.get("started", True) and start_unit(module, name, unit, wait)) or enabled


class Module(HiddenOptions, AnsibleModule):
    """Hides the files' contents."""

    hidden = CONTENT_OPTIONS


def main() -> None:
    """Write the files and manage the units.

    If packages are missing, the action plugin installs them and runs the module again.
    """
    module = Module(
        argument_spec={
            **ARGUMENT_SPEC,
            "packages": {"type": "list", "elements": "str", "default": []},
            "policy_rc_d": {"type": "int"},
            "obsolete": {"type": "list", "elements": "str", "default": []},
            "validate": {"type": "dict", "default": {}},
            "settings": {"type": "dict", "default": {}},
            "users": {"type": "list", "elements": "str", "default": []},
            "units": {"type": "dict", "default": {}},
            "has_turn": {"type": "bool", "default": False},
            "stopped": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    declared = read_declaration(module)
    files, validate, units = declared.files, module.params["validate"], module.params["units"]
    launchers = {path: entry for path, file in files.items() if (entry := read_entry(file.content))}
    if launchers and not module.check_mode and not provides(Path(ROOT), launchers.values()):
        module.exit_json(changed=False, needs_runtime=True)
    missing_packages = find_missing_packages(module, module.params["packages"])
    if missing_packages:
        early = declared.without(validate)
        if not module.check_mode:
            early = early.without(declared.find_unowned())
        changes = apply_declaration(module, early)
        result = {"written": changes.written, "diff": changes.diff}
        module.exit_json(
            changed=True, missing=missing_packages, removed=[], started=[], restart=[], reload=[], **result
        )
    users = add_users(module, module.params["users"])
    changes = apply_declaration(module, declared, validate)
    removed = remove_obsolete(module, module.params["obsolete"], files)
    for path, wanted in module.params["settings"].items():
        _lines, diff = write_settings(module, path, wanted.get("settings", {}), wanted.get("items", {}))
        if diff["before"] != diff["after"]:
            changes.add(path, diff)
    # Timestamps do not show what check mode would write.
    predicted = changes.modified if module.check_mode else []
    applied = apply_files(module, [path for path in files if path not in predicted])
    unwanted = [name for name in expand_patterns(module, module.params["stopped"]) if name not in units]
    managed = [*units, *unwanted]
    states = unit_states(module, [*managed, *find_affected_units(list(files), managed)])
    predicted = predicted + load_unit_files(module, list(states.values()), files)
    for state in () if module.check_mode else states.values():
        apply_oom_score(state, {path: file.content for path, file in files.items()})
    stopped = [name for name in unwanted if stop_unit(module, name, states[name])]
    restart = [name for name in units if outdated(states[name], units[name].get("restart", []), STARTED, predicted)]
    reload = [
        name
        for name in units
        if name not in restart and outdated(states[name], units[name].get("reload", []), CHANGED, predicted)
    ]
    refreshed = [name for name in restart + reload if units[name].get("at_once")]
    has_turn = module.params["has_turn"] or module.check_mode
    waiting = [name for name in refreshed if not has_turn and launchers.keys() & units[name].get("restart", [])]
    for name in (name for name in refreshed if name not in waiting):
        run_systemctl(module, "restart" if name in restart else "reload", name)
    newly_started = [name for name in units if ensure_started(module, name, states[name], units[name])]
    module.exit_json(
        changed=bool(changes.written or removed or applied or users or newly_started or stopped or refreshed),
        missing=[],
        needs_turn=waiting,
        removed=removed,
        started=newly_started,
        inactive=[name for name in units if states[name].get("ActiveState") != "active"],
        restart=[name for name in restart if name not in refreshed],
        reload=[name for name in reload if name not in refreshed],
        written=changes.written,
        diff=changes.diff,
    )


if __name__ == "__main__":
    main()
