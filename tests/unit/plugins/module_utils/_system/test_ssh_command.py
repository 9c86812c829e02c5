# SPDX-License-Identifier: Apache-2.0
"""The options of SSH commands, as OpenSSH's client understands them."""

import subprocess

from ansible_collections.nebula.ha.plugins.module_utils._system.ssh_command import ssh_command


def resolve(*arguments, **options):
    """Return the effective settings. With -G, ssh makes no connection."""
    return set(subprocess.check_output(ssh_command(*arguments, "-G", "node", **options), text=True).splitlines())


def test_timeouts_and_host_key_checking_take_effect():
    assert resolve(connect_s=3, alive_s=5, strict=True, configured=False) >= {
        "batchmode yes",
        "connecttimeout 3",
        "serveraliveinterval 5",
        "serveralivecountmax 3",
        "stricthostkeychecking true",
    }


def test_unshared_connection_keeps_the_rest_of_the_configuration(tmp_path):
    (tmp_path / "config").write_text("ControlPath /run/master\nPort 2222\n")
    file = ("-F", str(tmp_path / "config"))
    assert resolve(*file) - resolve(*file, shared=False) == {"controlpath /run/master"}


def test_only_the_requested_options_are_set():
    assert ssh_command("node", "true") == ("ssh", "node", "true")
    assert ssh_command(configured=False) == ("ssh", "-F", "/dev/null")
