# SPDX-License-Identifier: Apache-2.0
"""The libvirt secret that holds the Ceph key, with a test double for virsh."""

from __future__ import annotations

from pathlib import Path

import pytest

from .conftest import Run

UUID, KEY = "5f36c10a-374e-57d7-9daa-37cae3a45d60", "AQBnDbFkAAAAABAA0000000000000000000000=="
# A virsh that stores secrets in files in its own directory, and logs each call.
VIRSH = """#!/bin/sh
cd "$(dirname "$0")" && shift 3 && echo "$*" >>log
case $1 in
secret-get-value) cat "$2" 2>/dev/null || { echo "error: no such secret" >&2; exit 1; } ;;
secret-define) grep -q "<uuid>$(cat uuid)</uuid>" "$2" && echo defined ;;
secret-set-value) cat "$4" >given; test ! -e broken || { echo "error: it is broken" >&2; exit 1; }; mv given "$2" ;;
esac
"""


@pytest.fixture
def libvirt(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "virsh").write_text(VIRSH)
    (tmp_path / "virsh").chmod(0o755)
    (tmp_path / "uuid").write_text(UUID)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    return tmp_path


def test_libvirt_secret_is_set_once_and_never_appears_on_a_command_line(run: Run, libvirt: Path) -> None:
    given = {"uuid": UUID, "usage": "client.one & others", "value": KEY}
    assert run("libvirt_secret", check=True, **given)["changed"] is True
    assert not (libvirt / UUID).exists()
    results = [run("libvirt_secret", **given) for _ in range(2)]
    assert [(result["changed"], result["known"]) for result in results] == [(True, False), (False, True)]
    assert (libvirt / UUID).read_text() == KEY
    assert KEY not in (libvirt / "log").read_text()


def test_virsh_error_is_reported(run: Run, libvirt: Path) -> None:
    (libvirt / "broken").touch()
    result = run("libvirt_secret", uuid=UUID, usage="one", value=KEY)
    assert result["failed"] and result["msg"].endswith("(virsh secret-set-value): error: it is broken")
