# SPDX-License-Identifier: Apache-2.0
"""The patch rule_batches, with a minimal class of OpenNebula's interface and the real iptables in a namespace."""

import os
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

DRIVER = """
module VNMMAD; module VNMNetwork
    class Commands < Array
        def run! = map {|command| IO.popen(command, &:read).tap { abort command unless $?.success? } }.join
    end
end; end
def File.executable?(_path) = !ENV['NO_FILTER']
require ENV['PATCH'] if ENV['PATCH']
print VNMMAD::VNMNetwork::Commands.new(ARGV).run!
"""
PATCH = str(ROOT / "roles/patches/files/remotes/vnm/nebula_rule_batches.rb")
RULES = ["-N vm", "-A vm -p tcp -m multiport ! --dports 22,80:90  -j DROP", "-I vm -p udp -j RETURN"]


def for_both(*rules):
    return [f"sudo -n {program} -w 3 {rule}" for rule in rules for program in ("iptables", "ip6tables")]


@pytest.fixture
def run(tmp_path):
    """Return the output of some commands, and the programs that sudo has run."""
    (tmp_path / "sudo").write_text('#!/bin/sh\nshift\n[ "$1" != "$DENIED" ] && echo "$1" >>calls && exec "$@"\n')
    (tmp_path / "sudo").chmod(0o755)

    def run_commands(commands, **environment):
        (tmp_path / "calls").write_text("")
        environment["PATH"] = f"{tmp_path}:{os.environ['PATH']}:/usr/sbin"
        ruby = ["unshare", "--map-root-user", "--net", "ruby", "--disable-gems", "-e", DRIVER, *commands]
        done = subprocess.run(ruby, cwd=tmp_path, env=environment, capture_output=True, text=True, check=True)
        return done.stdout, (tmp_path / "calls").read_text().split()

    return run_commands


def test_rules_take_one_call_for_each_ip_version(run):
    assert run(for_both(*RULES), PATCH=PATCH)[1] == ["iptables-restore", "ip6tables-restore"]


@pytest.mark.parametrize("denied", ["", "iptables-restore", "ip6tables-restore"])
def test_result_equals_that_of_single_calls(run, denied):
    commands = for_both(*RULES, "-S", "-A vm -m comment --comment 'a b'", "-D vm 1", "-A vm -j DROP", "-S")
    assert run(commands, PATCH=PATCH, DENIED=denied)[0] == run(commands)[0] != ""


def test_invalid_rule_fails_under_its_own_name(run):
    with pytest.raises(subprocess.CalledProcessError) as failure:
        run(for_both(*RULES, "-A absent -j DROP"), PATCH=PATCH)
    assert failure.value.stderr.endswith("iptables -w 3 -A absent -j DROP\n")


def test_pause_is_kept_only_before_another_command(run):
    assert run(["sleep 0; echo kept", "true", "sleep 0; echo last"], PATCH=PATCH)[0] == "kept\n"


def test_node_without_the_rule_for_sudo_tries_no_batch(run):
    assert run(for_both("-N vm"), PATCH=PATCH, NO_FILTER="1")[1] == ["iptables", "ip6tables"]
