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
