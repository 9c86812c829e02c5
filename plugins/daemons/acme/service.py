# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service nebula-acme. Every load balancer serves the best certificate that any of them has.

Only the holder of the virtual IP orders: it receives the HTTP-01 challenge, and the CA sees one order per renewal.
"""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Sequence
from dataclasses import asdict, replace
from pathlib import Path

from ..lib import resident
from ..lib.files import write_json
from ..lib.journal import log
from . import peers, pem
from .dry_run import RETRY_S, DryRun, try_settings
from .haproxy import Haproxy
from .lego import TIMEOUT_S, order_certificate
from .rules import Attempts, Certificate, is_due, may_order, rank
from .system import AcmeError, Config, holds_address

INTERVAL_S = 10


class Renewer:
    """Keep one load balancer's certificate current."""

    def __init__(self, config: Config, server: peers.Server) -> None:
        self.config, self.server = config, server
        self.state = Path(config.state_directory)
        # HAProxy loads this file when it starts, so it only ever has a certificate that HAProxy has accepted.
        self.installed = self.state / "haproxy/acme.pem"
        # The last order's result, so that a certificate that cannot be installed is not ordered again.
        self.issued = self.state / "issued.pem"
        self.attempts_file = self.state / "attempts.json"
        self.dry_run_file = self.state / "dry-run.json"
        # An operator creates this file to renew early.
        self.request = self.state / "renew"
        self.haproxy = Haproxy(config.socket, self.installed)
        trusted = Path(config.ca_file).read_bytes() if config.ca_file else b""
        self.checksum = hashlib.sha256(json.dumps(asdict(config)).encode() + trusted).hexdigest()
        self.logged = ""

    def synchronize(self) -> Certificate | None:
        """Install the best available certificate and report the status. Return that certificate, even if rejected."""
        config, errors = self.config, []
        found = [pem.load(self.installed), pem.load(self.issued)]
        for peer in config.peers:
            try:
                found.append(peers.fetch(peer, config.port, config.secret, config.address))
            except AcmeError as error:
                errors.append(str(error))
        ranked = rank(found, config.order, time.time())
        for certificate in ranked:
            try:
                self._install(certificate)
                break
            except AcmeError as error:
                errors.insert(0, str(error))
        best = ranked[0] if ranked else None
        self.offer(best)
        if not is_due(best, config.order, time.time()) and not self.request.exists():
            self.attempts_file.unlink(missing_ok=True)
        self._report(errors)
        return best

    def offer(self, certificate: Certificate | None) -> None:
        """Make a certificate available to the other load balancers."""
        self.server.message = peers.seal(certificate, self.config.secret) if certificate else b""

    def run_once(self) -> None:
        """Synchronize, and order a certificate if that is this host's task now."""
        due = is_due(self.synchronize(), self.config.order, time.time()) or self.request.exists()
        if due and may_order(self._read_attempts(), time.time()) and holds_address(self.config.user_address):
            try:
                self.haproxy.check_configured()
            except AcmeError as error:
                self._report([str(error)])
                return
            self._order()
            self.synchronize()

    def check_settings(self, retry: bool) -> None:
        """Try changed settings. With `retry`, also try those again that have not passed."""
        last = self._read_dry_run()
        if not last.config or (retry and not last.passed and abs(time.time() - last.time) > RETRY_S):
            certificate = pem.load(self.installed)
            result = try_settings(self.config, certificate is not None and certificate.order == self.config.order)
            self._save(self.dry_run_file, json.dumps(asdict(DryRun(self.checksum, time.time(), *result))))

    def _read_dry_run(self) -> DryRun:
        try:
            last = DryRun(**json.loads(self.dry_run_file.read_bytes()))
        except (FileNotFoundError, ValueError):
            return DryRun()
        return last if last.config == self.checksum else DryRun()

    def _order(self) -> None:
        # The attempt is recorded first, so that a service that keeps crashing also respects the CA's rate limits.
        failures = self._read_attempts().failures + 1
        attempt = Attempts(self.checksum, failures, time.time(), "the last order was interrupted")
        self._save(self.attempts_file, json.dumps(asdict(attempt)))
        try:
            certificate = order_certificate(self.config)
            self._save(self.issued, certificate.text)
            self.request.unlink(missing_ok=True)
            if is_due(certificate, self.config.order, time.time()):
                raise AcmeError("the new certificate is already due for renewal, so a clock may be wrong")
        except AcmeError as error:
            self._save(self.attempts_file, json.dumps(asdict(replace(attempt, time=time.time(), error=str(error)))))

    def _install(self, certificate: Certificate) -> None:
        if not self.haproxy.is_serving(certificate):
            self.haproxy.serve(certificate)
            log(f"HAProxy serves a certificate that is valid until {time.ctime(certificate.not_after)}")
        if pem.load(self.installed) != certificate:
            self._save(self.installed, certificate.text)

    def _save(self, path: Path, text: str) -> None:
        pem.save(path, text, self.state / "draft")

    def _read_attempts(self) -> Attempts:
        """Return the failed orders. A changed configuration may have fixed their cause, so it resets them."""
        try:
            attempts = Attempts(**json.loads(self.attempts_file.read_bytes()))
        except (FileNotFoundError, ValueError):
            return Attempts()
        return attempts if attempts.config == self.checksum else Attempts()

    def _report(self, errors: Sequence[str]) -> None:
        """Write the status for the health check, and log new errors."""
        attempts, certificate = self._read_attempts(), pem.load(self.installed)
        error = "; ".join(dict.fromkeys(filter(None, [attempts.error, *errors])))
        if error and error != self.logged:
            log(error)
        self.logged = error
        status = {
            "time": time.time(),
            "not_before": certificate and certificate.not_before,
            "not_after": certificate and certificate.not_after,
            "as_configured": certificate is not None and certificate.order == self.config.order,
            "failures": attempts.failures,
            "error": error,
            "mistake": self._read_dry_run().mistake,
        }
        write_json(Path(self.config.status_file), status)


def main(arguments: Sequence[str]) -> int:
    """Run the service with the given configuration file."""
    config = resident.read_config(arguments[0], Config)
    resident.start(limit_s=2 * TIMEOUT_S)
    with peers.Server(config.address, config.port) as server:
        renewer = Renewer(config, server)
        renewer.offer(pem.load(renewer.installed))
        server.start()
        # `site` waits for the start, so its health report has the result. A boot does not wait for the CA.
        renewer.check_settings(retry=False)
        # At boot, keepalived waits for this, so that a host that was down has caught up before it gets users.
        renewer.synchronize()
        resident.notify("READY=1")
        while True:
            resident.beat()
            time.sleep(INTERVAL_S)
            renewer.check_settings(retry=True)
            renewer.run_once()
