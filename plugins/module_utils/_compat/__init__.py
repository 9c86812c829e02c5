# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The import paths and names of earlier releases, for code outside this collection. Add nothing new here.

meta/runtime.yml redirects each former package to this one, which registers a forwarding module for every former path.
Its `plugin_routing` also tells Ansible which current file to pack for a host. Ansible packs nothing outside
module_utils, so the controller's code reaches a host through the symbolic links in `plugin_utils`.
"""

from __future__ import annotations

from . import removed  # noqa: F401  # pylint: disable=unused-import
from .forwarding import register_modules

register_modules()
