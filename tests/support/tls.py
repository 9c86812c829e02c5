# SPDX-License-Identifier: Apache-2.0
"""Self-signed certificates."""

import ssl
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._filters.certificate_series import certificate_series
from cryptography.hazmat.primitives import serialization


def self_signed(directory: Path, address: str = "127.0.0.1", days: int = 2) -> tuple[Path, Path]:
    certificate, key = directory / "crt", directory / "key"
    command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days {days} -subj /CN=x"
    files = ["-addext", f"subjectAltName=IP:{address}", "-keyout", str(key), "-out", str(certificate)]
    subprocess.run([*command.split(), *files], check=True, capture_output=True)
    return certificate, key


def create_server_context(certificate: Path, key: Path) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context


def create_ca(days: int = 2) -> dict[str, str]:
    """Return a CA as playbooks/secrets.yml writes it to the vault."""
    with tempfile.TemporaryDirectory() as directory:
        certificate, key = self_signed(Path(directory), days=days)
        return {"one_ca_certificate": certificate.read_text(), "one_ca_key": key.read_text()}


def sign_series(key: bytes, ca: dict[str, str], names: list[str], **settings: Any) -> str:
    """Return the series that the role balancer signs for a private key, by default with the role's defaults."""
    public = serialization.load_pem_private_key(key, password=None).public_key()
    text = public.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()
    options = {"common_name": "cloud", "names": names, "days": 365, "renew_days": 60, **settings}
    return certificate_series(text, ca=ca["one_ca_certificate"], ca_key=ca["one_ca_key"], **options)


def create_pem() -> str:
    """Return a certificate for the loopback interface, and its key."""
    return "".join(create_ca().values())
