"""The README's commands on three blank hosts."""

from __future__ import annotations

from tests.support.backup.steps import ask
from tests.support.everyday.settings import propose_backups
from tests.support.new_inventory import Operator


def test_first_site_ends_in_a_healthy_cloud_that_runs_a_vm(operator: Operator) -> None:
    services = {
        **propose_backups(operator.lab),
        # The server of the fixture mailbox.
        "one_alert_email": "ops@lab.invalid",
        "one_smtp_server": f"{operator.lab.gateway}:2525",
        "one_smtp_user": "cloud@lab.invalid",
        "one_smtp_password": "{{ one_oneadmin_password | hash('sha256') }}",
        # At their default periods, OpenNebula's probes of three hosts take half of the lab's two cores.
        "one_monitord_settings": {"PROBES_PERIOD": {"STATE_VM": 30, "EXEC_VM": 30, "MONITOR_VM": 120}},
    }
    operator.deploy(services)
    ask(operator.connect().kept(), "record")
