# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give each request that writes an image a workspace, through the datastore attributes that the driver's scripts read.

In 7.4.0 these scripts check no free space, and leave their files after a failure (src/datastore_mad/remotes).
"""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import suppress
from pathlib import Path
from typing import IO, NamedTuple, cast
from xml.etree.ElementTree import Element, SubElement

from ...module_utils._ceph.rbd_command import read_access
from ...module_utils._system.ssh_command import ssh_command
from ..lib import process, workspace
from .policy import RefusedError

DEFAULT_DIRECTORY = "/var/tmp"  # noqa: S108 - OpenNebula's default
REMOTES = "/var/lib/one/remotes"
UPLOADS = f"{DEFAULT_DIRECTORY}/sunstone"
BASE_PATH, STAGING_DIR, BRIDGE_LIST = "BASE_PATH", "TEMPLATE/STAGING_DIR", "TEMPLATE/BRIDGE_LIST"
SSH = ssh_command("--", connect_s=60, alive_s=30, shared=False)
LOCALHOST = "localhost"
HEARTBEAT_S = 10.0
COMMAND_NOT_FOUND = 127
# Read at startup, because an update deletes this version's files before oned restarts.
PROGRAM = Path(workspace.__file__).read_text(encoding="utf-8")
# sshd drops connections while more than ten are logging in.
_LOGINS = threading.Semaphore(4)


class Result(NamedTuple):
    """The driver's response: on success the image's source and format, otherwise the error."""

    succeeded: bool
    text: str


class Plan(NamedTuple):
    """A workspace's parent directory, its place for messages, and the command that provides it."""

    parent: str
    place: str
    command: list[str]


def read(request: Element, name: str) -> str:
    """Return a value of the request's datastore."""
    return request.findtext(f"DATASTORE/{name}", "").strip()


def write(request: Element, name: str, value: str) -> None:
    """Set a value of the request's datastore."""
    element = request
    for tag in ("DATASTORE", *name.split("/")):
        child = element.find(tag)
        element = SubElement(element, tag) if child is None else child
    element.text = value


def is_local(request: Element) -> bool:
    """Return whether the driver writes straight into the datastore's directory on this host."""
    mounts_itself = read(request, "TEMPLATE/NFS_AUTO_ENABLE").lower() == "yes"
    return read(request, "DS_MAD") == "fs" and not read(request, BRIDGE_LIST) and not mounts_itself


def select_attribute(action: str, request: Element) -> str:
    """Return the attribute that names the directory in which an action writes; empty if it needs no workspace."""
    driver = read(request, "DS_MAD")
    # For a saved disk, MKFS only chooses the name.
    if action == "MKFS" and request.findtext("IMAGE/FORMAT") == "save_as":
        return ""
    if is_local(request):
        return BASE_PATH if action in ("CP", "MKFS", "CLONE") else ""
    formats = action == "MKFS" and driver == "ceph" and request.findtext("IMAGE/FS")
    copies = action == "CP" and driver in ("ceph", "fs")
    return STAGING_DIR if (formats or copies) and read(request, BRIDGE_LIST) else ""


def _ask_driver(file: str, script: str, *arguments: str) -> str:
    """Return the output of a script that uses one of the driver's shell files."""
    command = ["bash", "-c", f'. "$0"; {script}', f"{REMOTES}/{file}", *arguments]
    return process.run(*command, timeout=None, accepted=process.ANY_STATUS).stdout.strip()


def read_setting(request: Element, name: str) -> str:
    """Return a datastore's attribute, or the Ceph driver's default for it."""
    if (value := read(request, f"TEMPLATE/{name}")) or read(request, "DS_MAD") != "ceph":
        return value
    return _ask_driver("etc/datastore/ceph/ceph.conf", f'echo "${name}"')


def _pin_bridge(request: Element, image: str) -> str:
    """Choose a host as the driver would, and leave it no other."""
    host = read(request, BRIDGE_LIST)
    if len(host.split()) > 1:
        host = _ask_driver("datastore/libfs.sh", 'BRIDGE_LIST=$1; get_destination_host "$2"', host, image)
    if not host:
        raise RefusedError("All hosts in the datastore's BRIDGE_LIST are offline, disabled or in error.")
    write(request, BRIDGE_LIST, host)
    return host


def plan_here(parent: str, publish: bool) -> Plan:
    """Return a workspace on this host. With `publish`, its files move to `parent` on success."""
    return Plan(parent, parent, [sys.executable, "-I", "-c", PROGRAM, json.dumps([parent, publish, [], os.getpid()])])


def name_rbd_image(request: Element, image: str) -> list[str]:
    """Return the options with which rbd finds a new image of a Ceph datastore."""
    access = read_access(lambda path: read(request, path), "TEMPLATE/")
    return [*access, f"{read_setting(request, 'POOL_NAME')}/one-{image}"]


def plan(request: Element, image: str, attribute: str) -> Plan:
    """Return the workspace on the host that writes to the datastore."""
    if attribute == BASE_PATH:
        return plan_here(read(request, BASE_PATH), publish=True)
    parent, host = read_setting(request, "STAGING_DIR") or DEFAULT_DIRECTORY, _pin_bridge(request, image)
    rbd = name_rbd_image(request, image) if read(request, "DS_MAD") == "ceph" else []
    # Also for localhost, where the program then outlives a killed oned, as the driver's commands do.
    options = [parent, False, rbd, os.getpid() if host == LOCALHOST else 0]
    return Plan(parent, host, [*SSH, host, shlex.join(["python3", "-I", "-c", PROGRAM, json.dumps(options)])])


def _receive(output: IO[bytes]) -> dict[str, str]:
    """Return the workspace's next report, skipping what a login script prints."""
    for line in output:
        if line.startswith(b'{"'):
            with suppress(ValueError):
                return dict(json.loads(line))
    return {}


def run(request: Element, image: str, attribute: str, submit: Callable[[Element], Future[Result]]) -> Result:
    """Have the driver carry out a request in a workspace, which is gone on return."""

    def begin(directory: str) -> Future[Result]:
        if directory:
            write(request, attribute, directory)
        return submit(request)

    return work_in(plan(request, image, attribute), begin)


def work_in(space: Plan, begin: Callable[[str], Future[Result]]) -> Result:
    """Keep a workspace until the work has ended that `begin` starts in it. Its path is empty if the host has none."""
    parent, place, command = space
    lost = f"The connection to {place}, where the image is prepared, failed. Try again."
    with _LOGINS:
        keeper = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        orders, output = cast(IO[bytes], keeper.stdin), cast(IO[bytes], keeper.stdout)
        offer = _receive(output)
    with keeper:
        if "name" not in offer:
            # An operator's own bridge host may lack Python.
            if keeper.wait() == COMMAND_NOT_FOUND:
                return begin("").result()
            raise RefusedError(offer.get("error", lost))
        response = begin(f"{parent}/{offer['name']}")
        with suppress(BrokenPipeError), orders:
            while not wait([response], HEARTBEAT_S).done:
                orders.write(b"\n")
            if response.result().succeeded:
                orders.write(workspace.KEEP.encode())
        result, report = response.result(), _receive(output)
    if "error" in report or (result.succeeded and report.get("outcome") != workspace.KEEP):
        raise RefusedError(report.get("error", lost))
    return Result(result.succeeded, result.text.replace(f"/{offer['name']}", ""))


def delete_upload(request: Element) -> None:
    """Delete the source of a finished copy if it is a browser's upload, which FireEdge would leave."""
    path = request.findtext("IMAGE/PATH", "")
    upload = re.fullmatch(rf"{re.escape(UPLOADS)}/(\w[\w.-]*)/[0-9a-f]{{32}}(\.user-[0-9]+)?", path)
    # Only root creates the hosts' directories, so a file that exists names a web host.
    if upload and os.path.isfile(path):
        try:
            os.unlink(path)
        except OSError:
            # Another host's directory is mounted read-only.
            process.run(*SSH, upload[1], f"rm -f {path}", timeout=None, accepted=process.ANY_STATUS)
