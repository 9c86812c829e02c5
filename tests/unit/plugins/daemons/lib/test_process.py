# SPDX-License-Identifier: Apache-2.0
"""How a command's output and failures reach the programs."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.process import ANY_STATUS, run


def test_output_is_available_as_bytes_and_as_text():
    done = run("cat", stdin=b"a\xff\r\n")
    assert (done.data, done.stdout) == (b"a\xff\r\n", "a\ufffd\r\n")


@pytest.mark.parametrize("options", [{"accepted": (3,)}, {"accepted": ANY_STATUS}, {"harmless": "gone"}])
def test_expected_failure_is_returned(options):
    assert run("sh", "-c", "echo is gone >&2; exit 3", **options).returncode == 3


@pytest.mark.parametrize(
    ("command", "kind", "message", "own_message"),
    [
        (("sh", "-c", "printf 'a\\n b\\n' >&2; exit 1"), OSError, "sh failed: a b", "a\n b"),
        (("sh", "-c", "kill -9 $$", "secret"), OSError, "sh failed with exit status -9", ""),
        (("/no/such",), OSError, "/no/such cannot be run: No such file or directory", ""),
        (("sleep", "600"), TimeoutError, "sleep timed out after 0.1 s", ""),
    ],
)
def test_failure_names_the_command_without_its_arguments(command, kind, message, own_message):
    for error, expected in ((None, (kind, message)), (ValueError, (ValueError, own_message or message))):
        with pytest.raises(expected[0]) as failure:
            run(*command, error=error, timeout=0.1 if kind is TimeoutError else None)
        assert (failure.type, str(failure.value)) == expected
