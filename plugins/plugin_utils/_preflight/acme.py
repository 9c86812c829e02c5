# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the settings for ACME certificates. The caller reads the files."""

from __future__ import annotations

import re
import ssl
from collections.abc import Iterator

from .certificate import Files
from .cloud import Cloud
from .findings import Finding, format_value

DIRECTORY = "one_acme_directory"
OPTIONS = ("one_acme_email", "one_acme_ca", "one_acme_dns_provider", "one_acme_dns_credentials")
# `lego dnshelp` lists these providers, but Debian 12 and 13 build lego 4.9.1 without them.
MISSING_PROVIDERS = (
    *("acme-dns", "alidns", "auroradns", "azure", "bindman", "civo", "cloudflare", "designate", "dnsimple", "dnspod"),
    *("edgedns", "exoscale", "fastdns", "freemyip", "ibmcloud", "iij", "iijdpf", "infoblox", "linode", "linodev4"),
    *("liquidweb", "namedotcom", "namesilo", "ns1", "oraclecloud", "porkbun", "sakuracloud", "scaleway"),
    *("tencentcloud", "transip", "vegadns", "vinyldns", "vkcloud", "yandexcloud"),
)
_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----")


def check_acme(cloud: Cloud, files: Files) -> list[Finding]:
    """Return all errors in the ACME settings."""
    if {DIRECTORY, *OPTIONS, "one_service_name"} & cloud.unresolved:
        return []
    return [
        Finding(variable, format_value(variable, value) if (value := cloud.values.get(variable)) else "", None, *error)
        for variable, *error in _find_errors(cloud, files)
    ]


def _find_errors(cloud: Cloud, files: Files) -> Iterator[tuple[str, str, str]]:
    """Yield the variable, problem and fix of each error."""
    if not cloud.text(DIRECTORY):
        if given := [name for name in OPTIONS if cloud.values.get(name)]:
            yield DIRECTORY, f"it is not set, but {given[0]} is", "set it, or remove all one_acme_* variables"
        return
    if not cloud.text(DIRECTORY).lower().startswith("https://"):
        yield DIRECTORY, "ACME requires HTTPS", "write it as https://acme-v02.api.letsencrypt.org/directory"
    if not cloud.staying("balancers"):
        yield DIRECTORY, "there is no load balancer to serve the certificate", "add a host to the group balancers"
    if cloud.text("one_certificate"):
        yield DIRECTORY, "one_certificate is set, too", "remove either it, or one_certificate and one_certificate_key"
    if not re.fullmatch(r"[^:]*[^\d.:][^:]*", cloud.text("one_service_name")):
        yield "one_service_name", "an ACME certificate needs a DNS name", "set it to the name that users connect to"
    if not cloud.text("one_acme_email"):
        yield "one_acme_email", "it is not set, but the ACME account needs it", "set it to an operator's mail address"
    provider = cloud.text("one_acme_dns_provider")
    if provider in MISSING_PROVIDERS or provider == "manual":
        problem = "it needs a person for every renewal" if provider == "manual" else "Debian's lego is built without it"
        fix = "use rfc2136, exec or httpreq, or a CNAME from _acme-challenge to a zone at another provider"
        yield "one_acme_dns_provider", problem, fix
    if not provider and cloud.values.get("one_acme_dns_credentials"):
        yield "one_acme_dns_provider", "it is not set, but one_acme_dns_credentials is", "name one from `lego dnshelp`"
    if (path := cloud.text("one_acme_ca")) and (problem := _validate_ca(files.get(path, "the file was not loaded"))):
        yield "one_acme_ca", problem, "set it to the absolute path of a PEM file on the controller"


def _validate_ca(content: bytes | str) -> str:
    """Return why a file is not a CA bundle, or an empty string."""
    if isinstance(content, str):
        return f"it cannot be read ({content})"
    try:
        bundle = b"\n".join(_CERTIFICATE.findall(content)).decode("ascii")
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=bundle)
    except (ssl.SSLError, ValueError):
        return "it contains no valid certificate in PEM format"
    return ""
