# SPDX-License-Identifier: Apache-2.0
"""The playbook upgrade on simulated hosts. Health, preflight and site are replaced with markers."""

import json
import subprocess

import pytest
import yaml

from tests.unit.roles.simulated_hosts import ROOT, run_play

FRONTENDS = ("fe1", "fe2", "fe3")
HOSTS = {name: {"one_address": f"10.0.0.{name[-1]}"} for name in FRONTENDS}
FAILED = {"failed": True, "msg": "It is broken."}
ZONE = {"leader": {"name": "fe3"}}
INSTALLED = ["opennebula", "opennebula-common", "opennebula-provision"]
OFFERED = ["opennebula-migration", "opennebula", "opennebula-common"]
VERSIONS = [f" {name} |   9.2.0-1 | file:/srv ./ Packages" for name in OFFERED]
VERSIONS += [f" {name} |   7.4.0-1 | file:/srv ./ Packages" for name in INSTALLED]
COMMAND = {"rc": 0, "stdout": "\n".join([*VERSIONS, "Candidate: 9.2.0-1"]), "stderr": ""}
DATABASE = {"applied": 70, "findings": []}
RESULTS = {
    "upgrade_state": [{"survey": {"applied": 70, "free_mb": 9000}}],
    "upgrade_database": [DATABASE],
    "zone_health": [ZONE],
    "zone_credentials": [{"files": {}}],
    "release_check": [{"notes": [], "revised": []}],
    "command": [COMMAND],
    "stat": [{"stat": {"exists": False}}],
    "ping": [{"ping": "pong"}],
}
FACTS = {
    "cacheable": True,
    "distribution": "Debian",
    "distribution_major_version": "13",
    "one_release": "9.2.0",
    "packages": {name: [] for name in (*INSTALLED, "nftables")},
    "packages_outdated": INSTALLED,
}


def load_playbook():
    plays = []
    for play in yaml.safe_load((ROOT / "playbooks/upgrade_steps/series.yml").read_text()):
        if "healthy" in play["name"]:
            continue
        if target := play.get("import_playbook"):
            task = {"set_fact": FACTS} if "preflight" in target else {"ping": {"data": target}}
            plays.append({"hosts": "all", "gather_facts": False, "tasks": [{**task, "when": play["when"]}]})
        else:
            plays.append({**play, "become": False})
    return json.dumps(plays)


def upgrade(directory, own=None, *options, status=0, playbook=None, **variables):
    directory.mkdir(exist_ok=True)
    (directory / "more.ini").write_text(
        "[nodes]\nfe1\n[one_web_hosts]\nfe1\nweb1\n[all:vars]\nansible_connection=simulated_upgrade\n"
        "ansible_python_interpreter=/usr/bin/python3\n"
    )
    given = {"one_version": "9.2", "one_untested_series": "9.2", "upgrade_confirm": True, **variables}
    given["ansible_connection"] = "simulated_upgrade"
    options = (*options, f"--inventory={directory / 'more.ini'}", f"--extra-vars={json.dumps(given)}")
    results = {"all": RESULTS, **(own or {})}
    return run_play(directory, playbook or load_playbook(), HOSTS, results, *options, status=status)


def name_step(module, given):
    if module == "upgrade_state":
        return given.get("oned") or given.get("record", {}).get("phase") or (given.get("state") and "cleaned")
    if module == "command":
        words = " ".join(given.get("argv", ()))
        return next((step for step in ("onecfg", "resume", "pause") if step in words and "dry" not in words), None)
    if module in ("release_rollback", "upgrade_database", "apt"):
        return f"{'database' if 'database' in module else 'packages'} {given['state']}"
    if module == "ping":
        return "site" if given.get("data") == "nebula.ha.site" else None
    known = ("units_stopped", "patches", "zone_schema", "database_clone", "nft_table", "unit_started", "upgrade_trial")
    return module if module in known else None


def list_steps(calls, name=None):
    steps = (name_step(module, given) for host, module, given in calls if name in (host, None))
    return [step for step in steps if step]


def read_output(directory):
    return " ".join((directory / "output").read_text().split())


STOP = ["held", "units_stopped"]
INSTALL = ["packages latest", "onecfg", "packages absent"]
TRIAL = ["nft_table", "isolated", "unit_started", "upgrade_trial", "opening", "free"]
RELEASE = ["packages absent", "free", "unit_started"]
RESTORE = [*STOP, "database restored", "packages restored", "patches"]


@pytest.fixture(scope="module")
def complete(tmp_path_factory):
    own = {"fe3": {"upgrade_database": [{**DATABASE, "applied": 71}]}}
    return upgrade(tmp_path_factory.mktemp("complete"), own, frontend_db_copy_timeout_s=7200)


def test_one_follower_rehearses_before_the_others_stop(complete):
    rehearsal = ["begun", "packages saved", *STOP, *INSTALL, "database rehearsed"]
    assert list_steps(complete, "fe2")[: len(rehearsal)] == rehearsal
    steps = list_steps(complete)
    assert steps[: steps.index("pause")].count("units_stopped") == 1


def test_no_server_stops_for_as_long_as_an_earlier_operation_lasts(complete):
    modules = [module for _, module, _ in complete]
    assert modules[: modules.index("units_stopped")].count("leader_operations") == 3


def test_newest_database_is_saved_migrated_and_tried_without_a_leader(complete):
    assert list_steps(complete, "fe3") == [
        *("begun", "packages saved", *STOP, "database saved", *INSTALL, "patches", "database migrated", "zone_schema"),
        *(*TRIAL, "free", "unit_started", "open", *RELEASE, "site", "cleaned"),
    ]
    clones = {host: given["source"] for host, module, given in complete if module == "database_clone"}
    assert clones == {"fe1": "10.0.0.3", "fe2": "10.0.0.3"}
    assert {given["record"]["applied"] for _, _, given in complete if "applied" in given.get("record", ())} == {71}


def test_copy_of_the_database_has_the_operators_time_limit(complete):
    assert {given.get("timeout") for _, module, given in complete if module == "database_clone"} == {7200}


@pytest.mark.parametrize("is_outdated", [False, True])
def test_download_updates_the_package_lists_only_if_it_must(tmp_path, complete, is_outdated):
    argv = next(given["argv"] for _, _, given in complete if "--download-only" in given.get("argv", ()))
    (tmp_path / "lists").write_text("old" if is_outdated else "new")
    program = tmp_path / "apt-get"
    program.write_text('#!/bin/sh\necho "$*"; [ "$1" != update ] || echo new >lists; /bin/grep -q new lists\n')
    program.chmod(0o755)
    (tmp_path / "sh").symlink_to("/bin/sh")
    calls = subprocess.check_output(argv, cwd=tmp_path, env={"PATH": str(tmp_path)}, text=True).splitlines()
    assert ("update" in calls) == is_outdated
    assert calls[-1].split()[-3:] == OFFERED


def test_failed_backup_is_reported_but_ends_the_upgrade(tmp_path, complete):
    own = interrupt(complete, "open", 3)
    own["fe1"].update(stat=[{"stat": {"exists": True}}], backup_request=[FAILED])
    calls = upgrade(tmp_path, own, status=2, one_backup_repository="sftp://backup@192.0.2.9//srv")
    assert list_steps(calls)[-3:] == ["cleaned"] * 3
    assert "It is broken." in read_output(tmp_path)


def test_all_front_ends_record_the_opening_before_one_opens(complete):
    steps = list_steps(complete)
    assert steps[: steps.index("free")].count("opening") == 3
    assert steps.index("pause") < steps.index("database saved") < steps.index("open") < steps.index("resume")


def test_servers_keep_their_ids_and_are_isolated_in_both_directions(complete):
    own = [given for host, _, given in complete if host == "fe2"]
    assert {"path": "/etc/one/oned.conf", "settings": {"FEDERATION": {"SERVER_ID": 2}}} in next(
        given["files"] for given in own if isinstance(given.get("files"), list)
    )
    (rules,) = (given["rules"] for given in own if "rules" in given)
    assert "daddr 10.0.0.2 tcp dport { 2633, 2634 } drop" in rules
    assert "saddr { 10.0.0.1, 10.0.0.2, 10.0.0.3 } tcp sport { 2633, 2634 } drop" in rules


def test_migrators_are_installed_and_retired_packages_removed_without_starting_services(complete):
    calls = [
        (module, given) for host, module, given in complete if host == "web1" and module in ("apt", "service_policy")
    ]
    assert [given.get("name", given["state"]) for _, given in calls] == [
        *("present", OFFERED, "absent", "present", ["opennebula-provision"], "absent")
    ]
    assert calls[1][1]["only_upgrade"] is False
    hosts = [host for host, module, given in complete if name_step(module, given) in ("open", "packages latest")]
    assert hosts[-1] == "web1"


@pytest.mark.parametrize(
    "failure",
    [
        {"upgrade_database": [FAILED, DATABASE]},
        {"command": [*[COMMAND] * 3, {**COMMAND, "stdout": "It is broken. Command 'upgrade' not found"}, COMMAND]},
    ],
    ids=["onedb", "onecfg"],
)
def test_failed_rehearsal_stops_no_other_front_end(tmp_path, failure):
    calls = upgrade(tmp_path, {"fe2": failure}, status=2)
    assert list_steps(calls, "fe2")[-9:] == [*RESTORE, *RELEASE, "cleaned"]
    assert list_steps(calls, "fe1") == ["begun", "packages saved", "begun", *RELEASE, "cleaned"]
    output = read_output(tmp_path)
    assert "The upgrade was undone, and the zone runs OpenNebula 7.4.0" in output
    assert "It is broken." in output.partition("The cause: fe2: ")[2]


@pytest.mark.parametrize(
    "failure",
    [
        {"fe1": {"upgrade_database": [DATABASE, FAILED, DATABASE]}},
        {"fe3": {"upgrade_trial": [FAILED]}},
        {"fe1": {"zone_health": [ZONE, FAILED, ZONE]}},
        {"fe1": {"upgrade_trial": [{}, FAILED]}},
    ],
    ids=["migration", "trial", "election", "first write"],
)
def test_failure_before_the_first_write_restores_all_front_ends(tmp_path, failure):
    calls = upgrade(tmp_path, failure, status=2, __upgrade_write_attempts=2)
    assert list_steps(calls, "fe1")[-10:] == [*RESTORE, *RELEASE, "resume", "cleaned"]
    assert list_steps(calls, "fe2")[-9:] == list_steps(calls, "fe3")[-9:] == [*RESTORE, *RELEASE, "cleaned"]
    assert "open" not in list_steps(calls)
    assert "The upgrade was undone" in read_output(tmp_path)


def test_zone_that_has_written_is_never_stopped_or_restored(tmp_path):
    own = {
        "fe1": {"zone_health": [ZONE, FAILED, ZONE]},
        "fe2": {"upgrade_state": [{"survey": {"applied": 71, "free_mb": 9000}}]},
    }
    steps = list_steps(upgrade(tmp_path, own, status=2))
    assert not {"units_stopped", "database restored", "site", "cleaned"} & set(steps[steps.index("free") :])
    assert "can only be finished. The cause: It is broken." in read_output(tmp_path)


@pytest.mark.parametrize(
    "failure", [{"database_clone": ["down"]}, {"database_clone": [FAILED], "release_rollback": [{}, FAILED]}]
)
def test_others_serve_again_if_one_front_end_cannot_return(tmp_path, failure):
    calls = upgrade(tmp_path, {"fe2": failure}, status=2)
    assert list_steps(calls, "fe3")[-9:] == [*RESTORE, *RELEASE, "cleaned"]
    assert not {"free", "cleaned"} & set(list_steps(calls, "fe2"))
    assert "The upgrade is undone except on fe2." in read_output(tmp_path)


def test_server_that_fails_after_the_opening_keeps_the_record_but_not_the_pause(tmp_path):
    steps = list_steps(upgrade(tmp_path, {"fe2": {"unit_started": [{}, FAILED]}}, status=2))
    assert "resume" in steps and "cleaned" not in steps
    assert "the upgrade is unfinished, because it has failed on fe2" in read_output(tmp_path)


def test_machine_type_of_6_10_is_set_before_the_new_oned_starts(tmp_path):
    old = {"upgrade_state": [{**RESULTS["upgrade_state"][0], "version": "6.10.5-1"}]}
    calls = upgrade(tmp_path, dict.fromkeys((*FRONTENDS, "web1"), old), one_kvm_settings={"OS": {"MACHINE": "pc"}})
    start = next(index for index, call in enumerate(calls) if call[1] == "unit_started")
    files = [(host, file) for host, module, given in calls[:start] if module == "oned_conf" for file in given["files"]]
    assert {host for host, file in files if file.get("settings") == {"OS": {"MACHINE": "pc"}}} == set(FRONTENDS)


def interrupt(calls, step, count):
    """Return the hosts' histories up to the moment at which some of them have done a step."""
    end = [index for index, (_, module, given) in enumerate(calls) if name_step(module, given) == step][count - 1]
    return {
        name: {"earlier": [call[1:] for call in calls[: end + 1] if call[0] == name]} for name in (*FRONTENDS, "web1")
    }


@pytest.mark.parametrize(
    ("step", "count", "restored"),
    [("begun", 1, 0), ("database rehearsed", 1, 1), ("opening", 2, 3), ("opening", 3, 0), ("cleaned", 1, 0)],
)
def test_next_run_finishes_a_killed_one(tmp_path, complete, step, count, restored):
    steps = list_steps(upgrade(tmp_path, interrupt(complete, step, count)))
    assert steps.count("database restored") == restored
    assert ("database migrated" in steps) == (step == "begun" or restored > 0)
    assert steps[-7:] == ["site"] * 4 + ["cleaned"] * 3


def test_killed_run_is_only_undone_if_the_inventory_has_the_old_series_again(tmp_path, complete):
    calls = upgrade(tmp_path, interrupt(complete, "database migrated", 1), one_version="7.4")
    assert list_steps(calls, "fe3") == ["begun", *RESTORE, *RELEASE, "cleaned"]


def test_second_run_only_reads(tmp_path, complete):
    whole = {"playbook": "- import_playbook: nebula.ha.upgrade", "ansible_become": False}
    calls = upgrade(tmp_path, interrupt(complete, "cleaned", 3), **whole)
    assert [(module, name_step(module, given)) for _, module, given in calls] == [("upgrade_state", None)] * 4
    assert "already runs OpenNebula 9.2.0" in read_output(tmp_path)


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_check_run_only_reads(tmp_path, complete, is_interrupted):
    calls = upgrade(tmp_path, interrupt(complete, "database migrated", 1) if is_interrupted else {}, "--check")
    assert list_steps(calls) == []
    assert ("is undone first" if is_interrupted else "from OpenNebula 7.4.0 to 9.2.0") in read_output(tmp_path)


@pytest.mark.parametrize(
    ("options", "variables", "message"),
    [
        (["--limit=fe1,fe2"], {}, "Leave out --limit"),
        (["--tags=install"], {}, "Leave out --limit"),
        ([], {"upgrade_confirm": False}, "-e upgrade_confirm=true"),
        ([], {"one_version": "6.10"}, "cannot be downgraded"),
    ],
)
def test_refused_run_changes_nothing(tmp_path, options, variables, message):
    assert list_steps(upgrade(tmp_path, {}, *options, status=2, **variables)) == []
    assert message in read_output(tmp_path)


@pytest.mark.parametrize(
    ("playbook", "phase", "status"),
    [("maintain", "open", 2), ("passwords_steps/checks", "open", 2), ("restore", "opening", 2), ("recover", "open", 0)],
)
def test_other_playbooks_refuse_except_to_repair_an_open_zone(tmp_path, playbook, phase, status):
    plays = yaml.safe_load((ROOT / f"playbooks/{playbook}.yml").read_text())
    guard = json.dumps([{**play, "become": False} for play in plays if "upgrade" in play["name"]])
    results = {
        "all": {},
        "fe1": {"down": []},
        "fe3": {"upgrade_state": [{"record": {"phase": phase, "stopped": True}}]},
    }
    run_play(tmp_path, guard, HOSTS, results, status=status)
    assert ("an upgrade of OpenNebula is unfinished" in read_output(tmp_path)) == bool(status)
