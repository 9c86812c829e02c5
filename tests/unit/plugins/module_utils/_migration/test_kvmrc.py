# SPDX-License-Identifier: Apache-2.0
"""The block in kvmrc, as each of its readers understands it: a shell, and the Ruby drivers of 6 and of 7.4."""

from __future__ import annotations

import random
import re
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest

from plugins.module_utils._migration import kvmrc
from plugins.module_utils._migration.kvmrc import OptionsError, build_shutdown_command, configure

PACKAGED = "export SHUTDOWN_TIMEOUT=180\n#MIGRATE_OPTIONS=--unsafe\n"
OWN_STEPS = "--auto-converge --auto-converge-initial 30"


def shell(script: str) -> list[str]:
    return subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True).stdout.split()


def run_ruby_driver(text: str, value: str = r".*", per_vm: str = "") -> list[str]:
    """Return virsh's options. The driver pastes the last value that it can read into a command line."""
    options = re.findall(rf"^MIGRATE_OPTIONS=({value})$", text, re.MULTILINE)[-1].strip('"')
    return shell(f"echo {options} {per_vm}")


@pytest.mark.parametrize(
    ("own", "converge", "bandwidth", "expected"),
    [
        ("", True, 0, "--auto-converge"),
        ("MIGRATE_OPTIONS=--unsafe", True, 500, "--unsafe --bandwidth 500 --auto-converge"),
        ("export MIGRATE_OPTIONS='--p2p --bandwidth=9' # ours", True, 500, "--p2p --bandwidth=9 --auto-converge"),
        ('MIGRATE_OPTIONS="--auto-converge --unsafe"', True, 0, "--auto-converge --unsafe"),
        ("", False, 40, "--bandwidth 40"),
    ],
)
def test_every_reader_gets_the_operators_options_and_ours_once(own, converge, bandwidth, expected):
    text = configure(f"{PACKAGED}{own}\n", converge, bandwidth)
    readers = (run_ruby_driver(text), run_ruby_driver(text, r"\S+"), shell(f"{text}echo $MIGRATE_OPTIONS"))
    assert readers == (expected.split(),) * 3


def test_auto_converge_is_not_repeated_for_a_vm_with_its_own_steps():
    assert run_ruby_driver(configure(PACKAGED, True, 0), per_vm=OWN_STEPS) == OWN_STEPS.split()


def test_options_that_the_operator_appends_later_are_extended_too():
    text = configure(configure(PACKAGED, True, 0) + "MIGRATE_OPTIONS=--unsafe\n", True, 0)
    assert run_ruby_driver(text) == ["--unsafe", "--auto-converge"]


def test_switching_both_settings_off_removes_the_options():
    assert "\nMIGRATE_OPTIONS" not in configure(configure(PACKAGED, True, 5), False, 0)


@pytest.mark.parametrize("value", ['"$MINE --unsafe"', '"--unsafe \\', "`cat options`"])
def test_options_that_need_a_shell_are_rejected(value):
    with pytest.raises(OptionsError):
        configure(f"MIGRATE_OPTIONS={value}\n", True, 0)


def test_any_file_is_rejected_or_keeps_its_lines_and_is_stable():
    chance = random.Random(4)
    parts = ("MIGRATE_OPTIONS=", "export ", "--unsafe", " ", "\n", "\n", '"', "'", "#", "$", "\\", "--bandwidth")
    for _case in range(500):
        text = "".join(chance.choices(parts, k=chance.randrange(9))) + "\n"
        with suppress(OptionsError):
            once = configure(text, True, 7)
            assert once.startswith(text)
            assert configure(once, True, 7) == once


@pytest.mark.parametrize(("seconds", "expected"), [(None, "180"), (930, "930"), (-5, "180")])
def test_shutdown_raises_the_drivers_timeout_until_its_limit_has_passed(tmp_path: Path, monkeypatch, seconds, expected):
    monkeypatch.setattr(kvmrc, "SHUTDOWN_FILE", str(tmp_path / "shutdown"))
    if seconds:
        shell(build_shutdown_command(seconds))
    assert shell(f"set -e\n{configure(PACKAGED, True, 0)}echo $SHUTDOWN_TIMEOUT") == [expected]
