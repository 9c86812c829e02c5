# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sign a load balancer's certificates in advance, so that it renews them without the CA's key."""

from __future__ import annotations

import ipaddress
import time
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from itertools import islice
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._system.certificate_series import (
    MAX_CERTIFICATES,
    Entry,
    Series,
)

try:
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec, rsa
    from cryptography.x509.oid import ExtendedKeyUsageOID

    HAS_CRYPTOGRAPHY = True
except ImportError:
    HAS_CRYPTOGRAPHY = False

DAY = 86400
# Apple's systems reject more than 825 days, and count the last second too.
MAX_VALIDITY_S = 825 * DAY - 1
MAX_COMMON_NAME = 64


def plan_periods(now: int, ca_end: int, days: int, renew_days: int) -> Iterator[tuple[int, int, int]]:
    """Yield each certificate's start, first use and end. The overlap of two thirds tolerates wrong clocks."""
    # The controller's clock may be ahead of the hosts' and the clients', so each is valid a day before its use.
    validity = min((days + 1) * DAY, MAX_VALIDITY_S)
    start = use_from = now - DAY
    while start + validity < ca_end:
        end = start + validity
        yield start, use_from, end
        start += validity // 3
        use_from = max(end - max(renew_days, 1) * DAY, start + DAY)
    yield start, use_from, ca_end


def build_extensions(public_key: Any, ca: x509.Certificate, names: Sequence[str]) -> list[x509.Extension[Any]]:
    """Return the extensions of a server certificate. None comes from the host, which could ask for any name."""
    try:
        identifier = ca.extensions.get_extension_for_class(x509.SubjectKeyIdentifier).value
    except x509.ExtensionNotFound:
        identifier = x509.SubjectKeyIdentifier.from_public_key(ca.public_key())
    alternatives = [
        x509.IPAddress(ipaddress.ip_address(value)) if kind == "IP" else x509.DNSName(value.encode("idna").decode())
        for kind, value in (name.split(":", 1) for name in names)
    ]
    values = (
        x509.BasicConstraints(ca=False, path_length=None),
        x509.SubjectAlternativeName(alternatives),
        x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]),
        x509.SubjectKeyIdentifier.from_public_key(public_key),
        x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(identifier),
    )
    return [x509.Extension(value.oid, False, value) for value in values]


def certificate_series(
    public_key: str, *, ca: str, ca_key: str, common_name: str, names: Sequence[str], days: int, renew_days: int
) -> str:
    """Return the file with a key's certificates from now to the end of the CA."""
    if not HAS_CRYPTOGRAPHY:
        raise AnsibleFilterError("certificate_series needs the Python package cryptography on the controller.")
    try:
        issuer = x509.load_pem_x509_certificate(ca.encode())
        signer: Any = serialization.load_pem_private_key(ca_key.encode(), password=None)
    except (TypeError, ValueError):
        raise AnsibleFilterError("one_ca_certificate or one_ca_key is damaged. Restore the vault.") from None
    now, ca_end = int(time.time()), int(issuer.not_valid_after_utc.timestamp())
    if ca_end <= now:
        raise AnsibleFilterError("The cloud's CA has expired. Replace it (SECURITY.md, Certificates).")
    key: Any = serialization.load_pem_public_key(public_key.encode())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, common_name[:MAX_COMMON_NAME])])
    template = x509.CertificateBuilder(issuer.subject, subject, key, extensions=build_extensions(key, issuer, names))
    digest = hashes.SHA256() if isinstance(signer, (ec.EllipticCurvePrivateKey, rsa.RSAPrivateKey)) else None
    entries = []
    for start, use_from, end in islice(plan_periods(now, ca_end, days, renew_days), MAX_CERTIFICATES):
        certificate = (
            template.serial_number(x509.random_serial_number())
            .not_valid_before(datetime.fromtimestamp(start, UTC))
            .not_valid_after(datetime.fromtimestamp(end, UTC))
            .sign(signer, digest)
        )
        entries.append(Entry(use_from, end, certificate.public_bytes(serialization.Encoding.PEM).decode()))
    return Series(days, renew_days, entries).serialize()
