# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find why TLS clients would reject a certificate, even if they trust its CA."""

from __future__ import annotations

import contextlib
import ssl
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Any

# certificate.py reports a controller without the package.
with contextlib.suppress(ImportError):
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
    from cryptography.hazmat.primitives.asymmetric import ec, rsa
    from cryptography.hazmat.primitives.serialization import Encoding

from .pem import create_server_context

# OpenSSL's X509_V_FLAG_NO_CHECK_TIME, for which the ssl module has no name.
NO_CHECK_TIME = 0x200000
BROWSER_CURVES = ("secp256r1", "secp384r1", "secp521r1")
USAGES = {"1": "serverAuth", "2": "clientAuth", "3": "codeSigning", "4": "emailProtection"}
USAGE_PREFIX = "1.3.6.1.5.5.7.3."
REISSUE = "have it issued as a TLS server's certificate"
REPLACE_ISSUERS = "put the CA's current intermediate certificates after the cloud's own, and no others"


def find_rejection(chain: bytes, key: bytes, now: datetime) -> tuple[str, str] | None:
    """Return a problem and its fix, for a chain that a server can load and that begins with the key's certificate."""
    try:
        certificates = x509.load_pem_x509_certificates(chain)
        if problem := next(_check_own(certificates[0]), ""):
            return problem, REISSUE
        # Public CAs' chains may end in an expired cross-signature, which clients that know the root ignore.
        if not _shake_hands(chain, key, None):
            return None
        return _check_issuers(certificates, now) or _verify(chain, key, _build_path(certificates)[-1])
    except (ValueError, x509.DuplicateExtension) as error:
        return f"it is malformed ({error})", REISSUE


def _get_extension(certificate: x509.Certificate, kind: Any) -> Any:
    return next((one.value for one in certificate.extensions if isinstance(one.value, kind)), None)


def _check_usage(certificate: x509.Certificate) -> str:
    usages = _get_extension(certificate, x509.ExtendedKeyUsage) or ()
    names = [USAGES.get(one.dotted_string.removeprefix(USAGE_PREFIX), one.dotted_string) for one in usages]
    return (
        f"extended key usage is {', '.join(names)}, without serverAuth" if names and "serverAuth" not in names else ""
    )


def _check_own(certificate: x509.Certificate) -> Iterator[str]:
    """Apply the browsers' rules, which are stricter than OpenSSL's."""
    if problem := _check_usage(certificate):
        yield f"its {problem}, so clients reject it"
    if (usage := _get_extension(certificate, x509.KeyUsage)) and not usage.digital_signature:
        yield "its key usage lacks digitalSignature, which the load balancers' ciphers need"
    names = _get_extension(certificate, x509.SubjectAlternativeName) or ()
    if not any(isinstance(name, (x509.DNSName, x509.IPAddress)) for name in names):
        yield "it has no DNS name or address among its subject alternative names, and browsers ignore the common name"
    key = certificate.public_key()
    has_usual_curve = isinstance(key, ec.EllipticCurvePublicKey) and key.curve.name in BROWSER_CURVES
    if not (has_usual_curve or isinstance(key, rsa.RSAPublicKey)):
        yield "browsers do not support its type of key, but only RSA and ECDSA with a curve such as P-256"


def _is_issued_by(certificate: x509.Certificate, issuer: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(issuer)
    except (InvalidSignature, TypeError, UnsupportedAlgorithm, ValueError):
        return False
    return True


def _build_path(certificates: Sequence[x509.Certificate]) -> list[x509.Certificate]:
    """Return the first certificate and its issuers. Clients accept any order, and prefer a renewed issuer."""
    path = [certificates[0]]
    while not _is_issued_by(path[-1], path[-1]) and (
        issuers := [one for one in certificates if one not in path and _is_issued_by(path[-1], one)]
    ):
        path.append(max(issuers, key=lambda one: one.not_valid_after_utc))
    return path


def _check_issuers(certificates: Sequence[x509.Certificate], now: datetime) -> tuple[str, str] | None:
    own, *issuers = _build_path(certificates)
    if not issuers and set(certificates) != {own} and not _is_issued_by(own, own):
        return f"none of the file's other certificates is its issuer, {own.issuer.rfc4514_string()}", REPLACE_ISSUERS
    for issuer in issuers:
        name, begins, ends = issuer.subject.rfc4514_string(), issuer.not_valid_before_utc, issuer.not_valid_after_utc
        if not begins <= now <= ends:
            return f"its issuer {name} is valid only from {begins:%Y-%m-%d} to {ends:%Y-%m-%d}", REPLACE_ISSUERS
        if problem := _check_usage(issuer):
            return f"its issuer {name} may not sign for servers, because its {problem}", "use another CA"
    return None


def _verify(chain: bytes, key: bytes, anchor: x509.Certificate) -> tuple[str, str] | None:
    error = _shake_hands(chain, key, anchor.public_bytes(Encoding.PEM).decode())
    return (f"a client that trusts its CA rejects it ({error})", REISSUE) if error else None


def _shake_hands(chain: bytes, key: bytes, anchor: str | None) -> str:
    """Connect in memory, and return the error. The client trusts `anchor` at any time, or else the system's CAs."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    if anchor:
        context.load_verify_locations(cadata=anchor)
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN | NO_CHECK_TIME
    else:
        context.load_default_certs()
    requests, responses = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = context.wrap_bio(responses, requests)
    server = create_server_context(chain, key).wrap_bio(requests, responses, server_side=True)
    try:
        # Two round trips, if the server asks for another key share.
        for side in (client, server) * 2:
            with contextlib.suppress(ssl.SSLWantReadError):
                side.do_handshake()
        client.do_handshake()
    except ssl.SSLError as error:
        return str(getattr(error, "verify_message", None) or error.reason).lower().replace("_", " ")
    return ""
