# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.support.doubles.oned import SESSION, Oned
from tests.support.ports import free_port

from .conftest import Run


@pytest.fixture
def auth(tmp_path: Path) -> str:
    path = tmp_path / "one_auth"
    path.write_text(SESSION + "\n")
    return str(path)


def run_module(run: Run, port: int, auth: str, **arguments: Any) -> dict[str, Any]:
    return run("zone_name", host="127.0.0.1", port=port, auth_file=auth, **arguments)


def test_zone_with_the_right_name_is_unchanged(run: Run, auth: str) -> None:
    with Oned() as oned:
        result = run_module(run, oned.port, auth, name="OpenNebula")
        assert (result["failed"], result["changed"]) == (False, False), result
        assert oned.calls == ["zone.info"]


def test_check_mode_shows_both_names_and_renames_nothing(run: Run, auth: str) -> None:
    with Oned() as oned:
        result = run_module(run, oned.port, auth, name="Lisbon", check=True)
        assert result["changed"]
        assert result["diff"] == {"before": "OpenNebula\n", "after": "Lisbon\n"}
        assert oned.calls == ["zone.info"]


def test_rename_without_a_response_fails(run: Run, auth: str) -> None:
    with Oned() as oned:
        oned.trouble["zone.rename"] = "lose"
        result = run_module(run, oned.port, auth, name="Lisbon")
        assert oned.calls == ["zone.info", "zone.rename"]
        assert result["failed"], "no response confirmed the rename"
        assert "Cannot update zone Lisbon" in result["msg"]


@pytest.mark.parametrize(
    ("before", "wanted", "calls"),
    [
        (False, True, ["zone.enable", "zone.rename"]),
        (True, False, ["zone.rename", "zone.enable"]),
        (True, True, ["zone.rename"]),
        (True, None, ["zone.rename"]),
    ],
    ids=["enabled first", "disabled last", "enabled already", "not specified"],
)
def test_zone_is_enabled_before_a_rename_and_disabled_after_it(
    run: Run, auth: str, before: bool, wanted: bool | None, calls: list[str]
) -> None:
    with Oned(enabled=before) as oned:
        result = run_module(run, oned.port, auth, name="Lisbon", enabled=wanted)
        assert (result["failed"], result["changed"], result["enabled"]) == (False, True, before), result
        assert oned.calls == ["zone.info", *calls]
        assert (oned.zone_name, oned.enabled) == ("Lisbon", before if wanted is None else wanted)


def test_diff_shows_that_the_zone_is_disabled(run: Run, auth: str) -> None:
    with Oned(enabled=False) as oned:
        result = run_module(run, oned.port, auth, name="OpenNebula", enabled=True, check=True)
        assert not result["failed"], result
        assert result["diff"] == {"before": "OpenNebula, disabled\n", "after": "OpenNebula\n"}
        assert not oned.enabled


def test_unreachable_oned_is_reported(run: Run, auth: str) -> None:
    result = run_module(run, free_port(), auth, name="Lisbon")
    assert result["failed"]
    assert "connection refused" in result["msg"]
    assert "nebula.ha.health" in result["msg"]


def test_missing_credentials_file_is_named(run: Run, tmp_path: Path) -> None:
    result = run_module(run, free_port(), str(tmp_path / "none"), name="Lisbon")
    assert result["failed"]
    assert str(tmp_path / "none") in result["msg"]


def test_zone_endpoint_is_set_once(run: Run, auth: str) -> None:
    wanted = {"name": "OpenNebula", "endpoint": "https://192.0.2.10:2633/RPC2"}
    with Oned() as oned:
        predicted = run_module(run, oned.port, auth, check=True, **wanted)
        assert predicted["diff"]["before"] == "OpenNebula, http://localhost:2633/RPC2\n"
        assert (predicted["changed"], oned.calls) == (True, ["zone.info"])
        assert run_module(run, oned.port, auth, **wanted)["changed"]
        assert oned.endpoint == wanted["endpoint"]
        assert not run_module(run, oned.port, auth, **wanted)["changed"]
        assert oned.calls.count("zone.update") == 1
