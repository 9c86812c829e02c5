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
  days:
    description: The validity with which the series of certificates should have been signed.
    type: int
    default: 0
    version_added: 0.11.0
  renew_days:
    description: How many days before its end each certificate of the series should be replaced.
    type: int
    default: 0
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
    days: 365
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
  description:
    - Whether the certificate is the one that is due in its series, and the series matches a usable key, O(ca),
      O(names), O(days) and O(renew_days), and lasts as long as the CA.
  returned: success
  type: bool
key_usable:
  description: Whether the key can be kept, because it is a P-256 key and O(ca) has issued the installed certificate.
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
import time
import traceback
from collections.abc import Iterable
from datetime import UTC
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._system.certificate_series import (
    MAX_CERTIFICATES,
    Series,
    is_on_schedule,
    load_series,
)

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


def has_certificate_from(path: Path, ca: x509.Certificate) -> bool:
    """Return whether a file holds a certificate from the CA."""
    try:
        return is_issued_by(x509.load_pem_x509_certificate(path.read_bytes()), ca)
    except (FileNotFoundError, ValueError, x509.ExtensionNotFound):
        return False


def read_end(certificate: x509.Certificate) -> float:
    """Return when a certificate expires."""
    if hasattr(certificate, "not_valid_after_utc"):
        return certificate.not_valid_after_utc.timestamp()
    # Debian 12 has cryptography 38, which offers only naive times.
    return certificate.not_valid_after.replace(tzinfo=UTC).timestamp()


def matches(pem: str, key: ec.EllipticCurvePrivateKey, ca: x509.Certificate, names: set[str]) -> bool:
    """Return whether a certificate is for the key and the names, and from the CA."""
    certificate = x509.load_pem_x509_certificate(pem.encode())
    public_key = certificate.public_key()
    return (
        isinstance(public_key, ec.EllipticCurvePublicKey)
        and public_key.public_numbers() == key.public_key().public_numbers()
        and is_issued_by(certificate, ca)
        and read_names(certificate) == names
    )


def is_complete(series: Series, ca: x509.Certificate) -> bool:
    """Return whether a series ends with the CA, or has the maximum length and is less than half used."""
    if series.entries[-1].not_after == read_end(ca):
        return True
    return len(series.entries) == MAX_CERTIFICATES and time.time() < series.entries[MAX_CERTIFICATES // 2].use_from


def is_current(
    path: Path, key: ec.EllipticCurvePrivateKey, ca: x509.Certificate, names: set[str], days: tuple[int, int]
) -> bool:
    """Return whether the certificate and its series can stay. Missing or damaged ones cannot."""
    with contextlib.suppress(FileNotFoundError, ValueError, UnsupportedAlgorithm, x509.ExtensionNotFound):
        series = load_series(path)
        if series and (period := series.find_period(path.read_text(encoding="utf-8"))):
            return (
                (series.days, series.renew_days) == days
                and is_on_schedule(*period, time.time())
                and is_complete(series, ca)
                and all(matches(entry.pem, key, ca, names) for entry in series.entries)
            )
    return False


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "certificate": {"type": "path", "required": True},
            "ca": {"type": "str", "default": ""},
            "names": {"type": "list", "elements": "str", "default": []},
            "days": {"type": "int", "default": 0},
            "renew_days": {"type": "int", "default": 0},
            "address": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    params = module.params
    path, key_path = Path(params["certificate"]), Path(f"{params['certificate']}.key")
    key, usable, current = None, False, False
    try:
        if params["ca"] and key_path.exists():
            if CRYPTOGRAPHY_ERROR:
                module.fail_json(msg=missing_required_lib("cryptography"), exception=CRYPTOGRAPHY_ERROR)
            key = load_key(key_path)
        if key:
            ca = x509.load_pem_x509_certificate(params["ca"].encode())
            # A CA is replaced when a key is stolen, so the new one must not certify that key.
            usable = has_certificate_from(path, ca)
            days = params["days"], params["renew_days"]
            current = is_current(path, key, ca, normalize_names(params["names"]), days)
    except (OSError, ValueError) as error:
        module.fail_json(
            msg=f"Cannot compare {path} with the CA and the names: {error}. Check the file, one_ca_certificate and "
            "balancer_certificate_names."
        )
    module.exit_json(
        changed=False,
        exists=path.exists(),
        current=current,
        key_usable=usable,
        key_exposed=is_exposed(key_path),
        interface=find_interface(module, params["address"]) if params["address"] else "",
    )


if __name__ == "__main__":
    main()
