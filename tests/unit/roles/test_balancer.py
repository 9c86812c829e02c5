# SPDX-License-Identifier: Apache-2.0
"""The tasks of the role balancer, on simulated hosts."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.roles.simulated_hosts import run_play

PLAY = """
- name: Run the role on simulated hosts
  hosts: frontends
  gather_facts: false
  pre_tasks:
    - name: Set the facts of preflight
      ansible.builtin.set_fact:
        packages: "{{ installed }}"
        cacheable: true
      tags: [always]
  roles:
    - nebula.ha.balancer
"""
CURRENT = {"exists": True, "current": True, "key_usable": True, "key_exposed": False, "interface": "eth0"}


def test_new_balancer_starts_keepalived_after_its_peer_reloads(tmp_path: Path) -> None:
    """Balancers that do not receive each other's VRRP both take the VIP, which breaks users' connections."""
    hosts = {
        "old": {"one_address": "10.0.0.1", "installed": ["haproxy", "keepalived"]},
        "new": {"one_address": "10.0.0.2", "installed": []},
    }
    defaults = {"balancer_info": [CURRENT], "command": [{"stdout": "", "rc": 0}]}
    services = {"old": {"started": [], "reload": ["keepalived"]}, "new": {"started": ["haproxy"], "reload": []}}
    results = {name: {"service": [{"changed": True, "restart": [], **result}]} for name, result in services.items()}
    cloud = {"one_version": "6.10", "one_virtual_ip": "10.0.0.9", "balancer_hosts": ["old", "new"]}
    calls = run_play(tmp_path, PLAY, hosts, {"all": defaults, **results}, "--tags=service", **cloud)
    units = {host: given["units"]["keepalived"] for host, module, given in calls if module == "service"}
    assert (units["old"]["started"], units["new"]["started"]) == (True, False)
    keepalived = [(host, module) for host, module, given in calls if given.get("name") == "keepalived"]
    assert keepalived == [("old", "unit_started"), ("new", "unit_started")]


@pytest.mark.parametrize("check", [False, True])
def test_certificate_tasks_run_only_on_balancers_that_need_them(tmp_path: Path, check: bool) -> None:
    states = {
        "current": CURRENT,
        "exposed": CURRENT | {"key_exposed": True},
        "supplied": CURRENT | {"current": False},
        "fresh": CURRENT | {"current": False, "exists": False},
    }
    hosts = {name: {"one_address": f"10.0.0.{number}"} for number, name in enumerate(states, 1)}
    for name in ("supplied", "fresh"):
        hosts[name] |= {"balancer_certificate": __file__, "balancer_certificate_key": __file__}
    results = {"all": {}, **{name: {"balancer_info": [state]} for name, state in states.items()}}
    cloud = {"one_version": "7.4", "one_ca_certificate": "CA", "installed": ["haproxy"], "balancer_packages": []}
    calls = run_play(tmp_path, PLAY, hosts, results, *(["--check"] if check else []), **cloud)
    assert {name: [module for host, module, _ in calls if host == name] for name in states} == {
        "current": ["balancer_info", "service"],
        "exposed": ["balancer_info", "file", "service"],
        "supplied": ["balancer_info", "haproxy_certificate", "service"],
        "fresh": ["balancer_info", *([] if check else ["haproxy_certificate"]), "service"],
    }
    assert {host for host, module, given in calls if module == "balancer_info" and given["ca"]} == {
        "current",
        "exposed",
    }


def test_tag_configure_renews_the_certificate(tmp_path: Path) -> None:
    results = {"all": {"balancer_info": [CURRENT | {"current": False, "key_usable": False}]}}
    hosts = {"lb1": {"one_address": "10.0.0.1", "installed": []}}
    calls = run_play(tmp_path, PLAY, hosts, results, "--tags=configure", "--check", one_version="7.4")
    keys = [given["path"] for _, module, given in calls if module == "openssl_privatekey"]
    assert keys == ["/etc/haproxy/one.pem.key.new"]
