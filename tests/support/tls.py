# SPDX-License-Identifier: Apache-2.0
"""Self-signed certificates."""

import ssl
import subprocess
import tempfile
from pathlib import Path


def self_signed(directory: Path, address: str = "127.0.0.1") -> tuple[Path, Path]:
    certificate, key = directory / "crt", directory / "key"
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=x"
    files = ["-addext", f"subjectAltName=IP:{address}", "-keyout", str(key), "-out", str(certificate)]
    subprocess.run([*command.split(), *files], check=True, capture_output=True)
    return certificate, key


def create_server_context(certificate: Path, key: Path) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context


def create_ca() -> dict[str, str]:
    """Return a CA as playbooks/secrets.yml writes it to the vault."""
    with tempfile.TemporaryDirectory() as directory:
        certificate, key = self_signed(Path(directory))
        return {"one_ca_certificate": certificate.read_text(), "one_ca_key": key.read_text()}


def create_pem() -> str:
    """Return a certificate for the loopback interface, and its key."""
    return "".join(create_ca().values())
