# SPDX-License-Identifier: Apache-2.0
"""The patch that kills an oned which cannot read its database."""

import base64
import os
import signal
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

DRIVER = """
class AuthDriver
  def authN(request, user, driver, account, password, secret) = print('response')
end
require 'nebula_lost_database'
action = AuthDriver.new.method(:authN)
# ActionManager would group the arguments of any other signature.
raise 'wrong arity' unless action.arity == 6
action.call('7', *ARGV)
"""
# The final command keeps a shell from replacing itself with its child.
PARENT = ["-c", '"$@"; true', "parent"]


@pytest.fixture
def authenticate(tmp_path):
    """Return a function that runs the driver below shells with the given names, and gives their status and output."""
    (tmp_path / "logger").write_text(f'#!/bin/sh\necho "$@" > {tmp_path}/journal\n')
    (tmp_path / "logger").chmod(0o755)
    (tmp_path / "one_auth").write_text("oneadmin:secret\n")

    def run(ancestors, *user, password=b"secret"):
        request = [*user, "-", base64.b64encode(password)]
        for name in ancestors:
            (tmp_path / name).symlink_to("/bin/sh")
        command = [word for name in ancestors for word in (tmp_path / name, *PARENT)]
        command += ["ruby", "-I", ROOT / "roles/patches/files/lib/ruby", "-e", DRIVER, "--", *request]
        environment = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "ONE_AUTH": str(tmp_path / "one_auth")}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        assert done.stderr == ""
        return done.returncode, done.stdout

    return run


@pytest.mark.parametrize("ancestors", [["oned"], ["oned", "login-guard"]])
@pytest.mark.parametrize("driver", ["default", "ldap"])
def test_oned_that_does_not_know_oneadmin_is_killed_without_a_response(authenticate, tmp_path, ancestors, driver):
    assert authenticate(ancestors, "-1", driver, "oneadmin") == (-signal.SIGKILL, "")
    assert "cannot read its database" in (tmp_path / "journal").read_text()


@pytest.mark.parametrize(
    ("user_id", "account"), [("-1", "alice"), ("-1", "OneAdmin"), ("-1", "oneadmin2"), ("0", "oneadmin")]
)
def test_other_logins_reach_the_driver(authenticate, user_id, account):
    assert authenticate(["oned"], user_id, "ldap", account) == (0, "response")


def test_request_without_oneadmins_password_gets_no_response_and_kills_nothing(authenticate):
    assert authenticate(["oned"], "-1", "default", "oneadmin", password=b"guess") == (0, "")


def test_driver_without_oned_kills_no_other_ancestor(authenticate):
    assert authenticate(["oned-wrapper"], "-1", "default", "oneadmin") == (0, "")
