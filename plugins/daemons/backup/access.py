# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell the operator why a repository cannot be opened."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from ...module_utils.backup.location import S3
from .config import SERVER, Config
from .system import BackupError, Command, run


@contextlib.contextmanager
def explained_errors(config: Config) -> Iterator[None]:
    """Wrap the first access to a repository."""
    try:
        yield
    except BackupError as error:
        raise BackupError(explain(config, str(error))) from None


def explain(config: Config, error: str) -> str:
    """Add the remedy to an error from opening the repository."""
    if "wrong password" in error:
        return f"one_backup_password is not the password of {config.repository}"
    if "unable to start the sftp session" in error:
        # restic can exit before it has passed on ssh's error (seen with 0.14, about one time in ten).
        try:
            run(Command(["ssh", "-s", "--", SERVER, "sftp"], as_oneadmin=True, title="SFTP"))
        except BackupError as cause:
            error = f"{error}. {cause}"
    if config.location.kind != S3 and "Permission denied (" in error:
        return (
            f"{config.location.host} rejects the SSH key that is derived from one_backup_password. Check that "
            f"password, or add this line to ~{config.location.user}/.ssh/authorized_keys there: {config.public_key}"
        )
    return f"Cannot open {config.repository}: {error}"
