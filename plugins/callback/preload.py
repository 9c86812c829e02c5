# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load plugins once, before Ansible forks its workers."""

from __future__ import annotations

DOCUMENTATION = """
name: preload
type: aggregate
short_description: Speed up runs by loading plugins only once
version_added: 0.2.0
description:
  - Ansible forks a worker for every task on every host. Without this callback, each worker loads the filters,
    tests and lookups again, and reads the source code of the programs that it installs.
  - It also makes Python collect garbage less often, because a collection in a worker copies the memory that the worker
    shares with the main process.
  - The callback prints nothing and does not change what is sent to the hosts.
requirements:
  - Enabled by C(callbacks_enabled) of C(ansible.cfg).
options:
  filters:
    description: One filter from each collection to preload. Filters that are not installed are skipped.
    type: list
    elements: str
    default: [nebula.ha.host_address]
    ini:
      - section: callback_preload
        key: filters
  compiled:
    description: Has no effect. Accepted so that existing configuration files keep working.
    type: bool
    default: false
    ini:
      - section: callback_preload
        key: compiled
    env:
      - name: NEBULA_HA_COMPILED
author:
  - Nebula HA contributors (@nebula-ha)
"""

import contextlib
import gc
import os
from typing import Any

from ansible.plugins.callback import CallbackBase
from ansible.plugins.loader import action_loader, filter_loader, lookup_loader, test_loader
from ansible_collections.nebula.ha.plugins.plugin_utils._runtime.sources import SOURCES

# The plugins that most tasks of the roles need. One built-in filter or test loads all others.
PLUGINS = (
    (filter_loader, "ansible.builtin.bool"),
    (test_loader, "ansible.builtin.changed"),
    # The search for one of Jinja's own loads Ansible's again, as a collection.
    (filter_loader, "length"),
    (test_loader, "string"),
    (lookup_loader, "ansible.builtin.file"),
    (lookup_loader, "ansible.builtin.template"),
    (lookup_loader, "nebula.ha.program"),
    (lookup_loader, "nebula.ha.template"),
    (action_loader, "ansible.legacy.normal"),
)
# New objects between two garbage collections. Python 3.11 collects after 700.
GC_THRESHOLD = 100_000


class CallbackModule(CallbackBase):
    """Preload plugins in the main process."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "nebula.ha.preload"
    CALLBACK_NEEDS_ENABLED = True

    def set_options(self, task_keys: Any = None, var_options: Any = None, direct: Any = None) -> None:
        """Load the plugins as soon as the options are known."""
        super().set_options(task_keys=task_keys, var_options=var_options, direct=direct)
        gc.set_threshold(GC_THRESHOLD)
        # A worker then collects only its own objects, and starts counting them at zero.
        os.register_at_fork(after_in_child=gc.freeze)
        for loader, name in PLUGINS:
            loader.get(name, class_only=True)
        for module in SOURCES.list_entry_modules():
            SOURCES.name_entry(module)
        for name in self.get_option("filters"):
            # The filter's collection may not be installed.
            with contextlib.suppress(KeyError):
                filter_loader.get(name)
