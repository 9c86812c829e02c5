# SPDX-License-Identifier: Apache-2.0
"""The role http_proxy sets the inventory's proxy, and puts the cloud's own addresses into no_proxy."""

from .simulated_hosts import role_play, run_play


def test_clouds_own_addresses_bypass_the_proxy(tmp_path):
    hosts = {"fe1": {"one_address": "192.0.2.11"}, "fe2": {"ansible_host": "198.51.100.12"}}
    variables = {
        "one_http_proxy": "proxy.test:3128",
        "one_no_proxy": ".corp.test",
        "one_subnet": "192.0.2.0/24",
        "one_virtual_ip": "192.0.2.10",
        "one_service_name": "cloud.test",
    }
    _host, _module, given = run_play(tmp_path, role_play("http_proxy"), hosts, {"all": {}}, **variables)[0]
    assert (given["proxy"], given["user"]) == ("http://proxy.test:3128", "oneadmin")
    names = ["cloud.test", "corp.test", "fe1", "fe2", "localhost"]
    assert given["no_proxy"] == [*names, "127.0.0.0/8", "192.0.2.0/24", "198.51.100.12", "::1"]


def test_http_proxy_module_runs_only_on_hosts_with_a_new_or_earlier_proxy_setting(tmp_path):
    hosts = {"clean": {}, "former": {}, "new": {"one_http_proxy": "proxy.test:3128"}, "unknown": {}}
    results = {
        "all": {"setup": [{"ansible_facts": {"proxy_configured": False}}]},
        "former": {"setup": [{"ansible_facts": {"proxy_configured": True}}]},
        "unknown": {"setup": [{"ansible_facts": {}}]},
    }
    play = role_play("http_proxy").replace("gather_facts: false", "gather_facts: true")
    calls = run_play(tmp_path, play, hosts, results, one_virtual_ip="192.0.2.10")
    assert {host for host, module, _given in calls if module == "http_proxy"} == {"former", "new", "unknown"}
