# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of modules whose options are URLs with credentials."""

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule

from .apt_query import find_url_credentials


class MaskingModule(AnsibleModule):
    """An AnsibleModule that masks the credentials of URLs in its log entry and its result."""

    def _log_invocation(self) -> None:
        self.no_log_values.update(find_url_credentials(*self.params.values()))
        super()._log_invocation()
