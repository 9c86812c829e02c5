# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The zone's template, and the cloud-wide pause of HA that is stored there."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from xml.etree import ElementTree

from ...module_utils._api.client import MERGE, Client
from ...module_utils._api.model import template_text
from ..lib import process
from ..lib.attributes import PAUSE_ATTRIBUTE, SHUTDOWN, TIMED, ZONE
from .env import env

# Identifies one boot of one host. Containers may share a boot ID, so the start time of init is included.
BOOT_COMMAND = "{ uname -n; cat /proc/sys/kernel/random/boot_id; cut -d' ' -f22 /proc/1/stat; } | sha256sum | cut -c-12"


def read_zone(oned: Client, *attributes: str) -> list[str]:
    """Return the values of some attributes of the zone."""
    document = ElementTree.fromstring(oned.call("one.zone.info", ZONE, False))
    return [document.findtext(f"TEMPLATE/{name}", "").strip() for name in attributes]


def write_zone(oned: Client, attribute: str, *words: object) -> None:
    """Set an attribute of the zone."""
    oned.call("one.zone.update", ZONE, template_text({attribute: " ".join(map(str, words))}), MERGE)


def read_pause(oned: Client) -> str:
    """Return the value of PAUSE_ATTRIBUTE, which is empty unless HA is paused."""
    return read_zone(oned, PAUSE_ATTRIBUTE)[0]


def set_pause(oned: Client, reason: str, boots: Mapping[str, str] | None = None, seconds: int = 0) -> None:
    """Pause HA, or resume it if there is no reason. `boots` are those of `read_boots`. TIMED ends after `seconds`."""
    words = [reason, f"{env().unix_time() + seconds:.0f}", *(f"{name}={boot}" for name, boot in (boots or {}).items())]
    write_zone(oned, PAUSE_ATTRIBUTE, *(words if reason else ()))


def is_timed(pause: str) -> bool:
    """Return whether a pause ends by itself at a set time."""
    return pause.partition(" ")[0] == TIMED


def has_expired(pause: str, now: float) -> bool:
    """Return whether a pause is timed and its time is up."""
    end = pause.partition(" ")[2]
    return is_timed(pause) and end.isdecimal() and now >= int(end)


def is_shutdown(pause: str) -> bool:
    """Return whether a pause is that of a shutdown."""
    return pause.partition(" ")[0] == SHUTDOWN


def read_own_boot() -> str:
    """Identify this host's current boot."""
    return env().run("/bin/sh", "-c", BOOT_COMMAND, timeout=None, accepted=process.ANY_STATUS).stdout.strip()


def read_boots(frontends: Collection[str]) -> dict[str, str]:
    """Identify the current boot of each front-end over SSH. It is empty for those that do not respond."""
    found = env().gather(lambda name: env().ssh.run(f"oneadmin@{name}", BOOT_COMMAND), frontends)
    # A login script may print before the result.
    return {name: "".join(one.stdout.split()[-1:]) if one and not one.returncode else "" for name, one in found.items()}


def has_returned(before: Mapping[str, str], now: Iterable[str]) -> bool:
    """Return whether a quorum of the front-ends has booted again, which means that the zone was down."""
    recorded, current = set(before.values()) - {""}, set(now) - {""}
    # The boot of a front-end that did not respond at first only seems new, so a recorded one must have ended.
    return bool(recorded - current) and 2 * len(current - recorded) > len(before)


def has_ended(pause: str) -> bool:
    """Return whether a pause is that of a shutdown from which the cloud has returned.

    One front-end that reboots during the shutdown does not end it, and one that stays up does not prolong it. No clock
    is compared, because clocks are often wrong after a power loss.
    """
    if not is_shutdown(pause):
        return False
    before = {name: boot for name, equals, boot in (word.partition("=") for word in pause.split()) if equals}
    return has_returned(before, [read_own_boot(), *read_boots(before).values()])
