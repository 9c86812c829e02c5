# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Logging to the systemd journal."""

from __future__ import annotations

import sys
import syslog

ERROR, WARNING, NOTICE, INFO = 3, 4, 5, 6
# The syslog tag of restores, for `nebula-ha events`.
RESTORE_TAG = "nebula-restore"


def log(message: str, level: int = INFO) -> None:
    """Log a message with a syslog priority. INFO is the journal's default and needs no prefix."""
    print(message if level == INFO else f"<{level}>{message}", file=sys.stderr, flush=True)


def log_restore(what: str) -> None:
    """Log a completed restore. It may run in a terminal, whose output does not reach the journal."""
    syslog.openlog(RESTORE_TAG)
    syslog.syslog(syslog.LOG_NOTICE, f"Restored {what}")
