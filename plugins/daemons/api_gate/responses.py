# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Change a response of oned that must not reach its client as it is. No I/O."""

from __future__ import annotations

import re
import xmlrpc.client
from collections.abc import Callable
from xml.etree.ElementTree import Element

from ..lib.user_input import calls, documents
from ..lib.user_input.calls import Refusal
from ..lib.user_input.ciphertext import Masker
from .viewers import Redactor

CONFIGURATION = "one.system.config"
# The settings that say what a user may request. They include all that FireEdge, Sunstone and the CLI read for a user
# (6.10.0 and 7.4.1). Any other may be a secret, also in a later release.
_PUBLIC = re.compile(
    r"\w+_ATTR|QUOTA_VM_ATTRIBUTE|\w+_MAD_CONF|(VM|IM|AUTH)_MAD|DEFAULT_\w+|VM_\w+_OPERATIONS|FEDERATION|LOG|VNC_PORTS"
    r"|CONTEXT_ALLOW_ETH_UPDATES|DRS_INTERVAL|VM_SNAPSHOT_FACTOR|VM_SUBMIT_ON_HOLD|SESSION_EXPIRATION_TIME|NETWORK_SIZE"
    r"|MAC_PREFIX|VX?LAN_IDS|ONEGATE_ENDPOINT|DATASTORE_(LOCATION|CAPACITY_CHECK)|SHOWBACK_ONLY_RUNNING"
)
# A driver's command line and a URL can hold credentials.
_PRIVATE_KEY = re.compile(r"ARGUMENTS|MASTER_ONED\w*|(\w+_)?(PASS(WORD|WD)?|SECRET|TOKEN|KEY)")


class Rewriter:
    """Apply a function to a small response, once all its parts have arrived."""

    def __init__(self, rewrite: Callable[[bytes], bytes]) -> None:
        self._rewrite, self._held = rewrite, b""

    def feed(self, part: bytes, is_last: bool) -> bytes:
        """Return what may be sent now."""
        self._held += part
        return self._rewrite(self._held) if is_last else b""


Filter = Masker | Redactor | Rewriter


def keep_public_settings(response: bytes) -> bytes:
    """Return oned's configuration without its secrets. They are omitted, because a mask would not fit their types."""
    try:
        settings = documents.read(str(calls.read_result(response).value), is_limited=False)
    except documents.DocumentError as error:
        return calls.encode_refusal(CONFIGURATION, Refusal(f"oned's configuration {error}."))
    public = Element(settings.tag)
    public.extend([setting for setting in settings if _PUBLIC.fullmatch(setting.tag)])
    for setting in public:
        setting[:] = [key for key in setting if not _PRIVATE_KEY.fullmatch(key.tag)]
    return xmlrpc.client.dumps(([True, documents.write(public), 0],), methodresponse=True).encode()
