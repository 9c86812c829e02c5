# SPDX-License-Identifier: Apache-2.0
"""A source host that is down is told from one that only rejects the login."""

from __future__ import annotations

import subprocess
from types import SimpleNamespace

import pytest

from plugins.module_utils._migration import source_host
from plugins.module_utils._migration.source_host import LoginError, SourceError


@pytest.mark.parametrize(
    ("stderr", "expected"),
    [
        ("ssh: connect to host kvm1 port 22: No route to host", SourceError),
        ("oneadmin@kvm1: Permission denied (publickey).", LoginError),
        ("Host key verification failed.", LoginError),
    ],
)
def test_ssh_failure_is_classified_by_its_message(monkeypatch, stderr, expected):
    monkeypatch.setattr(source_host.pwd, "getpwnam", lambda _name: SimpleNamespace(pw_gid=1))
    monkeypatch.setattr(subprocess, "run", lambda *_args, **_options: SimpleNamespace(returncode=255, stderr=stderr))
    with pytest.raises(SourceError) as raised:
        source_host.read_job("kvm1", 5)
    assert raised.type is expected
