# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for the failures of a backup server, as ssh, restic, rclone and Python word them. No I/O."""

from __future__ import annotations

import re

from .location import SFTP, Location

FULL = (
    "If the repository is full, enlarge it, or lower one_backup_keep_days, run nebula.ha.site, and free some MiB there"
)
# How restic reports a full SFTP server or bucket. Other programs capitalize "No space left" and "Disk quota".
_NO_SPACE = re.compile(
    r"no space left on device|(disk|Bucket) quota exceeded|QuotaExceeded|SSH_FX_FAILURE|minimum free (disk|drive)"
)
_OWN_FILES = re.compile(r"restic-temp-pack|\.cache/restic")
# The first pattern that matches an error gives its remedy.
_CONNECTION_REMEDIES = {
    "could not resolve|no such host|name or service not known|failure in name resolution|no address associated": (
        "The name {host} does not resolve: correct it in one_backup_repository, or check this host's DNS servers"
    ),
    "connection refused": (
        "Nothing accepts connections on port {port} of {host}: start its {service} server, or correct the port in "
        "one_backup_repository"
    ),
    r"(connection|port \d+:) timed out|dial tcp.*i/o timeout|no route to host|network is unreachable": (
        "Check that {host} is up, and that routes and firewalls let this host reach its port {port}"
    ),
    "(kex_exchange_identification|handshake failed): .*(closed|reset|EOF)": (
        "{host} closes the connection before the login: check that port {port} is its SSH server's, and that it has "
        "not banned this host"
    ),
}


def find_port(location: Location) -> int:
    """Return the server's TCP port."""
    return location.port or (22 if location.kind == SFTP else 80 if location.scheme == "http" else 443)


def advise_connection(location: Location, error: str) -> str:
    """Return the remedy if the error is one of reaching the server, and otherwise an empty string."""
    service = "SSH" if location.kind == SFTP else "S3"
    for pattern, remedy in _CONNECTION_REMEDIES.items():
        if re.search(pattern, error, re.IGNORECASE):
            return remedy.format(host=location.host, port=find_port(location), service=service)
    return ""


def find_lack_of_space(error: str) -> str:
    """Return the words with which an error reports a full repository, as opposed to a full disk of this host."""
    found = _NO_SPACE.search(error)
    return found[0] if found and not _OWN_FILES.search(error) else ""
