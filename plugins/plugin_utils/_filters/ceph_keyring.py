# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the keyring of a user of the cloud's own Ceph cluster."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import render_keyring


def ceph_keyring(entity: str, secret: str) -> str:
    """Return a keyring with one user."""
    return render_keyring(secret, entity)
