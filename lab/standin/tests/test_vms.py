"""VM states, history and capacity through the API, with scripts in place of ssh and virsh."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import pytest

from lab.standin.oned import disks, guests, lifecycle
from lab.standin.oned.api import Caller
from lab.standin.oned.cloud import IMAGE_DS, Datastore
from lab.standin.oned.guests import BOOT_FAILURE, BOOT_POWEROFF, POWEROFF, RUNNING, UNKNOWN, Guest, HistoryRecord
from lab.standin.tests.zone import NUMBERS, SESSION, Oned, wait_for

PROBE = Path(__file__).parent / "recorded/probe.txt"
# Files control the fakes: `unreachable` fails every command, `slow` blocks it until deleted, `domain` is a running VM.
SSH = """#!/bin/sh
cd "${0%/*}"
for script; do :; done
[ "$script" != "sh -s" ] || { cat >/dev/null; exec cat PROBE; }
[ ! -e slow ] || { touch held; while [ -e slow ]; do sleep 0.1; done; exit 255; }
[ ! -e unreachable ] && exec sh -c "$script"
"""
VIRSH = """#!/bin/sh
echo "$4" >>calls
case $4 in
create) [ ! -e domain ] && cat >domain ;;
domstate) [ -e domain ] ;;
destroy | shutdown) rm domain ;;
esac
"""


@pytest.fixture
def oned(maria, tmp_path, monkeypatch):
    """A server with two monitored hosts of two cores each. mkdir is faked so that no VM directory is created here."""
    for name, text in {"ssh": SSH.replace("PROBE", str(PROBE)), "virsh": VIRSH, "mkdir": "#!/bin/sh\n"}.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("STANDIN_MONITOR_MS", "600000")
    server = Oned(tmp_path, f"vms{next(NUMBERS)}", maria)
    server.start()
    for name in ("kvm1", "kvm2"):
        server.call("one.host.allocate", name, "kvm", "kvm", -1)
    wait_for("monitored hosts", lambda: server.call("one.hostpool.info")[1].count("<STATE>2<") == 2)
    yield server
    (tmp_path / "slow").unlink(missing_ok=True)
    server.kill()


def read(oned):
    return Guest.read(oned.call("one.vm.info", 0)[1])


def history(oned, state):
    """Wait for a state of VM 0, and return the host, ACTION and UID of its records."""
    wait_for(f"state {state}", lambda: read(oned).state == state)
    return [(record.host, record.action, record.user) for record in read(oned).history]


def start(oned):
    assert oned.call("one.vm.allocate", "CPU = 1.5\nMEMORY = 96\nA = 1", False)[:2] == [True, 0]
    assert history(oned, RUNNING) == [(0, 0, -1)]


def log_in(oned):
    assert oned.call("one.user.allocate", "manager", "pw", "core", [0])[:2] == [True, 2]
    return f"manager:{oned.call('one.user.login', 'manager', '', 60, -1)[1]}"


def test_an_image_can_be_deleted_once_no_vm_uses_it(oned):
    """The error for an image that is in use is that of a real OpenNebula 6.10.5."""
    image = oned.call("one.image.allocate", 'NAME = "a"\nPATH = "/a"', 1, False)[1]
    wait_for("the end of the copy", lambda: "<STATE>5</STATE>" in oned.call("one.image.info", image)[1])
    assert oned.call("one.vm.allocate", f"CPU = 1\nMEMORY = 96\nDISK = [ IMAGE_ID = {image} ]", True)[:2] == [True, 0]
    refusal = "[one.image.delete] Cannot delete image. There are 1 VMs using it."
    assert oned.call("one.image.delete", image)[:3] == [False, refusal, 2048]
    assert oned.call("one.vm.action", "terminate-hard", 0)[0] is True
    assert oned.call("one.image.delete", image, False)[:2] == [True, image]
    assert oned.call("one.image.info", image)[0] is False


def test_vm_history_records_the_caller_for_poweroff_but_the_owner_for_resume(oned, tmp_path):
    start(oned)
    session = log_in(oned)
    oned.call("one.vm.action", "poweroff", 0, session=session)
    assert history(oned, POWEROFF) == [(0, 19, 2)]
    assert "destroy" not in (tmp_path / "calls").read_text()
    (tmp_path / "domain").touch()
    oned.call("one.vm.action", "resume", 0, session=session)
    assert history(oned, POWEROFF)[1:] == [(0, 11, 0)]
    (tmp_path / "domain").unlink()
    oned.call("one.vm.migrate", 0, 1, False, True, -1, session=session)
    assert history(oned, POWEROFF)[1:] == [(0, 11, 0), (1, 1, 2)]
    oned.call("one.vm.action", "resume", 0)
    assert history(oned, RUNNING)[2:] == [(1, 1, 2), (1, 0, -1)]
    (tmp_path / "unreachable").touch()
    oned.call("one.vm.action", "poweroff-hard", 0)
    assert history(oned, RUNNING)[3:] == [(1, 0, -1)]
    assert "<SEQ>3</SEQ>" in oned.call("one.vmpool.infoextended", -2, -1, -1, -1)[1]
    oned.call("one.vm.update", 0, "B = 2", 1)
    assert read(oned).user_template == [("A", "1"), ("B", "2")]


def test_powered_off_vm_still_reserves_host_capacity(oned):
    start(oned)
    oned.call("one.vm.action", "poweroff-hard", 0)
    history(oned, POWEROFF)
    host = ElementTree.fromstring(oned.call("one.host.info", 0)[1])
    assert [host.findtext(tag) for tag in ("VMS/ID", "*/CPU_USAGE", "*/MEM_USAGE")] == ["0", "150", "98304"]
    oned.call("one.vm.allocate", "CPU = 1\nMEMORY = 96", True)
    assert [oned.call("one.vm.deploy", 1, 0, enforce)[0] for enforce in (True, False)] == [False, True]


def test_interrupted_driver_action_stays_pending_until_a_retry(oned, tmp_path):
    start(oned)
    oned.call("one.vm.action", "poweroff-hard", 0)
    history(oned, POWEROFF)
    (tmp_path / "slow").touch()
    oned.call("one.vm.action", "resume", 0)
    wait_for("the driver", (tmp_path / "held").exists)
    oned.kill()
    (tmp_path / "slow").unlink()
    oned.spawn()
    oned.ready()
    wait_for("a probe", lambda: "<MONITORING>" in oned.call("one.host.monitoring", 0)[1])
    assert read(oned).state == BOOT_POWEROFF
    oned.call("one.vm.recover", 0, 2)
    assert history(oned, RUNNING) == [(0, 20, 0), (0, 0, -1)]


def test_user_has_at_most_ten_login_tokens(solo):
    name = SESSION.partition(":")[0]
    assert [solo.call("one.user.login", name, "", 60, -1)[0] for _ in range(11)] == [True] * 10 + [False]


VM = Guest(
    7, Caller(0, 0, "oneadmin", "oneadmin"), "vm", RUNNING, [], [], (HistoryRecord(0, "kvm1", 100, run_began=100),)
)


def test_monitoring_ignores_a_vm_that_has_just_started():
    assert lifecycle.apply_probe(VM, 0, [], 129) is None
    for off in (lifecycle.apply_probe(VM, 0, [], 130), lifecycle.apply_probe(VM, 0, [], 101, full=True)):
        assert (off.state, off.history[-1].action, off.history[-1].user) == (POWEROFF, 44, -1)
    found = lifecycle.apply_probe(off, 0, ["one-7"], 200)
    assert (found.state, len(found.history)) == (RUNNING, 2)


def test_migrating_a_vm_in_unknown_state_sets_the_action_in_both_history_records():
    moved = lifecycle.apply_migration(replace(VM, state=UNKNOWN), 1, "kvm2", False, 2, 200)
    stuck = lifecycle.failed(lifecycle.succeeded(moved, 201), 202)
    assert (stuck.state, [(record.action, record.user) for record in stuck.history]) == (
        BOOT_FAILURE,
        [(1, 2), (1, 2)],
    )
    recovered = lifecycle.succeeded(stuck, 203)
    assert (recovered.state, recovered.history[-1].action) == (RUNNING, 0)


def test_live_migration_reserves_both_hosts_and_returns_to_the_source_on_failure():
    moving = lifecycle.apply_migration(VM, 1, "kvm2", True, 0, 200)
    assert (moving.state, moving.hosts) == (guests.MIGRATE, {0, 1})
    back = lifecycle.failed(moving, 201)
    assert [(record.host, record.ended) for record in back.history] == [(0, 201), (1, 201), (0, 0)]


def test_qcow2_image_is_detected_and_the_context_disk_is_a_read_only_cd_rom(tmp_path):
    (tmp_path / "image").write_bytes(b"QFI\xfb")
    assert disks.image_format(Datastore(1, "", "", "fs", "shared", IMAGE_DS, []), str(tmp_path / "image")) == "qcow2"
    disk = {"DISK_ID": "0", "SOURCE": "/s", "DRIVER": "qcow2"}
    vm = replace(VM, template=[("MEMORY", "96"), ("DISK", disk), ("CONTEXT", {"DISK_ID": "1"})])
    own, context = ElementTree.fromstring(vm.libvirt(True)).findall("devices/disk")
    assert own.find("driver").get("type") == "qcow2"
    assert (context.get("device"), context.find("source").get("file")) == ("cdrom", f"{vm.folder}/disk.1")
    assert context.find("readonly") is not None


def test_vm_cpu_model_overrides_the_cluster_default():
    def model(own, cluster):
        vm = replace(VM, template=[("MEMORY", "96"), *([("CPU_MODEL", own)] if own else [])])
        return ElementTree.fromstring(vm.libvirt(True, cluster)).findtext("cpu/model")

    assert [model({}, ""), model({}, "Westmere"), model({"MODEL": "EPYC"}, "Westmere")] == [None, "Westmere", "EPYC"]
