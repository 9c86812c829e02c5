# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the front-ends' files for directory logins."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.files import render_files
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.reader import read_directories


def ldap_files(value: Any) -> dict[str, Any]:
    """Return the files of the declared directories. The driver runs as oneadmin, and must read the secret ones."""
    try:
        rendered = render_files(read_directories(value))
    except InvalidValueError as error:
        raise AnsibleFilterError(f"one_ldap: {error.problem}; {error.fix}.") from None
    access = {"group": "oneadmin", "mode": "0640"}
    secret = {path: {"content": content, **access} for path, content in rendered["secret_files"].items()}
    return {"files": rendered["files"], "secret_files": secret}
