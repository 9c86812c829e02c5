# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Former import path of the output parsers, kept for code outside this collection.

The parsers now belong to several modules, so a redirect in meta/runtime.yml cannot replace this file.
"""

from __future__ import annotations

from .._health.checks.balancer import haproxy_servers
from .._health.checks.certificate import read_certificate as certificate
from .._health.checks.host import interface_addresses
from .._health.checks.storage import mounted_at
from .._health.probes import unit_states

__all__ = ("certificate", "haproxy_servers", "interface_addresses", "mounted_at", "unit_states")
