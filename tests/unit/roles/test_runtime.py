# SPDX-License-Identifier: Apache-2.0
"""How the runtime reaches simulated hosts, and how their programs restart."""

from .simulated_hosts import role_play, run_play

UNIT = "nebula-vm-logs.service"
VARIABLES = {"one_version": "7.4", "vm_logs_web_servers": ["fe1"]}
INSTALLED = {"changed": True, "diff": []}
DUE = {"changed": True, "needs_turn": [UNIT]}


def test_archive_is_sent_only_to_a_host_that_needs_it(tmp_path):
    results = {"all": {"runtime": [{"changed": False}]}, "fe2": {"runtime": [{"needs_archive": True}, INSTALLED]}}
    calls = run_play(tmp_path, role_play("runtime"), {"fe1": {}, "fe2": {}}, results)
    sent = sorted((host, "archive" in arguments) for host, _module, arguments in calls)
    assert sent == [("fe1", False), ("fe2", False), ("fe2", True)]
    assert len({arguments["version"] for _host, _module, arguments in calls}) == 1


def test_role_that_runs_alone_installs_the_runtime_before_its_launcher(tmp_path):
    results = {"service": [{"needs_runtime": True}, DUE, INSTALLED], "runtime": [{"needs_archive": True}, INSTALLED]}
    calls = run_play(tmp_path, role_play("vm_logs"), {"fe1": {}}, {"all": results}, **VARIABLES)
    assert [module for _host, module, _arguments in calls] == ["service", "runtime", "runtime", "service", "service"]
    assert (calls[-1][2]["has_turn"], list(calls[-1][2]["units"])) == (True, [UNIT])


def test_restart_that_fails_is_tried_on_no_other_host(tmp_path):
    hosts, results = {"fe1": {}, "fe2": {}, "fe3": {}}, {"all": {"service": [DUE, {"failed": True, "msg": "crashed"}]}}
    calls = run_play(tmp_path, role_play("vm_logs"), hosts, results, status=2, **VARIABLES)
    (failed,) = [host for host, _module, arguments in calls if arguments.get("has_turn")]
    assert f"because it failed on {failed}" in " ".join((tmp_path / "output").read_text().split())
