# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the scripts of the role fireedge rely on in FireEdge's server. No I/O.

A script wraps a library or watches a route, and has no effect once a release uses another. The server is minified, so
the patterns match only what a minifier keeps: strings, and the names of properties.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

PACKAGE = "opennebula-fireedge"
SERVER = "/usr/lib/one/fireedge/dist/index.js"


@dataclass(frozen=True)
class Script:
    """A script that Node.js loads before FireEdge."""

    name: str
    libraries: tuple[str, ...] = ()
    patterns: tuple[str, ...] = ()
    # Whether it closes a security hole.
    guard: bool = False
    # The workaround that turns it off.
    switch: str = ""
    # Code that would bypass it.
    bypass: str = ""

    def list_faults(self, server: str) -> Iterator[str]:
        """Yield how the server's code differs from what the script expects."""
        for name in self.libraries:
            if not re.search(rf"require\(\W(node:)?{re.escape(name)}\W\)", server):
                yield f"does not load {name}"
        yield from (f"has no code that matches {one}" for one in self.patterns if not re.search(one, server))
        if self.bypass and (found := re.search(self.bypass, server)):
            yield f"uses {found[0]}"


SCRIPTS = (
    Script("common.js", ("express", "http"), guard=True),
    Script("api_calls.js", ("jwt-simple",), (r"\bjti\b", "createCipheriv"), guard=True),
    Script("upload_owners.js", (), (r"/image/upload[^\w/]",), guard=True),
    Script("second_factor.js", ("speakeasy",), (r"\.totp\.verify\(",), guard=True),
    Script(
        "consoles.js",
        ("opennebula-guacamole",),
        ("/:id/guacamole/:type", "processConnectionSettings", "FireedgeToken", "rangeports"),
        guard=True,
        switch="fireedge_consoles",
    ),
    # Other resources have such a route too.
    Script("log_access.js", (), (r"(?s)\bvm\.logs\b.{0,1000}/:id/logs[^\w/]",), guard=True, switch="log_access"),
    Script(
        "user_commands.js",
        ("child_process",),
        (r"\bspawnSync\b", "DRV_ACTION="),
        guard=True,
        switch="fireedge_commands",
        bypass=r"\bexec(Sync|File|FileSync)\b",
    ),
    Script("local_oned.js", (), (r"\.zones ?=",)),
    Script("listen_or_exit.js", (), (r"\.listen\(",)),
    Script("upload_space.js", ("multer",)),
    Script("worker_pool.js", ("tiny-worker", "yaml"), (r"index\.worker\.js",), switch="fireedge_workers"),
    Script("live_updates.js", ("socket.io",), ("websockets/hooks",), switch="fireedge_updates"),
    Script("shared_logins.js", (), ("sessionStore", "tokenIndex"), switch="fireedge_sessions"),
    Script("domain_logins.js", (), ("invalid_2fa",)),
    Script("tenant_views.js", (), (r"sunstone\.views", r"system\.config")),
    Script("vm_logs.js", (), (r"paths\.LOG_LOCATION ?\|\|",), switch="vm_logs"),
)


def describe_misfits(scripts: Iterable[Script], server: str) -> list[str]:
    """Return a sentence for each script that does not fit the code of FireEdge's server."""
    sentences = []
    for script in scripts:
        if faults := " and ".join(script.list_faults(server)) if server else "is missing":
            owner = f" of the workaround {script.switch}" if script.switch else ""
            sentences.append(f"The script {script.name}{owner} does not fit FireEdge: {SERVER} {faults}.")
    return sentences
