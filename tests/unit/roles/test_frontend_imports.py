# SPDX-License-Identifier: Apache-2.0
"""What the role frontend installs for the import of users' images."""

import json

from ansible_collections.nebula.ha.plugins.daemons.datastore_guard.imports import ADMIN_COPY_S, COPY_S

from tests.unit.roles.simulated_hosts import role_play, run_play


def test_settings_name_the_clouds_addresses_and_only_the_download_has_a_network(tmp_path):
    calls = run_play(
        tmp_path,
        role_play("frontend"),
        {"fe1": {"one_address": "192.0.2.11", "one_interfaces": {"eth1": {"addresses": ["203.0.113.11/24"]}}}},
        {"all": {}},
        "--tags=configure",
        one_subnet="192.0.2.0/24",
        one_virtual_ip="192.0.2.10",
        one_datastore_source="192.0.2.61:/one",
        one_gateway_blocked="198.51.100.0/24",
        one_image_mirrors="https://Mirror.example.org/images, 192.0.2.9",
        one_http_proxy="http://proxy.example.org:3128",
        one_http_proxy_filters="yes",
    )
    service = next(given for _host, module, given in calls if module == "service" and "units" in given)
    settings = json.loads(service["secret_files"]["/etc/nebula-ha/image-imports.json"]["content"])
    assert "192.0.2.0/24" in settings.pop("no_proxy")
    assert settings == {
        "gates": ["192.0.2.11"],
        "hosts": ["192.0.2.10", "192.0.2.11", "192.0.2.61", "203.0.113.11"],
        "internal": ["192.0.2.0/24", "198.51.100.0/24"],
        "mirrors": ["mirror.example.org:443", "192.0.2.9"],
        "proxy_url": "http://proxy.example.org:3128",
        "proxy_filters": True,
    }
    for prefix, limit in (("", f"{COPY_S / 3600:g}h"), ("admin-", f"{ADMIN_COPY_S / 86400:g}d")):
        for job in ("download", "convert"):
            name = f"nebula-image-{prefix}{job}"
            socket, unit = (service["files"][f"/etc/systemd/system/{name}{kind}"] for kind in (".socket", "@.service"))
            assert f"{name}.socket" in service["units"]
            assert f"\nListenSequentialPacket=/run/nebula-image/{prefix}{job}\n" in socket
            assert f"/service {job}\n" in unit
            assert f"\nRuntimeMaxSec={limit}\n" in unit
            assert ("\nPrivateNetwork=yes\n" in unit) == (job == "convert")
