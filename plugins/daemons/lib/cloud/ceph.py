# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build rbd commands for a Ceph datastore."""

from __future__ import annotations

from xml.etree.ElementTree import Element

from ....module_utils._ceph.rbd_command import rbd_command, read_access
from .system import Command


def is_in_ceph(datastore: Element) -> bool:
    """Return whether a datastore's images are RBD images."""
    return datastore.findtext("DS_MAD") == "ceph"


def rbd(datastore: Element, *arguments: str) -> Command:
    """Return an rbd command with a datastore's credentials."""
    return Command(rbd_command(list_options(datastore), *arguments), as_oneadmin=True, title=f"rbd {arguments[0]}")


def list_options(datastore: Element) -> list[str]:
    """Return the options of rbd that name a datastore's credentials."""
    return read_access(datastore.findtext, "TEMPLATE/")
