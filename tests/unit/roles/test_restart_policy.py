# SPDX-License-Identifier: Apache-2.0
"""The drop-ins that the role restart_policy writes, on a simulated front-end."""

from pathlib import Path

from tests.unit.roles.simulated_hosts import role_play, run_play


def test_systemd_restarts_the_leaders_services_after_a_clean_exit(tmp_path: Path) -> None:
    """Their packages restart them only after a failure, and the timer of leader_services takes up to a minute."""
    play, results = role_play("restart_policy"), {"all": {"service": [{}]}}
    [(_host, _module, service)] = run_play(tmp_path, play, {"fe1": {}}, results)
    for name in ("flow", "gate", "hem"):
        drop_in = service["files"][f"/etc/systemd/system/opennebula-{name}.service.d/nebula-restart.conf"]
        assert "\nRestart=always\n" in drop_in
