# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An account's second factor, which the web interface stores and oned ignores. No I/O."""

from __future__ import annotations

from xml.etree.ElementTree import Element


def needs_token(user: Element, secret: str) -> bool:
    """Return whether an account has a second factor, and the secret that oned has accepted is no login token."""
    has_factor = any(user.findtext(f"TEMPLATE/{name}/TWO_FACTOR_AUTH_SECRET") for name in ("FIREEDGE", "SUNSTONE"))
    return has_factor and all(token.text != secret for token in user.iterfind("LOGIN_TOKEN/TOKEN"))
