# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import shutil
import sqlite3
from pathlib import Path
from typing import Any

import pytest

from tests.support.doubles.oned import SESSION
from tests.support.doubles.pools import Pools
from tests.support.ports import free_port

from .conftest import Run

SSH = {"TM_MAD": "ssh", "DS_MAD": "fs", "LN_TARGET": "SYSTEM"}
SHARED = {"tm_mad": "shared"}


@pytest.fixture
def auth(tmp_path: Path) -> str:
    path = tmp_path / "one_auth"
    path.write_text(SESSION + "\n")
    return str(path)


def run_module(run: Run, port: int, auth: str, **arguments: Any) -> dict[str, Any]:
    given = {"host": "127.0.0.1", "port": port, "auth_file": auth, "wait": 60, "template": SHARED}
    return run("datastore", **{**given, **arguments})


def test_only_changed_datastore_attributes_are_written(run: Run, auth: str) -> None:
    with Pools(datastores={0: dict(SSH), 1: dict(SSH)}) as oned:
        result = run_module(run, oned.port, auth, id=1, template={"TM_MAD": "shared", "DS_MAD": "fs"})
        assert (result["failed"], result["changed"]) == (False, True), result
        assert result["datastore"] == {"id": 1, "name": "ds1", "template": {**SSH, "TM_MAD": "shared"}}
        assert result["diff"]["before"] == 'TM_MAD = "ssh"\nDS_MAD = "fs"\n'
        assert result["diff"]["after"] == 'TM_MAD = "shared"\nDS_MAD = "fs"\n'
        assert oned.fake.bodies[1].count("TM_MAD") == 1 and "DS_MAD" not in oned.fake.bodies[1]
        assert oned.datastores[0] == SSH
        assert run_module(run, oned.port, auth, name="ds1")["changed"] is False
        assert oned.writes == ["datastore.update"]


def test_several_datastores_are_updated_in_one_call(run: Run, auth: str) -> None:
    with Pools(datastores={0: dict(SSH), 1: dict(SSH), 2: {**SSH, "TM_MAD": "shared"}}) as oned:
        result = run_module(run, oned.port, auth, ids=[0, 2])
        assert result["changed"] and [diff["after_header"] for diff in result["diff"]] == ["datastore 0"]
        assert [template["TM_MAD"] for template in oned.datastores.values()] == ["shared", "ssh", "shared"]
        assert run_module(run, oned.port, auth, ids=[0, 2])["changed"] is False


class UsedPools(Pools):
    """The three default datastores. Datastore 0 has a VM and the others an image, if their ID is in `used`."""

    used: tuple[int, ...] = ()

    def _datastorepool_info(self) -> str:
        text = super()._datastorepool_info()
        for number, kind in enumerate((1, 0, 2)):
            images = "<ID>5</ID>" if number and number in self.used else ""
            text = text.replace(f"ds{number}</NAME>", f"ds{number}</NAME><TYPE>{kind}</TYPE><IMAGES>{images}</IMAGES>")
        return text

    def _vmpool_info(self, *_filters: int) -> str:
        vm = "<VM><ID>9</ID><HISTORY_RECORDS><HISTORY><DS_ID>0</DS_ID></HISTORY></HISTORY_RECORDS></VM>"
        return f"<VM_POOL>{vm if 0 in self.used else ''}</VM_POOL>"


@pytest.mark.parametrize(
    ("before", "used", "after", "error"),
    [
        ("local local local", (), "shared shared shared", ""),
        ("qcow2 qcow2 ssh", (0, 1, 2), "qcow2 qcow2 ssh", ""),
        ("ssh ceph ssh", (), "shared ceph shared", ""),
        ("ssh ssh ssh", (0,), "ssh ssh ssh", "ds0 has VMs (9) with the driver ssh"),
        ("local local local", (1,), "local local local", "ds1 has images (5) with the driver local"),
    ],
)
def test_driver_is_never_switched_under_images_or_vms(
    run: Run, auth: str, before: str, used: tuple[int, ...], after: str, error: str
) -> None:
    with UsedPools(datastores={number: {"TM_MAD": name} for number, name in enumerate(before.split())}) as oned:
        oned.used = used
        result = run_module(run, oned.port, auth, ids=[0, 1, 2], only_unused=True)
        assert result["failed"] == bool(error) and error in result.get("msg", "")
        assert [template["TM_MAD"] for template in oned.datastores.values()] == after.split()


def test_check_mode_shows_the_diff_and_writes_nothing(run: Run, auth: str) -> None:
    with Pools(datastores={0: dict(SSH)}) as oned:
        result = run_module(run, oned.port, auth, id=0, check=True)
        assert result["changed"] and 'TM_MAD = "shared"' in result["diff"]["after"]
        assert oned.writes == []


def test_datastore_update_that_oned_ignores_fails(run: Run, auth: str) -> None:
    with Pools(datastores={0: dict(SSH)}, deaf=("TM_MAD",)) as oned:
        result = run_module(run, oned.port, auth, id=0, wait=0.6)
        assert result["failed"] and "Datastore ds0 still does not have TM_MAD shared after 0.6 s" in result["msg"]


@pytest.mark.parametrize(("trouble", "failed", "wait"), [("drop", False, 60), ("lose", True, 0.6)])
def test_write_without_a_response_is_verified_and_not_repeated(
    run: Run, auth: str, trouble: str, failed: bool, wait: float
) -> None:
    with Pools(datastores={0: dict(SSH)}, trouble={"datastore.update": trouble}) as oned:
        result = run_module(run, oned.port, auth, id=0, wait=wait)
        assert result["failed"] is failed, result
        assert oned.writes == ["datastore.update"]


def test_oned_api_error_is_reported(run: Run, auth: str) -> None:
    with Pools(datastores={0: dict(SSH)}, trouble={"datastore.update": 'TM_MAD named "x" is not defined'}) as oned:
        result = run_module(run, oned.port, auth, id=0)
        assert 'refused setting TM_MAD shared on datastore ds0: TM_MAD named "x" is not defined.' in result["msg"]


def test_unknown_datastore_is_reported_with_the_available_ones(run: Run, auth: str) -> None:
    with Pools(datastores={0: dict(SSH)}) as oned:
        assert "no datastore with ID 9 (available: 0 ds0)" in run_module(run, oned.port, auth, id=9)["msg"]
        assert "no datastore named fast (available: 0 ds0)" in run_module(run, oned.port, auth, name="fast")["msg"]


def test_unreachable_oned_is_an_error_except_in_check_mode(run: Run, auth: str) -> None:
    result = run_module(run, free_port(), auth, id=0, check=True)
    assert (result["failed"], result["changed"], result["datastore"]) == (False, True, None)
    result = run_module(run, free_port(), auth, id=0, wait=0)
    assert result["failed"] and "systemctl start opennebula" in result["msg"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({}, "one of the following is required: id, ids, name"),
        ({"id": 0, "name": "x"}, "mutually exclusive"),
        ({"id": 0, "template": {"X": {"Y": "Z"}}}, "X in template is a list or dictionary"),
    ],
)
def test_datastore_module_rejects_invalid_parameters(
    run: Run, auth: str, arguments: dict[str, Any], message: str
) -> None:
    result = run_module(run, free_port(), auth, **arguments)
    assert result["failed"] and message in result["msg"]


class StoredPools(Pools):
    """An oned whose datastores 0 and 100 are rows of a database, in the format of 7.4.0."""

    def __init__(self, path: Path, driver: str = "shared", total: int = 0, template: str = "") -> None:
        super().__init__()
        self.database = sqlite3.connect(":memory:", check_same_thread=False)
        self.database.execute("CREATE TABLE datastore_pool (oid, body)")
        for number in (0, 100):
            body = (
                f"<DATASTORE><ID>{number}</ID><NAME>ds</NAME><DS_MAD>-</DS_MAD><TM_MAD>{driver}</TM_MAD>"
                f"<BASE_PATH>{path}</BASE_PATH><TOTAL_MB>{total}</TOTAL_MB><FREE_MB>0</FREE_MB><USED_MB>0</USED_MB>"
                f"<TEMPLATE>{template}</TEMPLATE></DATASTORE>"
            )
            self.database.execute("INSERT INTO datastore_pool VALUES (?, ?)", (number, body))

    def list_bodies(self) -> list[str]:
        return [body for (body,) in self.database.execute("SELECT body FROM datastore_pool")]

    def _datastorepool_info(self) -> str:
        return f"<DATASTORE_POOL>{''.join(self.list_bodies())}</DATASTORE_POOL>"

    def _system_sql(self, statement: str, _federated: bool) -> int:
        self.database.execute(statement)
        return 0


def test_missing_capacity_is_recorded_once(run: Run, auth: str, tmp_path: Path) -> None:
    with StoredPools(tmp_path) as oned:
        for check, changed in ((True, False), (False, True), (False, False)):
            result = run_module(run, oned.port, auth, ids=[0], template={}, measure=True, check=check)
            assert (result["failed"], result["changed"]) == (False, changed), result
        system, other = oned.list_bodies()
    assert f"<TOTAL_MB>{shutil.disk_usage(tmp_path).total >> 20}<" in system and "<TOTAL_MB>0<" in other


@pytest.mark.parametrize("kind", [{"driver": "local"}, {"total": 5}, {"template": "<BRIDGE_LIST>a</BRIDGE_LIST>"}])
def test_other_capacities_are_left_to_oned(run: Run, auth: str, tmp_path: Path, kind: dict[str, Any]) -> None:
    with StoredPools(tmp_path, **kind) as oned:
        result = run_module(run, oned.port, auth, ids=[0], template={}, measure=True)
        assert (result["failed"], oned.writes) == (False, [])


def test_directory_that_cannot_be_measured_is_named(run: Run, auth: str, tmp_path: Path) -> None:
    with StoredPools(tmp_path / "absent") as oned:
        result = run_module(run, oned.port, auth, ids=[0], template={}, measure=True)
        assert "absent cannot be measured" in str(result["warnings"]) and not oned.writes
