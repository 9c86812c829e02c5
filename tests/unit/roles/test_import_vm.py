# SPDX-License-Identifier: Apache-2.0
"""The playbook import_vm runs its program on the front-end that has the source."""

import json

import pytest

from tests.unit.roles.simulated_hosts import ROOT, run_play

HOSTS = {"one1": {"one_address": "192.0.2.1"}, "one2": {"one_address": "192.0.2.2"}}


@pytest.mark.parametrize(
    ("options", "modules"),
    [((), ["service", "restore_job"]), (("--check",), ["tempfile", "service", "command", "file"])],
)
def test_program_gets_the_request_on_the_front_end_with_the_source(tmp_path, options, modules):
    results = {
        "all": {
            "command": [{"rc": 0, "stdout": "VM web1", "stderr": ""}],
            "restore_job": [{"changed": True, "stdout": "VM web1"}],
            "tempfile": [{"path": "/scratch"}],
        },
        "one1": {"command": [{"rc": 1}]},
    }
    play = (ROOT / "playbooks/import_vm.yml").read_text().replace("become: true", "become: false")
    variables = {"import_vm_source": "/mnt/$a b.ova", "import_vm_networks": {"VM Network": "lan"}}
    calls = run_play(tmp_path, play, HOSTS, results, *options, **variables)[2:]
    assert [call[:2] for call in calls] == [("one2", module) for module in modules]
    (argv,) = (arguments["argv"] for _host, _module, arguments in calls if "argv" in arguments)
    assert argv[3] == "one2" and ("--dry-run" in argv) is bool(options)
    assert json.loads(argv[4]) == {"one1": "http://192.0.2.1:2633/RPC2", "one2": "http://192.0.2.2:2633/RPC2"}
    assert json.loads(argv[5]).items() >= {"source": "/mnt/$a b.ova", "networks": {"VM Network": "lan"}}.items()
