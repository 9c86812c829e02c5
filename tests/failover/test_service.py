# SPDX-License-Identifier: Apache-2.0
"""The service with an oned and a board that answer as real ones do: from the silence of a node to its return."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import service, ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.service import Config, HaManager, main

from tests.programs import DAEMONS
from tests.unit.plugins.modules.oned import SESSION, Refused
from tests.unit.plugins.modules.pools import ERROR, MONITORED, Node, Pools, attributes

RUNNING, UNKNOWN, POWEROFF, BOOT_FAILED = (3, 3), (3, 16), (8, 0), (3, 36)
ADA = 5
# Every VM has the same CD-ROM.
ISO = "<DISK><TM_MAD>ceph</TM_MAD><SOURCE>one/one-5</SOURCE><CLONE>NO</CLONE><READONLY>YES</READONLY></DISK>"
# A board as fence agents ask one: options by standard input, the state of the machine in a file.
AGENT = """#!/bin/sh
while IFS='=' read -r name value; do eval "$name='$value'"; done
echo "$action" >>"$state.log"
test -e "$state.broken" && { echo "no way to the board" >&2; exit 1; }
case $action in off | on) echo "$action" >"$state" ;; status) grep -q on "$state" || exit 2 ;; esac
"""


@dataclass
class Cloud(Pools):
    """Two nodes; virtual machines by their numbers: state and node."""

    nodes: list[Node] = field(default_factory=lambda: [Node(0, "node0"), Node(1, "node1")])
    guests: dict[int, tuple[tuple[int, int], int]] = field(default_factory=lambda: {7: (RUNNING, 0), 8: (RUNNING, 1)})
    marks: dict[int, str] = field(default_factory=dict)
    room: int = 9_999_999
    dead: set[int] = field(default_factory=set)
    # How many starts on another node fail, as the storage keeps the disk locked; and who came from which node.
    locked: int = 0
    came: dict[int, int] = field(default_factory=dict)
    # Level and owner of what `onevm lock` left, and the hosts' notes of those that are lifted.
    locks: dict[int, tuple[int, int]] = field(default_factory=dict)
    unlocked: dict[int, str] = field(default_factory=dict)
    # Those that take no command for another reason, and those that a person has powered off.
    stubborn: set[int] = field(default_factory=set)
    ended: set[int] = field(default_factory=set)

    @property
    def changes(self) -> list[str]:
        return [call for call in self.calls if ".info" not in call]

    def _hostpool_info(self) -> str:
        text = ""
        for node in self.nodes:
            mark = f"<TEMPLATE><NEBULA_HA_FENCED>{self.marks.get(node.id, '')}</NEBULA_HA_FENCED>"
            mark += f"<NEBULA_HA_UNLOCKED>{self.unlocked.get(node.id, '')}</NEBULA_HA_UNLOCKED>"
            share = f"<HOST_SHARE><MAX_MEM>{self.room}</MAX_MEM><MAX_CPU>800</MAX_CPU></HOST_SHARE>"
            more = f"<CLUSTER_ID>0</CLUSTER_ID>{share}</HOST>"
            text += node.document().replace("<TEMPLATE>", mark).replace("</HOST>", more)
        return f"<HOST_POOL>{text}</HOST_POOL>"

    def _host_update(self, number: int, template: str, merge: int) -> int:
        ((name, value),) = attributes(template).items()
        {"NEBULA_HA_FENCED": self.marks, "NEBULA_HA_UNLOCKED": self.unlocked}[name][number] = value
        return merge

    def _host_status(self, number: int, status: int) -> int:
        # A host that is probed anew and does not answer: OpenNebula no longer knows what runs there.
        if status == 0:
            self.nodes[number].probes = [ERROR if number in self.dead else MONITORED]
        if status == 0 and number in self.dead:
            lost = {guest: (UNKNOWN, node) for guest, (state, node) in self.guests.items() if node == number}
            self.guests.update(lost)
        return number

    def _vm(self, number: int, before: str = "") -> str:
        (state, inner), node = self.guests[number]
        lock = self.locks.get(number)
        locked = f"<LOCK><LOCKED>{lock[0]}</LOCKED><OWNER>{lock[1]}</OWNER></LOCK>" if lock else ""
        return (
            f"<VM><ID>{number}</ID><NAME>vm{number}</NAME><STATE>{state}</STATE><LCM_STATE>{inner}</LCM_STATE><TEMPLATE>"
            f"<CPU>1</CPU><MEMORY>1024</MEMORY><DISK><DISK_ID>0</DISK_ID><TM_MAD>ceph</TM_MAD><SOURCE>one/one-4</SOURCE>"
            f"</DISK>{ISO}</TEMPLATE><HISTORY_RECORDS>{before}<HISTORY><HID>{node}</HID><DS_ID>0</DS_ID>"
            f"<ACTION>{20 if number in self.ended else 44}</ACTION>"
            f"<STIME>{int(time.time())}</STIME></HISTORY></HISTORY_RECORDS>{locked}</VM>"
        )

    def _vmpool_infoextended(self, *_all: int) -> str:
        return f"<VM_POOL>{''.join(map(self._vm, self.guests))}</VM_POOL>"

    def _vm_info(self, number: int, _decrypt: bool) -> str:
        """A pool names the last node alone."""
        before = self.came.get(number)
        return self._vm(number, "" if before is None else f"<HISTORY><HID>{before}</HID><ETIME>1</ETIME></HISTORY>")

    def _authorize(self, number: int) -> None:
        if number in {*self.locks, *self.stubborn}:
            raise Refused(f"Not possible for {number}")

    def _vm_unlock(self, number: int) -> int:
        del self.locks[number]
        return number

    def _vm_lock(self, number: int, level: int, test: bool) -> int:
        if test:
            self._authorize(number)
        self.locks[number] = level, {"oneadmin": 0, "ada": ADA}[self.caller]
        return number

    def _user_info(self, number: int) -> str:
        if number != ADA:
            raise Refused("No such user")
        return "<USER><NAME>ada</NAME><GID>1</GID></USER>"

    def _user_login(self, name: str, token: str, seconds: int, group: int) -> str:
        assert group == 1 and (seconds or token), "without a token it would revoke all of the user's"
        (self.sessions.add if seconds else self.sessions.remove)(f"{name}:token")
        return "token"

    def _vm_migrate(self, number: int, target: int, live: bool, *_rest: int) -> int:
        self._authorize(number)
        assert not live and self.guests[number][0] == UNKNOWN
        self.came[number] = self.guests[number][1]
        self.guests[number] = (BOOT_FAILED if self.locked else RUNNING, target)
        return number

    def _vm_recover(self, number: int, operation: int) -> int:
        self._authorize(number)
        assert (operation, self.guests[number][0]) == (2, BOOT_FAILED)
        self.locked -= 1
        self.guests[number] = (BOOT_FAILED if self.locked else RUNNING, self.guests[number][1])
        return number

    def _vm_action(self, action: str, number: int) -> int:
        self._authorize(number)
        assert action == "resume"
        self.guests[number] = (RUNNING, self.guests[number][1])
        return number


@dataclass
class Site:
    """A leading front-end, its oned and the board of node0."""

    cloud: Cloud
    folder: Path
    service: HaManager
    silent: set[str] = field(default_factory=set)
    now: float = 1000.0

    def turns(self, number: int = 12) -> None:
        for _turn in range(number):
            self.now += 10
            self.service.poll()

    def until(self, wanted: Callable[[], object]) -> None:
        """As many as it takes, but not without end: on a busy machine a call may fail."""
        for _turn in range(12):
            if wanted():
                break
            self.turns(1)

    @property
    def waits(self) -> str:
        path = self.folder / "waits"
        return path.read_text() if path.exists() else ""


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Site]:
    agent, board = tmp_path / "agent", tmp_path / "board"
    agent.write_text(AGENT)
    agent.chmod(0o755)
    board.write_text("on\n")
    (tmp_path / "leads").touch()
    monkeypatch.setattr(ssh, "SSH", ("true",))
    monkeypatch.setattr(ssh, "CLOSE", ("sh", "-c", f"echo $0 >>{tmp_path}/closed"))
    with Cloud(datastores={0: {"SHARED": "YES"}}) as cloud:
        values: dict[str, Any] = {
            "endpoint": cloud.url,
            "leads": str(tmp_path / "leads"),
            "addresses": {"node0": "192.0.2.1", "node1": "192.0.2.2"},
            "boards": {"node0": {"agent": str(agent), "state": str(board)}},
            "witnesses": ["fe2"],
            "program": "nebula-vm-failover",
            "policy": {"reports": False},
            "waits": str(tmp_path / "waits"),
            "address_book": str(tmp_path / "addresses.json"),
        }
        (tmp_path / "config").write_text(json.dumps(values))
        found = Site(cloud, tmp_path, HaManager(Config.read(str(tmp_path / "config")), SESSION))
        monkeypatch.setattr(service, "find_reachable", lambda asked: frozenset(asked) - found.silent)
        monkeypatch.setattr(f"{DAEMONS}.vm_failover.service.time.monotonic", lambda: found.now)
        monkeypatch.setattr(HaManager, "_confirmed", lambda _self, _name: True)
        yield found


def test_from_the_silence_of_a_node_to_its_return(site: Site) -> None:
    site.turns(2)
    assert site.cloud.changes == []
    site.silent, site.cloud.dead = {"node0"}, {0}
    site.turns()
    assert site.cloud.guests == {7: (RUNNING, 1), 8: (RUNNING, 1)}
    assert (site.folder / "board.log").read_text().split() == ["off", "status", "on"]
    assert site.cloud.marks == {0: "on"}
    site.silent, site.cloud.dead = set(), set()
    site.turns(3)
    assert (site.cloud.marks, site.waits) == ({0: ""}, "")
    assert site.cloud.calls.count("vm.migrate") == 1
    assert (site.folder / "closed").read_text() == "node0\n"


@pytest.mark.parametrize(("owner", "afterwards"), [(ADA, ADA), (0, 0), (99, 0)])
def test_a_locked_one_moves_and_keeps_its_lock(site: Site, owner: int, afterwards: int) -> None:
    """Also when its start is tried again. The lock of a user who was deleted becomes oneadmin's."""
    site.cloud.locks, site.cloud.locked = {7: (2, owner)}, 1
    site.silent, site.cloud.dead = {"node0"}, {0}
    site.turns()
    assert (site.cloud.guests[7], site.cloud.locks) == ((RUNNING, 1), {7: (2, afterwards)})
    assert (set(site.cloud.unlocked.values()), site.cloud.sessions) == ({""}, {SESSION})


def test_a_new_leader_puts_back_a_lock_that_was_lifted(site: Site) -> None:
    site.cloud.locks, site.cloud.trouble = {7: (1, ADA)}, {"vm.lock": "lose"}
    site.silent, site.cloud.dead = {"node0"}, {0}
    site.until(lambda: "vm.lock" in site.cloud.calls)
    assert site.cloud.locks == {}
    site.cloud.trouble, site.service = {}, HaManager(site.service._config, SESSION)
    site.until(lambda: site.cloud.locks)
    assert (site.cloud.locks, site.cloud.unlocked) == ({7: (1, ADA)}, {0: ""})


def test_one_that_opennebula_refuses_holds_nobody_up(site: Site, capsys: pytest.CaptureFixture[str]) -> None:
    site.cloud.guests[8], site.cloud.stubborn = (RUNNING, 0), {7}
    site.silent, site.cloud.dead = {"node0"}, {0}
    site.turns()
    assert (site.cloud.guests, site.cloud.marks) == ({7: (UNKNOWN, 0), 8: (RUNNING, 1)}, {0: "on 7"})
    site.silent, site.cloud.dead = set(), set()
    site.until(lambda: site.cloud.marks == {0: ""})
    said = capsys.readouterr().err
    assert said.count("vm7 (7) cannot fail over from node0: it was rejected by OpenNebula") == 1
    assert (site.cloud.marks, "7 stays off on node0" in said) == ({0: ""}, True)


@pytest.mark.parametrize("together", [1, 3])
def test_the_last_node_to_return_from_an_outage_has_its_time(site: Site, together: int) -> None:
    """A switch brings its ports up one after the other."""
    site.silent = {"node0"}
    site.turns(1)
    site.silent = {"node0", "node1"}
    site.turns(together)
    site.silent = {"node0"}
    site.turns(1)
    assert not (site.folder / "board.log").exists()
    site.until((site.folder / "board.log").exists)
    assert (site.folder / "board").read_text() == "off\n"


def test_a_front_end_that_no_longer_leads_takes_no_step(site: Site) -> None:
    (site.folder / "leads").unlink()
    site.silent = {"node0"}
    site.turns()
    assert (site.cloud.changes, (site.folder / "board.log").exists()) == ([], False)


def test_what_a_node_lost_in_a_restart_is_resumed(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """Nobody could fence it. Not one that still runs, whose number begins alike, nor one that a person powered off."""
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", "echo one-80"))
    site.cloud.guests = {8: (RUNNING, 1), 80: (UNKNOWN, 1), 9: (RUNNING, 1)}
    site.silent = {"node1"}
    site.turns(3)
    site.silent = set()
    site.until(lambda: site.cloud.marks == {1: "on 8 9"})
    assert "host.status" in site.cloud.calls
    site.cloud.guests |= {8: (POWEROFF, 1), 9: (POWEROFF, 1)}
    site.cloud.ended = {9}
    site.until(lambda: site.cloud.marks == {1: ""})
    assert site.cloud.guests == {8: (RUNNING, 1), 80: (UNKNOWN, 1), 9: (POWEROFF, 1)}


def test_without_proof_nothing_moves_and_a_person_is_told(site: Site) -> None:
    (site.folder / "board.broken").touch()
    site.silent = {"node0"}
    site.turns()
    assert (site.cloud.changes, site.cloud.marks) == ([], {})
    assert "no way to the board" in site.waits
    assert "node0 could not be fenced" in site.waits and "nebula-vm-failover is-off node0" in site.waits
    assert (site.folder / "board.log").read_text().split().count("off") == 4, "a board that fails is asked every 30 s"
    site.silent = set()
    site.turns(1)
    assert site.waits == ""


@pytest.mark.parametrize(
    ("answers", "dead"),
    [("exit 1", True), ("exit 0", False), ("exit 255", False), ("sleep 9", False), ("", False)],
)
def test_another_front_end_has_to_say_the_same(
    site: Site, monkeypatch: pytest.MonkeyPatch, answers: str, dead: bool
) -> None:
    monkeypatch.undo()
    monkeypatch.setattr(ssh, "TIMEOUT_S", 0.3)
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", answers))
    witnesses = ("fe2",) if answers else ()
    asked = HaManager(replace(site.service._config, witnesses=witnesses), SESSION)
    assert asked._confirmed("node0") is dead


def test_a_persons_word_counts_unless_the_node_answers(
    site: Site, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    auth = site.folder / "auth"
    auth.write_text(SESSION)
    monkeypatch.setenv("VM_FAILOVER_CONFIG", str(site.folder / "config"))
    monkeypatch.setenv("VM_FAILOVER_AUTH", str(auth))
    assert main(["is-off", "node1"]) == 1
    assert main(["is-off", "node9"]) == 1
    assert (site.cloud.marks, "node1 was not marked as off: it responds" in capsys.readouterr().err) == ({}, True)
    site.silent = {"node1"}
    assert main(["is-off", "node1"]) == 0
    assert site.cloud.marks == {1: "off"}


def test_a_disk_that_is_still_locked_is_waited_for(site: Site) -> None:
    """The node stays off until what it carried runs elsewhere."""
    site.cloud.locked = 3
    site.silent, site.cloud.dead = {"node0"}, {0}
    site.turns(5)
    assert (site.cloud.guests[7], site.cloud.marks) == ((BOOT_FAILED, 1), {0: "off"})
    site.turns(5)
    assert (site.cloud.guests[7], site.cloud.marks) == ((RUNNING, 1), {0: "on"})
    assert site.cloud.calls.count("vm.recover") == 3


def test_what_finds_no_room_starts_once_its_node_is_back(site: Site) -> None:
    site.cloud.room = 1000
    site.silent, site.cloud.dead = {"node0"}, {0}
    site.turns()
    assert (site.cloud.marks, site.cloud.guests[7]) == ({0: "on 7"}, (UNKNOWN, 0))
    # OpenNebula sees that it does not run there.
    site.cloud.guests[7] = (POWEROFF, 0)
    site.silent, site.cloud.dead = set(), set()
    site.turns(4)
    assert (site.cloud.marks, site.cloud.guests[7]) == ({0: ""}, (RUNNING, 0))


def test_a_short_outage_costs_no_virtual_machine(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """OpenNebula takes it for running until it has asked the node again."""
    for name in ("add_to_blocklist", "remove_from_blocklist"):
        monkeypatch.setattr(Ceph, name, lambda _self, _addresses: None)
    site.service._config = replace(site.service._config, bmcs={}, ceph=Ceph("", "", ""))
    site.silent = {"node0"}
    while not site.cloud.marks:
        site.turns(1)
    site.silent = set()
    site.until(lambda: site.cloud.marks == {0: "on 7"})
    site.turns(2)
    assert (site.cloud.marks, site.cloud.guests[7]) == ({0: "on 7"}, (RUNNING, 0))
    site.cloud.guests[7] = (POWEROFF, 0)
    site.until(lambda: site.cloud.marks == {0: ""})
    assert (site.cloud.marks, site.cloud.guests[7]) == ({0: ""}, (RUNNING, 0))


def test_a_ceph_that_refuses_is_told_of(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """Nothing moves."""
    monkeypatch.setenv("PATH", str(site.folder))
    site.service._config = replace(site.service._config, bmcs={}, ceph=Ceph("", "", ""))
    site.silent = {"node0"}
    site.turns()
    assert "node0 cannot be blocklisted in Ceph" in site.waits
    assert "vm.migrate" not in site.cloud.calls


def test_one_that_hangs_is_resumed_by_its_number(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """Once it was seen twice, a minute apart."""
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", f"echo $0 $1 >>{site.folder}/asked"))
    site.cloud.guests[7] = (UNKNOWN, 0)
    site.turns(5)
    assert not (site.folder / "asked").exists()
    site.until((site.folder / "asked").exists)
    assert (site.folder / "asked").read_text() == "node0 virsh --quiet --connect qemu:///system resume one-7\n"
