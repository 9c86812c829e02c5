# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import images through the sandboxes, because the driver would download and convert them as oneadmin.

The guard opens the source and the results, and reads only the header of the finished image. Where this host writes to
the datastore, it stores the image too, so that nothing guesses its format.
"""

from __future__ import annotations

import copy
import fcntl
import http.client
import math
import os
import re
import stat
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any
from xml.etree.ElementTree import Element

from ...module_utils._network.destinations import ANY_HOST
from ...module_utils._system.sandbox import ADMIN, CONVERT, DOWNLOAD, Job, SandboxError, read_settings
from ..lib import disk_formats
from ..lib.workspace import MIB
from . import ceph, sources, staging
from .policy import RefusedError, check_local_file, is_administrators
from .staging import Result

GATE_PORT, GATE_CONNECT_S, GATE_S = 2652, 2.0, 10.0
# oned waits 90 s for a size.
MEASURE_S, ADMIN_MEASURE_S = 60.0, 90.0
# The sandboxes' units have the same limits. A month is enough for 2 TB at 1 MB/s.
COPY_S, ADMIN_COPY_S = 6 * 3600.0, 30 * 86400.0
# A user's further copies wait, so that slow servers delay only that user.
MAX_COPIES, MAX_COPIES_PER_USER = 16, 3
# The start of a path, as far as no template's syntax can spell it differently.
LITERAL = re.compile(r"[\w.:/-]{0,200}", re.ASCII)

Drive = Callable[[Element], Result]


def _ask_gate(gate: str, text: str) -> float | None:
    """Return the MiB that a tenant's new image with this text may have, if an API gate may be forwarding one."""
    with closing(http.client.HTTPConnection(gate, GATE_PORT, GATE_CONNECT_S)) as connection:
        try:
            connection.connect()
        except OSError:
            return None
        with suppress(OSError, http.client.HTTPException):
            connection.sock.settimeout(GATE_S)
            connection.request("POST", "/importing", text)
            if (answer := connection.getresponse().read()) == b"false":
                return None
            if answer.isdigit():
                return int(answer)
    return math.inf


def _find_room(request: Element) -> float | None:
    """Return the limit if a tenant may have caused a STAT, which oned sends while her call waits in an API gate."""
    text = LITERAL.findall(request.findtext("IMAGE/PATH", ""))[0]
    with ThreadPoolExecutor() as pool:
        rooms = pool.map(lambda gate: _ask_gate(gate, text), read_settings()["gates"])
        return min((room for room in rooms if room is not None), default=None)


def _open_file(request: Element, path: str) -> int:
    sources.check_directory(request, real := os.path.realpath(path))
    try:
        # Opening a FIFO would block.
        file = os.open(real, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    except OSError as error:
        raise RefusedError(f"The file cannot be read: {error.strerror}.") from None
    if not stat.S_ISREG(os.fstat(file).st_mode):
        os.close(file)
        raise RefusedError("PATH is not a regular file.")
    return file


def _run(
    request: Element, is_tenants: bool, orders: dict[str, Any], outputs: list[int], watch: Callable[[], None]
) -> dict[str, Any]:
    """Have a sandbox read an image's source, which another may download for it, and return its reply.

    An administrator may name more sources than a tenant and take longer, but the content is trusted no more.
    """
    source, download = sources.read_source(request, time.time()), None
    prefix, measure_s, copy_s = ("", MEASURE_S, COPY_S) if is_tenants else (ADMIN, ADMIN_MEASURE_S, ADMIN_COPY_S)
    seconds = copy_s if outputs else measure_s
    with ExitStack() as jobs:
        with ExitStack() as files:
            if source.is_url:
                file, pipe = os.pipe()
                files.callback(os.close, file)
                files.callback(os.close, pipe)
                with suppress(OSError):
                    fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, MIB)
                settings = read_settings()
                mirrors = [*settings["mirrors"], *source.mirrors] if is_tenants else [ANY_HOST]
                settings |= {"mirrors": mirrors, "rate": sources.read_rate(request)}
                download = jobs.enter_context(closing(Job(prefix + DOWNLOAD, seconds, watch)))
                download.start({**settings, "action": "download", "url": source.location}, [pipe])
                length = download.receive().get("length")
            else:
                if is_tenants:
                    check_local_file(request)
                file = _open_file(request, source.location)
                files.callback(os.close, file)
                length = os.fstat(file).st_size
            job = jobs.enter_context(closing(Job(prefix + CONVERT, seconds, watch)))
            job.start({**orders, "length": length}, [file, *outputs])
        try:
            reply = job.receive()
        except SandboxError:
            # A download that fails looks like a truncated file.
            if download and download.has_replied():
                download.receive()
            raise
        if outputs:
            job.wait_for_end()
            if download:
                download.receive()
        return reply


def _check_result(file: int, image_format: object, limit: int, is_probed: bool) -> None:
    """Check what the sandbox has written, in case the image has taken control of it."""
    header, size = os.pread(file, disk_formats.HEADER_SIZE, 0), os.fstat(file).st_size
    if image_format == "raw":
        is_safe = not (is_probed and disk_formats.is_probed_as_disk(header))
    else:
        is_safe = image_format == disk_formats.recognize(header) == "qcow2"
        is_safe = is_safe and not disk_formats.find_fault("qcow2", header, b"", size)
        size = disk_formats.read_capacity("qcow2", header)
    if not is_safe:
        raise RefusedError("The converted image could refer to other files, because it begins like another image.")
    if not 0 < size <= limit:
        raise RefusedError(f"The image has {size} bytes, but must have from 1 byte to {limit // MIB} MiB.")


def _prepare(request: Element, directory: Path, is_direct: bool) -> tuple[Path, str]:
    """Have the sandboxes write an image into an empty directory. Return its file and its format."""

    def watch() -> None:
        if not directory.is_dir():
            raise RefusedError("The image's workspace is gone.")

    orders = {**sources.describe_conversion(request, is_direct), "action": "convert"}
    # Like the driver's names.
    # pylint: disable-next=disallowed-name
    paths, files = [directory / os.urandom(16).hex() for _ in range(2)], list[int]()
    with ExitStack() as cleanup:
        for path in paths:
            files.append(os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o666))
            cleanup.callback(os.close, files[-1])
        mode = stat.S_IMODE(os.fstat(files[0]).st_mode)
        # qemu-img opens the descriptors again, as another user. The directory keeps everybody else out.
        for file in files:
            os.fchmod(file, 0o666)
        reply = _run(request, not is_administrators(request), orders, files, watch)
        index = int(bool(reply.get("converted")))
        if orders["format"] not in ("", reply.get("format")):
            raise RefusedError("The image was not converted.")
        _check_result(files[index], reply.get("format"), orders["limit"], is_probed=not is_direct)
        os.fchmod(files[index], mode)
        if is_direct and request.findtext("DATASTORE/DS_MAD") == "fs":
            os.fsync(files[index])
    paths[1 - index].unlink()
    return paths[index], reply["format"]


def _hand_over(request: Element, path: Path) -> Element:
    """Return the request with which the driver stores a prepared file as it is."""
    changed = copy.deepcopy(request)
    for name in ("PATH", "TEMPLATE/MD5", "TEMPLATE/SHA1"):
        for element in changed.iterfind(f"IMAGE/{name}"):
            element.text = str(path) if name == "PATH" else ""
    for name, value in {"SAFE_DIRS": str(path.parent.resolve()), "NO_DECOMPRESS": "yes", "CONVERT": "no"}.items():
        staging.write(changed, f"TEMPLATE/{name}", value)
    return changed


class Imports:
    """The answers to STAT and CP. `drive` has the driver answer a request."""

    def __init__(self) -> None:
        self._copies = threading.Semaphore(MAX_COPIES)
        self._shares: dict[str, threading.Semaphore] = {}

    def measure(self, request: Element) -> Result:
        """Return an image's size in MiB."""
        room = _find_room(request)
        orders = {**sources.describe_content(request), "action": "measure"}
        size = _run(request, room is not None, orders, [], lambda: None).get("size")
        if not isinstance(size, int) or not 0 < size <= sources.MAX_SIZE:
            raise RefusedError(f"The image is empty, damaged or larger than {sources.MAX_SIZE // 2**40} TiB.")
        if room is not None and size > room * MIB:
            raise RefusedError(
                f"The image exceeds the {room} MiB that snapshots leave of the quota. Delete a snapshot."
            )
        return Result(True, str(-(-size // MIB)))

    def copy(self, request: Element, image: str, drive: Drive) -> Result:
        """Copy an image into its datastore."""
        is_file = staging.is_local(request)
        driver, bridges = staging.read(request, "DS_MAD"), staging.read(request, staging.BRIDGE_LIST)
        is_rbd = driver == "ceph" and bridges == staging.LOCALHOST

        def work(directory: str) -> Result:
            if not directory:
                raise RefusedError("python3 is not in oneadmin's PATH. Tell your administrator.")
            path, image_format = _prepare(request, Path(directory), is_file or is_rbd)
            if is_file:
                # Not normalized: the driver deletes only a SOURCE that begins with BASE_PATH as oned spells it.
                return Result(True, f"{directory}/{path.name} {image_format}")
            return ceph.store(request, image, path) if is_rbd else drive(_hand_over(request, path))

        def report(directory: str) -> Result:
            try:
                return work(directory)
            except (RefusedError, SandboxError, OSError) as error:
                # Not raised, because the workspace knows if the cause is a lack of space.
                return Result(False, str(error))

        if is_file or is_rbd:
            space = staging.plan(request, image, staging.select_attribute("CP", request))
        else:
            space = staging.plan_here(staging.DEFAULT_DIRECTORY, publish=False)
        share = self._shares.setdefault(request.findtext("IMAGE/UID", ""), threading.Semaphore(MAX_COPIES_PER_USER))
        with share, self._copies, ThreadPoolExecutor(1) as pool:
            return staging.work_in(space, lambda directory: pool.submit(report, directory))
