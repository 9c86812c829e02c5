# SPDX-License-Identifier: Apache-2.0
"""How probes run on a host: each in its own process."""

from __future__ import annotations

import os
import random
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes

from tests.support.pace import TIMEOUT_S, growing_timeouts, wait_until


def run_probe(probe: Callable[[], probes.ProbeValues], seconds: float = TIMEOUT_S) -> probes.ProbeValues:
    return probes.run_probes({"it": (probe, seconds)})["it"]


def test_probes_run_concurrently_and_a_hanging_one_times_out(tmp_path: Path) -> None:
    """Two of the probes share a FIFO, so they can only finish if they run at the same time."""
    fifo = tmp_path / "meeting"
    os.mkfifo(fifo)

    def read_fifo() -> probes.ProbeValues:
        return {"read": fifo.read_text()}

    def write_fifo() -> probes.ProbeValues:
        return {"written": fifo.write_text("word")}

    def hang() -> probes.ProbeValues:
        time.sleep(600)
        return {}

    assert probes.run_probes({"a": (read_fifo, TIMEOUT_S), "b": (write_fifo, TIMEOUT_S), "c": (hang, 0.5)}) == {
        "a": {"read": "word", "failure": None},
        "b": {"written": 4, "failure": None},
        "c": {"failure": "no response within 0.5 s"},
    }


def test_large_probe_result_that_was_ready_in_time_is_read_completely_after_its_deadline(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A probe's result is ready in time, but is read only after a slower probe with a longer timeout has finished."""
    monkeypatch.setattr(probes, "CHUNK_TIMEOUT", TIMEOUT_S)
    text, fifo = "word " * 100_000, tmp_path / "meeting"
    os.mkfifo(fifo)

    def return_long_result() -> dict[str, str]:
        fifo.write_text(str(os.getpid()))
        return {"text": text}

    def wait_for_full_pipe() -> dict[str, str]:
        status = Path(f"/proc/{fifo.read_text()}/status")
        wait_until("the long result has filled its pipe", lambda: "(sleeping)" in status.read_text())
        return {}

    results = probes.run_probes({"slow": (wait_for_full_pipe, TIMEOUT_S), "long": (return_long_result, 0.0)})
    assert results["long"] == {"text": text, "failure": None}


def command_line(pid: int) -> bytes:
    """Return a process's command line, which is empty once it has exited, even before it is reaped."""
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes()
    except OSError:
        return b""


def test_child_process_is_killed_with_its_probe(tmp_path: Path) -> None:
    script = tmp_path / "hangs"
    script.write_text(f"#!/bin/sh\ncd {tmp_path}\necho $$ > new\nmv new pid\nexec sleep 600\n")
    script.chmod(0o755)
    for seconds in growing_timeouts(0.25):
        assert run_probe(lambda: probes.output(str(script)), seconds)["failure"] == f"no response within {seconds:g} s"
        if (tmp_path / "pid").exists():
            break
    pid = int((tmp_path / "pid").read_text())
    wait_until("the program has exited", lambda: not command_line(pid))


def test_probe_inherits_no_file_descriptors(tmp_path: Path) -> None:
    """The reader of the module's output waits until every process that holds the pipe has exited."""
    held = os.open(tmp_path / "held", os.O_CREAT | os.O_RDWR)

    try:
        assert run_probe(lambda: {"held": Path(f"/proc/self/fd/{held}").exists()})["held"] is False
    finally:
        os.close(held)


def test_crashed_probe_is_reported() -> None:
    assert run_probe(lambda: os._exit(1))["failure"] == "the probe exited without a result"
    empty: probes.ProbeValues = {}
    assert run_probe(lambda: empty["text"])["failure"] == "the probe exited without a result"


def test_command_failures_have_readable_messages(tmp_path: Path) -> None:
    assert run_probe(lambda: probes.output("no-such-program"))["failure"] == "no-such-program is not installed"
    assert run_probe(lambda: probes.output("ls", str(tmp_path / "no")))["failure"].endswith("No such file or directory")


def test_probe_that_returns_none_has_no_result() -> None:
    assert probes.run_probes({"it": (lambda: None, TIMEOUT_S)}) == {}


def test_package_version_is_none_unless_installed() -> None:
    assert probes.package("dpkg")
    assert probes.package("no-such-package") is None


def test_unit_states_are_parsed(fixtures: Path) -> None:
    states = probes.unit_states((fixtures / "cloud/systemctl.show.txt").read_text())
    assert states == {"keepalived": "inactive", "ssh": "active"}


def test_package_versions_agree_with_dpkg_query(tmp_path, monkeypatch):
    rng, path = random.Random(1), tmp_path / "status"
    states = ("install ok installed", "hold ok installed", "deinstall ok config-files", "install ok half-installed")
    states += ("deinstall ok installed", "install ok unpacked", "install ok half-configured")
    stanza = "Package: p{0}\nStatus: {1}\nArchitecture: all\nVersion: 1:{0}-1\nDescription: \u00e4\n Version: 0\n\n"
    path.write_text("".join(stanza.format(number, rng.choice(states)) for number in rng.sample(range(40), 30)))
    monkeypatch.setattr(probes, "DPKG_STATUS", path)
    rows = probes.output("dpkg-query", f"--admindir={tmp_path}", "-Wf", "${Package} ${db:Status-Status} ${Version}\n")
    expected = {name: version for name, state, version in map(str.split, rows.splitlines()) if state == "installed"}
    assert {f"p{number}": found for number in range(40) if (found := probes.package(f"p{number}"))} == expected != {}


def test_probes_inherit_the_codec_for_host_names():
    script = f"""
import sys
sys.path = {sys.path!r}
from {probes.__name__} import run_probes
assert run_probes(dict(one=(lambda: dict(loaded="encodings.idna" in sys.modules), {TIMEOUT_S})))["one"]["loaded"]
"""
    subprocess.run([sys.executable, "-Sc", script], check=True)


@pytest.mark.parametrize(
    "outcome", [None, {}, {"a": (1,)}, probes.ProbeError("down", a=1), OSError(5, "Bad"), KeyError()]
)
def test_in_process_probe_needs_no_fork_and_gives_the_same_result(outcome, monkeypatch) -> None:
    def probe():
        if isinstance(outcome, Exception):
            raise outcome
        return outcome

    forked = probes.run_probes({"it": (probe, TIMEOUT_S)})
    monkeypatch.delattr(os, "fork")
    assert probes.run_probes({"it": (probes.InProcess(probe), TIMEOUT_S)}) == forked


@pytest.mark.parametrize(
    ("pattern", "listing", "state"),
    [
        ("[ab]", """echo '[{"unit":"a.service","active":"failed"}]'""", "failed"),
        ("[ab]", """echo '[{"unit":"b.service","active":"failed"}]'""", "inactive"),
        ("b", """echo '[{"unit":"b.service","active":"failed"}]'""", "active"),
        ("[ab]", "exit 1", "active"),
    ],
)
def test_probes_share_one_list_of_units(tmp_path, monkeypatch, pattern, listing, state) -> None:
    script = f"case $1 in list-units) {listing} ;; *) printf 'Id=a.service\\nActiveState=active' ;; esac"
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\n{script}\n")
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(probes, "LIST_S", TIMEOUT_S)
    monkeypatch.setattr(probes, "SHARED_UNITS", [pattern])

    def ask_twice():
        return {"states": [probes.units([name])["a"] for name in ("a.service", "a")]}

    with probes.share_units({}):
        assert [run_probe(ask_twice)["states"] for _probe in range(2)] == [[state, "active"]] * 2
    assert run_probe(ask_twice)["states"] == ["active"] * 2
