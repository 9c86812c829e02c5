# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runtime's tree as one archive."""

from __future__ import annotations

import base64
import io
import zipfile

from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import ENTRIES, checksum

from .sources import SOURCES, Sources


class Archive:
    """All programs with the modules that they import, and the list of their entries."""

    def __init__(self, sources: Sources = SOURCES) -> None:
        modules = sources.list_entry_modules()
        self.imports = {sources.name_entry(module): list(sources.collect([module])) for module in modules}
        self.files = {**sources.collect(modules), ENTRIES: "".join(f"{entry}\n" for entry in self.imports).encode()}
        self.version = checksum(self.files)

    def pack(self) -> str:
        """Return the files as a ZIP archive in Base64."""
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
            for name, content in self.files.items():
                archive.writestr(name, content)
        return base64.b64encode(packed.getvalue()).decode()
