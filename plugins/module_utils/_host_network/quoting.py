# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Quote lines of a host's configuration in messages."""

from __future__ import annotations

import re

from .._inventory.redaction import MASK, redact

# Options such as wpa-psk, ucarp-password and --token.
_SECRET = re.compile(r"(?i)((?:pass(?:word|wd|phrase)?|psk|secret|token|key\d?|community)[\s=]+)\S.*")


def quote(line: str) -> str:
    """Quote a line without its secrets, and with escapes for characters that may be invisible."""
    masked = _SECRET.sub(rf"\g<1>{MASK}", redact(line))
    return f"`{masked.encode('ascii', 'backslashreplace').decode()}`"
