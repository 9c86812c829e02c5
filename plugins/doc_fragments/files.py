# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of the modules that manage files and directories."""

from __future__ import annotations


class ModuleDocFragment:
    """The options in module_utils/_system/declared_files.py."""

    DOCUMENTATION = r"""
options:
  files:
    description:
      - Files by path. A value is the file's content, or a mapping of C(content) and optionally C(owner), C(group) and
        C(mode), an octal number in quotes. Missing parent directories are created.
      - By default, a file belongs to root and has mode V(0644), or V(0755) if it starts with C(#!).
      - A file is replaced atomically. It keeps its modification time if only its owner, group or mode changes.
      - The contents appear in diffs. Use O(secret_files) for secrets.
    type: dict
    default: {}
  secret_files:
    description: Like O(files), but the default mode is V(0600), and the contents are never logged or returned.
    type: dict
    default: {}
    version_added: 0.6.0
  directories:
    description:
      - Directories by path, each with the optional C(owner), C(group) and C(mode). They are corrected before the files.
      - By default, a directory belongs to root and has mode V(0755).
    type: dict
    default: {}
    version_added: 0.6.0
notes:
  - A symbolic link to a directory is followed only if it belongs to root or to the owner of that directory. A symbolic
    link in place of a file is replaced.
"""
