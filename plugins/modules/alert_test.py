# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send a test alert, and wait until it is delivered."""

from __future__ import annotations

DOCUMENTATION = r"""
module: alert_test
short_description: Send a test alert through the host's Alertmanager
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Waits until the mail server, webhook or chat service has accepted the alert, and otherwise fails with the cause.
  - Alertmanager counts notifications only by kind, so another alert to the same receiver counts like the test alert.
    The heartbeat would count as a webhook, and is therefore silenced until the webhook has accepted the alert, for at
    most two minutes.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
options:
  address:
    description: The listen address of the host's Alertmanager.
    type: str
    required: true
  port:
    description: Its port.
    type: int
    default: 2646
  cloud:
    description: The cloud's name, for the subject.
    type: str
    required: true
  integrations:
    description: The kinds of notification to wait for.
    type: list
    elements: str
    choices: [email, webhook, slack, discord, telegram, msteams, msteamsv2]
    required: true
  timeout:
    description: Seconds to wait for the delivery. The webhook gets at most 120.
    type: int
    default: 90
"""

EXAMPLES = r"""
- name: Send a test mail
  nebula.ha.alert_test:
    address: 192.0.2.11
    cloud: OpenNebula
    integrations: [email]
"""

RETURN = r"""
seconds:
  description: The time until the delivery.
  returned: success, except in check mode
  type: float
"""

import contextlib
import socket
import time
import uuid
from collections.abc import Iterator

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.alertmanager import (
    Alertmanager,
    AlertmanagerError,
    find_last_failure,
    format_time,
)
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.settings import ALERTMANAGER_PORT

UNIT = "nebula-alertmanager.service"
INTEGRATIONS = ["email", "webhook", "slack", "discord", "telegram", "msteams", "msteamsv2"]
POLL_S = 0.5
# Alertmanager gives up on a webhook before this. A longer silence would bring the heartbeat's gap near the five minutes
# after which its monitor raises an alarm.
WEBHOOK_LIMIT_S = 120


@contextlib.contextmanager
def _silence_heartbeat(server: Alertmanager, timeout: float) -> Iterator[None]:
    """Use a silence of its own, because the front-ends share silences and end their tests at different times."""
    matchers = [{"name": "alertname", "value": "NebulaHeartbeat", "isRegex": False, "isEqual": True}]
    comment, now = f"Test alert {uuid.uuid4().hex}", time.time()
    times = {"startsAt": format_time(now), "endsAt": format_time(now + timeout + 1)}
    server.write_silence({"matchers": matchers, "comment": comment, **times})
    try:
        yield
    finally:
        # Otherwise it expires.
        with contextlib.suppress(AlertmanagerError):
            for silence in server.find_silences(matchers):
                if silence["comment"] == comment:
                    server.write_silence({**silence, "endsAt": format_time(time.time() + 2)})


def deliver(server: Alertmanager, cloud: str, integrations: list[str], timeout: float) -> float:
    """Send the alert, and return the seconds until every integration has accepted a notification."""
    limits = {kind: min(timeout, WEBHOOK_LIMIT_S) if kind == "webhook" else timeout for kind in integrations}
    with contextlib.ExitStack() as silence:
        if "webhook" in limits:
            silence.enter_context(_silence_heartbeat(server, limits["webhook"]))
        began = time.monotonic()
        sent_before, failed_before = server.count_requests()
        host = socket.gethostname()
        server.send_alert(
            # The label `test` makes each alert a new one, which is not held back as a repetition.
            {"alertname": "NebulaTest", "cloud": cloud, "test": uuid.uuid4().hex},
            {"summary": f"Test alert from {host}", "description": f"Alerts from {host} reach you. Nothing is wrong."},
            time.time() + timeout,
        )
        pending = integrations
        while True:
            sent, failed = server.count_requests()
            waited = time.monotonic() - began
            if rejected := [kind for kind in pending if failed[kind] > failed_before[kind]]:
                raise AlertmanagerError(f"Sending by {' and '.join(rejected)} failed")
            pending = [kind for kind in pending if sent[kind] <= sent_before[kind]]
            if not pending:
                return waited
            if late := [kind for kind in pending if waited >= limits[kind]]:
                raise AlertmanagerError(f"Nothing was sent by {' or '.join(late)} within {limits[late[0]]:g} s")
            if "webhook" not in pending:
                silence.close()
            time.sleep(POLL_S)


def main() -> None:
    """Send the alert."""
    module = AnsibleModule(
        argument_spec={
            "address": {"type": "str", "required": True},
            "port": {"type": "int", "default": ALERTMANAGER_PORT},
            "cloud": {"type": "str", "required": True},
            "integrations": {"type": "list", "elements": "str", "choices": INTEGRATIONS, "required": True},
            "timeout": {"type": "int", "default": 90},
        },
        supports_check_mode=True,
    )
    params = module.params
    if module.check_mode:
        module.exit_json(changed=True)
    try:
        server = Alertmanager(params["address"], params["port"])
        seconds = deliver(server, params["cloud"], params["integrations"], params["timeout"])
    except AlertmanagerError as error:
        _code, log, _error = module.run_command(["journalctl", f"--unit={UNIT}", "--since=-10min", "--output=cat"])
        cause = f": {why}" if (why := find_last_failure(log)) else ""
        module.fail_json(msg=f"{error}{cause}. Check the mail and webhook settings, and run nebula.ha.site.")
    module.exit_json(changed=True, seconds=round(seconds, 1))


if __name__ == "__main__":
    main()
