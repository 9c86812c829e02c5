# SPDX-License-Identifier: Apache-2.0
"""The tasks of the role balancer, on simulated hosts."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.acme.system import Config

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


@pytest.mark.parametrize("gateway", [False, True])
def test_new_balancer_starts_keepalived_after_its_peer_reloads(tmp_path: Path, gateway: bool) -> None:
    """Balancers that do not receive each other's VRRP both take the VIP, which breaks users' connections."""
    hosts = {
        "old": {"one_address": "10.0.0.1", "installed": ["haproxy", "keepalived"]},
        "new": {"one_address": "10.0.0.2", "installed": ["keepalived"] if gateway else []},
    }
    defaults = {"balancer_info": [CURRENT], "command": [{"stdout": "", "rc": 0}]}
    services = {"old": {"started": [], "reload": ["keepalived"]}, "new": {"started": ["haproxy"], "reload": []}}
    results = {name: {"service": [{"changed": True, "restart": [], **result}]} for name, result in services.items()}
    results["new"]["balancer_info"] = [CURRENT | {"exists": not gateway}]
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
    services = {host: given for host, module, given in calls if module == "service"}
    for option, wanted in (("units", {"current", "exposed"}), ("stopped", {"supplied", "fresh"})):
        assert {host for host in states if "nebula-certificate.timer" in services[host][option]} == wanted


def test_tag_configure_renews_the_certificate(tmp_path: Path) -> None:
    results = {"all": {"balancer_info": [CURRENT | {"current": False, "key_usable": False}]}}
    hosts = {"lb1": {"one_address": "10.0.0.1", "installed": []}}
    calls = run_play(tmp_path, PLAY, hosts, results, "--tags=configure", "--check", one_version="7.4")
    keys = [given["path"] for _, module, given in calls if module == "openssl_privatekey"]
    assert keys == ["/etc/haproxy/one.pem.key.new"]


def test_acme_service_gets_its_peers_and_keeps_secrets_in_a_private_file(tmp_path: Path) -> None:
    hosts = {f"lb{number}": {"one_address": f"10.0.0.{number}", "installed": ["haproxy"]} for number in (1, 2)}
    authority = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"
    (tmp_path / "ca.pem").write_text(f"\ufeff{authority}\nprivate", encoding="utf-8")
    cloud = {
        "one_version": "7.4",
        "one_ca_key": "key of the CA",
        "one_virtual_ip": "10.0.0.9",
        "one_service_name": "Cloud.example.org",
        "one_acme_directory": "https://ca.example.org/dir",
        "one_acme_email": "ops@example.org",
        "one_acme_ca": str(tmp_path / "ca.pem"),
        "one_acme_dns_provider": "hetzner",
        "one_acme_dns_credentials": {"HETZNER_API_KEY": "dns-token", "HETZNER_TTL": 60},
        "balancer_hosts": list(hosts),
    }
    calls = run_play(tmp_path, PLAY, hosts, {"all": {"balancer_info": [CURRENT]}}, "--check", **cloud)
    services = [given for _, module, given in calls if module == "service"]
    renewals = [given for given in services if "nebula-acme.service" in given["units"]]
    configs = [Config(**json.loads(given["secret_files"]["/etc/nebula-ha/acme/config.json"])) for given in renewals]
    assert {config.address: config.peers for config in configs} == {"10.0.0.1": ["10.0.0.2"], "10.0.0.2": ["10.0.0.1"]}
    config = configs[0]
    assert (config.names, config.options) == (["cloud.example.org"], ["--dns=hetzner"])
    assert config.environment == {"HETZNER_API_KEY": "dns-token", "HETZNER_TTL": "60"}
    assert config.secret == configs[1].secret
    assert renewals[0]["files"][config.ca_file].strip() == authority
    public = json.dumps([given["files"] for given in services])
    assert "dns-token" not in public and config.secret not in public
    assert not any(given.get("stopped") for given in services)
