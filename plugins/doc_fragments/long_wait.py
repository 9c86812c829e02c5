# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of the modules that show progress while they wait."""

from __future__ import annotations


class ModuleDocFragment:
    """The options of module_utils/_api/long_wait.py."""

    DOCUMENTATION = r"""
options:
  notice:
    description: A message to show before the wait begins, except in check mode.
    type: str
    default: ""
    version_added: 0.7.0
  report_s:
    description: Seconds between progress messages. V(0) shows none.
    type: float
    default: 0
    version_added: 0.7.0
  silence:
    description:
      - Options for M(nebula.ha.alert_silence), with which a silence is renewed during the wait. Needs O(report_s).
    type: dict
    default: {}
    version_added: 0.7.0
  touch:
    description: A file, if it exists, whose modification time shows that the run is alive. Needs O(report_s).
    type: str
    default: ""
    version_added: 0.10.0
  resume:
    description: Internal. The state of the wait at the previous progress message.
    type: dict
    default: {}
    version_added: 0.7.0
"""
