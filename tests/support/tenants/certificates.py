"""The certificate that the load balancers got from pebble."""

from __future__ import annotations

import socket
import ssl

from lab import services
from lab.hosts.plan import Lab
from tests.support.client.rpc import require_local_link
from tests.support.guests.cloud import Site
from tests.support.zone.api import wait_for

NAME = "cloud.lab.test"
INSTALLED = "/var/lib/nebula-acme/haproxy/acme.pem"
# The validity in lab/services/setup.
VALIDITY_S = 450


def fetch_serial(lab: Lab, port: int = 443) -> int | None:
    """Return the serial number at the virtual IP, or None unless a client that trusts only pebble can connect."""
    context = ssl.create_default_context(cafile=services.host_of(lab).root / "etc/lab/pebble-root.crt")
    require_local_link(str(lab.floating))
    try:
        with (
            socket.create_connection((str(lab.floating), port), 20) as plain,
            context.wrap_socket(plain, server_hostname=NAME) as secure,
        ):
            return int(str((secure.getpeercert() or {})["serialNumber"]), 16)
    except OSError:
        return None


def wait_for_renewal(lab: Lab, earlier: int | None) -> None:
    assert earlier is not None, "the virtual IP had no valid certificate from pebble"
    serial = wait_for(lambda: fetch_serial(lab), earlier.__ne__, VALIDITY_S, every=3)
    assert serial is not None, "the virtual IP has no valid certificate from pebble any more"
    assert serial != earlier


def assert_all_balancers_have_it(site: Site) -> None:
    """A load balancer saves a certificate only after its HAProxy has accepted it."""

    def read_serials() -> dict[str, int | None]:
        script = f"openssl x509 -in {INSTALLED} -noout -serial | cut -d= -f2"
        saved = {host.name: int(site.shell(host.name, script), 16) for host in site.lab.of("balancers")}
        return {"web": fetch_serial(site.lab), "api": fetch_serial(site.lab, 2633), **saved}

    serials = wait_for(read_serials, lambda found: len(set(found.values())) == 1, 60, every=3)
    assert len(set(serials.values())) == 1, serials
