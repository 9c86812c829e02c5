# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the cluster's ID and keys from one secret in the vault. No I/O.

Every run therefore computes the same keys, and a reinstalled host needs nothing from the other hosts.
"""

from __future__ import annotations

import base64
import hmac
import re
import struct
import uuid

KEY_BYTES = 16
# The type CEPH_CRYPTO_AES, a creation time of zero, and the length (CryptoKey::encode in Ceph's src/auth/Crypto.h).
_KEY_HEADER = struct.pack("<HIIH", 1, 0, 0, KEY_BYTES)
# A key of the type CEPH_CRYPTO_AES256KRB5, with 32 bytes, which Ceph 19.2.6 and 20.2.4 have added for CVE-2025-30156.
# No secret derives one, so whoever would write a derived key must keep such a key instead.
AES256K_KEY = re.compile(r"Ag[A-Za-z0-9+/]{57}=")
# A secret that has replaced another begins with the cluster's ID, which cannot change.
_KEPT_FSID = re.compile(r"([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}):keys:")


def _derive(secret: str, purpose: str) -> bytes:
    return hmac.digest(secret.encode(), purpose.encode(), "sha256")[:KEY_BYTES]


def derive_fsid(secret: str) -> str:
    """Return the cluster's ID."""
    kept = _KEPT_FSID.match(secret)
    return kept[1] if kept else str(uuid.UUID(bytes=_derive(secret, "fsid"), version=4))


def derive_key(secret: str, entity: str) -> str:
    """Return the key of an entity, such as client.admin."""
    return base64.b64encode(_KEY_HEADER + _derive(secret, f"key {entity}")).decode()


def render_keyring(secret: str, entity: str, capabilities: dict[str, str] | None = None) -> str:
    """Return an entity's section of a keyring."""
    lines = [f"key = {derive_key(secret, entity)}"]
    lines += ['caps {} = "{}"'.format(kind, text.replace('"', '\\"')) for kind, text in (capabilities or {}).items()]
    return f"[{entity}]\n" + "".join(f"\t{line}\n" for line in lines)
