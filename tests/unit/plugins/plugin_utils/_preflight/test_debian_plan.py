# SPDX-License-Identifier: Apache-2.0
"""What is left of an upgrade of Debian, and when it must not begin."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.debian_plan import Cloud, Host, plan_debian_upgrade
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts import check_unfinished_upgrade

OLD = Host("debian", "12", "7.4.0-1")
NEW = replace(OLD, release="13")
FRONTENDS = ("fe1", "fe2", "fe3")
CLOUD = Cloud((*FRONTENDS, "node"), FRONTENDS, FRONTENDS, leader="fe2")


def plan(default=OLD, typed=13, cloud=CLOUD, **own):
    hosts = {name: own.get(name, default) for name in cloud.names}
    return plan_debian_upgrade(typed, {name: host for name, host in hosts.items() if host}, cloud)


def at(phase, host=NEW):
    return replace(host, phase=phase, target="13")


def test_nodes_go_first_and_the_leader_last():
    found = plan(fe1=NEW)
    assert found.packages == ["node", "fe3", "fe2"]
    assert not (found.errors or found.refusals or found.is_resumed or found.interrupted)
    assert (found.opennebula, found.step["codenames"]) == ("7.4.0", ["bookworm", "trixie"])


def test_only_hosts_of_ceph_reboot_in_a_pass_of_their_own():
    found = plan(at("configured"), fe1=at("rebooted"))
    assert (found.packages, found.reboots, found.is_configured) == ([], ["fe3", "fe2"], True)


@pytest.mark.parametrize(
    ("host", "turn"),
    [
        (at("leaving", OLD), "packages"),
        (at("installing", replace(OLD, release="")), "packages"),
        (at("returning"), "resume"),
        (at("rebooting"), "reboot"),
        (NEW, "return"),
    ],
)
def test_interrupted_turn_is_finished_apart(host, turn):
    found = plan(at("planned", OLD), fe2=host)
    assert (found.errors, found.interrupted, found.packages) == ([], {"fe2": turn}, ["node", "fe1", "fe3"])


def test_lost_and_blank_hosts_get_their_next_step():
    lost, blank = plan(at("installed"), fe1=None, fe2=replace(NEW, deployed=False)).refusals
    assert "fe1 is unreachable" in lost and "blank host with Debian 13" in lost
    assert blank == "fe2 is not deployed yet: run nebula.ha.site."


@pytest.mark.parametrize(
    ("arguments", "text"),
    [
        *(({"typed": typed}, "write 13") for typed in ("", "trixie", 12, 14, 13.1, True)),
        ({"node": replace(OLD, release="11")}, "node runs debian 11"),
        ({"node": Host("ubuntu", "24.04")}, "node runs ubuntu 24.04"),
        ({"node": replace(NEW, phase="planned", target="14")}, "set upgrade_debian to 14"),
        ({"default": replace(OLD, opennebula="6.10.0.1-1")}, "6.10 is not packaged for Debian 13"),
        *(({"cloud": replace(CLOUD, version=one)}, "either Debian or OpenNebula") for one in ("7.6", "7.4.2")),
    ],
)
def test_error_names_its_fix(arguments, text):
    (error,) = plan(**arguments).errors
    assert text in error


@pytest.mark.parametrize("version", ["", "7.4", "7.4.0"])
def test_running_release_may_be_declared(version):
    assert plan(cloud=replace(CLOUD, version=version)).errors == []


@pytest.mark.parametrize(("phase", "refused"), [("installing", 1), ("planned", 0), ("installed", 0), ("rebooting", 0)])
def test_site_is_refused_only_while_a_host_is_between_releases(phase, refused):
    found = {"fe1": {"debian_upgrade": {"phase": phase, "target": "13"}}, "blank": {}}
    assert len(check_unfinished_upgrade(found, Settings())) == refused
