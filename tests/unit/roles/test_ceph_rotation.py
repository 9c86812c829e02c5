# SPDX-License-Identifier: Apache-2.0
"""The playbooks keep the marker of a rotation of Ceph's keys, and stop no monitor while a host has it."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_fsid
from ansible_collections.nebula.ha.plugins.module_utils._ceph.rotation import MARKER

from tests.support.ceph_keys import AES256K
from tests.unit.plugins.module_utils._health.clouds import Scenario
from tests.unit.roles.simulated_hosts import ROOT, role_play, run_play

SECRET, BEGAN = "kX3vR8mQ2pLw9sTnkX3vR8mQ", "20270103T120000Z"
KNOWN, EVERYTHING = f"-esecrets_rotation_began={BEGAN}", "-epasswords_all=true"
MIGRATES = "-esecrets_rotation_migrates=yes"
HOSTS = {f"fe{number}": {"one_address": f"192.0.2.{number}"} for number in (1, 2)}
MARKED = {str(MARKER): json.dumps({"began": BEGAN})}
ZONE = {"zone_health": [Scenario().zone()]}


@pytest.fixture
def run(tmp_path):
    """Provide a function that runs plays where fe1 has Ceph. It returns the calls, or the output of a failure."""
    (tmp_path / "ceph.ini").write_text("[ceph_hosts]\nfe1\n")

    def run(play, results, *options, status=0, **info):
        info = {"monitor": "192.0.2.1", "fsid": derive_fsid(SECRET), **info}
        results = {"ceph_host_info": [info], "ceph_osds": [{"actions": [], "lost": []}], **results}
        variables = {"one_ceph_secret": SECRET, "one_subnet": "192.0.2.0/24", "ceph_cluster_hide_bcrypt": False}
        options = (f"--inventory={tmp_path / 'ceph.ini'}", *options)
        calls = run_play(tmp_path, play, HOSTS, {"all": results}, *options, status=status, **variables)
        return (tmp_path / "output").read_text() if status else calls

    return run


def load(playbook, *words):
    """Return the plays whose names have one of these words."""
    plays = yaml.safe_load((ROOT / "playbooks" / playbook).read_text())
    return [play for play in plays if any(word in play["name"] for word in words)]


def list_marked(calls):
    return sorted(host for host, _module, given in calls if MARKED.items() <= given.get("files", {}).items())


def test_every_host_has_the_marker_before_any_key_changes(run):
    renew = {"ansible.builtin.set_fact": {"secrets_renewed": {"secrets_rotation_began": BEGAN}}}
    plays = [
        {"hosts": "localhost", "gather_facts": False, "tasks": [renew]},
        *load("passwords_steps/keys.yml", "Ceph's keys"),
    ]
    calls = run(json.dumps(plays), {}, kept_keyrings=["/var/lib/ceph/mgr/ceph-fe1/keyring"])
    modules = [module for _host, module, _given in calls]
    assert list_marked(calls[: modules.index("ceph_keys")]) == ["fe1", "fe2"]
    assert "ceph_maintenance" not in modules, "it would wait for a disk that dies during the run"
    written = {path for _host, _module, given in calls for path in given.get("secret_files", ())}
    assert [path for path in written if "/mgr/" in path or "/mds/" in path] == ["/var/lib/ceph/mds/ceph-fe1/keyring"]


@pytest.mark.parametrize(
    ("options", "hosts"),
    [
        ((KNOWN, MIGRATES, EVERYTHING), ["fe1", "fe2"]),
        ((KNOWN, MIGRATES, EVERYTHING, "--check"), []),
        # The run may have stopped at the backup server, before any of Ceph's keys.
        ((KNOWN, EVERYTHING), []),
        ((EVERYTHING,), []),
    ],
)
def test_continued_rotation_writes_the_marker_that_an_earlier_release_did_not(run, options, hosts):
    assert list_marked(run(json.dumps(load("passwords_steps/checks.yml", "Mark")), {}, *options)) == hosts


@pytest.mark.parametrize(("option", "hosts"), [("-v", ["fe1", "fe2"]), ("--limit=fe1", [])])
def test_marker_is_deleted_only_by_a_run_on_all_hosts(run, option, hosts):
    calls = run(json.dumps(load("passwords_steps/finish.yml", "End the rotation")), {}, option)
    assert (
        sorted(host for host, _, given in calls if (given["path"], given["state"]) == (str(MARKER), "absent")) == hosts
    )


@pytest.mark.parametrize(("option", "hosts"), [(KNOWN, ["fe1", "fe2"]), ("-v", [])])
def test_site_writes_the_marker_of_a_rotation_that_the_vault_knows(run, option, hosts):
    assert list_marked(run(role_play("ceph_cluster"), {}, option)) == hosts


@pytest.mark.parametrize(
    "play",
    [role_play("ceph_cluster"), json.dumps(load("passwords_steps/checks.yml", "option"))],
    ids=["site", "passwords"],
)
def test_vault_that_lacks_the_rotations_secrets_is_refused(run, play):
    options = (EVERYTHING, MIGRATES)
    assert "this vault lacks its secrets" in run(play, {}, *options, status=2, rotation=BEGAN)
    assert run(play, {}, *options, KNOWN, rotation=BEGAN)


def test_disks_and_key_types_are_checked_before_a_new_rotation(run):
    results = {"ceph_keys": [{"failed": True, "msg": "osd.3 is not rebuilt"}]}
    play = json.dumps(load("passwords_steps/checks.yml", "option"))
    assert "osd.3 is not rebuilt" in run(play, results, EVERYTHING, MIGRATES, status=2)


@pytest.mark.parametrize(
    ("role", "option"),
    [("maintain", "-emaintain_stage=host"), ("remove", "-eremove_stage=ceph_check"), ("drill", "-v")],
)
def test_marker_stops_a_playbook_whose_vault_knows_of_no_rotation(run, role, option):
    looks = {"ceph_rotation": {"failure": None, "deadline": 2**33, "active": 2**33}}
    results = {"stat": [{"stat": {"exists": True}}], "machine_info": [{"looks": looks}], **ZONE}
    play = role_play(role).replace("frontends", "frontends" if role == "drill" else "fe1")
    assert "First finish the rotation" in run(play, results, option, status=2)


@pytest.mark.parametrize(("checks", "status"), [({}, 0), ({"PG_DEGRADED": {"error": False, "message": "9 pgs"}}, 2)])
def test_final_health_check_passes_with_a_dead_disk_only_if_it_is_rebuilt(run, tmp_path, checks, status):
    looks = {
        "ceph_cluster": {"failure": None, "osds": {"fe1": {"3": False}}, "checks": checks},
        "smart": {"failure": None, "disks": [{"device": "/dev/sdb", "overheated": False, "passed": False}]},
    }
    play = json.dumps(load("passwords.yml", "health"))
    run(play, {"machine_info": [{"looks": looks}], **ZONE}, "-ehealth_settle_s=0", status=status)
    output = (tmp_path / "output").read_text()
    assert "osd.3 on fe1 is down" in output
    assert "/dev/sdb on fe1 fails" in output


def test_site_keeps_a_keyring_that_was_rotated_by_hand(run):
    calls = run(role_play("ceph_cluster"), {}, "--tags=configure", kept_keyrings=["/var/lib/ceph/mgr/ceph-fe1/keyring"])
    (written,) = (given["secret_files"] for _host, module, given in calls if module == "text_files")
    assert "/var/lib/ceph/mds/ceph-fe1/keyring" in written
    assert "/var/lib/ceph/mgr/ceph-fe1/keyring" not in written


def test_site_needs_the_clouds_key_in_the_vault_once_it_was_rotated_by_hand(run):
    play, results = role_play("ceph_cluster") + "    - nebula.ha.ceph\n", {"ceph_cluster": [{"kept": ["client.one"]}]}
    assert "as one_ceph_key" in run(play.replace("frontends", "fe1"), results, status=2)
    *_, (_host, _module, given) = run(play, results, f"-eone_ceph_key={AES256K}")
    assert AES256K in given["secret_files"]["/etc/ceph/nebula-ha.keyring"]["content"]
