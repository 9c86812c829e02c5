#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a load balancer's certificate and find the interface for its virtual IP."""

from __future__ import annotations

DOCUMENTATION = r"""
module: balancer_info
short_description: Check a load balancer's certificate and find the interface for its virtual IP
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Reads in one call what P(nebula.ha.balancer#role) needs to know about a host. Changes nothing.
requirements:
  - cryptography, if O(ca) is set and the key exists
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  certificate:
    description: Path of the certificate. The key has the same path with C(.key) appended.
    type: path
    required: true
  ca:
    description: The CA that should have signed the certificate, in PEM format. If empty, RV(current) is false.
    type: str
    default: ""
  names:
    description: The subject alternative names that the certificate should have, with the prefix C(DNS:) or C(IP:).
    type: list
    elements: str
    default: []
  renew_days:
    description: For how many more days the certificate should be valid.
    type: int
    default: 0
  outdated_by:
    description: A path whose existence makes RV(current) false. Empty for none.
    type: str
    default: ""
    version_added: 0.7.0
  address:
    description: The host's own IPv4 address. The module fails if no interface has it. Empty skips the search.
    type: str
    default: ""
seealso:
  - module: nebula.ha.haproxy_certificate
"""

EXAMPLES = r"""
- name: Check the certificate and find the interface
  nebula.ha.balancer_info:
    certificate: /etc/haproxy/one.pem
    ca: "{{ one_ca_certificate }}"
    names: ["IP:192.0.2.10", "DNS:cloud.example.org"]
    renew_days: 60
    address: 192.0.2.21
  register: balancer
"""

RETURN = r"""
exists:
  description: Whether the certificate file exists.
  returned: success
  type: bool
current:
  description: Whether the certificate matches a usable key, O(ca), O(names) and O(renew_days).
  returned: success
  type: bool
key_usable:
  description: Whether the key is a P-256 key that can be kept for a new certificate. False without O(ca).
  returned: success
  type: bool
key_exposed:
  description: Whether the key exists with a mode other than C(0600), or belongs to another user or group.
  returned: success
  type: bool
interface:
  description: The interface that has O(address). Empty without O(address).
  returned: success
  type: str
"""

import contextlib
import ipaddress
import json
import os
import stat
import traceback
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule, missing_required_lib

try:
    from cryptography import x509
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives import serialization
    from cryptography.hazmat.primitives.asymmetric import ec

    CRYPTOGRAPHY_ERROR: str | None = None
except ImportError:
    CRYPTOGRAPHY_ERROR = traceback.format_exc()


def find_interface(module: AnsibleModule, address: str) -> str:
    """Return the name of the interface that has the address, or fail."""
    command = [module.get_bin_path("ip", required=True), "-json", "-4", "address", "show", "to", address]
    # ip prints an empty object for each interface that does not match.
    names = [link["ifname"] for link in json.loads(module.run_command(command, check_rc=True)[1]) if "ifname" in link]
    if not names:
        module.fail_json(
            msg=f"No interface of this host has the address {address}, so there is no interface for the virtual IP. "
            "Set one_address to one of this host's addresses."
        )
    return str(names[0])


def is_exposed(path: Path) -> bool:
    """Return whether a file exists and is not restricted to the current user."""
    if not path.exists():
        return False
    status = path.stat()
    return (stat.S_IMODE(status.st_mode), status.st_uid, status.st_gid) != (0o600, os.geteuid(), os.getegid())


def load_key(path: Path) -> ec.EllipticCurvePrivateKey | None:
    """Return the private key, or None if it is missing, damaged, encrypted or not a P-256 key."""
    try:
        key = serialization.load_pem_private_key(path.read_bytes(), password=None)
    except (FileNotFoundError, TypeError, ValueError, UnsupportedAlgorithm):
        return None
    return key if isinstance(key, ec.EllipticCurvePrivateKey) and isinstance(key.curve, ec.SECP256R1) else None


def normalize_names(names: Iterable[str]) -> set[str]:
    """Return the names with IP addresses in their canonical form."""
    return {f"IP:{ipaddress.ip_address(name[3:])}" if name.startswith("IP:") else name for name in names}


def read_names(certificate: x509.Certificate) -> set[str]:
    """Return a certificate's subject alternative names."""
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return {f"{'IP' if isinstance(name, x509.IPAddress) else 'DNS'}:{name.value}" for name in names}


def is_issued_by(certificate: x509.Certificate, ca: x509.Certificate) -> bool:
    """Return whether a certificate names the CA's key as its issuer's."""
    try:
        identifier = ca.extensions.get_extension_for_class(x509.SubjectKeyIdentifier).value
    except x509.ExtensionNotFound:
        identifier = x509.SubjectKeyIdentifier.from_public_key(ca.public_key())
    authority = certificate.extensions.get_extension_for_class(x509.AuthorityKeyIdentifier).value
    return authority.key_identifier == identifier.digest


def is_valid_at(certificate: x509.Certificate, moment: datetime) -> bool:
    """Return whether a time is within a certificate's validity period."""
    if hasattr(certificate, "not_valid_after_utc"):
        return certificate.not_valid_before_utc <= moment <= certificate.not_valid_after_utc
    # Debian 12 has cryptography 38, which offers only naive times.
    return certificate.not_valid_before <= moment.replace(tzinfo=None) <= certificate.not_valid_after


def is_current(path: Path, key: ec.EllipticCurvePrivateKey, ca: x509.Certificate, names: set[str], days: int) -> bool:
    """Return whether the certificate can stay. A missing or damaged one cannot."""
    with contextlib.suppress(FileNotFoundError, ValueError, UnsupportedAlgorithm, x509.ExtensionNotFound):
        certificate = x509.load_pem_x509_certificate(path.read_bytes())
        public_key = certificate.public_key()
        return (
            isinstance(public_key, ec.EllipticCurvePublicKey)
            and public_key.public_numbers() == key.public_key().public_numbers()
            and is_issued_by(certificate, ca)
            and read_names(certificate) == names
            and is_valid_at(certificate, datetime.now(UTC) + timedelta(days=days))
        )
    return False


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "certificate": {"type": "path", "required": True},
            "ca": {"type": "str", "default": ""},
            "names": {"type": "list", "elements": "str", "default": []},
            "renew_days": {"type": "int", "default": 0},
            "outdated_by": {"type": "str", "default": ""},
            "address": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    params = module.params
    path, key_path = Path(params["certificate"]), Path(f"{params['certificate']}.key")
    key, current = None, False
    try:
        if params["ca"] and key_path.exists():
            if CRYPTOGRAPHY_ERROR:
                module.fail_json(msg=missing_required_lib("cryptography"), exception=CRYPTOGRAPHY_ERROR)
            key = load_key(key_path)
        if key and not os.path.exists(params["outdated_by"]):
            ca = x509.load_pem_x509_certificate(params["ca"].encode())
            current = is_current(path, key, ca, normalize_names(params["names"]), params["renew_days"])
    except (OSError, ValueError) as error:
        module.fail_json(
            msg=f"Cannot compare {path} with the CA and the names: {error}. Check the file, one_ca_certificate and "
            "balancer_certificate_names."
        )
    module.exit_json(
        changed=False,
        exists=path.exists(),
        current=current,
        key_usable=key is not None,
        key_exposed=is_exposed(key_path),
        interface=find_interface(module, params["address"]) if params["address"] else "",
    )


if __name__ == "__main__":
    main()
