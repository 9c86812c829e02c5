#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage an nftables table and the systemd unit that loads it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: nft_table
short_description: Manage an nftables table and the systemd unit that loads it
version_added: 0.3.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Validates the rules with nft, and writes them together with the files of the unit that loads them. This is a single
    task because it runs on every host.
  - Detects drift by loading the rules into a temporary network namespace and comparing that table with the live one,
    ignoring counters. This finds rules that were flushed, edited by hand, or written but not loaded by an interrupted
    run. The live table is only loaded by the unit, which O(load) triggers.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  name:
    description: Name of the table in the C(inet) family.
    type: str
    required: true
  path:
    description: Path of the rules file.
    type: path
    required: true
  rules:
    description: The nft script that recreates the table. It must not refer to any interface other than C(lo).
    type: str
    required: true
  unit:
    description: The unit that loads the rules.
    type: str
    required: true
  unit_files:
    description: Contents of the unit's files, by path.
    type: dict
    default: {}
  load:
    description: Enable and run the unit if the rules are not loaded or would not be loaded after a reboot.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Write and load the firewall rules
  nebula.ha.nft_table:
    name: nebula_ha_firewall
    path: /etc/nebula-ha/firewall.nft
    rules: "{{ lookup('ansible.builtin.template', 'table.nft.j2') }}"
    unit: nebula-firewall
    load: true
"""

RETURN = r"""
written:
  description: Files that were written, or would be.
  returned: success
  type: list
  elements: str
current:
  description: Whether the live table matched the rules before O(load) was applied.
  returned: success
  type: bool
ready:
  description: Whether the unit is active and enabled, and systemd has loaded the current unit files.
  returned: success
  type: bool
"""

import os
import tempfile
from collections.abc import Iterable
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import (
    enable_unit,
    needs_daemon_reload,
    run_systemctl,
    unit_states,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import write_files

# Table and file names are passed as arguments, so the shell never interprets them.
LOAD_AND_LIST = '"$1" --file "$2" && exec "$1" --stateless list table inet "$3"'


def is_table_current(module: Any, nft: str, name: str, rules: str) -> bool:
    """Return whether the live table matches the rules. Fail the module if nft rejects them."""
    descriptor, file = tempfile.mkstemp(dir=module.tmpdir, suffix=".nft")
    with os.fdopen(descriptor, "w", encoding="utf-8") as handle:
        handle.write(rules)
    code, _out, error = module.run_command([nft, "--check", "--file", file])
    if code:
        module.fail_json(msg=f"nft rejected the rules of table {name}: {error.strip()}")
    missing, live, _error = module.run_command([nft, "--stateless", "list", "table", "inet", name])
    if missing:
        return False
    unshare = module.get_bin_path("unshare", required=True)
    failed, expected, error = module.run_command(
        [unshare, "--net", "--", "/bin/sh", "-c", LOAD_AND_LIST, "sh", nft, file, name]
    )
    if failed:
        module.fail_json(
            msg=f"Cannot load the rules of table {name} in a temporary network namespace to compare them with the "
            f"live table: {error.strip()}. Try 'unshare --net nft list ruleset' as root on this host."
        )
    return bool(live == expected)


def is_unit_ready(module: Any, unit: str, files: Iterable[str]) -> bool:
    """Return whether a unit is active and enabled, and its files and drop-ins need no daemon-reload."""
    directories = {os.path.basename(os.path.dirname(path)) for path in files}
    others = [directory[: -len(".d")] for directory in sorted(directories) if directory.endswith(".d")]
    found = unit_states(module, [unit, *others])
    active_and_enabled = (found[unit].get("ActiveState"), found[unit].get("UnitFileState")) == ("active", "enabled")
    return active_and_enabled and not any(map(needs_daemon_reload, found.values()))


def main() -> None:
    """Compare with the live table, write the files that differ, and load the rules if requested."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "path": {"type": "path", "required": True},
            "rules": {"type": "str", "required": True},
            "unit": {"type": "str", "required": True},
            "unit_files": {"type": "dict", "default": {}},
            "load": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    name, rules, unit = (module.params[option] for option in ("name", "rules", "unit"))
    # In check mode, nftables may not be installed yet.
    nft = module.get_bin_path("nft", required=not module.check_mode)
    loaded = nft is not None and is_table_current(module, nft, name, rules)
    files: dict[str, str] = {module.params["path"]: rules, **module.params["unit_files"]}
    result = write_files(module, files)
    unit_ready = is_unit_ready(module, unit, module.params["unit_files"])
    load = module.params["load"] and not (loaded and unit_ready)
    if load:
        run_systemctl(module, "daemon-reload")
        enable_unit(module, unit, unit_states(module, [unit])[unit], wanted=True)
        run_systemctl(module, "start" if loaded else "reload-or-restart", unit)
    module.exit_json(changed=bool(result["written"] or load), current=loaded, ready=unit_ready, **result)


if __name__ == "__main__":
    main()
