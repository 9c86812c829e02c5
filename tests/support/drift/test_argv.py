"""The watcher detects secrets on command lines."""

from __future__ import annotations

import subprocess
import time
import uuid

import pytest

from tests.support.drift.argv import watching


def test_secret_in_process_arguments_is_detected() -> None:
    """The process with the secret lives for two polls. The watcher's findings must not contain the secret."""
    secret = uuid.uuid4().hex
    command = ["sh", "-c", "read line", f"--password={secret}"]
    with watching([uuid.uuid4().hex, secret]) as watch, subprocess.Popen(command, stdin=subprocess.PIPE):
        polls = watch.polls
        while watch.polls < polls + 2:
            time.sleep(0.01)
    assert {number for number, _ in watch.seen} == {1}
    assert secret not in repr(watch.seen)


def test_secret_in_environment_or_stdin_is_not_flagged() -> None:
    secret = uuid.uuid4().hex
    with watching([secret]) as watch:
        subprocess.run(["cat"], input=secret.encode(), env={"SECRET": secret}, stdout=subprocess.DEVNULL, check=True)
    assert not watch.seen
    assert watch.polls >= 1


@pytest.mark.parametrize("secrets", [[], ["short"], ["long-enough-1", ""]])
def test_command_line_watcher_rejects_missing_or_short_secrets(secrets: list[str]) -> None:
    """An empty secret would match every command line, and an empty list none."""
    with pytest.raises(ValueError, match="at least 8"), watching(secrets):
        pass
