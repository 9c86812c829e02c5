"""The README's commands on three blank hosts."""

from __future__ import annotations

import time

import yaml

from tests.support.backup.steps import ask
from tests.support.guests import cloud
from tests.support.new_inventory import Operator


def test_first_site_ends_in_a_healthy_cloud_that_runs_a_vm(operator: Operator) -> None:
    operator.init_with_guest()
    # The servers of the fixtures backup_server and mailbox. No scheduled backup falls into the scenario.
    services = {
        "one_backup_repository": f"sftp://backup@{operator.lab.gateway}:2222//srv/backups",
        "one_backup_schedule": f"{(time.gmtime().tm_hour + 12) % 24}:00",
        "one_alert_email": "ops@lab.invalid",
        "one_smtp_server": f"{operator.lab.gateway}:2525",
        "one_smtp_user": "cloud@lab.invalid",
        "one_smtp_password": "{{ one_oneadmin_password | hash('sha256') }}",
        # At their default periods, OpenNebula's probes of three hosts take half of the lab's two cores.
        "one_monitord_settings": {"PROBES_PERIOD": {"STATE_VM": 30, "EXEC_VM": 30, "MONITOR_VM": 120}},
    }
    (operator.inventory / "group_vars/all/services.yml").write_text(yaml.safe_dump(services))
    operator.run("secrets").must_succeed()
    cloud.provide(operator.lab)
    operator.run("site").must_succeed()
    ask(operator.connect().kept(), "record")
