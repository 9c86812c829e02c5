# SPDX-License-Identifier: Apache-2.0
"""The service that the role vm_logs installs, on a simulated front-end."""

from pathlib import Path
from typing import Any

from tests.unit.roles.simulated_hosts import role_play, run_play


def test_front_ends_send_vm_logs_to_every_web_host(tmp_path: Path) -> None:
    results: dict[str, Any] = {"all": {"service": [{"restart": []}]}}

    def service(*web_servers: str) -> Any:
        given = {"one_version": "7.4", "vm_logs_web_servers": web_servers}
        [(_host, _module, service)] = run_play(tmp_path, role_play("vm_logs"), {"fe1": {}}, results, **given)
        return service

    given = service("fe1", "web1")
    assert " fe1 fe1 web1\n" in given["files"]["/etc/systemd/system/nebula-vm-logs.service"]
    assert list(given["units"]) == given["stopped"] == ["nebula-vm-logs.service"]
    assert service()["units"] == {}
