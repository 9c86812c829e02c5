#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin of the same name, which runs on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vault_password
short_description: Encrypt an inventory's secrets with a new vault password
version_added: 0.9.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Generates a password, and encrypts with it every file and every C(!vault) value that the old one opens.
  - All results are written as hidden files with the suffix C(.rekeyed) before any is renamed.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
  idempotent:
    support: none
options:
  password_file:
    description: The file with the vault password.
    type: path
    required: true
  paths:
    description: The files and directories to search. Hidden entries of a directory are skipped, as Ansible skips them.
    type: list
    elements: path
    required: true
"""

EXAMPLES = r"""
- name: Replace the vault password
  nebula.ha.vault_password:
    password_file: inventories/mine/.vault-password
    paths: [inventories/mine]
"""

RETURN = r"""
written:
  description: The files that were encrypted again, or would be.
  returned: success
  type: list
  elements: str
"""
