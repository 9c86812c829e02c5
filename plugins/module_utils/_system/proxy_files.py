# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that hold a host's settings for the HTTP proxy, relative to its root directory."""

from __future__ import annotations

import os

from .._network.proxy import RUNNER
from .facts import read

APT_CONF = "etc/apt/apt.conf.d/zz-nebula-ha-proxy"
CURLRC = "var/lib/one/.curlrc"
RESTIC_DRIVER = "var/lib/one/remotes/datastore/restic/restic.rb"
MARKERS = ("# BEGIN HTTP proxy, written by nebula.ha.http_proxy", "# END HTTP proxy, written by nebula.ha.http_proxy")


def has_proxy_settings(root: str) -> bool:
    """Return whether the module http_proxy has written anything that it would remove without a proxy."""
    return any(os.path.exists(os.path.join(root, name)) for name in (APT_CONF, RUNNER[1:])) or any(
        MARKERS[0] in read(os.path.join(root, name)) for name in (CURLRC, RESTIC_DRIVER)
    )
