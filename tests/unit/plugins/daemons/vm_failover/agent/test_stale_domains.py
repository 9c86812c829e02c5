# SPDX-License-Identifier: Apache-2.0
"""The removal of stopped domains that libvirt still lists."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import stale_domains


class Libvirt:
    """The inactive domains, and whether each is persistent."""

    def __init__(self):
        self.domains, self.calls, self.fails = {}, [], ""

    def __call__(self, command, *arguments, stdin=""):
        self.calls.append(command)
        if command == self.fails:
            raise OSError("libvirtd is restarting")
        if command == "define":
            self.domains[stdin] = True
        if command == "undefine":
            assert {"--keep-nvram", "--keep-tpm"} <= set(arguments)
            assert self.domains.pop(arguments[0])
        listed = (name for name, persistent in self.domains.items() if persistent == ("--persistent" in arguments))
        return "\n".join(listed) if command == "list" else arguments[0]


@pytest.fixture
def libvirt(tmp_path, monkeypatch):
    monkeypatch.setattr(stale_domains, "STATUS_DIRECTORY", tmp_path)
    monkeypatch.setattr(stale_domains, "virsh", Libvirt())
    return stale_domains.virsh


def test_only_a_vms_transient_domain_is_removed_and_only_if_it_stays(libvirt):
    libvirt.domains = {"one-7": False, "one-8": False, "one-9": True, "operators": False}
    remover = stale_domains.StaleDomains()
    remover.update()
    del libvirt.domains["one-8"]
    assert libvirt.calls == ["list"]
    remover.update()
    assert libvirt.domains == {"one-9": True, "operators": False}


def test_interrupted_removal_is_finished(libvirt):
    libvirt.domains, libvirt.fails = {"one-7": False}, "undefine"
    remover = stale_domains.StaleDomains()
    remover.update()
    with pytest.raises(OSError, match="restarting"):
        remover.update()
    libvirt.fails = ""
    remover.update()
    assert libvirt.domains == {}


def test_libvirt_is_not_asked_while_no_vm_starts_or_ends(libvirt):
    remover = stale_domains.StaleDomains()
    for _ in range(3):
        remover.update()
    assert libvirt.calls == ["list"]
