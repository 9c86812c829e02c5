# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the settings for ACME certificates. The caller reads the files."""

from __future__ import annotations

import difflib
import re
import ssl
from collections.abc import Iterator
from urllib.parse import urlsplit

from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import host_name

from .certificate import Files
from .cloud import Cloud
from .findings import Finding, format_value

DIRECTORY = "one_acme_directory"
OPTIONS = ("one_acme_email", "one_acme_ca", "one_acme_dns_provider", "one_acme_dns_credentials")
NAMES, LEGO_OPTIONS = "balancer_acme_names", "balancer_acme_options"
BALANCER_VARIABLES = (NAMES, LEGO_OPTIONS)
# The providers with which Debian 12 and 13 build lego 4.9.1. `lego dnshelp` also lists those that they leave out.
PROVIDERS = (
    *("allinkl", "arvancloud", "autodns", "bluecat", "checkdomain", "clouddns", "cloudns", "cloudxns", "conoha"),
    *("constellix", "desec", "digitalocean", "dnsmadeeasy", "dode", "domeneshop", "dreamhost", "duckdns", "dyn"),
    *("dynu", "easydns", "epik", "exec", "gandi", "gandiv5", "gcloud", "gcore", "glesys", "godaddy", "hetzner"),
    *("hostingde", "hosttech", "httpreq", "hurricane", "hyperone", "infomaniak", "internetbs", "inwx", "ionos"),
    *("iwantmyname", "joker", "lightsail", "loopia", "luadns", "mydnsjp", "mythicbeasts", "namecheap"),
    *("nearlyfreespeech", "netcup", "netlify", "nicmanager", "nifcloud", "njalla", "otc", "ovh", "pdns", "rackspace"),
    *("regru", "rfc2136", "rimuhosting", "route53", "safedns", "selectel", "servercow", "simply", "sonic"),
    *("stackpath", "variomedia", "vercel", "versio", "vscale", "vultr", "wedos", "yandex", "zoneee", "zonomi"),
)
_LETS_ENCRYPT = "letsencrypt.org"
# Public CAs that require external account binding. The load balancers find out about all others.
_BINDING_CAS = ("zerossl.com", "pki.goog")
# Names without a dot, and domains that are reserved or not in the public DNS.
_PRIVATE_NAME = re.compile(r"[^.]+|.*\.(internal|local|localdomain|localhost|lan|home|corp|test|example|invalid|arpa)")
_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----")


def check_acme(cloud: Cloud, files: Files) -> list[Finding]:
    """Return all errors in the ACME settings."""
    if {DIRECTORY, *OPTIONS, "one_service_name"} & cloud.unresolved:
        return []
    return [
        Finding(variable, format_value(variable, value) if (value := cloud.values.get(variable)) else "", None, *error)
        for variable, *error in dict.fromkeys(_find_errors(cloud, files))
    ]


def _find_errors(cloud: Cloud, files: Files) -> Iterator[tuple[str, str, str]]:
    """Yield the variable, problem and fix of each error."""
    if not cloud.text(DIRECTORY):
        if given := [name for name in OPTIONS if cloud.values.get(name)]:
            yield DIRECTORY, f"it is not set, but {given[0]} is", "set it, or remove all one_acme_* variables"
        return
    yield from _check_directory(cloud)
    if not cloud.staying("balancers"):
        yield DIRECTORY, "there is no load balancer to serve the certificate", "add a host to the group balancers"
    if cloud.text("one_certificate"):
        yield DIRECTORY, "one_certificate is set, too", "remove either it, or one_certificate and one_certificate_key"
    if not re.fullmatch(r"[^:]*[^\d.:][^:]*", cloud.text("one_service_name")):
        yield "one_service_name", "an ACME certificate needs a DNS name", "set it to the name that users connect to"
    else:
        yield from _check_names(cloud)
    if not cloud.text("one_acme_email"):
        yield "one_acme_email", "it is not set, but the ACME account needs it", "set it to an operator's mail address"
    yield from _check_provider(cloud)
    for variable in BALANCER_VARIABLES:
        if any(isinstance(cloud.hosts.get(host, {}).get(variable), str) for host in cloud.staying("balancers")):
            yield variable, "it is not a list", 'write it in brackets: ["one", "another"]'
    if (path := cloud.text("one_acme_ca")) and (problem := _validate_ca(files.get(path, "the file was not loaded"))):
        yield "one_acme_ca", problem, "set it to the absolute path of a PEM file on the controller"


def _list_items(cloud: Cloud, variable: str) -> list[str]:
    """Return the items of a list variable on all load balancers."""
    values = (cloud.hosts.get(host, {}).get(variable) for host in cloud.staying("balancers"))
    return [str(item) for value in values if isinstance(value, list) for item in value]


def _extract_ca_domain(cloud: Cloud) -> str:
    return ".".join((urlsplit(cloud.text(DIRECTORY)).hostname or "").split(".")[-2:])


def _check_directory(cloud: Cloud) -> Iterator[tuple[str, str, str]]:
    url, ca = urlsplit(cloud.text(DIRECTORY)), _extract_ca_domain(cloud)
    host = f"acme{'-staging' if 'staging' in url.netloc else ''}-v02.api.{_LETS_ENCRYPT}"
    lets_encrypt = f"https://{host}/directory"
    if ca == _LETS_ENCRYPT and (url.scheme, url.hostname, url.path) != ("https", host, "/directory"):
        yield DIRECTORY, "Let's Encrypt has no directory there", f"write {lets_encrypt}"
    elif ca in _BINDING_CAS and not any(option.startswith("--eab") for option in _list_items(cloud, LEGO_OPTIONS)):
        problem = "this CA needs external account binding, which is not supported"
        yield DIRECTORY, problem, f"use another CA, such as {lets_encrypt}"
    elif url.scheme != "https":
        yield DIRECTORY, "ACME requires HTTPS", "begin it with https://"


def _check_names(cloud: Cloud) -> Iterator[tuple[str, str, str]]:
    """Find the names for which no order can succeed."""
    ca = _extract_ca_domain(cloud)
    names = {name.lower(): NAMES for name in _list_items(cloud, NAMES)}
    names[cloud.text("one_service_name").lower()] = "one_service_name"
    for name, variable in names.items():
        try:
            host_name(name.removeprefix("*."))
        except InvalidValueError as error:
            yield variable, f"{format_value(variable, name)} is not a DNS name", error.fix
            continue
        if name.startswith("*.") and not cloud.text("one_acme_dns_provider"):
            yield variable, f"the wildcard {name} needs DNS-01", "set one_acme_dns_provider, or list each name instead"
        if ca in (_LETS_ENCRYPT, *_BINDING_CAS) and _PRIVATE_NAME.fullmatch(name):
            fix = f"use a name in a public domain, or set {DIRECTORY} to an internal CA"
            yield variable, f"a public CA issues no certificate for {name}", fix
        wildcard = f"*.{name.partition('.')[2]}"
        if ca == _LETS_ENCRYPT and wildcard != name and wildcard in names:
            fix = f"remove {name}" if variable == NAMES else "list each name instead of the wildcard"
            yield NAMES, f"Let's Encrypt refuses {name} beside {wildcard}, which covers it", fix


def _check_provider(cloud: Cloud) -> Iterator[tuple[str, str, str]]:
    variable = "one_acme_dns_provider"
    provider = cloud.text(variable)
    if not provider and cloud.values.get("one_acme_dns_credentials"):
        yield variable, "it is not set, but one_acme_dns_credentials is", "name their provider, or remove them"
    if provider and provider not in PROVIDERS:
        problem = "it needs a person for every renewal" if provider == "manual" else "Debian's lego is built without it"
        fix = "use rfc2136, exec or httpreq, or a CNAME from _acme-challenge to a zone at another provider"
        # certbot and acme.sh put "dns" before the name.
        near = difflib.get_close_matches(re.sub("^dns[-_]", "", provider), PROVIDERS, n=1, cutoff=0.85)
        yield variable, problem, f"write {near[0]} if you mean that, or {fix}" if near else fix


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
