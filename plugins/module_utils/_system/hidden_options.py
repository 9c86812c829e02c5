# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep secrets that are nested in an option out of logs and results, without masking the values beside them.

With no_log, every value in a dictionary counts as a secret, such as a file's owner. ansible-core 2.19 masks those in
the module's result, and 2.22 in all further output of the run.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable
from typing import Any


def mask(module: Any, secrets: Iterable[str]) -> None:
    """Have Ansible mask the secrets wherever they occur."""
    values = set(secrets)
    module.no_log_values.update(values)
    # ansible-core 2.22 ignores no_log_values. Its AnsibleModule has loaded this registry, which 2.19 lacks.
    registry = sys.modules.get("ansible.module_utils.secrets")
    if registry:
        registry.register_secrets(values)


class HiddenOptions:
    """A mixin for AnsibleModule that omits the options in `hidden` from the host's journal and from its result."""

    hidden: tuple[str, ...] = ()
    params: dict[str, Any]

    def _list_visible(self) -> dict[str, Any]:
        return {name: value for name, value in self.params.items() if name not in self.hidden}

    def _log_invocation(self) -> None:
        given, self.params = self.params, self._list_visible()
        super()._log_invocation()  # type: ignore[misc]
        self.params = given

    def _return_formatted(self, kwargs: dict[str, Any]) -> None:
        super()._return_formatted({**kwargs, "invocation": {"module_args": self._list_visible()}})  # type: ignore[misc]
