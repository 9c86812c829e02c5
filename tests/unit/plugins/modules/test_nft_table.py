# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import os
import shutil
import stat
import subprocess
from pathlib import Path
from typing import Any

import pytest

from .conftest import Run

# A separate nftables table for each test run on this host.
TABLE = f"nebula_ha_unit_test_{os.getpid()}"
RULES = """
table inet {table} {{
    chain input {{
        ip saddr {{ 192.0.2.1, 198.51.100.0/24 }} tcp dport 2633 accept
        tcp dport {port} counter reject with tcp reset
    }}
}}
"""


@pytest.fixture
def kernel(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Install test doubles for nft, unshare and systemctl. Each network namespace's tables are a directory."""
    program = tmp_path / "nft"
    program.write_text(
        "#!/bin/sh\n"
        f'cd "${{NAMESPACE:-{tmp_path}/here}}" || exit 9\n'
        'case "$*" in\n'
        '"--stateless list table inet one") cat one ;;\n'
        '"--check --file "*) grep -q broken "$3" && echo "syntax error" >&2 && exit 1; exit 0 ;;\n'
        '"--file "*) grep -q forbidden "$2" && echo "not permitted" >&2 && exit 1; tr a-z A-Z < "$2" > one ;;\n'
        "*) exit 8 ;;\n"
        "esac\n"
    )
    program.chmod(0o755)
    unshare = tmp_path / "unshare"
    unshare.write_text(
        f'#!/bin/sh\n[ "$1 $2" = "--net --" ] || exit 7\nshift 2\nNAMESPACE={tmp_path}/apart exec "$@"\n'
    )
    unshare.chmod(0o755)
    systemctl = tmp_path / "systemctl"
    systemctl.write_text(
        f'#!/bin/sh\ncd {tmp_path}; [ "$1" = show ] || {{ echo "$*" >> commands; exit; }}\n'
        "shift 3; for unit; do case $unit in one) cat unit ;; *) cat nftables ;; esac; echo; done\n"
    )
    systemctl.chmod(0o755)
    (tmp_path / "unit").write_text("ActiveState=active\nUnitFileState=enabled\nNeedDaemonReload=no\n")
    (tmp_path / "nftables").write_text("NeedDaemonReload=no\n")
    for name in ("here", "apart"):
        (tmp_path / name).mkdir()
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    return tmp_path


def run_module(run: Run, directory: Path, rules: str = "rules\n", **more: Any) -> dict[str, Any]:
    return run("nft_table", name="one", path=str(directory / "etc" / "one.nft"), rules=rules, unit="one", **more)


def test_rules_and_unit_files_are_written_once_and_drift_is_repaired(run: Run, kernel: Path) -> None:
    unit, conf = kernel / "etc" / "one.service", kernel / "etc" / "other.d" / "one.conf"
    files = {str(unit): "[Unit]\n", str(conf): "[Service]\n"}
    path = kernel / "etc" / "one.nft"
    result = run_module(run, kernel, unit_files=files)
    assert (result["failed"], result["changed"]) == (False, True), result
    assert result["written"] == [str(path), *files]
    assert [path.read_text(), unit.read_text(), conf.read_text()] == ["rules\n", "[Unit]\n", "[Service]\n"]
    assert {stat.S_IMODE(file.stat().st_mode) for file in (path, unit, conf)} == {0o644}
    again = run_module(run, kernel, unit_files=files)
    assert (again["changed"], again["written"], again["diff"]) == (False, [], [])
    unit.chmod(0o600)
    conf.write_text("edited\n")
    repaired = run_module(run, kernel, unit_files=files)
    assert repaired["written"] == [str(unit), str(conf)]
    assert [(diff["before"], diff["after"]) for diff in repaired["diff"]] == [
        tuple(f"owner {os.geteuid()}, group {os.getegid()}, mode {mode}\n" for mode in ("0600", "0644")),
        ("edited\n", "[Service]\n"),
    ]
    assert not run_module(run, kernel, unit_files=files)["changed"]


def test_check_mode_shows_the_diff_and_writes_nothing(run: Run, kernel: Path) -> None:
    (kernel / "here" / "one").write_text("RULES\n")
    result = run_module(run, kernel, check=True)
    assert (result["changed"], result["current"]) == (True, True)
    assert result["diff"][0]["after"] == "rules\n"
    assert not (kernel / "etc").exists()


def test_result_says_whether_the_loaded_nftables_table_matches_the_rules(run: Run, kernel: Path) -> None:
    assert run_module(run, kernel)["current"] is False  # the table is not loaded
    (kernel / "here" / "one").write_text("RULES\n")
    assert run_module(run, kernel)["current"] is True
    # The file is unchanged, but the loaded table differs.
    for edited in ("RULE\n", "RULES\nMORE\n", ""):
        (kernel / "here" / "one").write_text(edited)
        found = run_module(run, kernel)
        assert (found["changed"], found["current"]) == (False, False)


@pytest.mark.parametrize("bad_property", ["ActiveState=inactive", "UnitFileState=disabled", "NeedDaemonReload=yes"])
def test_unit_is_not_ready_if_inactive_disabled_or_outdated(run: Run, kernel: Path, bad_property: str) -> None:
    assert run_module(run, kernel)["ready"] is True
    name = bad_property.partition("=")[0]
    properties = (kernel / "unit").read_text().splitlines()
    (kernel / "unit").write_text(
        "\n".join(bad_property if line.startswith(name) else line for line in properties) + "\n"
    )
    assert run_module(run, kernel)["ready"] is False


@pytest.mark.parametrize(("loaded_rules", "verb"), [("RULES\n", "start"), ("", "reload-or-restart")])
def test_loading_nftables_rules_enables_and_starts_their_unit(
    run: Run, kernel: Path, loaded_rules: str, verb: str
) -> None:
    """No rules are loaded in check mode, or if the loaded ones are up to date."""
    (kernel / "here" / "one").write_text(loaded_rules)
    (kernel / "unit").write_text("ActiveState=active\nUnitFileState=disabled\nNeedDaemonReload=no\n")
    run_module(run, kernel)
    assert run_module(run, kernel, load=True, check=True)["changed"]
    assert not (kernel / "commands").exists()
    assert run_module(run, kernel, load=True)["changed"]
    assert (kernel / "commands").read_text().splitlines() == ["daemon-reload", "enable one", f"{verb} one"]
    (kernel / "unit").write_text("ActiveState=active\nUnitFileState=enabled\nNeedDaemonReload=no\n")
    (kernel / "here" / "one").write_text("RULES\n")
    assert not run_module(run, kernel, load=True)["changed"]


def test_rules_that_were_flushed_are_loaded_again(run: Run, kernel: Path) -> None:
    """Systemd still considers the table's unit active after the flush."""
    run_module(run, kernel)
    assert run_module(run, kernel, load=True)["changed"]
    assert (kernel / "commands").read_text().splitlines() == ["daemon-reload", "reload-or-restart one"]


def test_nftables_table_is_not_ready_while_another_unit_needs_a_daemon_reload(run: Run, kernel: Path) -> None:
    files = {str(kernel / "nftables.service.d" / "one.conf"): "[Service]\n"}
    assert run_module(run, kernel, unit_files=files)["ready"] is True
    (kernel / "nftables").write_text("NeedDaemonReload=yes\n")
    assert run_module(run, kernel, unit_files=files)["ready"] is False


def test_rules_that_nft_refuses_are_not_written(run: Run, kernel: Path) -> None:
    result = run_module(run, kernel, "broken\n")
    assert result["failed"] and "table one: syntax error" in result["msg"]
    assert not (kernel / "etc").exists()


def test_failure_to_create_a_network_namespace_is_reported(run: Run, kernel: Path) -> None:
    (kernel / "here" / "one").write_text("RULES\n")
    result = run_module(run, kernel, "forbidden\n")
    assert result["failed"] and "not permitted. Try 'unshare" in result["msg"]


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft"), reason="needs root and nftables")
def test_rules_are_compared_with_an_nftables_table_in_the_real_kernel(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The test's nftables table briefly exists in this host's own namespace, but its chain has no hook."""

    monkeypatch.setattr(
        "ansible_collections.nebula.ha.plugins.modules.nft_table.is_unit_ready", lambda *_arguments: True
    )

    def load(port: int) -> None:
        text = f"table inet {TABLE}\ndelete table inet {TABLE}\n" + RULES.format(table=TABLE, port=port)
        subprocess.run(["nft", "--file", "-"], input=text, text=True, check=True)

    def current() -> bool:
        rules = RULES.format(table=TABLE, port=1)
        result = run("nft_table", name=TABLE, path=str(tmp_path / "rules.nft"), rules=rules, unit="one")
        assert not result["failed"], result
        return bool(result["current"])

    assert not current()
    try:
        load(1)
        assert current()
        load(2)
        assert not current()
    finally:
        subprocess.run(["nft", "delete", "table", "inet", TABLE], check=True)
