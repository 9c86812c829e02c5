# SPDX-License-Identifier: Apache-2.0
"""The temporary policy-rc.d affects only the module's own apt run, and preserves an existing policy."""

import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.service_policy import PATH, VARIABLE

OWN = '#!/bin/sh\n[ "$1" != forbidden ] || exit 101\nexit 104\n'


@pytest.fixture
def policy(tmp_path, monkeypatch):
    monkeypatch.setenv("DPKG_ROOT", str(tmp_path))
    (tmp_path / PATH).parent.mkdir(parents=True)
    return tmp_path / PATH


def query_policy(policy, *arguments, **environment):
    return subprocess.run([policy, *arguments], env=environment, check=False).returncode


def test_temporary_policy_rc_d_gives_other_processes_debians_default_behavior(run, policy):
    assert run("service_policy", state="present", check=True)["changed"]
    assert not policy.exists()
    assert [run("service_policy", state="present")["changed"] for _ in range(2)] == [True, False]
    assert query_policy(policy, "ssh", "start", **{VARIABLE: "101"}) == 101
    assert query_policy(policy, "ssh", "start") == 0
    assert query_policy(policy, "--quiet", "disabled", "(start)", "5") == 101
    assert [run("service_policy", state="absent")["changed"] for _ in range(2)] == [True, False]
    assert list(policy.parent.iterdir()) == []


@pytest.mark.parametrize("link", [False, True], ids=["file", "link of update-alternatives"])
def test_administrators_policy_rc_d_applies_to_other_processes_and_is_restored(run, policy, tmp_path, link):
    own = tmp_path / "own" if link else policy
    own.write_text(OWN)
    own.chmod(0o755)
    if link:
        policy.symlink_to(own)
    assert not run("service_policy", state="absent")["changed"]
    # The first run is killed before it restores the policy.
    run("service_policy", state="present")
    run("service_policy", state="present")
    assert [query_policy(policy, name, "start") for name in ("forbidden", "ssh")] == [101, 104]
    assert query_policy(policy, "ssh", "start", **{VARIABLE: "101"}) == 101
    run("service_policy", state="absent")
    assert (policy.read_text(), policy.is_symlink(), list(policy.parent.iterdir())) == (OWN, link, [policy])


@pytest.mark.parametrize("state", ["present", "absent"])
def test_edited_temporary_policy_rc_d_is_backed_up_and_the_original_is_restored(run, policy, state):
    policy.write_text(OWN)
    copies = {}
    for rule in ("# One rule\n", "# Another rule\n"):
        run("service_policy", state="present")
        edited = policy.read_text() + rule
        policy.write_text(edited)
        result = run("service_policy", state=state)
        assert result["changed"]
        (copy,) = set(policy.parent.glob("*-edited-*")) - set(copies)
        assert str(copy) in result["warnings"][0]
        copies[copy] = edited
    run("service_policy", state="absent")
    assert {path: path.read_text() for path in policy.parent.iterdir()} == {policy: OWN, **copies}


def test_policy_rc_d_deleted_by_the_administrator_is_not_restored(run, policy):
    policy.write_text(OWN)
    run("service_policy", state="present")
    policy.unlink()
    run("service_policy", state="present")
    run("service_policy", state="absent")
    assert not policy.exists()
    assert [path.read_text() for path in policy.parent.iterdir()] == [OWN]
