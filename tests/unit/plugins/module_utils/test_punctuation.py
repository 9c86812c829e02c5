# SPDX-License-Identifier: Apache-2.0
"""A message that ends in a command or value to copy gets no final period."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import cli
from ansible_collections.nebula.ha.plugins.daemons.backup.state import State
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError
from ansible_collections.nebula.ha.plugins.module_utils._punctuation import end_sentence
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import Finding

KEY = "Add this line to ~backup/.ssh/authorized_keys there: ecdsa-sha2-nistp256 AAAAE2Vj+/= nebula-backup"


@pytest.mark.parametrize(
    "text",
    [
        KEY,
        "Run there as root: apt install jq qemu-utils rsync; install -d -o backup /var/lib/one/datastores",
        "to erase it, run once with -e one_ceph_wipe=one1:/dev/sdb",
        "Make sure that n1 is off, then run on this front-end: sudo -u oneadmin nebula-vm-failover is-off n1.example",
        "did not start. Fix the cause, and run: onevm recover --retry 5",
        "List the backups with: nebula.ha.backup -e backup_list=true",
        "write it as sftp:USER@HOST:/PATH or s3:https://HOST/BUCKET",
        "use CIDR notation, such as 192.0.2.0/24",
        "write only cloud.example.org",
    ],
)
def test_no_period_is_appended_to_a_command_or_value_to_copy(text):
    assert end_sentence(text) == text
    assert Finding("one_variable", "", None, "it is invalid", text).sentence.endswith(text)


@pytest.mark.parametrize(
    "text",
    [
        "Cannot open the repository: connection refused",
        "Timed out (on the leader: journalctl -u nebula-backup)",
        'write a time such as "02:00"',
        "The probe failed: ssh failed with status 255",
        "The probe failed: ssh: connect to host n1 port 22: No route to host",
    ],
)
def test_period_is_appended_to_a_message_that_ends_in_prose(text):
    assert end_sentence(text) == f"{text}."


def test_nebula_backup_prints_the_ssh_key_without_a_trailing_period(monkeypatch, capsys):
    def reject(_config):
        raise CloudError(KEY)

    monkeypatch.setattr(cli.Config, "read", lambda: None)
    monkeypatch.setattr(cli.commands, "check", reject)
    assert cli.main(["check"]) == 1
    assert capsys.readouterr().err == f"{KEY}\n"


def test_ssh_key_to_copy_is_printed_after_the_other_errors():
    assert State(control_error=KEY, vms_error="VM 5 failed").error == f"VM 5 failed. {KEY}"
