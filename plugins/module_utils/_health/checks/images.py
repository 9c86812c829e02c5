# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that each front-end can import tenants' images, which fails without its sandboxes."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack, closing

from ..._system.sandbox import ADMIN, CONVERT, DOWNLOAD, Job, SandboxError, read_settings
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import RUN, WARNING, row

UNIT = "/etc/systemd/system/nebula-image-{}.socket"

KINDS = {
    "image_imports_down": row(
        WARNING,
        RUN,
        "cannot import users' images",
        "On {name}, read `journalctl -u 'nebula-image-*'`, and then run nebula.ha.site.",
    ),
}


def probe_sandboxes(options: probes.Options) -> probes.ProbeValues | None:
    """Start the sandboxes, which check their own confinement. A front-end of an earlier release lacks some."""
    names = [one for one in (DOWNLOAD, CONVERT, ADMIN + DOWNLOAD, ADMIN + CONVERT) if os.path.lexists(UNIT.format(one))]
    if not names:
        return None
    with ExitStack() as cleanup:
        jobs = [cleanup.enter_context(closing(Job(name, 2 * options["timeout"]))) for name in names]
        try:
            read_settings()
            for job in jobs:
                job.start({"action": "check"})
            for job in jobs:
                job.receive()
        except SandboxError as error:
            raise probes.ProbeError(str(error).removesuffix(" Tell your administrator.").rstrip(".")) from None
    return {}


def sandboxes(view: View) -> Iterator[Problem]:
    """Report followers too, because any of them may lead next."""
    for host in view.of("frontends"):
        if why := host.failed("image_sandboxes"):
            message = f"{host.name} cannot import users' images: {why.replace('The ', 'the ', 1)}."
            yield view.problem("image_imports_down", host, "frontends", message)


CHECKS = Checks(
    KINDS, problems=(sandboxes,), probes=(probes.Probe("image_sandboxes", probe_sandboxes, of="frontend", times=2),)
)
