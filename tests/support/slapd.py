# SPDX-License-Identifier: Apache-2.0
"""A real OpenLDAP server on the loopback interface, from the package that `make tools` unpacks."""

import contextlib
import socket
import subprocess
from pathlib import Path

from tests.support.pace import wait_until
from tests.support.ports import free_port
from tests.support.tls import create_pem

PACKAGE = Path(__file__).resolve().parents[2] / ".cache/slapd"
# SASLprep would replace the last character.
PASSWORD = "secret²"
# Attributes of Active Directory and FreeIPA, which get OIDs from the arc for examples.
ATTRIBUTES = ("sAMAccountName", "userPrincipalName", "primaryGroupToken", "memberOf")
TEXT = "EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15"


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def running_slapd(home, entries):
    """Serve entries below dc=org, given as LDIF attributes by DN. Yield keys of one_ldap, with LDAPS and StartTLS."""
    pem, ports = create_pem(), {"ldaps": free_port(), "ldap": free_port()}
    (home / "pem").write_text(pem)
    conf = [f"include {PACKAGE}/etc/ldap/schema/{name}.schema" for name in ("core", "cosine", "nis")]
    conf += [f"attributetype ( 2.999.{number} NAME '{name}' {TEXT} )" for number, name in enumerate(ATTRIBUTES)]
    conf += [f"TLSCertificateFile {home}/pem", f"TLSCertificateKeyFile {home}/pem", "database ldif", "suffix dc=org"]
    conf += [f"directory {home}", "rootdn cn=cloud,dc=org", f"rootpw {PASSWORD}", "require authc"]
    (home / "conf").write_text("\n".join(conf) + "\n", encoding="utf-8")
    ldif = "".join(f"dn: {name}\nobjectClass: device\n{text}\n\n" for name, text in {"dc=org": "", **entries}.items())
    slapd, env = PACKAGE / "usr/sbin/slapd", {"LD_LIBRARY_PATH": str(next(PACKAGE.glob("usr/lib/*-linux-*")))}
    subprocess.run([slapd, "-Tadd", "-s", "-f", home / "conf"], input=ldif.encode(), env=env, check=True)
    servers = [f"{scheme}://127.0.0.1:{port}" for scheme, port in ports.items()]
    with subprocess.Popen([slapd, "-d0", "-f", home / "conf", "-h", " ".join(servers)], env=env) as process:
        try:
            wait_until("slapd listens", lambda: all(map(is_listening, ports.values())))
            login = {"bind_dn": "cn=cloud,dc=org", "bind_password": PASSWORD}
            yield {"servers": servers, "ca_certificate": pem, "base": "dc=org", "timeout_s": 25, **login}
        finally:
            process.kill()
