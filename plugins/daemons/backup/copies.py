# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Learn the age of the protected copies from their receipts in the repository. The cloud has no access to a copy."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator, Mapping, Sequence
from urllib.parse import parse_qsl, urlencode

from ...module_utils._backup.location import S3
from ...module_utils._backup.schedule import DAY_S
from ...module_utils._network.proxy import RUNNER
from ..lib.cloud import rclone
from ..lib.cloud.system import CloudError, Command, remote, run
from ..lib.cloud.zone import Zone, read_term
from .catalog import format_time
from .config import SERVER, Config

# A zone attribute, so that the times outlast the repository and the leader.
COPIES_ATTRIBUTE = "NEBULA_HA_BACKUP_COPIES"
INTERVAL_S, TIMEOUT_S = 3600, 60
RECEIPT_BYTES = 20


def parse_time(text: str, now: float) -> int | None:
    """Return a receipt's time. One from the future would hide that the copy ages."""
    return int(text) if re.fullmatch(r"[0-9]{1,12}", text) and int(text) < now + DAY_S else None


def read_times(attributes: Mapping[str, str], hosts: Sequence[str], now: float) -> dict[str, int | None]:
    """Return when each host last completed its copy, as far as the zone knows."""
    stored = dict(parse_qsl(attributes.get(COPIES_ATTRIBUTE, "")))
    return {host: parse_time(stored.get(host, ""), now) for host in hosts}


def read_receipt(config: Config, host: str) -> int | None:
    """Return the time in a host's receipt."""
    location, path = config.location, f"{rclone.RECEIPTS}/{host}"
    command = remote(SERVER, f"head -c {RECEIPT_BYTES} {location.path}/{path}")
    if location.kind == S3:
        runner = [RUNNER] if os.path.exists(RUNNER) else []
        arguments = [*runner, *rclone.RCLONE, "cat", f"--head={RECEIPT_BYTES}", rclone.locate(location, path)]
        environment = rclone.build_environment(location, config.s3_key, config.s3_secret, config.s3_region)
        command = Command(arguments, as_oneadmin=True, environment=environment, title="rclone cat")
    # A login script may print lines before it.
    return parse_time(run(command, timeout=TIMEOUT_S).decode(errors="replace").rpartition("\n")[2], time.time())


def refresh(config: Config, zone: Zone) -> Iterator[str]:
    """Store the receipts' times in the zone, and describe each copy."""
    known = read_times(zone.attributes(), config.copies, time.time())
    times = dict(known)
    for host in config.copies:
        try:
            times[host] = read_receipt(config, host) or known[host]
        except CloudError as error:
            yield f"Cannot read the receipt of {host}: {error}"
    if times != known:
        zone.set_attributes({COPIES_ATTRIBUTE: urlencode({host: at for host, at in times.items() if at})})
    if not times:
        yield "There is no protected copy: the group backup_copy_hosts is empty."
    yield from (f"{host}: {format_time(at) if at else 'no complete copy'}" for host, at in times.items())


class Receipts:
    """The service's loop, which reads the receipts on the leader."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._due = time.monotonic()

    def poll(self) -> None:
        """Read the receipts if that is due."""
        if time.monotonic() >= self._due and (term := read_term()):
            self._due = time.monotonic() + INTERVAL_S
            list(refresh(self._config, Zone(self._config, term=term)))
