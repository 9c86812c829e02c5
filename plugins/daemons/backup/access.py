# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell the operator why a repository cannot be opened."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
from collections.abc import Iterator

from ...module_utils._backup.advice import FULL, advise_connection, find_lack_of_space, find_port
from ...module_utils._backup.location import S3, S3_EXAMPLE
from ...module_utils._network.proxy import RUNNER
from ..lib.cloud.system import SSH, CloudError, Command, UnresponsiveError, probe_port, run
from .config import SERVER, Config

NEEDS_SHELL = (
    "The user {user} needs a full shell that prints nothing at login. Run on {host} as root: "
    "usermod --shell /bin/bash {user}. If the server allows none, use S3"
)
# The first pattern that matches an error gives its remedy.
_SFTP_REMEDIES = {
    "Host key verification failed": (
        "{host} shows another host key than before. If it was not reinstalled, another machine has its address. If it "
        "was, update any entry in /etc/ssh/ssh_known_hosts, and run on every front-end and node: "
        "sudo -u oneadmin ssh-keygen -R {known_as}"
    ),
    # restic takes what nologin or a profile prints for the length of a packet.
    "packet too long": NEEDS_SHELL,
    "subsystem request failed": "Enable SFTP on {host}",
    "SSH_FX_PERMISSION_DENIED|mkdir.*(permission denied|does not exist)": (
        "Check that {user} may write to this path, and that SFTP shows it where the shell does"
    ),
}
_S3_REMEDIES = {
    "x509: .*unknown authority": (
        "On every front-end, node and host of backup_copy_hosts, save the certificate of the server or of its CA as "
        "/usr/local/share/ca-certificates/backup.crt, and run update-ca-certificates"
    ),
    "x509: ": "The server needs a current certificate with {host} among its subject alternative names",
    "HTTP response to HTTPS": "This port has no TLS: enable it, or begin one_backup_repository with s3:http://",
    "API port": "This is the port of the server's console: use that of its S3 API",
    # restic shows only the status if the response to a HEAD request rejects the region.
    r"400 Bad Request|301 Moved|\bregion\b|authorization header is malformed": (
        "Check that the endpoint and one_backup_s3_region are those of the bucket's region"
    ),
}


@contextlib.contextmanager
def explained_errors(config: Config) -> Iterator[None]:
    """Wrap the first access to a repository."""
    # restic retries for minutes, and 0.14 can exit before it has passed on ssh's error.
    if error := _probe_s3(config) if config.location.kind == S3 else _probe_sftp():
        raise UnresponsiveError(explain(config, error))
    try:
        yield
    except CloudError as failure:
        raise type(failure)(explain(config, str(failure))) from None


def _probe_sftp() -> str:
    try:
        run(Command([*SSH, "-o", "LogLevel=ERROR", "-s", "--", SERVER, "sftp"], as_oneadmin=True, title="SFTP"))
    except CloudError as error:
        # ssh also fails, but silently, if a working server closes the unused session without exit status 0.
        return "" if re.fullmatch(r"SFTP failed: exit status \d+", str(error)) else str(error)
    return ""


def _probe_s3(config: Config) -> str:
    # Behind a proxy, a direct connection proves nothing.
    return "" if os.path.exists(RUNNER) else probe_port(config.location.host, find_port(config.location))


def advise_key(config: Config) -> str:
    """Return how to install the cloud's SSH key on the server."""
    return f"add this line to ~{config.location.user}/.ssh/authorized_keys there: {config.public_key}"


def explain(config: Config, error: str) -> str:
    """Add the remedy to an error from opening the repository."""
    location, message = config.location, f"Cannot open {config.repository}: {error}"
    if "wrong password" in error:
        return f"one_backup_password is not the password of {config.repository}"
    if location.kind != S3 and "Permission denied (" in error:
        return (
            f"{location.host} rejects the cloud's SSH key. If it accepted the key before, check one_backup_password, "
            f"from which it is derived. Otherwise, {advise_key(config)}"
        )
    if "proxyconnect" in error:
        return f"{message}. Check one_http_proxy, which this host cannot reach"
    if remedy := advise_connection(location, error) or (find_lack_of_space(error) and FULL):
        return f"{message}. {remedy}"
    known_as = shlex.quote(location.host if location.port in (0, 22) else f"[{location.host}]:{location.port}")
    for pattern, remedy in (_S3_REMEDIES if location.kind == S3 else _SFTP_REMEDIES).items():
        if re.search(pattern, error, re.IGNORECASE):
            return f"{message}. {remedy.format(user=location.user, host=location.host, known_as=known_as)}"
    if location.kind == S3 and re.search(r"\.s3[.-]", location.host):
        return f"{message}. If the host name includes the bucket, {S3_EXAMPLE}"
    return message
