# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the weak TOKEN_PASSWORD of each user whose VMs do not depend on it. Runs on the leader every minute."""

from __future__ import annotations

import argparse

from ...module_utils._api.client import CallError, Client, CredentialsError, read_session
from ...module_utils._api.token_passwords import replace_unused
from ...module_utils._api.writer import ChangeError
from ...module_utils._opennebula.paths import ONE_AUTH
from ..lib.files import read_text, write_text
from ..lib.journal import WARNING, log

# Request timeout, long enough for a large VM pool.
TIMEOUT_S = 60.0


def main(arguments: list[str]) -> int:
    """Only log a failure, which is normal during an election. The next run repeats the work."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("endpoint", help="XML-RPC endpoint of the local oned")
    parser.add_argument("memory", help="file with the IDs of the users who are already in the journal")
    parser.add_argument("--auth", default=ONE_AUTH, help="credentials file (user:password)")
    options = parser.parse_args(arguments)
    known = {int(word) for word in (read_text(options.memory) or "").split()}
    try:
        kept = replace_unused(Client(options.endpoint, read_session(options.auth), TIMEOUT_S), TIMEOUT_S)
    except (CallError, ChangeError, CredentialsError) as error:
        log(f"new users may keep a weak TOKEN_PASSWORD until the next run: {error}", WARNING)
        return 0
    for user in sorted(set(kept) - known):
        log(f"user {user} keeps a weak TOKEN_PASSWORD, because a VM's OneGate token depends on it", WARNING)
    write_text(options.memory, " ".join(map(str, kept)))
    return 0
