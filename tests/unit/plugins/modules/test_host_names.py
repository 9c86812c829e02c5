# SPDX-License-Identifier: Apache-2.0
"""The module that gives registered nodes their inventory names."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.support.doubles.oned import SESSION
from tests.support.doubles.pools import Node, Pools

from .conftest import Run


class Zone(Pools):
    """A host with VM 4. As in 7.4.0, the VM pool shows the host's former name until the VM is saved."""

    listed_on = "192.0.2.1"
    requirements = ""

    def _system_version(self) -> str:
        return "7.4.0"

    def _host_rename(self, number: int, name: str) -> int:
        self._node(number).name = name
        return number

    def _vm_update(self, number: int, template: str, merge: int) -> int:
        assert (template, merge) == ("", 1)
        self.listed_on = self.nodes[0].name
        return number

    def _vmpool_info(self, *_filters: int) -> str:
        return (
            f"<VM_POOL><VM><ID>4</ID><USER_TEMPLATE><SCHED_REQUIREMENTS>{self.requirements}</SCHED_REQUIREMENTS>"
            f"</USER_TEMPLATE><HISTORY_RECORDS><HISTORY><HID>0</HID><HOSTNAME>{self.listed_on}</HOSTNAME></HISTORY>"
            "</HISTORY_RECORDS></VM></VM_POOL>"
        )

    _vmpool_infoextended = _vmpool_info

    def _templatepool_info(self, *_filters: int) -> str:
        return (
            f"<VMTEMPLATE_POOL><VMTEMPLATE><ID>2</ID><TEMPLATE><SCHED_REQUIREMENTS>{self.requirements}"
            "</SCHED_REQUIREMENTS></TEMPLATE></VMTEMPLATE></VMTEMPLATE_POOL>"
        )


@pytest.fixture
def zone() -> Iterator[Zone]:
    with Zone(nodes=[Node(0, "192.0.2.1", vms=[4]), Node(1, "containers", "lxc", "lxc", hostname="node1")]) as oned:
        yield oned


@pytest.fixture
def given(zone: Zone, tmp_path: Path) -> dict[str, Any]:
    (tmp_path / "one_auth").write_text(SESSION)
    nodes = [{"name": "node1", "addresses": ["192.0.2.1"]}, {"name": "node2", "addresses": ["192.0.2.2"]}]
    return {"host": "127.0.0.1", "port": zone.port, "auth_file": str(tmp_path / "one_auth"), "nodes": nodes}


def test_host_is_renamed_once_and_its_vms_are_listed_on_it(run: Run, zone: Zone, given: dict[str, Any]) -> None:
    planned = run("host_names", **given, check=True)
    assert (planned["changed"], planned["renamed"]) == (True, {"node1": "192.0.2.1"})
    assert zone.nodes[0].name == "192.0.2.1"
    result = run("host_names", **given, optional=True)
    assert (result["changed"], result["ids"], result["errors"]) == (True, {"node1": 0}, {})
    assert ([node.name for node in zone.nodes], zone.listed_on) == (["node1", "containers"], "node1")
    assert run("host_names", **given)["changed"] is False


def test_vm_that_cannot_be_saved_is_reported_and_saved_by_the_next_run(
    run: Run, zone: Zone, given: dict[str, Any]
) -> None:
    zone.trouble["vm.update"] = "VM is locked."
    assert "VM 4 is still listed on 192.0.2.1" in run("host_names", **given)["warnings"][0]
    zone.trouble.clear()
    assert (run("host_names", **given)["changed"], zone.listed_on) == (True, "node1")


def test_host_that_requirements_select_by_name_is_not_renamed(run: Run, zone: Zone, given: dict[str, Any]) -> None:
    zone.requirements = 'NAME = "192.0.2.*"'
    result = run("host_names", **given)
    assert "of VM 4, template 2 depend" in result["errors"]["node1"] and "ID = 0" in result["errors"]["node1"]
    assert (result["changed"], zone.nodes[0].name) == (False, "192.0.2.1")


def test_front_end_without_oned_is_skipped_only_if_optional(run: Run, given: dict[str, Any]) -> None:
    Path(given["auth_file"]).unlink()
    assert run("host_names", **given)["failed"]
    result = run("host_names", **given, optional=True)
    assert (result["failed"], result["changed"], result["errors"]) == (False, False, {})
