# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete uploaded images that a previous leader was copying. OpenNebula would leave them locked forever.

Runs on the leader once per term. The web host that still has the uploaded file recreates the image (role sunstone).
"""

from __future__ import annotations

import argparse
from pathlib import Path
from xml.etree import ElementTree

from ...module_utils._api.client import ALL_OWNERS, CallError, Client, CredentialsError, read_session
from ...module_utils._opennebula.paths import ONE_AUTH
from ..lib.journal import NOTICE, WARNING, log

# Request timeout, long enough for a large image pool.
TIMEOUT_S = 30.0
LOCKED = "4"


def lost(pool: str, directory: str, elected: float) -> list[int]:
    """Return the IDs of locked images whose source is in `directory` and that were registered before `elected`."""
    return [
        int(image.findtext("ID", ""))
        for image in ElementTree.fromstring(pool).iter("IMAGE")
        if image.findtext("STATE") == LOCKED
        and image.findtext("PATH", "").startswith(f"{directory}/")
        and int(image.findtext("REGTIME", "")) < int(elected)
    ]


def main(arguments: list[str]) -> int:
    """Delete the interrupted uploads and log each deletion."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("leads", type=Path, help="the health agent's leader marker file")
    parser.add_argument("endpoint", help="XML-RPC endpoint of the local oned")
    parser.add_argument("folder", help="directory in which web hosts store uploaded files")
    parser.add_argument("--auth", default=ONE_AUTH, help="credentials file (user:password)")
    options = parser.parse_args(arguments)
    try:
        oned = Client(options.endpoint, read_session(options.auth), TIMEOUT_S)
        elected = options.leads.stat().st_mtime
        for number in lost(oned.call("one.imagepool.info", ALL_OWNERS, -1, -1), options.folder, elected):
            oned.call("one.image.delete", number, True)
            log(f"deleted image {number}: its upload was interrupted by a change of leader", NOTICE)
    except (CallError, CredentialsError, OSError) as error:
        log(f"images whose upload was interrupted by a change of leader may still be locked: {error}", WARNING)
        return 1
    return 0
