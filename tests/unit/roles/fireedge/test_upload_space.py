# SPDX-License-Identifier: Apache-2.0
"""The preload script that limits uploads, on a disk of 20 MiB and in front of a server that stores as multer does."""

import json
import os
import shutil
import subprocess
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.datastore_guard.policy import Policy, RefusedError

from tests.support.drift.play import ROOT
from tests.support.pace import wait_until
from tests.support.small_disk import small_disk

MIB = 2**20
SERVER = """
const server = require('http').createServer((request, response) => {
  request.once('readable', () => require('crypto').randomBytes(16, (_, name) => {
    const file = require('fs').createWriteStream(`${process.env.FIREEDGE_UPLOADS}/${name.toString('hex')}`)
    request.pipe(file).on('finish', () => response.end(file.path))
  }))
})
server.listen(0, '127.0.0.1', () => console.log(server.address().port))
"""


@pytest.fixture
def disk(tmp_path):
    with small_disk(tmp_path / "uploads", 20) as path:
        yield path


@pytest.fixture
def upload(disk):
    command = ["node", f"--require={ROOT}/roles/fireedge/files/upload_space.js", "-e", SERVER]
    env = {**os.environ, "FIREEDGE_UPLOADS": str(disk)}
    with subprocess.Popen(command, env=env, stdout=subprocess.PIPE) as server, ExitStack() as stack:
        stack.callback(server.kill)
        port = int(server.stdout.readline())

        def start(mib, sent, headers=()):
            connection = stack.enter_context(closing(HTTPConnection("127.0.0.1", port, timeout=60)))
            headers = {"Content-Type": "multipart/form-data; boundary=b", "Content-Length": mib * MIB, **dict(headers)}
            connection.request("POST", "/fireedge/api/image/upload", bytes(sent * MIB), headers)
            return connection

        yield start


def test_upload_may_use_everything_but_the_reserve(upload, disk):
    assert upload(19, 19).getresponse().status == 507
    assert list(disk.iterdir()) == []
    assert Path(upload(17, 17).getresponse().read().decode()).stat().st_size == 17 * MIB


def test_running_upload_holds_its_space_until_it_is_aborted(upload, disk):
    first = upload(10, 1)
    wait_until("the file", lambda: shutil.disk_usage(disk).used)
    assert upload(10, 10).getresponse().status == 507
    first.close()
    wait_until("the cleanup", lambda: shutil.disk_usage(disk).used == 0)
    assert upload(10, 10).getresponse().status == 200


def test_upload_stops_when_something_else_takes_the_space(upload, disk):
    running = upload(10, 3)
    wait_until("the file", lambda: list(disk.iterdir()))
    (disk / "other").write_bytes(bytes(16 * MIB))
    assert running.getresponse().status == 507
    wait_until("the cleanup", lambda: list(disk.iterdir()) == [disk / "other"])


def test_browser_learns_the_reason_when_it_creates_the_image(upload):
    (path,) = json.load(upload(19, 1, {"Sec-Fetch-Site": "same-origin"}).getresponse())["data"]
    with pytest.raises(RefusedError, match="Not enough free space for this upload"):
        Policy().check("STAT", f"<DS_DRIVER_ACTION_DATA><IMAGE><PATH>{path}</PATH></IMAGE></DS_DRIVER_ACTION_DATA>", 0)
