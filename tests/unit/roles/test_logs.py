# SPDX-License-Identifier: Apache-2.0
"""The rotation rules for OpenNebula's logs, run by the real logrotate. Sizes are scaled from MiB to KiB."""

from __future__ import annotations

import random
import subprocess
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts import LOGS_MB
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs import load_options

ROOT = Path(__file__).resolve().parents[3]
ROLE = ROOT / "roles/logs"
LOGROTATE = ROOT / ".cache/logrotate/usr/sbin/logrotate"
SIZE, KEPT = (load_options(ROLE)[name]["default"] for name in ("logs_size_mb", "logs_rotate_count"))
KIB = 1024
METHODS = ["one.vm.info", "one.vmpool.info", "one.host.info", "one.user.info", "one.image.info", "one.vm.action"]


class Machine:
    """A log directory, and a simulated clock for the names of rotated files."""

    def __init__(self, folder: Path) -> None:
        self.logs = folder / "one"
        self.logs.mkdir()
        self._status, self._conf = folder / "status", folder / "logrotate.conf"
        text = (ROLE / "templates/logrotate.conf.j2").read_text()
        given = {
            "{{ logs_size_mb }}M": f"{SIZE}k",
            "{{ logs_rotate_count }}": str(KEPT),
            "/var/log/one": str(self.logs),
        }
        for name, value in given.items():
            assert name in text
            text = text.replace(name, value)
        self._conf.write_text(text)
        self._conf.chmod(0o644)
        self._second = 1_790_000_000

    def rotate(self) -> None:
        """Run logrotate. Rename its output, because names have a resolution of one second and would collide here."""
        before = set(self.logs.iterdir())
        done = subprocess.run(
            [LOGROTATE, "--state", self._status, self._conf], capture_output=True, text=True, check=False
        )
        assert (done.returncode, done.stderr) == (0, "")
        for path in set(self.logs.iterdir()) - before:
            if path.suffix != ".gz":
                self._second += 1
                path.rename(f"{str(path).rsplit('-', 1)[0]}-{self._second}")

    def size(self, pattern: str = "*") -> int:
        return sum(path.stat().st_size for path in self.logs.glob(pattern))


@pytest.fixture
def machine(tmp_path: Path) -> Machine:
    return Machine(tmp_path)


def calls(size: int) -> str:
    """Return oned log lines of users' API calls."""
    rng = random.Random(1)
    text = ""
    while len(text) < size:
        moment = f"{rng.randrange(24):02}:{rng.randrange(60):02}:{rng.randrange(60):02}"
        head = f"Mon Dec 21 {moment} 2026 [Z0][ReM][D]: Req:{rng.randrange(10_000)} UID:{rng.randrange(20)}"
        method, thing = rng.choice(METHODS), rng.randrange(500)
        text += f"{head} IP:192.0.2.{rng.randrange(250)} {method} invoked , {thing}, false\n"
        text += f'{head} {method} result SUCCESS, "<VM><ID>{thing}</ID><UID..."\n'
    return text


def test_logs_stay_within_the_space_that_preflight_requires(machine: Machine) -> None:
    """The log is full at every rotation, until the oldest files are deleted. Oned and Sunstone have one log each."""
    text, most = calls(SIZE * KIB), 0
    for _look in range(KEPT + 2):
        (machine.logs / "oned.log").write_text(text)
        most = max(most, machine.size())
        machine.rotate()
    assert len(list(machine.logs.glob("oned.log-*"))) == KEPT
    assert most < min(LOGS_MB.values()) * KIB, most


def test_files_from_the_packaged_rules_are_compressed_and_pruned(machine: Machine) -> None:
    for week in range(52):
        (machine.logs / f"oned.log-20260101-{1_700_000_000 + week * 604_800}").write_text("a line\n" * 5000)
    (machine.logs / "oned.log").write_text("a line\n" * 5000)
    machine.rotate()
    old = sorted(path.name for path in machine.logs.glob("oned.log-*"))
    assert len(old) == KEPT
    assert [name for name in old if not name.endswith(".gz")] == [old[-1]]


def test_vm_logs_survive_rotation(machine: Machine) -> None:
    (machine.logs / "7.log").write_text("short\n")
    for _look in range(3):
        (machine.logs / "17.log").write_text("a line\n" * 5000)
        machine.rotate()
    assert (machine.logs / "7.log").read_text() == "short\n"
    assert (machine.logs / "17.log").exists()
    assert len(list(machine.logs.glob("17.log-*"))) == 1
