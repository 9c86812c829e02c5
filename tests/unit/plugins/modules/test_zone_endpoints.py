# SPDX-License-Identifier: Apache-2.0
"""Changing the endpoints of a zone's servers, in a mock database with one row."""

from __future__ import annotations

from typing import Any
from unittest import mock

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._database import mariadb
from ansible_collections.nebula.ha.plugins.modules import zone_endpoints

from .conftest import Run

ZONE = (
    "<ZONE><ID>0</ID><NAME>Zürich</NAME><STATE>0</STATE><TEMPLATE><ENDPOINT><![CDATA[-]]></ENDPOINT></TEMPLATE><SERVER_POOL>"
    "<SERVER><ENDPOINT><![CDATA[http://192.0.2.11:2633/RPC2]]></ENDPOINT><ID>0</ID><NAME><![CDATA[fe1]]></NAME></SERVER>"
    "<SERVER><ENDPOINT><![CDATA[http://192.0.2.12:2633/RPC2]]></ENDPOINT><ID>3</ID><NAME><![CDATA[fe2]]></NAME></SERVER>"
    "</SERVER_POOL></ZONE>"
)
WANTED = {"fe1": "http://198.51.100.11:2633/RPC2", "fe2": "http://198.51.100.12:2633/RPC2"}


def test_server_endpoints_are_rewritten_idempotently_while_oned_is_stopped(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    state = {"ActiveState": "active"}
    body = [ZONE]

    def execute(sql: str, values: Any) -> None:
        if sql.startswith("UPDATE"):
            body[0] = values[0]

    connection = mock.MagicMock()
    connection.cursor.return_value.__enter__.return_value = mock.Mock(execute=execute, fetchone=lambda: body)
    monkeypatch.setattr(mariadb, "unit_state", lambda _module, _unit: state)
    monkeypatch.setattr(zone_endpoints.pymysql, "connect", lambda **_where: connection)
    assert "must be stopped for an offline change" in run("zone_endpoints", endpoints=WANTED)["msg"]
    assert run("zone_endpoints", check=True, endpoints=WANTED)["moved"] == ["fe1", "fe2"]
    assert body == [ZONE]
    state["ActiveState"] = "inactive"
    assert run("zone_endpoints", endpoints=WANTED)["changed"]
    connection.commit.assert_called_once_with()
    for text in ("<NAME>Zürich</NAME>", *(f"<ENDPOINT>{url}</ENDPOINT>" for url in WANTED.values()), "<ID>3</ID>"):
        assert text in body[0]
    assert not run("zone_endpoints", endpoints=WANTED)["changed"]
