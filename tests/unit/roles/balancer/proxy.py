"""Run Debian's HAProxy with the roles' own templates, rendered for the loopback interface."""

from __future__ import annotations

import contextlib
import datetime
import ipaddress
import os
import signal
import socket
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

import jinja2
import jinja2.meta
import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from plugins.module_utils._health.checks.balancer import haproxy_servers
from tests.support.pace import TIMEOUT_S

ROOT = Path(__file__).resolve().parents[4]
HAPROXY = ROOT / ".cache/haproxy/usr/sbin/haproxy"
# Directives that drop privileges, which only a deployed HAProxy needs.
DEPLOYED_ONLY = ("chroot ", "user ", "group ")


def wait_until(what: str, condition: Callable[[], bool], seconds: float = 30.0) -> float:
    """Wait for a condition and return the elapsed seconds. The timeout is shorter than that of a hung call."""
    start = time.monotonic()
    while not condition():
        assert time.monotonic() - start < seconds, f"timed out after {seconds:g} s waiting until {what}"
        time.sleep(0.01)
    return time.monotonic() - start


def render_template(role: str, template: str, variables: Mapping[str, Any]) -> str:
    """Render a role's template with its defaults and the given values. Any other variable is an error."""
    directory = ROOT / "roles" / role
    known: dict[str, Any] = {}
    for path in (directory / "defaults/main.yml", directory / "vars/main.yml"):
        known |= yaml.safe_load(path.read_text()) if path.exists() else {}
    environment = jinja2.Environment(  # noqa: S701  # renders a configuration, not HTML
        loader=jinja2.FileSystemLoader(directory / "templates"),
        trim_blocks=True,
        keep_trailing_newline=True,
        undefined=jinja2.StrictUndefined,
    )
    environment.filters["nebula.ha.host_address"] = lambda host, hostvars: hostvars[host]["one_address"]

    # Imported templates also read variables.
    parts = [path.read_text() for path in (directory / "templates").glob("*/*.j2")]

    def render(source: str, *imported: str) -> str:
        read = (jinja2.meta.find_undeclared_variables(environment.parse(text)) for text in (source, *imported))
        names: set[str] = set().union(*read)
        values = {name: variables.get(name, known.get(name)) for name in names if name in variables or name in known}
        inner = {name: render(value) for name, value in values.items() if isinstance(value, str) and "{{" in value}
        return environment.from_string(source).render(values | inner)

    text = render((directory / "templates" / template).read_text(), *parts)
    return "\n".join(line for line in text.splitlines() if not line.strip().startswith(DEPLOYED_ONLY)) + "\n"


def write_certificate(path: Path, address: str) -> None:
    """Write a self-signed certificate and its key to the paths that HAProxy expects."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "balancer")])
    now = datetime.datetime.now(datetime.UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(days=1))
        .not_valid_after(now + datetime.timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(address))]), critical=False)
        .sign(key, hashes.SHA256())
    )
    path.write_bytes(certificate.public_bytes(serialization.Encoding.PEM))
    path.with_name(f"{path.name}.key").write_bytes(
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )


class Proxy:
    """An HAProxy process and its runtime API."""

    def __init__(self, directory: Path, text: str, admin: Path) -> None:
        """Write the configuration without starting HAProxy."""
        self.config, self.admin = directory / "haproxy.cfg", admin
        self.log = directory / "haproxy.log"
        self.config.write_text(text)
        self.certificate = directory / "one.pem"
        self._master: subprocess.Popen[bytes] | None = None

    @contextlib.contextmanager
    def running(self) -> Iterator[Proxy]:
        """Run HAProxy for the duration of the block."""
        done = subprocess.run([HAPROXY, "-c", "-q", "-f", self.config], capture_output=True, text=True, check=False)
        assert done.returncode == 0 and not done.stderr, done.stderr + self.config.read_text()
        with (
            self.log.open("w") as log,
            subprocess.Popen([HAPROXY, "-W", "-f", self.config], stdout=log, stderr=log) as run,
        ):
            try:
                self._master = run
                wait_until("HAProxy responds", self._responds, TIMEOUT_S)
                yield self
            finally:
                run.terminate()

    def _responds(self) -> bool:
        try:
            return bool(self.servers())
        except (FileNotFoundError, ConnectionRefusedError):
            return False

    def reload(self) -> None:
        """Reload HAProxy, and wait for the new worker process."""
        assert self._master is not None
        # A master process that has just started ignores the signal.
        wait_until("HAProxy is older than a second", lambda: self.uptime() > 1)
        old = self._read_info("Pid")
        self._master.send_signal(signal.SIGUSR2)
        wait_until("the new process responds", lambda: self._read_info("Pid") != old)

    def freeze(self, seconds: float) -> None:
        """Freeze HAProxy for a while, so that its clock jumps as in a VM that is migrated or saved."""
        process = int(self._read_info("Pid"))
        os.kill(process, signal.SIGSTOP)
        time.sleep(seconds)
        os.kill(process, signal.SIGCONT)

    def uptime(self) -> int:
        """Return the uptime of the current worker process in seconds."""
        return int(self._read_info("Uptime_sec"))

    def _read_info(self, name: str) -> str:
        return dict(line.split(": ", 1) for line in self.execute("show info").splitlines() if ": " in line)[name]

    def execute(self, command: str) -> str:
        """Send a command to the runtime API."""
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
            connection.settimeout(TIMEOUT_S)
            connection.connect(str(self.admin))
            connection.sendall(f"{command}\n".encode())
            return b"".join(iter(lambda: connection.recv(65536), b"")).decode()

    def servers(self) -> list[dict[str, str]]:
        """Return all backend servers, parsed as by the health check."""
        return haproxy_servers(self.execute("show stat"))

    def up(self, backend: str) -> list[str]:
        """Return the names of the backend's servers that are up."""
        return [item["server"] for item in self.servers() if item["backend"] == backend and item["state"] == "up"]

    def context(self) -> ssl.SSLContext:
        """Return a client TLS context that trusts the balancer's certificate."""
        return ssl.create_default_context(cafile=str(self.certificate))
