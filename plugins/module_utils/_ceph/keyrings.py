# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the keyrings on this host that no derived key may overwrite."""

from __future__ import annotations

from pathlib import Path

from .identity import AES256K_KEY

ROOT = Path("/")
PATTERNS = ("etc/ceph/*.keyring", "var/lib/ceph/bootstrap-osd/ceph.keyring", "var/lib/ceph/m*/*/keyring")


def list_kept_keyrings() -> list[str]:
    """Return the paths of the keyrings that have a key of the type aes256k."""
    paths = (path for pattern in PATTERNS for path in sorted(ROOT.glob(pattern)) if path.is_file())
    return [str(path) for path in paths if AES256K_KEY.search(path.read_text(encoding="utf-8", errors="replace"))]
