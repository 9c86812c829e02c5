# SPDX-License-Identifier: Apache-2.0
"""The role frontend installs, removes or leaves alone the directory logins."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.nebula.ha.plugins.module_utils._opennebula import oned_conf

from tests.unit.roles.simulated_hosts import role_play, run_play

GUARD = "/usr/local/lib/nebula-ha/login-guard/login_guard"
DIRECTORY = {"schema": "ipa", "servers": "ipa.example.org", "base": "dc=org", "default_group": "users"}


def test_one_ldap_installs_the_guard_and_its_removal_restores_the_earlier_configuration(tmp_path: Path) -> None:
    hosts = {"new": {"one_ldap": {**DIRECTORY, "bind_dn": "cloud", "bind_password": "hunter2"}}, "former": {}}
    results = {"all": {"stat": [{"stat": {"exists": False}}]}, "former": {"stat": [{"stat": {"exists": True}}]}}
    calls = run_play(tmp_path, role_play("frontend"), hosts, results, "--tags=configure", "--diff", "-v")
    assert {host: [module for name, module, _given in calls if name == host][2:] for host in hosts} == {
        "new": ["command", "service", "service", "patches", "zone_size_info", "oned_conf", "zone_schema"],
        "former": ["service", "patches", "zone_size_info", "oned_conf", "command", "file", "zone_schema"],
    }
    written = [given for name, module, given in calls if (name, module) == ("new", "service")][-2]
    assert written["packages"] == ["python3-ldap3"]
    assert GUARD in written["files"]
    assert "hunter2" in written["secret_files"]["/etc/one/auth/ldap_auth.conf"]["content"]
    assert "hunter2" not in str(written["files"]) + (tmp_path / "output").read_text()
    edits = {name: given["files"][0] for name, module, given in calls if module == "oned_conf"}
    for host, before, after in (
        ("new", "one_auth_mad", GUARD),
        ("former", GUARD, "one_auth_mad"),
        ("former", "own", "own"),
    ):
        sections = [oned_conf.section_from(section) for section in edits[host]["sections"]]
        text = 'DEFAULT_AUTH = "ldap"\nAUTH_MAD = [ EXECUTABLE = "{}", AUTHN = "ldap" ]\n'
        assert oned_conf.edit(text.format(before), edits[host]["settings"], sections).startswith(text.format(after))


def test_only_a_host_on_which_preflight_found_directory_logins_is_asked_again(tmp_path: Path) -> None:
    play = role_play("frontend").replace("gather_facts: false", "gather_facts: true")
    results = {
        name: {"setup": [{"ansible_facts": {"ldap_configured": name == "former"}}]} for name in ("never", "former")
    }
    results["all"] = {"stat": [{"stat": {"exists": True}}]}
    calls = run_play(tmp_path, play, {"never": {}, "former": {}}, results, "--tags=configure")
    assert [call[:2] for call in calls if call[1] in ("stat", "file")] == [("former", "stat"), ("former", "file")]
