# SPDX-License-Identifier: Apache-2.0
"""When a unit needs a restart."""

import time

from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import ACTIVATED, STARTED, outdated


def test_socket_is_outdated_if_its_file_has_changed_since_its_activation(tmp_path):
    for offset in (-5, 5):
        moment = int((time.monotonic() + offset) * 1e6)
        unit = {"Id": "one.socket", "ActiveState": "active", ACTIVATED: str(moment)}
        assert outdated(unit, [str(tmp_path)], STARTED) == (offset < 0)
