# SPDX-License-Identifier: Apache-2.0
"""What keeps a host from Debian's next release."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.debian_refusals import debian_refusals
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.debian_plan import Cloud, plan_debian_upgrade

STEP = plan_debian_upgrade(13, {}, Cloud(())).step
INSTALLS = {"base-files": "13.8+deb13u8", "opennebula": "7.4.0-1"}
READY = {
    "versions": {"base-files": "12.4", "opennebula": "7.4.0-1", "openssh-server": "1:9.2p1-2"},
    "installs": INSTALLS,
    "foreign": ["opennebula", "nodejs", "linux-image-6.1.0-9-amd64"],
    "removals": ["libssl3", "ntp"],
    "ruby_abis": ["3.3.0"],
    "download_mb": 600,
    "growth_mb": 400,
}


def evaluate(accepted=None, health=None, **found):
    result = {"survey": {**READY, **found}}
    return debian_refusals({"a": result, "b": result, "done": {"skipped": True}}, STEP, accepted, health)


def space(device, free_mb):
    return {"device": device, "free_mb": free_mb, "total_mb": 20000}


def test_ready_hosts_pass():
    found = evaluate(health={"backups": {"age": 3600}}, space={"packages": space(1, 900), "downloads": space(2, 600)})
    assert found == {"refusals": [], "removals": ["ntp"], "ceph_release": 18}


@pytest.mark.parametrize(
    ("found", "text"),
    [
        ({"held": ["vim"]}, "apt-mark unhold vim"),
        ({"incomplete": ["vim"]}, "dpkg has not finished with vim"),
        ({"too_old": ["openssh-server"]}, "needs 1:9.2p1-2+deb12u7"),
        ({"foreign": ["zabbix-agent"]}, "(zabbix-agent)"),
        ({"nic_problems": ["eno1 could change"]}, "eno1"),
        ({"missing_grub_disks": ["/dev/sdb"]}, "find /dev/sdb for the boot loader: run `sudo dpkg-reconfigure grub-pc"),
        ({"needs_grub_disk": True}, "no disk for the boot loader: run `sudo dpkg-reconfigure grub-pc"),
        ({"names_old_release": True}, "another system"),
        ({"ruby_abis": ["3.1.0"]}, "another system"),
        ({"apt_error": "404", "installs": {}}, "(404)"),
        ({"installs": {}}, "would install Debian 12"),
        ({"installs": {**INSTALLS, "base-files": "14"}}, "would install Debian 14"),
        ({"installs": {"base-files": "13"}}, "opennebula of OpenNebula 7.4.0"),
        ({"installs": {**INSTALLS, "opennebula": "7.4.1-1"}}, "opennebula of OpenNebula 7.4.0"),
        ({"removals": ["keepalived"]}, "would remove keepalived"),
        (
            {"space": {"packages": space(1, 1400), "downloads": space(1, 1400)}},
            "1400 MB free, but the upgrade needs 1500",
        ),
        ({"space": {"packages": space(1, 1400), "monitor": space(1, 1400)}}, "needs 1900"),
        ({"space": {"packages": space(1, 9000), "kernel": space(2, 299)}}, "/boot has 299 MB"),
    ],
)
def test_obstacle_is_reported_once_for_all_hosts(found, text):
    (refusal,) = evaluate(**found)["refusals"]
    assert refusal.startswith("a, b: ") and text in refusal


@pytest.mark.parametrize("accepted", [["zabbix-*", "hpe"], "zabbix-agent, hpe", "*"])
def test_foreign_packages_can_be_accepted(accepted):
    assert evaluate(accepted, foreign=["hpe", "zabbix-agent"])["refusals"] == []


@pytest.mark.parametrize("backups", [None, {"age": None}, {"age": 25 * 3600}])
def test_recent_backup_is_required(backups):
    (refusal,) = evaluate(health={"backups": backups})["refusals"]
    assert "nebula.ha.backup" in refusal and ("one_backup_repository" in refusal) == (backups is None)


def test_ceph_repository_may_have_a_later_release():
    assert evaluate(installs={**INSTALLS, "ceph-mon": "19.2.3-1trixie"})["ceph_release"] == 19
