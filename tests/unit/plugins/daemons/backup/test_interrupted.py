"""The backups that died with an earlier leader are failed, and no other operation is."""

import subprocess
from dataclasses import replace
from unittest.mock import Mock, call

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import interrupted
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Vm

ABANDONED = Vm(5, "web", 3, 69, node="node1", since=1000)


@pytest.mark.parametrize(
    ("after_cleanup", "calls"),
    [
        pytest.param(ABANDONED, [call("one.vm.recover", 5, interrupted.FAILURE)], id="unchanged"),
        pytest.param(replace(ABANDONED, lcm_state=2, node="node2", since=1030), [], id="booting elsewhere"),
        pytest.param(replace(ABANDONED, node="node2", since=1050), [], id="in a new backup"),
    ],
)
def test_abandoned_backup_is_failed_only_if_it_outlasts_the_cleanup(monkeypatch, after_cleanup, calls):
    zone = Mock(**{"vms.return_value": [ABANDONED], "vm.return_value": ABANDONED})

    def clean_up(*_arguments, **_options):
        zone.vm.return_value = after_cleanup
        return b""

    monkeypatch.setattr(interrupted, "has_driver", lambda _vm: False)
    monkeypatch.setattr(interrupted, "run", clean_up)
    recovery = interrupted.Recovery(zone)
    for _poll in range(interrupted.POLLS):
        recovery.poll()
    assert zone.call.call_args_list == calls


@pytest.mark.parametrize(("disks", "recoveries"), [(b"new", [1]), (b"old", [0]), (b"foreign", [])])
def test_abandoned_restore_ends_once_with_the_result_that_its_disks_show(monkeypatch, disks, recoveries):
    vm = replace(ABANDONED, lcm_state=71)
    zone = Mock(**{"vms.return_value": [vm], "vm.return_value": vm})
    monkeypatch.setattr(interrupted, "has_driver", lambda _vm: False)
    monkeypatch.setattr(interrupted, "run", lambda _command: disks)
    recovery = interrupted.Recovery(zone)
    for _poll in range(interrupted.POLLS + 1):
        recovery.poll()
    assert [one.args[2] for one in zone.call.call_args_list if one.args[0] == "one.vm.recover"] == recoveries


def test_backup_job_is_aborted_on_a_node_with_another_language(tmp_path):
    (tmp_path / "virsh").write_text(
        '#!/bin/sh\ncase $3,$LC_ALL in domjobinfo,C) echo "Operation: Backup";; '
        'domjobinfo,*) echo "Vorgang: Sicherung";; *) echo "$3 $4";; esac\n'
    )
    (tmp_path / "virsh").chmod(0o755)
    script = interrupted.CLEAN_UP.format(directory=tmp_path, pattern="no-such-process", id=7)
    environment = {"PATH": f"{tmp_path}:/usr/bin:/bin", "LANG": "de_DE.UTF-8"}
    assert subprocess.check_output(["sh"], input=script, env=environment, text=True) == "domjobabort one-7\n"
