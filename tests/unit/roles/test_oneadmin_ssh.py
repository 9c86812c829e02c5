# SPDX-License-Identifier: Apache-2.0
"""The keys that the role oneadmin_ssh distributes."""

from tests.unit.roles.simulated_hosts import role_play, run_play


def test_check_mode_predicts_the_ssh_key_of_a_new_host(tmp_path):
    key = {"ssh_host_key_rsa_public": "AAAh", "ssh_host_key_rsa_public_keytype": "ssh-rsa"}
    results = {
        "all": {
            "setup": [{"ansible_facts": key}],
            "stat": [{"stat": {"exists": False}}],
            "ssh_client": [{"public_key": ""}],
        },
        "old": {
            "setup": [{"ansible_facts": {**key, "packages": {"common": []}}}],
            "ssh_client": [{"public_key": "ssh-rsa AAAo"}],
        },
    }
    play = role_play("oneadmin_ssh").replace("gather_facts: false", "gather_facts: true")
    hosts = {"old": {"one_address": "192.0.2.1"}, "new": {"one_address": "192.0.2.2"}}
    hosts["old"]["__preflight_facts"] = {"facts": {"sshd": {"usepam": ["no"]}}}
    calls = run_play(tmp_path, play, hosts, results, "--check", oneadmin_ssh_packages=["common"], one_leaving=["gone"])
    old, new = ({module: given for host, module, given in calls if host == name} for name in hosts)
    assert (list(old), list(new)) == (["setup", "ssh_client", "text_blocks"], ["setup", "stat", "ssh_client"])
    assert (old["ssh_client"]["key_only"], new["ssh_client"]["key_only"]) == (True, False)
    assert old["ssh_client"]["known_hosts"] == {
        "old": "old,192.0.2.1 ssh-rsa AAAh\n",
        "new": "new,192.0.2.2 ssh-rsa AAAh\n",
        "gone": "",
    }
    assert old["text_blocks"]["blocks"] == {
        "old": "ssh-rsa AAAo oneadmin@old",
        "new": "(a new key) oneadmin@new",
        "gone": "",
    }
