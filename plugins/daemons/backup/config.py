# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings that the role backup writes."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from ...module_utils._backup.location import Location, parse_location
from ..lib.cloud.config import ZoneConfig

CONFIG = "/etc/nebula-ha/backup/config.json"
# The name of an SFTP repository's server in oneadmin's SSH configuration.
SERVER = "nebula-backup"


@dataclass(frozen=True)
class Config(ZoneConfig):
    """The contents of the configuration file."""

    database: str = "opennebula"
    repository: str = ""
    password: str = field(default="", repr=False)
    schedule: Sequence[str] = ("02:00",)
    keep_days: int = 14
    # None keeps the mode that the cloud has.
    incremental: bool | None = None
    # The limit for uploads, or 0.
    bandwidth_mbit: int = 0
    # When a VM's scheduled backup may begin, as HH:MM-HH:MM; empty for any time.
    window: str = ""
    s3_key: str = ""
    s3_secret: str = field(default="", repr=False)
    s3_region: str = ""
    public_key: str = ""
    socket: str = "/run/mysqld/mysqld.sock"
    keep_weeks: int = 0
    keep_months: int = 0
    # How many backups of their own each user may have.
    user_limit: int = 10
    # The hosts that pull a protected copy.
    copies: Sequence[str] = ()

    @classmethod
    def read(cls, path: str = CONFIG) -> Config:
        """Load the configuration from a JSON file."""
        return cls(**json.loads(Path(path).read_text(encoding="utf-8")))

    @property
    def vms_password(self) -> str:
        """The password for the VMs. Nodes and an SFTP server get it, so it must not open the control plane."""
        return hashlib.sha256(f"vms:{self.password}".encode()).hexdigest()

    @property
    def retention_days(self) -> float:
        """The sum of the daily, weekly and monthly retention, which shows that any of them was lowered."""
        return self.keep_days + 7 * self.keep_weeks + 31 * self.keep_months

    @property
    def bandwidth_kib(self) -> int:
        """The limit for uploads in restic's unit, KiB/s, in which 0 is no limit."""
        return self.bandwidth_mbit * 10**6 // 8 // 1024

    @property
    def location_digest(self) -> str:
        """Identifies the location in the zone's attributes, which all users can read."""
        return hashlib.sha256(self.repository.encode()).hexdigest()[:12]

    @property
    def location(self) -> Location:
        """The parsed repository."""
        return parse_location(self.repository)
