# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Masking for modules whose options are URLs with credentials."""

from __future__ import annotations

from typing import Any

from .apt_query import find_url_credentials
from .hidden_options import mask


class UrlMasking:
    """A mixin for AnsibleModule that masks the credentials of URLs in its log entry and its result."""

    def _log_invocation(self: Any) -> None:
        mask(self, find_url_credentials(*self.params.values()))
        super()._log_invocation()  # type: ignore[misc]
