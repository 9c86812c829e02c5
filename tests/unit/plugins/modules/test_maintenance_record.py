# SPDX-License-Identifier: Apache-2.0
"""The zone's record of the hosts in maintenance."""

import syslog
import time
from xml.etree.ElementTree import fromstring

from .test_resources_convergence import maria, server, zone  # noqa: F401


def test_record_keeps_other_hosts_and_the_first_time(zone, monkeypatch):  # noqa: F811
    logged = []
    monkeypatch.setattr(syslog, "syslog", lambda _level, text: logged.append(text))
    zone.call("zone.update", 0, 'NEBULA_HA_MAINTENANCE="a.example=100"', 1)

    def run(name, **options):
        connection = {"host": zone.host, "port": zone.port, "auth_file": str(zone.auth)}
        changed = zone.run("maintenance_record", name=name, **connection, **options)["changed"]
        return changed, fromstring(zone.call("zone.info", 0)).findtext("TEMPLATE/NEBULA_HA_MAINTENANCE", "")

    assert [run("a.example"), run("b", check=True)] == [(False, "a.example=100"), (True, "a.example=100")]
    assert abs(int(run("b")[1].removeprefix("a.example=100 b=")) - time.time()) < 60
    assert [run("b", state="absent") for _run in range(2)] == [(True, "a.example=100"), (False, "a.example=100")]
    assert run("a.example", state="absent") == (True, "")
    assert [text.split()[-1] for text in logged if text.startswith("The maintenance")] == ["begun", "ended", "ended"]


def test_entry_of_a_host_in_service_is_renewed_or_dropped_and_the_pause_stays(zone, monkeypatch):  # noqa: F811
    monkeypatch.setattr(syslog, "syslog", lambda *_arguments: None)
    zone.call("host.allocate", "enabled", "kvm", "kvm", -1)
    zone.call("host.status", zone.call("host.allocate", "disabled", "kvm", "kvm", -1), 1)
    names = ["cache", "disabled", "enabled"]
    zone.call("zone.update", 0, 'NEBULA_HA_PAUSED="YES"\nNEBULA_HA_MAINTENANCE="cache=1 disabled=1 enabled=1 off=1"', 1)
    connection = {"host": zone.host, "port": zone.port, "auth_file": str(zone.auth)}

    hosts = zone.run("maintenance_record", name=names, **connection)["hosts"]
    assert [name for name, since in hosts.items() if since > 1] == ["enabled"]
    zone.run("maintenance_record", name=names, state="started", **connection)
    template = fromstring(zone.call("zone.info", 0)).find("TEMPLATE")
    assert [template.findtext(f"NEBULA_HA_{key}") for key in ("MAINTENANCE", "PAUSED")] == ["disabled=1 off=1", "YES"]
