# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration, and the commands that the service runs."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..lib import process


class AcmeError(Exception):
    """A step of the renewal failed. The message is meant for the operator."""


@dataclass(frozen=True)
class Config:
    """The settings that the role balancer writes."""

    directory: str
    email: str
    names: Sequence[str]
    # lego's options, among them those that select the challenge.
    options: Sequence[str]
    # lego's environment: the DNS provider's credentials and the proxy.
    environment: Mapping[str, str] = field(repr=False)
    ca_file: str
    # The secret that the load balancers share.
    secret: str = field(repr=False)
    address: str
    user_address: str
    peers: Sequence[str]
    port: int
    socket: str
    state_directory: str
    status_file: str

    @property
    def order(self) -> str:
        """The settings whose change requires a new certificate."""
        return " ".join([self.directory, *sorted(self.names)])


def run(command: Sequence[str], data: bytes = b"", env: Mapping[str, str] | None = None, timeout: float = 60) -> bytes:
    """Run a command and return its output. On failure, raise AcmeError with all that it wrote to stderr."""
    environment = {"PATH": os.environ.get("PATH", os.defpath), **(env or {})}
    return process.run(*command, stdin=data, env=environment, timeout=timeout, error=AcmeError).data


def holds_address(address: str) -> bool:
    """Return whether this host has the IPv4 address."""
    return bool(run(["ip", "-oneline", "-4", "address", "show", "to", address]).strip())
