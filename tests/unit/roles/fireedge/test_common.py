# SPDX-License-Identifier: Apache-2.0
"""What the preloads share."""

import re
import subprocess

from tests.unit.roles.fireedge.web import ROOT

SERVER = """
for (const name of ['os', 'zlib']) require('./common.js').wrapLibrary(name, (library) => library)
require('os')
const server = require('http').createServer().listen(0, '127.0.0.1', () => server.close())
"""


def test_wrapped_library_that_fireedge_does_not_load_is_logged():
    log = subprocess.check_output(["node", "-e", SERVER], cwd=ROOT / "roles/fireedge/files", text=True)
    assert re.findall(r"does not load (\w+)", log) == ["zlib"]
