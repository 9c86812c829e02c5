# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select and read the extra variables that belong in the inventory."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .._preflight.findings import SECRETS, InvalidSetting
from .._preflight.spelling import warn_about_variables
from .._settings.cloud_variables import SETTINGS, read
from .._settings.role_options import check_role_variables, options
from .model import ProposalError

# Ansible's connection variables, with the name under which each is written.
CONNECTION = {
    **{
        f"ansible_{name}": f"ansible_{name}"
        for name in (
            *("user", "port", "password", "connection", "python_interpreter", "control_path_dir"),
            *("become_method", "become_password", "become_exe", "become_flags", "timeout", "host_key_checking"),
            *("ssh_private_key_file", "ssh_args", "ssh_common_args", "ssh_extra_args", "ssh_timeout", "ssh_retries"),
        )
    },
    "ansible_ssh_user": "ansible_user",
    "ansible_ssh_port": "ansible_port",
    "ansible_ssh_pass": "ansible_password",
    "ansible_ssh_password": "ansible_password",
    "ansible_become_pass": "ansible_become_password",
    "ansible_private_key_file": "ansible_ssh_private_key_file",
}
# In an inventory, these would confirm or repeat a destructive step in every run.
_ONE_RUN_PREFIXES = (
    "init_",
    "secrets_",
    "uninstall_",
    "import_vm_",
    "remove_",
    "restore_",
    "recover_",
    "one_ceph_wipe",
)


def select(names: Sequence[str]) -> list[str]:
    """Return the names of the variables to write. Raise ProposalError for a misspelled one, which would be lost."""
    known = {*SETTINGS, *options()}
    if misspelled := warn_about_variables([name for name in names if name not in known], tuple(SETTINGS)):
        raise ProposalError(*misspelled)
    return [
        name for name in names if name in known and not name.startswith(_ONE_RUN_PREFIXES) and "_confirm" not in name
    ]


def normalize(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the variables as preflight reads them. Raise ProposalError if invalid."""
    found = {name: read(name, value) for name, value in values.items()}
    findings = [value.fault for value in found.values() if isinstance(value, InvalidSetting)]
    findings += check_role_variables("", found)
    if findings:
        raise ProposalError(
            *(finding.redacted([values.get(name) for name in SECRETS]).sentence for finding in findings)
        )
    # The readers convert resources to OpenNebula's notation, so keep those as typed.
    return {**found, **{name: value for name, value in values.items() if isinstance(value, Mapping) and name in found}}
