# SPDX-License-Identifier: Apache-2.0
"""The one function that kills oned."""

import os
import signal
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.oned_kill import kill_oned

LOGGED = "<4>Killing oned, because it is tested.\n"


@pytest.fixture
def oned():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        yield process


@pytest.fixture
def systemctl(tmp_path, monkeypatch):
    """Return a function that replaces systemctl with a script."""
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")

    def install(script):
        (tmp_path / "systemctl").write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / "systemctl").chmod(0o755)

    return install


def test_main_process_is_killed_and_the_reason_logged(oned, systemctl, capsys):
    systemctl(f"echo {oned.pid}")
    kill_oned("it is tested")
    assert (oned.wait(60), capsys.readouterr().err) == (-signal.SIGKILL, LOGGED)


def test_refused_signal_is_not_logged_as_a_kill(monkeypatch, capsys):
    def refuse(*_arguments):
        raise PermissionError("refused")

    monkeypatch.setattr(os, "kill", refuse)
    kill_oned("it is tested", pid=os.getpid())
    assert capsys.readouterr().err == "<3>Cannot kill oned, although it is tested: refused\n"


@pytest.mark.parametrize(
    ("script", "logged"),
    [
        ("echo 0", ""),
        ("exit 1", "<3>Cannot kill oned, although it is tested: systemctl failed with exit status 1\n"),
    ],
)
def test_no_signal_is_sent_and_no_kill_logged_without_a_pid(systemctl, monkeypatch, capsys, script, logged):
    signals = []
    systemctl(script)
    monkeypatch.setattr(os, "kill", lambda *arguments: signals.append(arguments))
    kill_oned("it is tested")
    assert (signals, capsys.readouterr().err) == ([], logged)
