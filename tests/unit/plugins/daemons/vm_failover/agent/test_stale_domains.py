# SPDX-License-Identifier: Apache-2.0
"""The removal of stopped domains that libvirt still lists."""

import os
import re

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import stale_domains


class Libvirt:
    """The listed domains, and whether each is persistent. The `started` ones have become active since the listing."""

    def __init__(self):
        self.domains, self.calls, self.fails, self.started = {}, [], (), ()

    def __call__(self, command, *arguments, stdin=""):
        self.calls.append(command)
        if command == "list":
            return "\n".join(name for name, kept in self.domains.items() if kept == ("--persistent" in arguments))
        name = re.search(r"one-\d+", stdin or arguments[0])[0]
        if (command, name) == self.fails:
            raise OSError("cannot acquire state change lock")
        if command == "define":
            self.domains[name] = True
        if command == "undefine":
            assert {"--keep-nvram", "--keep-tpm"} <= set(arguments)
            assert self.domains.pop(name)
        attributes = " id='3'" if name in self.started else ""
        return f"<domain type='kvm'{attributes}>\n  <name>{name}</name>\n  <vcpus><vcpu id='0'/></vcpus>\n</domain>"


@pytest.fixture
def libvirt(tmp_path, monkeypatch):
    (tmp_path / "status").mkdir()
    monkeypatch.setattr(stale_domains, "STATUS_DIRECTORY", tmp_path / "status")
    monkeypatch.setattr(stale_domains, "virsh", Libvirt())
    return stale_domains.virsh


@pytest.fixture
def remover(tmp_path):
    return stale_domains.StaleDomains(tmp_path)


def test_only_a_vms_transient_domain_is_removed_and_only_if_it_stays(libvirt, remover):
    libvirt.domains = {"one-7": False, "one-8": False, "one-9": True, "operators": False}
    remover.update()
    del libvirt.domains["one-8"]
    assert libvirt.calls == ["list"]
    remover.update()
    assert libvirt.domains == {"one-9": True, "operators": False}


def test_vm_that_has_started_since_the_listing_is_left_alone(libvirt, remover):
    libvirt.domains, libvirt.started = {"one-7": False}, ["one-7"]
    remover.update()
    remover.update()
    assert libvirt.calls == ["list", "list", "dumpxml"]


def test_restarted_agent_finishes_an_interrupted_removal(libvirt, remover, tmp_path):
    libvirt.domains, libvirt.fails = {"one-7": False}, ("undefine", "one-7")
    remover.update()
    with pytest.raises(OSError, match="one-7: cannot acquire"):
        remover.update()
    libvirt.fails = ()
    stale_domains.StaleDomains(tmp_path).update()
    assert (libvirt.domains, list(tmp_path.glob("*.stale"))) == ({}, [])


@pytest.mark.parametrize("command", ["dumpxml", "define", "undefine"])
def test_domain_that_cannot_be_removed_delays_no_other(libvirt, remover, command):
    libvirt.domains, libvirt.fails = {"one-7": False, "one-8": False}, (command, "one-7")
    remover.update()
    with pytest.raises(OSError, match="one-7"):
        remover.update()
    assert list(libvirt.domains) == ["one-7"]


def test_libvirt_is_asked_only_after_a_vm_has_started_or_ended(libvirt, remover):
    for _ in range(3):
        remover.update()
    assert libvirt.calls == ["list"]
    libvirt.domains = {"one-7": False}
    os.utime(stale_domains.STATUS_DIRECTORY, (0, 0))
    remover.update()
    remover.update()
    assert libvirt.domains == {}
