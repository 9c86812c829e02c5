# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Suggest the commands to run after a health report."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Mapping
from typing import Any

from ansible import context
from ansible_collections.nebula.ha.plugins.plugin_utils._health.next_steps import Secrets, Start, next_lines


def next_steps(
    verdict: Mapping[str, Any],
    inventory_dir: str | None,
    certificate: str = "",
    templates: Iterable[str] = (),
    acme: str = "",
    new_release: bool = False,
) -> list[str]:
    """Return login instructions and commands that work in the shell from which this run was started."""
    arguments = context.CLIARGS
    start = Start(
        program=os.path.abspath(sys.argv[0]),
        folder=os.getcwd(),
        inventory=tuple(arguments.get("inventory") or ()),
        vault_files=tuple(arguments.get("vault_password_files") or ()),
        vault_ids=tuple(arguments.get("vault_ids") or ()),
        ask_vault=bool(arguments.get("ask_vault_pass")),
        ask_become=bool(arguments.get("become_ask_pass")),
        environment=os.environ.get("VIRTUAL_ENV", ""),
        path=os.environ.get("PATH", "").split(os.pathsep),
    )
    return next_lines(
        verdict,
        start,
        Secrets(
            _find_inventory_file(inventory_dir, "vault.yml"),
            certificate,
            _find_inventory_file(inventory_dir, "ca.crt"),
            acme,
        ),
        templates,
        new_release,
    )


def _find_inventory_file(inventory_dir: str | None, name: str) -> str:
    """Return the path of a file created by playbooks/secrets.yml.

    Return an empty string if it does not exist, for example with a host list on the command line.
    """
    path = os.path.join(inventory_dir or "", "group_vars", "all", name)
    return path if inventory_dir and os.path.exists(path) else ""
