# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find why TLS clients would reject a certificate, even if they trust its CA.

What only some clients reject is a warning, because an error would block nebula.ha.site on a cloud that works.
"""

from __future__ import annotations

import contextlib
import re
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

    # OpenSSL reads certificates for which cryptography raises these.
    UNPARSABLE = (ValueError, x509.DuplicateExtension, x509.InvalidVersion, x509.UnsupportedGeneralNameType)

from .pem import create_server_context

# OpenSSL's X509_V_FLAG_NO_CHECK_TIME, for which the ssl module has no name.
NO_CHECK_TIME = 0x200000
BROWSER_CURVES = ("secp256r1", "secp384r1")
USAGES = {"1": "serverAuth", "2": "clientAuth", "3": "codeSigning", "4": "emailProtection"}
USAGE_PREFIX = "1.3.6.1.5.5.7.3."
REISSUE = "have it issued as a TLS server's certificate"
REPLACE_ISSUERS = "put the CA's current intermediate certificates after the cloud's own, and no others"
_BLOCK = re.compile(rb"-----BEGIN (?:X509 )?CERTIFICATE-----.*?-----END [A-Z0-9 ]+-----", re.DOTALL)


def find_rejection(chain: bytes, key: bytes, now: datetime) -> tuple[str, str] | None:
    """Return a problem and its fix, for a chain that a server can load and that begins with the key's certificate."""
    try:
        path = _build_path(x509.load_pem_x509_certificates(chain), now)
        problem, anchor = next(_check_path(path, now), None), path[-1].public_bytes(Encoding.PEM)
    except UNPARSABLE:
        problem, anchor = None, _BLOCK.findall(chain)[0]
    if not problem and (error := _shake_hands(chain, key, anchor.decode())):
        fix = REPLACE_ISSUERS if "signature failure" in error else REISSUE
        return f"a client that trusts its CA rejects it ({error})", fix
    return problem


def find_weaknesses(chain: bytes, now: datetime) -> Iterator[tuple[str, str]]:
    """Yield the problems for which only some clients reject a chain, each with its fix."""
    with contextlib.suppress(*UNPARSABLE):
        yield from ((problem, REISSUE) for problem in _check_for_browsers(x509.load_pem_x509_certificate(chain)))
        certificates = x509.load_pem_x509_certificates(chain)
        own, *issuers = _build_path(certificates, now)
        if not issuers and set(certificates) != {own} and own.issuer != own.subject:
            yield f"none of the file's other certificates is its issuer, {own.issuer.rfc4514_string()}", REPLACE_ISSUERS
        yield from ((problem, REPLACE_ISSUERS) for issuer in issuers if (problem := _check_dates(issuer, now)))


def _get_extension(certificate: x509.Certificate, kind: Any) -> Any:
    return next((one.value for one in certificate.extensions if isinstance(one.value, kind)), None)


def _check_usage(certificate: x509.Certificate) -> str:
    usages = _get_extension(certificate, x509.ExtendedKeyUsage) or ()
    names = [USAGES.get(one.dotted_string.removeprefix(USAGE_PREFIX), one.dotted_string) for one in usages]
    return (
        f"extended key usage is {', '.join(names)}, without serverAuth" if names and "serverAuth" not in names else ""
    )


def _check_for_browsers(certificate: x509.Certificate) -> Iterator[str]:
    if (usage := _get_extension(certificate, x509.KeyUsage)) and not usage.digital_signature:
        yield "its key usage lacks digitalSignature, which some browsers require"
    names = _get_extension(certificate, x509.SubjectAlternativeName) or ()
    if not any(isinstance(name, (x509.DNSName, x509.IPAddress)) for name in names):
        yield "it has no DNS name or address among its subject alternative names, and browsers ignore the common name"
    key = certificate.public_key()
    has_usual_curve = isinstance(key, ec.EllipticCurvePublicKey) and key.curve.name in BROWSER_CURVES
    if not (has_usual_curve or isinstance(key, rsa.RSAPublicKey)):
        yield "some browsers do not support its type of key, but only RSA, P-256 and P-384"


def _is_issued_by(certificate: x509.Certificate, issuer: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(issuer)
    except (InvalidSignature, TypeError, UnsupportedAlgorithm, ValueError):
        return False
    return True


def _check_dates(issuer: x509.Certificate, now: datetime) -> str:
    name, begins, ends = issuer.subject.rfc4514_string(), issuer.not_valid_before_utc, issuer.not_valid_after_utc
    return "" if begins <= now <= ends else f"its issuer {name} is valid only from {begins:%Y-%m-%d} to {ends:%Y-%m-%d}"


def _build_path(certificates: Sequence[x509.Certificate], now: datetime) -> list[x509.Certificate]:
    """Return the first certificate and its issuers. Clients accept any order, and prefer an issuer that is valid."""
    path = [certificates[0]]
    while not _is_issued_by(path[-1], path[-1]) and (
        issuers := [one for one in certificates if one not in path and _is_issued_by(path[-1], one)]
    ):
        path.append(min(issuers, key=lambda one: bool(_check_dates(one, now))))
    return path


def _check_path(path: Sequence[x509.Certificate], now: datetime) -> Iterator[tuple[str, str]]:
    own, *issuers = path
    if problem := _check_usage(own):
        yield f"its {problem}, so clients reject it", REISSUE
    # Any other issuer may be an old copy or a cross-signature of a root, for which clients have their own copy.
    if issuers and issuers[0].issuer != issuers[0].subject and (problem := _check_dates(issuers[0], now)):
        yield problem, REPLACE_ISSUERS
    for issuer in issuers:
        if problem := _check_usage(issuer):
            name = issuer.subject.rfc4514_string()
            yield f"its issuer {name} may not sign for servers, because its {problem}", "use another CA"


def _shake_hands(chain: bytes, key: bytes, anchor: str) -> str:
    """Connect in memory, and return the error. The client trusts `anchor` at any time."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(cadata=anchor)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN | NO_CHECK_TIME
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
