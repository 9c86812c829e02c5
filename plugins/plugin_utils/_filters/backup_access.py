# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive how the cloud's hosts reach the backup repository."""

from __future__ import annotations

import functools
import hashlib
from dataclasses import asdict
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._backup.location import SFTP, parse_location

try:
    from cryptography.hazmat.primitives import serialization
    from cryptography.hazmat.primitives.asymmetric import ec

    HAS_CRYPTOGRAPHY = True
except ImportError:
    HAS_CRYPTOGRAPHY = False


@functools.lru_cache(maxsize=1)
def derive_key(password: str) -> tuple[str, str]:
    """Return a private and a public SSH key. Changing this derivation would lock every cloud out of its backups."""
    if not HAS_CRYPTOGRAPHY:
        raise AnsibleFilterError("backup_access needs the Python package cryptography on the controller.")
    # The backup server knows the public key, so guessing the password from it must be as costly as with restic.
    seed = hashlib.scrypt(password.encode(), salt=b"nebula.ha backup ssh", n=2**15, r=8, p=1, maxmem=2**26, dklen=31)
    # ECDSA, because OpenSSH's own format, which Ed25519 needs, differs on every run.
    key = ec.derive_private_key(int.from_bytes(seed, "big") + 1, ec.SECP256R1())
    private = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()
    )
    public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    return private.decode(), f"{public.decode()} nebula-backup"


def backup_access(repository: str, password: str) -> dict[str, Any]:
    """Return the parts of a repository's location, and the SSH key for it."""
    location = parse_location(str(repository))
    private, public = derive_key(str(password)) if location.kind == SFTP else ("", "")
    return {**asdict(location), "private_key": private, "public_key": public}
