# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Command line of the health agent: python3 -I <directory> [guard | fence | parting] CONFIG"""

from __future__ import annotations

import sys


def main(arguments: list[str]) -> int:
    """Run the agent or a subcommand. Only its own modules are imported, because fencing must start quickly."""
    # Saves 8 MB: pymysql imports cryptography for password logins, which socket authentication does not use.
    sys.modules["cryptography"] = None  # type: ignore[assignment]
    if arguments[:1] == ["guard"]:
        from . import start_guard

        return start_guard.main(arguments[1:])
    if arguments[:1] == ["fence"]:
        from . import nftables

        return nftables.main(arguments[1:])
    if arguments[:1] == ["parting"]:
        from . import stop_hook

        return stop_hook.main(arguments[1:])
    from . import service

    return service.main(arguments)
