# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Web interface checks: the server on each web host, its dependencies, and an end-to-end login.

The interface is called Sunstone in every series. It is served by the Sunstone server or, from 7.0 on, by FireEdge.
"""

from __future__ import annotations

import base64
import http.client
import http.cookies
import itertools
import json
import re
import socket
import ssl
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress

from ..._api.client import CredentialsError, read_session
from ..._opennebula.series import series_of
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import ProbeResult
from ..problems import ADVICE, FATAL, RUN, WARNING, YOU, listed, row
from .cache import verify_memcached

LOOPBACK = "127.0.0.1"
SUNSTONE, FIREEDGE = INTERFACES = ("sunstone", "fireedge")
# The path of each server's login page, and a string that the page must contain.
PAGES = {SUNSTONE: ("/", "login"), FIREEDGE: ("/fireedge/sunstone", "<title>sunstone by opennebula")}
# Port of the local guacd, which FireEdge uses for VM consoles.
GUACD_PORT = 4822
# The load balancers' cookie, whose value selects a web host.
STICKY = re.compile(r"(?<=nebula-web=)[^;]+")
JSON = {"Content-Type": "application/json"}
CSRF_TOKEN = re.compile(r"csrftoken\s*=\s*['\"]([^'\"]+)['\"]")
# A request that needs no credentials and only shows that oned responds.
PING_REQUEST = (
    "<?xml version='1.0'?><methodCall><methodName>system.methodExist</methodName>"
    "<params><param><value><string>one.zone.info</string></value></param></params></methodCall>"
)

# The required probes of a web host, with the problem code and message for each failure.
REQUIRED_PROBES = {
    "web": ("web_down", "Sunstone on {name} does not serve its login page: {why}."),
    "consoles": ("consoles_closed", "The VM console proxy on {name} does not respond: {why}."),
    "web_cache": ("web_without_cache", "{name} cannot reach a session cache through its loopback proxy: {why}."),
    "web_zone": ("web_without_zone", "{name} cannot reach oned through its loopback proxy: {why}."),
}
# For each stage at which a login can fail: STEPS has the next step (per interface where they differ), and CODES the
# problem to report if it fails from every front-end.
STEPS = {
    "connect": (
        "Check that the active load balancer runs keepalived and HAProxy: systemctl status keepalived haproxy",
    ),
    "trust": (
        "Check that the served certificate is signed by the CA that users trust. Run nebula.ha.site to reinstall it.",
    ),
    "login": (
        "Read /var/log/one/sunstone.error on the web hosts, and check that they reach oned.",
        "Read /var/log/one/fireedge.error on the web hosts, and check that they reach oned.",
    ),
    "page": ("Sessions are being lost. Check the session caches and the web hosts' connections to them.",),
    "logout": ("Read /var/log/one/sunstone.error on the web hosts.",),
    "timeout": ("Check the load of the web hosts and the leader (vmstat 1). On slow hosts, raise health_timeout_s.",),
}
CODES = {
    "connect": "web_unreachable",
    "trust": "certificate_untrusted",
    "login": "web_login_refused",
    "page": "web_session_lost",
    "logout": "web_logout_failed",
    "timeout": "web_timeout",
}

KINDS = {
    "certificate_untrusted": row(FATAL, RUN, "certificate not trusted", *STEPS["trust"]),
    "web_unreachable": row(FATAL, RUN, "web interface unreachable", *STEPS["connect"]),
    "web_login_refused": row(FATAL, RUN, "login fails", *STEPS["login"]),
    "web_session_lost": row(FATAL, RUN, "session lost after login", *STEPS["page"]),
    "web_timeout": row(FATAL, YOU, "login times out", *STEPS["timeout"]),
    "web_down": row(
        WARNING,
        RUN,
        "Sunstone unresponsive",
        "On {name}, read /var/log/one/sunstone.error and run: systemctl restart opennebula-sunstone",
        "On {name}, read /var/log/one/fireedge.error and run: systemctl restart opennebula-fireedge",
        down=True,
    ),
    "web_unsteady": row(
        WARNING, RUN, "login fails from this host", *itertools.chain(*STEPS.values()), after=("server_unreachable",)
    ),
    "consoles_closed": row(
        WARNING,
        RUN,
        "VM consoles unavailable",
        "On {name}, read /var/log/one/novnc.log and run: systemctl restart opennebula-novnc",
        "On {name}, read `journalctl -u opennebula-guacd` and run: systemctl restart opennebula-guacd",
    ),
    "web_without_cache": row(
        WARNING,
        RUN,
        "session caches unreachable",
        "If the session caches work, run on {name}: systemctl restart nebula-loopback",
    ),
    "web_without_zone": row(
        WARNING, RUN, "oned unreachable", "If the front-ends work, run on {name}: systemctl restart nebula-loopback"
    ),
    "logins_apart": row(
        ADVICE,
        YOU,
        "sessions not shared",
        "Upgrade to a nebula.ha release that supports this FireEdge version. Until then, "
        "users must log in again if their web host fails.",
    ),
    "web_session_unshared": row(
        WARNING,
        RUN,
        "a session is not valid on every web host",
        "Run nebula.ha.site. If this persists, read /var/log/one/fireedge.log on these hosts.",
    ),
    "web_logout_failed": row(ADVICE, YOU, "logout fails", *STEPS["logout"]),
}


# Probes


def probe_interface(_options: probes.Options) -> probes.ProbeValues:
    """Identify the web interface and its version from the installed package, which works even if it is down."""
    name = installed()
    return {"name": name, "version": probes.package(f"opennebula-{name}") or ""}


def installed() -> str:
    """Return the host's web interface. Sunstone takes precedence, because it may use FireEdge for newer pages."""
    return FIREEDGE if not probes.package("opennebula-sunstone") and probes.package("opennebula-fireedge") else SUNSTONE


def probe_web(options: probes.Options) -> probes.ProbeValues:
    """Check that the login page is served."""
    path, words = PAGES[installed()]
    connection = http.client.HTTPConnection(options["address"], options["port"], timeout=options["timeout"])
    status, headers, body = probes.http_request(connection, "GET", path)
    if status != 200 or words not in body.lower():
        raise probes.ProbeError(f"no login page in the response (HTTP status {status})")
    # Set by shared_logins.js of the fireedge role.
    return {"unshared": reason} if (reason := headers["X-Nebula-Unshared"]) else {}


def probe_consoles(options: probes.Options) -> probes.ProbeValues | None:
    """Check that the VM console proxy responds. For Sunstone's proxy, any HTTP response is enough."""
    if not options["console_port"]:
        return None
    if installed() == FIREEDGE:
        socket.create_connection((LOOPBACK, GUACD_PORT), options["timeout"]).close()
        return {}
    connection = http.client.HTTPConnection(options["address"], options["console_port"], timeout=options["timeout"])
    probes.http_request(connection, "GET", "/")
    return {}


def probe_cache(options: probes.Options) -> probes.ProbeValues | None:
    """Check that memcached is reachable through the loopback proxy."""
    return verify_memcached(LOOPBACK, options["cache_port"], options["timeout"]) if options["cache_port"] else None


def probe_zone(options: probes.Options) -> probes.ProbeValues | None:
    """Check that oned is reachable through the loopback proxy, using a request without credentials."""
    if not options["oned_port"]:
        return None
    connection = http.client.HTTPConnection(LOOPBACK, options["oned_port"], timeout=options["timeout"])
    status, _headers, body = probes.http_request(
        connection, "POST", "/RPC2", {"Content-Type": "text/xml"}, PING_REQUEST
    )
    if status != 200 or "methodResponse" not in body:
        raise probes.ProbeError(f"HTTP status {status}")
    return {}


def probe_login(options: probes.Options) -> probes.ProbeValues | None:
    """Log in to the web interface from a front-end, as oneadmin."""
    if not options["login"]:
        return None
    sharing = options.get("session_hosts", ())
    return log_in(**options["login"], auth_file=options["auth_file"], timeout=options["timeout"], sharing=sharing)


# Sends one request to the web interface: (login stage, method, path, headers, body) -> (status, headers, body).
Requester = Callable[..., "tuple[int, http.client.HTTPMessage, str]"]


def log_in(
    address: str, port: int, name: str, ca: str, auth_file: str, timeout: float, sharing: Sequence[str] = ()
) -> probes.ProbeValues:
    """Log in as a user would, over verified TLS, fetch a protected page, and log out (Sunstone only).

    `ca` is trusted in addition to the system's trust store. In the result, `step` is the stage reached and `interface`
    the server that responded. A FireEdge session is also tried on the web hosts in `sharing`.
    """
    try:
        session = read_session(auth_file)
    except CredentialsError as error:
        raise probes.ProbeError(str(error), step="login", interface=_infer_interface()) from None
    # A certificate file may contain non-ASCII comments, and may not include the root CA.
    # The system's directory is searched on demand, whereas its bundle would take 30 ms of CPU time to load.
    trusted = ssl.get_default_verify_paths().capath
    context = ssl.create_default_context(capath=trusted, cadata=ca.encode("ascii", "ignore").decode() or None)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN

    def request(
        step: str, method: str, path: str, headers: Mapping[str, str] | None = None, body: str | None = None
    ) -> tuple[int, http.client.HTTPMessage, str]:
        connection = http.client.HTTPConnection(name, port, timeout=timeout)
        plain = None
        try:
            plain = socket.create_connection((address, port), timeout)
            connection.sock = context.wrap_socket(plain, server_hostname=name)
            return probes.http_request(connection, method, path, headers, body)
        except probes.ProbeError as error:
            raise probes.ProbeError(str(error), step=step) from None
        except ssl.SSLCertVerificationError as error:
            raise probes.ProbeError(f"the certificate is not trusted: {error.verify_message}", step="trust") from None
        except OSError as error:
            # A load balancer that has accepted the connection is reachable, however slow the response is.
            slow = step == "connect" and plain is not None and isinstance(error, socket.timeout)
            raise probes.ProbeError(probes.reason(error), step="login" if slow else step) from None

    status, headers, _body = request("connect", "GET", "/")
    # FireEdge redirects from /, while Sunstone serves its page directly.
    interface = FIREEDGE if (headers["Location"] or "").endswith(PAGES[FIREEDGE][0]) else SUNSTONE
    if status >= http.HTTPStatus.INTERNAL_SERVER_ERROR:
        # An error page may be HAProxy's, so it does not identify the interface.
        interface = _infer_interface()
    try:
        if interface == FIREEDGE:
            return {"step": "done", **_try_elsewhere(request, _visit_fireedge(request, session), sharing, timeout)}
        _visit_sunstone(request, session)
    except probes.ProbeError as error:
        raise probes.ProbeError(str(error), interface=interface, **error.values) from None
    return {"step": "done"}


def log_in_directly(address: str, port: int, session: str, timeout: float) -> None:
    """Log in to this host's own web interface, without a load balancer, and read from oned through it."""

    def request(
        _step: str, method: str, path: str, headers: Mapping[str, str] | None = None, body: str | None = None
    ) -> tuple[int, http.client.HTTPMessage, str]:
        connection = http.client.HTTPConnection(address, port, timeout=timeout)
        return probes.http_request(connection, method, path, headers, body)

    probe_web({"address": address, "port": port, "timeout": timeout})
    (_visit_fireedge if installed() == FIREEDGE else _visit_sunstone)(request, session)


def _infer_interface() -> str:
    """Return the web interface of this front-end's release, which the web hosts also run."""
    series = series_of(probes.package("opennebula") or "")
    return series.web if series else FIREEDGE


def _visit_sunstone(request: Requester, session: str) -> None:
    given = base64.b64encode(session.encode()).decode()
    status, headers, _body = request("login", "POST", "/login", {"Authorization": f"Basic {given}"})
    _accept("login", "POST /login", status)
    cookie = _cookie(headers)
    _status, _headers, page = request("page", "GET", "/", {"Cookie": cookie})
    token = CSRF_TOKEN.search(page)
    if token is None:
        raise probes.ProbeError("the login succeeded, but the next page requires a login again", step="page")
    body = json.dumps({"csrftoken": token.group(1)})
    status, _headers, _body = request("logout", "POST", "/logout", {"Cookie": cookie, **JSON}, body)
    _accept("logout", "POST /logout", status)


def _visit_fireedge(request: Requester, session: str) -> str:
    """Log in to FireEdge, make an authenticated call, and return the cookies.

    Do not log out: a user's sessions share one token, so that would end the sessions of people and of other front-ends.
    """
    user, _colon, password = session.partition(":")
    body = json.dumps({"user": user, "token": password})
    status, headers, _body = request("login", "POST", "/fireedge/api/auth", JSON, body)
    _accept("login", "POST /fireedge/api/auth", status)
    status, _headers, _body = request("page", "GET", "/fireedge/api/user/info", {"Cookie": _cookie(headers)})
    if status == http.HTTPStatus.UNAUTHORIZED:
        raise probes.ProbeError("the login succeeded, but the next API call requires a login again", step="page")
    _accept("login", "GET /fireedge/api/user/info", status)
    return _cookie(headers)


def _try_elsewhere(request: Requester, cookie: str, hosts: Sequence[str], timeout: float) -> probes.ProbeValues:
    """Name the web hosts that keep refusing a session. Other checks report those that fail in another way."""
    if not (issuer := STICKY.search(cookie)):
        return {}
    deadline, refusing = time.monotonic() + timeout, []

    def refuses(host: str) -> bool:
        with suppress(probes.ProbeError):
            moved = {"Cookie": STICKY.sub(host, cookie)}
            status, headers, _body = request("page", "GET", "/fireedge/api/user/info", moved)
            # The load balancer replaces a host that is down or drained.
            return status == http.HTTPStatus.UNAUTHORIZED and headers["X-Served-By"] == host
        return False

    # A login takes a moment to spread, so only a repeated refusal counts. Hung hosts must not make the login time out.
    suspects = [host for host in hosts if host != issuer[0] and time.monotonic() < deadline and refuses(host)]
    while suspects and time.monotonic() < deadline:
        time.sleep(timeout / 20)
        refusing = suspects = list(filter(refuses, suspects))
    return {"issuer": issuer[0], "refused_by": refusing} if refusing else {}


def _accept(step: str, what: str, status: int) -> None:
    if status == http.HTTPStatus.GATEWAY_TIMEOUT:
        raise probes.ProbeError(probes.TIMED_OUT, step=step)
    if status not in (http.HTTPStatus.OK, http.HTTPStatus.NO_CONTENT):
        raise probes.ProbeError(f"{what} returned HTTP status {status}", step=step)


def _cookie(headers: http.client.HTTPMessage) -> str:
    jar = http.cookies.SimpleCookie()
    for value in headers.get_all("Set-Cookie") or ():
        jar.load(value)
    return "; ".join(f"{item.key}={item.coded_value}" for item in jar.values())


# Checks


def web_hosts(view: View) -> Iterator[Problem]:
    """Check that the web interface responds on each web host and reaches its dependencies."""
    for host in view.of("sunstones"):
        interface = str(host.value("web_interface", "name", SUNSTONE))
        for probe, (code, sentence) in REQUIRED_PROBES.items():
            why = host.failed(probe)
            if why is not None:
                message = sentence.format(name=host.name, why=why)
                yield view.problem(code, host, "sunstones", message, _advice(code, interface))
        if reason := host.value("web", "unshared", ""):
            message = f"{host.name} does not share sessions with other web hosts: {reason}."
            yield view.problem("logins_apart", host, "sunstones", message)


def logins(view: View) -> Iterator[Problem]:
    """Evaluate the end-to-end logins. Every front-end tries one, and each may reach a different web host."""
    tried = [(host, result) for host in view.of("frontends") if (result := host.get_result("login")) is not None]
    failed = [(host, result) for host, result in tried if result.failure is not None]
    for number, (host, result) in enumerate(failed):
        step = _classify_failure(result)
        advice = STEPS[step][_advice(CODES[step], str(result.values.get("interface", SUNSTONE)))]
        if len(failed) == len(tried) and number == 0:
            message = f"Login at {view.web} fails (tested from {host.name}): {result.failure}."
            yield view.problem(CODES[step], None, "sunstones", message, KINDS[CODES[step]].steps.index(advice))
        elif len(failed) < len(tried):
            others = ", ".join(other.name for other, found in tried if found.failure is None)
            message = f"Login at {view.web} fails from {host.name} but works from {others}: {result.failure}."
            yield view.problem("web_unsteady", host, "frontends", message, KINDS["web_unsteady"].steps.index(advice))


def sessions(view: View) -> Iterator[Problem]:
    """Report a session that other web hosts refuse, unless the cause is known."""
    found = [host for host in view.of("frontends") if host.value("login", "refused_by")]
    if found and not {"logins_apart", "web_without_cache"} & {problem.code for problem in web_hosts(view)}:
        issuer, others = (found[0].value("login", name) for name in ("issuer", "refused_by"))
        message = f"A session from {issuer} is refused by {listed(others)}: users must log in again if {issuer} fails."
        yield view.problem("web_session_unshared", None, "sunstones", message)


def _classify_failure(result: ProbeResult) -> str:
    """Return the key in STEPS for a failed login. A probe that exceeded its time limit reports no stage."""
    step = result.values.get("step")
    return "timeout" if probes.is_timeout(result.failure) and step in (None, "login", "page") else step or "connect"


def _advice(code: str, interface: str) -> int:
    """Return the index of a problem's next step for an interface. A single step applies to both."""
    return min(INTERFACES.index(interface), len(KINDS[code].steps) - 1)


CHECKS = Checks(
    KINDS,
    problems=(web_hosts, logins, sessions),
    probes=(
        probes.Probe("web_interface", probe_interface, of="sunstone"),
        probes.Probe("web", probe_web, of="sunstone"),
        probes.Probe("consoles", probe_consoles, of="sunstone"),
        probes.Probe("web_cache", probe_cache, of="sunstone"),
        probes.Probe("web_zone", probe_zone, of="sunstone"),
        # Four requests, each with its own handshake
        probes.Probe("login", probe_login, of="frontend", times=3, confirm=True),
    ),
    does={"sunstones": lambda _view, _machine: "serves the web UI"},
)
