# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that every front-end can use the directories of `one_ldap`, because any of them may have to lead."""

from __future__ import annotations

import contextlib
import os
import threading
import time
from collections.abc import Iterator
from typing import Any

from ..._api.client import CallError, Client, CredentialsError, endpoint_url, read_session
from ..._ldap.client import LdapError, connect, load_library
from ..._ldap.settings import SETTINGS, Directory, fetch_group_ids, load_directories
from ..._ldap.survey import check_users, find_group_problem
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, WARNING, YOU, listed, row

# A server gets as long as a login gives it, but at most this part of the probe's timeout.
TIMEOUT_SHARE = 0.8
_STEP = "Check the server and its entry in one_ldap. After changing the variable, run nebula.ha.site."
_GROUP_MESSAGES = {
    "missing": "The directory has no group with the exact DN {}",
    "unusable": "The directory group {}",
    "empty": "The directory group {} lists no members",
}

KINDS = {
    "ldap_unavailable": row(WARNING, YOU, "directory logins fail", _STEP),
    "ldap_server_failed": row(ADVICE, YOU, "a directory server is unusable", _STEP),
    "ldap_group_missing": row(
        WARNING,
        YOU,
        "a mapped group does not exist",
        "Correct the group in one_ldap or create it, and run nebula.ha.site.",
    ),
    "ldap_group_unusable": row(
        WARNING, YOU, "logins cannot see a mapped group's members", "Correct one_ldap, and run nebula.ha.site."
    ),
    "ldap_group_empty": row(
        ADVICE,
        YOU,
        "a mapped group has no members",
        "Add users to the group, and let bind_dn read its members. A user's primary group does not count.",
    ),
    "ldap_unchecked": row(ADVICE, YOU, "the directories are not checked", "Run nebula.ha.site."),
}


def probe_server(directory: Directory, server: str, timeout: float, result: dict[str, Any]) -> None:
    """Connect and search as the driver does. Store the server's `error`, or else its groups' problems."""
    try:
        with connect(directory, server, timeout) as connection:
            check_users(connection, directory)
            result["error"] = ""
            for name in directory.grants:
                if problem := find_group_problem(connection, directory, name):
                    result[problem[0]].append(problem[1])
    except (OSError, LdapError) as error:
        result["error"] = probes.reason(error)


def probe_directories(options: probes.Options) -> probes.ProbeValues | None:
    """Probe all servers in parallel, and look up the mapped cloud groups."""
    if not os.path.exists(SETTINGS):
        return None
    try:
        load_library()
    except LdapError as error:
        # Logins work without it, as in a cloud that an earlier release has deployed.
        return {"unchecked": str(error)}
    directories = load_directories(SETTINGS)
    timeout = min(max(directory.timeout_s for directory in directories), options["timeout"] * TIMEOUT_SHARE)
    deadline = time.monotonic() + timeout
    results: list[dict[str, dict[str, Any]]] = []
    threads = []
    for directory in directories:
        results.append(
            {
                server: {"error": probes.TIMED_OUT, **{kind: [] for kind in _GROUP_MESSAGES}}
                for server in directory.servers
            }
        )
        for server, result in results[-1].items():
            # A thread is abandoned at the deadline, because a DNS lookup has no timeout.
            arguments = (directory, server, options["timeout"], result)
            threads.append(threading.Thread(target=probe_server, args=arguments, daemon=True))
            threads[-1].start()
    unknown = []
    # The zone's checks report an oned that does not respond.
    with contextlib.suppress(CallError, CredentialsError):
        endpoint = endpoint_url(options["address"], options["port"])
        existing = fetch_group_ids(Client(endpoint, read_session(options["auth_file"]), timeout))
        unknown = sorted({name for directory in directories for name in directory.cloud_groups} - set(existing))
    for thread in threads:
        thread.join(max(deadline - time.monotonic(), 0))
    return {"directories": results, "unknown_groups": unknown}


def directories(view: View) -> Iterator[Problem]:
    """Report each problem once, with the front-ends that have it."""
    found: dict[tuple[str, str], list[str]] = {}
    for host in view.of("frontends"):
        problems = (
            [("ldap_unavailable", f"The directories cannot be checked: {why}")] if (why := host.failed("ldap")) else []
        )
        if why := host.value("ldap", "unchecked", ""):
            problems.append(("ldap_unchecked", f"The directories cannot be checked: {why}"))
        for servers in host.value("ldap", "directories", ()):
            problems += _evaluate_directory(servers)
        for name in host.value("ldap", "unknown_groups", ()):
            problems.append(("ldap_group_missing", f"one_ldap maps users to {name}, which is not a group of the cloud"))
        for problem in problems:
            found.setdefault(problem, []).append(host.name)
    for (code, message), names in found.items():
        yield view.problem(code, view.by_name[names[0]], "frontends", f"{message} (seen from {listed(names)}).")


def _evaluate_directory(servers: dict[str, dict[str, Any]]) -> Iterator[tuple[str, str]]:
    errors = [f"{server}: {result['error']}" for server, result in servers.items() if result["error"]]
    if len(errors) == len(servers):
        yield "ldap_unavailable", f"Directory users cannot log in: {'; '.join(errors)}"
    else:
        yield from (("ldap_server_failed", f"Directory logins skip {error}") for error in errors)
    for kind, message in _GROUP_MESSAGES.items():
        for group in sorted({group for result in servers.values() for group in result.get(kind, ())}):
            yield f"ldap_group_{kind}", message.format(group)


CHECKS = Checks(KINDS, problems=(directories,), probes=(probes.Probe("ldap", probe_directories, of="frontend"),))
