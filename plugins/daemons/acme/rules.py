# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which certificate to serve and when to order one. No I/O."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

# The part of a certificate's validity after which it is renewed.
RENEW_AFTER = 2 / 3
# Four attempts fit into the first hour. Let's Encrypt allows five failed validations per hour.
FIRST_RETRY_S, LONGEST_RETRY_S = 300, 6 * 3600


@dataclass(frozen=True)
class Certificate:
    """A certificate chain with its key. `order` names the ACME directory and the DNS names that it was ordered for."""

    order: str
    pem: str = field(repr=False)
    not_before: float
    not_after: float
    fingerprint: str

    @property
    def text(self) -> str:
        """The content of the certificate's file."""
        return f"# {self.order}\n{self.pem}"


@dataclass(frozen=True)
class Attempts:
    """The consecutive failed orders with the configuration whose checksum is `config`."""

    config: str = ""
    failures: int = 0
    time: float = 0
    error: str = ""


def rank(certificates: Iterable[Certificate | None], order: str, now: float) -> list[Certificate]:
    """Sort certificates, best first: unexpired, then as configured, then newest. All load balancers agree on it."""
    return sorted(
        {certificate for certificate in certificates if certificate},
        key=lambda item: (item.not_after > now, item.order == order, item.not_before, item.not_after, item.text),
        reverse=True,
    )


def is_due(certificate: Certificate | None, order: str, now: float) -> bool:
    """Return whether a certificate is missing, differs from the configuration, or is old enough to be renewed."""
    if certificate is None or certificate.order != order:
        return True
    return now >= certificate.not_before + RENEW_AFTER * (certificate.not_after - certificate.not_before)


def may_order(attempts: Attempts, now: float) -> bool:
    """Return whether the pause after the last failure is over. A clock that was stepped back does not prolong it."""
    pause = min(FIRST_RETRY_S << max(attempts.failures - 1, 0), LONGEST_RETRY_S)
    return not attempts.failures or not 0 <= now - attempts.time < pause
