# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the user-supplied TLS certificate, or the CA that issues one. The caller reads the files."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

try:
    # Ansible Vault also needs cryptography, so every controller has it.
    from cryptography import x509
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives.serialization import load_pem_private_key

    HAS_CRYPTOGRAPHY = True
except ImportError:
    HAS_CRYPTOGRAPHY = False

from ansible_collections.nebula.ha.plugins.module_utils._health.checks.certificate import names_host

from .cloud import Cloud
from .findings import Finding, format_value
from .pem import diagnose, load_with_openssl
from .tls_client import find_rejection, find_weaknesses

# File contents (bytes) or an error message (str), by path.
Files = Mapping[str, bytes | str]
RERUN_SECRETS = "run nebula.ha.secrets again, which adds only the missing secrets"


def check_certificate(cloud: Cloud, files: Files, now: datetime | None = None) -> list[Finding]:
    """Return all errors in the certificate or CA. A cloud without load balancers needs neither."""
    if not cloud.staying("balancers"):
        return []
    if not HAS_CRYPTOGRAPHY:
        fix = "install it in Ansible's Python environment: pip install cryptography"
        return [Finding("cryptography", "", None, "the controller needs it to validate certificates", fix)]
    moment = now or datetime.now(UTC)
    given = [cloud.values.get(variable) for variable in ("one_certificate", "one_certificate_key")]
    if {"one_certificate", "one_certificate_key"} & cloud.unresolved:
        return []
    if not any(given):
        return _check_ca(cloud, moment)
    for variable, other in (("one_certificate", "one_certificate_key"), ("one_certificate_key", "one_certificate")):
        if not cloud.values.get(variable):
            fix = "set both variables, or neither to get a certificate from the cloud's own CA"
            return [Finding(variable, "", None, f"it is empty, but {other} is set", fix)]
    return _check_files(cloud, files, moment)


def warn_about_certificate(cloud: Cloud, files: Files, now: datetime | None = None) -> list[str]:
    """Return why some clients would reject a supplied certificate in which check_certificate finds no error."""
    path = cloud.text("one_certificate")
    if not (cloud.staying("balancers") and isinstance(chain := files.get(path), bytes)):
        return []
    found = find_weaknesses(chain, now or datetime.now(UTC))
    return [Finding("one_certificate", format_value("", path), None, *weakness).sentence for weakness in found]


def _check_ca(cloud: Cloud, now: datetime) -> list[Finding]:
    variables = ("one_ca_certificate", "one_ca_key")
    if set(variables) & cloud.unresolved:
        return []
    missing = [variable for variable in variables if not cloud.text(variable)]
    if missing:
        problem = "it is missing from the vault, and is needed to issue the load balancers' certificate"
        return [Finding(variable, "", None, problem, RERUN_SECRETS) for variable in missing]
    problem = validate_key_pair(cloud.text(variables[0]).encode(), cloud.text(variables[1]).encode(), now)
    fix = f"remove both one_ca_* variables from the vault and {RERUN_SECRETS}; users must then trust the new CA"
    return [Finding("one_ca_certificate", "", None, problem, fix)] if problem else []


def _check_files(cloud: Cloud, files: Files, now: datetime) -> list[Finding]:
    findings = []
    contents = []
    for variable in ("one_certificate", "one_certificate_key"):
        path = str(cloud.values[variable])
        content = files.get(path, "the file was not loaded")
        if isinstance(content, str):
            fix = "set it to the absolute path of a readable file on the controller"
            findings.append(Finding(variable, format_value("", path), None, f"it cannot be read ({content})", fix))
        else:
            contents.append(content)
    if findings:
        return findings
    rejected = load_with_openssl(contents[0], contents[1])
    for variable, content in zip(("one_certificate", "one_certificate_key"), contents, strict=False):
        if rejected and (error := diagnose(content)):
            findings.append(Finding(variable, format_value("", str(cloud.values[variable])), None, *error))
    if findings:
        return findings
    value = format_value("", str(cloud.values["one_certificate"]))
    if error := _check_contents(contents[0], contents[1], rejected, now):
        return [Finding("one_certificate", value, None, *error)]
    name = cloud.text("one_service_name")
    if name and not names_host(names := get_subject_names(contents[0]), name):
        problem = f"it is for {', '.join(names) or 'no name'}, not for one_service_name ({name})"
        return [
            Finding(
                "one_certificate", value, None, problem, "get a certificate for that name, or correct one_service_name"
            )
        ]
    return []


def _check_contents(certificate: bytes, key: bytes, rejected: str, now: datetime) -> tuple[str, str] | None:
    """Return the problem of two well-formed files and its fix. `rejected` is OpenSSL's error, if any."""
    if position := _find_own_certificate(certificate, key):
        problem = f"the certificate that matches the key is number {position + 1} in the file"
        return problem, "put the cloud's own certificate first, followed by its issuers"
    if problem := validate_key_pair(certificate, key, now):
        return problem, "provide a valid certificate and its matching key, or leave both variables empty"
    if rejected:
        fix = "get an intact chain with SHA-256 signatures or better, and RSA keys of at least 2048 bits"
        return f"OpenSSL cannot load it ({rejected})", fix
    if b"PRIVATE KEY-----" in certificate and load_with_openssl(certificate, certificate):
        return "it also contains a different private key, which HAProxy would use", "remove that key from the file"
    return find_rejection(certificate, key, now)


def _find_own_certificate(chain: bytes, key: bytes) -> int | None:
    """Return the index of the certificate that matches the key."""
    try:
        keys = [certificate.public_key() for certificate in x509.load_pem_x509_certificates(chain)]
        wanted = load_pem_private_key(key, password=None).public_key()
    except (TypeError, ValueError, UnsupportedAlgorithm):
        return None
    return next((index for index, public in enumerate(keys) if public == wanted), None)


def validate_key_pair(certificate: bytes, key: bytes, now: datetime) -> str:
    """Return why a certificate and key cannot be used together, or an empty string."""
    try:
        first = x509.load_pem_x509_certificate(certificate)
    except ValueError:
        return "it contains no certificate in PEM format"
    try:
        private = load_pem_private_key(key, password=None)
    except TypeError:
        return "its key is encrypted, so HAProxy could not start unattended"
    except (ValueError, UnsupportedAlgorithm):
        return "its key contains no private key in PEM format"
    if private.public_key() != first.public_key():
        return "the key belongs to another certificate"
    begins, ends = first.not_valid_before_utc, first.not_valid_after_utc
    if ends < now:
        return f"it expired on {ends:%Y-%m-%d}"
    if begins > now:
        return f"it is not valid before {begins:%Y-%m-%d}"
    return ""


def get_subject_names(certificate: bytes) -> list[str]:
    """Return the DNS names and IP addresses among a certificate's subject alternative names."""
    try:
        found: Any = x509.load_pem_x509_certificate(certificate).extensions.get_extension_for_class(
            x509.SubjectAlternativeName
        )
    except x509.ExtensionNotFound:
        return []
    addresses = [str(address) for address in found.value.get_values_for_type(x509.IPAddress)]
    return [*found.value.get_values_for_type(x509.DNSName), *addresses]
