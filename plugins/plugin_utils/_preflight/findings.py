# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight errors and their formatting."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction import describe, is_sensitive, redact
from ansible_collections.nebula.ha.plugins.module_utils._punctuation import end_sentence

# Values that must never appear in a message.
PASSWORDS = ("one_oneadmin_password", "one_db_password")
# playbooks/passwords.yml keeps these in the vault until no host uses them.
OLD_KEYS = ("one_ceph_secret_before", "one_backup_password_before")
OLD_PASSWORDS = (*(f"{name}_before" for name in PASSWORDS), *OLD_KEYS)
SECRETS = (
    *PASSWORDS,
    *OLD_PASSWORDS,
    "one_ca_key",
    "one_ceph_key",
    "one_ceph_secret",
    "one_enterprise_token",
    "one_smtp_password",
    "one_backup_password",
    "one_backup_s3_secret",
    "one_alert_webhook",
    "one_heartbeat_url",
)


@dataclass(frozen=True)
class Unrenderable:
    """A variable that cannot be rendered, and why."""

    reason: str


@dataclass(frozen=True)
class Finding:
    """A preflight error: the variable or fact, its value, the host, the problem and the fix."""

    variable: str
    value: str
    host: str | None
    problem: str
    fix: str

    @property
    def sentence(self) -> str:
        """The complete error message."""
        where = f"{self.host}: " if self.host else ""
        value = f" is {self.value}" if self.value else ""
        return end_sentence(f"{where}{self.variable}{value}: {self.problem}; {self.fix}")

    def redacted(self, secrets: Sequence[object]) -> Finding:
        """Return a copy without credentials, including secrets that were pasted into the wrong variable."""
        value, problem, fix = (redact(text, secrets) for text in (self.value, self.problem, self.fix))
        return replace(self, value=value, problem=problem, fix=fix)

    def as_dict(self) -> dict[str, Any]:
        """Return the error as a JSON-serializable dict."""
        return {**vars(self), "sentence": self.sentence}


@dataclass(frozen=True)
class InvalidSetting:
    """A placeholder for a variable whose value is invalid, with the resulting error."""

    fault: Finding


def format_value(variable: str, value: Any) -> str:
    """Format a variable's value for a message; empty if the variable can hold a secret."""
    return "" if is_sensitive(variable) else describe(value)


def report(faults: Sequence[Finding], where: str) -> str:
    """Format all errors as a numbered list."""
    count = f"{len(faults)} problems" if len(faults) != 1 else "1 problem"
    return "\n".join(
        [f"Preflight found {count} {where}."] + [f"{n}. {finding.sentence}" for n, finding in enumerate(faults, 1)]
    )
