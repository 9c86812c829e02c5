# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the TLS certificate on each load balancer, and of its issuers."""

from __future__ import annotations

import ipaddress
import math
import re
import ssl
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from ..._system.certificate_series import is_on_schedule, load_series
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, FATAL, RUN, WARNING, YOU, counted, row

DAY = 86400
SOON = 7 * DAY
AGING = 30 * DAY
# All users must install a new CA, so the last 5 % of its validity are reported: six months of ten years.
CA_NOTICE = 0.05

RENEW = (
    "Run nebula.ha.site to renew the certificate. If you supply your own, replace one_certificate first. If the "
    "cloud's CA ends too, replace that first (SECURITY.md, Certificates)."
)

KINDS = {
    "certificate_expired": row(FATAL, RUN, "certificate has expired", RENEW),
    "certificate_unknown": row(
        WARNING, RUN, "certificate cannot be read", "Run nebula.ha.site to reinstall the certificate."
    ),
    "certificate_names": row(
        WARNING,
        RUN,
        "certificate name mismatch",
        "Run nebula.ha.site. If you supply your own certificate, it must include one_service_name, "
        "or the IP address if that is not set.",
    ),
    "certificate_not_renewed": row(
        WARNING,
        RUN,
        "certificate was not renewed",
        "On {name}, check the clock and read `journalctl -u nebula-certificate`. Then run nebula.ha.site.",
    ),
    "certificate_ending": row(WARNING, RUN, "certificate expires within a week", RENEW),
    "certificate_aging": row(ADVICE, YOU, "certificate expires within a month", RENEW),
    "ca_ending": row(
        ADVICE,
        YOU,
        "CA certificate expires",
        "Replace the cloud's CA (SECURITY.md, Certificates). If you supply your own certificate, renew the chain in "
        "one_certificate and run nebula.ha.site.",
    ),
}


def probe_certificate(options: probes.Options) -> probes.ProbeValues:
    """Read the names and expiry time of the certificate file, and its period of use if it renews itself."""
    command = ("openssl", "x509", "-in", options["certificate"], "-noout", "-enddate", "-ext", "subjectAltName")
    values, path = read_certificate(probes.output(*command)), Path(options["certificate"])
    series = load_series(path)
    if series and (period := series.find_period(path.read_text(encoding="utf-8"))):
        values |= {"use_from": period[0], "use_until": period[1] if math.isfinite(period[1]) else None}
    return values


def read_certificate(text: str) -> probes.ProbeValues:
    """Parse the expiry time and subject alternative names from the output of `openssl x509`."""
    until = re.search(r"^notAfter=(.+)$", text, re.MULTILINE)
    if until is None:
        raise ValueError("openssl printed no expiry date")
    names = re.findall(r"DNS:([^,\s]+)", text)
    names += [str(ipaddress.ip_address(name)) for name in re.findall(r"IP Address:([^,\s]+)", text)]
    return {"not_after": ssl.cert_time_to_seconds(until.group(1).strip()), "names": names}


def certificates(view: View) -> Iterator[Problem]:
    """Check that each certificate is readable, is renewed in time and matches the service name."""
    for host in view.of("balancers"):
        result = host.get_result("certificate")
        if result is None:
            continue
        if result.failure is not None:
            message = f"The certificate on {host.name} cannot be read: {result.failure}."
            yield view.problem("certificate_unknown", host, "balancers", message)
            continue
        left = float(result.values["not_after"]) - view.now
        days = counted(int(abs(left) // DAY), "day")
        start, end = result.values.get("use_from"), result.values.get("use_until")
        if left > 0 and start is not None and not is_on_schedule(start, end or math.inf, view.now):
            state = "is meant for a later date" if view.now < start else f"was not renewed, and expires in {days}"
            yield view.problem("certificate_not_renewed", host, "balancers", f"The certificate on {host.name} {state}.")
        elif left <= (0 if end else AGING):
            code = "certificate_aging"
            if left <= SOON:
                code = "certificate_ending" if left > 0 else "certificate_expired"
            message = f"expires in {days}" if left > 0 else "expired" + (f" {days} ago" if left <= -DAY else "")
            yield view.problem(code, host, "balancers", f"The certificate on {host.name} {message}.")
        if view.host and not names_host(result.values["names"], view.host):
            yield view.problem(
                "certificate_names",
                host,
                "balancers",
                f"The certificate on {host.name} is valid for {', '.join(result.values['names']) or 'no name'}, "
                f"but users connect to {view.host}.",
            )


def probe_issuers(options: probes.Options) -> probes.ProbeValues | None:
    """Read the validity of the cloud's CA, or of the CAs in the operator's chain."""
    if not (chain := (options["login"] or {}).get("ca")):
        return None
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # A certificate file may contain non-ASCII comments.
    context.load_verify_locations(cadata=chain.encode("ascii", "ignore").decode())
    keys = ("notBefore", "notAfter")
    return {"periods": [[ssl.cert_time_to_seconds(str(ca[key])) for key in keys] for ca in context.get_ca_certs()]}


def issuers(view: View) -> Iterator[Problem]:
    """Report a CA that is about to expire, and with it every certificate that it has signed."""
    results = filter(None, (host.get_result("issuers") for host in view.of("frontends")))
    periods = (period for result in results for period in result.values.get("periods", ()))
    if ends := [end for start, end in periods if end - view.now <= CA_NOTICE * (end - start)]:
        date = time.strftime("%Y-%m-%d", time.gmtime(min(ends)))
        yield view.problem("ca_ending", None, "balancers", f"A CA of the cloud's certificate is valid until {date}.")


def names_host(names: Sequence[str], wanted: str) -> bool:
    """Return whether a certificate's names match a host name, exactly or by wildcard."""
    wanted = wanted.lower()
    return bool({wanted, f"*.{wanted.partition('.')[2]}"} & {name.lower() for name in names})


CHECKS = Checks(
    KINDS,
    problems=(certificates, issuers),
    probes=(
        probes.Probe("certificate", probe_certificate, of="balancer"),
        probes.Probe("issuers", probe_issuers, of="frontend"),
    ),
)
