#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configure a host's clients for the HTTP proxy."""

from __future__ import annotations

DOCUMENTATION = r"""
module: http_proxy
short_description: Configure apt and OpenNebula's drivers for an HTTP proxy
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Configures each client separately. No service gets proxy variables, so none is restarted.
  - Without O(proxy), removes these settings.
  - The diff names only the files, because they may contain a password.
extends_documentation_fragment:
  - nebula.ha.proxy
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  sources:
    description: URLs that apt will request, in addition to those of the host's sources.
    type: list
    elements: str
    default: []
  user:
    description: The user who runs OpenNebula's drivers. If empty or not created yet, only apt is configured.
    type: str
    default: ""
  root:
    description: The root directory of the files.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Use a proxy for packages, images and backups
  nebula.ha.http_proxy:
    proxy: http://proxy.example.org:3128
    no_proxy: [example.org, 192.0.2.0/24]
    user: oneadmin
"""

RETURN = r"""
written:
  description: Files that were written or removed, or would be.
  returned: success
  type: list
  elements: str
"""

import os
import pwd
from dataclasses import dataclass

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._network.proxy import RUNNER, Proxy
from ansible_collections.nebula.ha.plugins.module_utils._system import proxy_clients as clients
from ansible_collections.nebula.ha.plugins.module_utils._system.masking import UrlMasking
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_files import (
    APT_CONF,
    CURLRC,
    MARKERS,
    RESTIC_DRIVER,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.safe_paths import (
    Access,
    read_linked_file,
    remove_file,
    replace_file,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import replace_block, reporting_errors


class MaskingModule(UrlMasking, AnsibleModule):
    """An AnsibleModule that masks the credentials of URLs."""


@dataclass(frozen=True)
class File:
    """The state of a file. One without text does not exist."""

    text: str = ""
    mode: int = 0
    owner: int = 0
    group: int = 0

    @classmethod
    def read(cls, path: str) -> File:
        """Return the current state."""
        if not os.path.exists(path):
            return cls()
        status = os.stat(path)
        text = read_linked_file(path).decode("utf-8", "surrogateescape")
        return cls(text, status.st_mode & 0o777, status.st_uid, status.st_gid)

    def with_block(self, block: str) -> File:
        """Return the same file with our block replaced."""
        return File(replace_block(self.text, *MARKERS, block), self.mode, self.owner, self.group)

    def write(self, path: str) -> None:
        """Replace or remove the file. Its contents are never readable with another mode."""
        if not self.text:
            remove_file(path)
            return
        # apt silently ignores a leftover temporary file, because its name starts with a dot.
        replace_file(path, self.text.encode("utf-8", "surrogateescape"), Access(self.owner, self.group, self.mode))


def plan_files(proxy: Proxy, sources: list[str], user: pwd.struct_passwd | None, root: str) -> dict[str, File]:
    """Return the desired state of each file by path."""
    apt, runner, curlrc, driver = (os.path.join(root, name) for name in (APT_CONF, RUNNER[1:], CURLRC, RESTIC_DRIVER))
    settings = clients.format_apt_conf(proxy, [*sources, *clients.read_apt_sources(os.path.join(root, "etc/apt"))])
    files = {
        apt: File(settings, 0o600 if clients.has_login(proxy) else 0o644, os.geteuid(), os.getegid()),
        runner: File(),
        curlrc: File.read(curlrc).with_block(""),
        # Earlier releases wrote a block here. The patch restic_proxy has replaced it.
        driver: File.read(driver).with_block(""),
    }
    if proxy.url and user:
        files[runner] = File(clients.format_runner(proxy), 0o750, os.geteuid(), user.pw_gid)
        if os.path.isdir(os.path.dirname(curlrc)):
            text = File.read(curlrc).with_block(clients.format_curlrc(proxy)).text
            files[curlrc] = File(text, 0o600, user.pw_uid, user.pw_gid)
    return files


def main() -> None:
    """Write or remove the files that differ."""
    module = MaskingModule(
        argument_spec={
            **clients.proxy_spec(),
            "sources": {"type": "list", "elements": "str", "default": []},
            "user": {"type": "str", "default": ""},
            "root": {"type": "path", "default": "/"},
        },
        supports_check_mode=True,
    )
    params = module.params
    try:
        user = pwd.getpwnam(params["user"])
    except KeyError:
        user = None
    written = []
    with reporting_errors(module, "the proxy settings"):
        for path, wanted in plan_files(clients.proxy_from(params), params["sources"], user, params["root"]).items():
            found = File.read(path)
            if (wanted.text or found.text) and wanted != found:
                written.append(path)
                if not module.check_mode:
                    wanted.write(path)
    diff = [{"prepared": f"Proxy settings change in {path}\n"} for path in written]
    module.exit_json(changed=bool(written), written=written, diff=diff)


if __name__ == "__main__":
    main()
