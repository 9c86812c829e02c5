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


class LogDirectory:
    """A log directory, and a simulated clock for the names of rotated files."""

    def __init__(self, directory: Path) -> None:
        self.logs = directory / "one"
        self.logs.mkdir()
        self._status, self._conf = directory / "status", directory / "logrotate.conf"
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
def log_directory(tmp_path: Path) -> LogDirectory:
    return LogDirectory(tmp_path)


def generate_log(size: int) -> str:
    """Return oned log lines of users' API calls."""
    rng = random.Random(1)
    text = ""
    while len(text) < size:
        moment = f"{rng.randrange(24):02}:{rng.randrange(60):02}:{rng.randrange(60):02}"
        head = f"Mon Dec 21 {moment} 2026 [Z0][ReM][D]: Req:{rng.randrange(10_000)} UID:{rng.randrange(20)}"
        method, object_id = rng.choice(METHODS), rng.randrange(500)
        text += f"{head} IP:192.0.2.{rng.randrange(250)} {method} invoked , {object_id}, false\n"
        text += f'{head} {method} result SUCCESS, "<VM><ID>{object_id}</ID><UID..."\n'
    return text


def test_logs_stay_within_the_space_that_preflight_requires(log_directory: LogDirectory) -> None:
    """The log is full at every rotation, until the oldest files are deleted. Oned and Sunstone have one log each."""
    text, peak = generate_log(SIZE * KIB), 0
    for _rotation in range(KEPT + 2):
        (log_directory.logs / "oned.log").write_text(text)
        peak = max(peak, log_directory.size())
        log_directory.rotate()
    assert len(list(log_directory.logs.glob("oned.log-*"))) == KEPT
    assert peak < min(LOGS_MB.values()) * KIB, peak


def test_logs_rotated_by_opennebulas_own_logrotate_rules_are_compressed_and_pruned(log_directory: LogDirectory) -> None:
    for week in range(52):
        (log_directory.logs / f"oned.log-20260101-{1_700_000_000 + week * 604_800}").write_text("a line\n" * 5000)
    (log_directory.logs / "oned.log").write_text("a line\n" * 5000)
    log_directory.rotate()
    old = sorted(path.name for path in log_directory.logs.glob("oned.log-*"))
    assert len(old) == KEPT
    assert [name for name in old if not name.endswith(".gz")] == [old[-1]]


def test_vm_logs_survive_rotation(log_directory: LogDirectory) -> None:
    (log_directory.logs / "7.log").write_text("short\n")
    for _rotation in range(3):
        (log_directory.logs / "17.log").write_text("a line\n" * 5000)
        log_directory.rotate()
    assert (log_directory.logs / "7.log").read_text() == "short\n"
    assert (log_directory.logs / "17.log").exists()
    assert len(list(log_directory.logs.glob("17.log-*"))) == 1
