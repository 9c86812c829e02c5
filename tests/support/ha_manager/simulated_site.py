# SPDX-License-Identifier: Apache-2.0
"""The HA manager on a simulated clock, with a mock oned, a mock BMC and the reports of two nodes."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import process, ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import account
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import SHARE, Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import Environment, complete, env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import monitor
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.service import HaManager

from tests.support.doubles.oned import SESSION, Refused
from tests.support.doubles.pools import ERROR, MONITORED, Node, Pools, attributes
from tests.support.ha_manager.installation import write_config
from tests.support.ha_manager.model.tasks import installed

# STATE and LCM_STATE.
RUNNING, UNKNOWN, POWEROFF, BOOT_FAILED = (3, 3), (3, 16), (8, 0), (3, 36)
SHUTDOWN_POWEROFF, BOOT_POWEROFF, MIGRATING = (3, 18), (3, 20), (3, 4)
# The values of STATE in which a VM has a share of its host.
OCCUPYING = (3, 5, 8)
# The codes of the actions in a VM's history records, and user IDs.
MIGRATE, RESUME, POWEROFF_HARD, MONITOR, BACKUP = 1, 11, 20, 44, 50
ADA, MANAGER = 5, 6
USERS = {"oneadmin": 0, "ada": ADA, account.NAME: MANAGER}
# Every VM has the same CD-ROM.
ISO = "<DISK><TM_MAD>ceph</TM_MAD><SOURCE>one/one-5</SOURCE><CLONE>NO</CLONE><READONLY>YES</READONLY></DISK>"
# A fence agent: it reads its options from standard input, and keeps the power state in a file.
FENCE_AGENT = """#!/bin/sh
while IFS='=' read -r name value; do eval "$name='$value'"; done
echo "$action" >>"$state.log"
test -e "$state.broken" && { echo "no route to the BMC" >&2; exit 1; }
case $action in off | on) echo "$action" >"$state" ;; status) grep -q on "$state" || exit 2 ;; esac
"""


@dataclass
class Cloud(Pools):
    """An oned test double with two nodes, which tracks each VM's state and node."""

    nodes: list[Node] = field(default_factory=lambda: [Node(0, "node0"), Node(1, "node1")])
    guests: dict[int, tuple[tuple[int, int], int]] = field(default_factory=lambda: {7: (RUNNING, 0), 8: (RUNNING, 1)})
    histories: dict[int, list[dict[str, int]]] = field(default_factory=dict)
    # The VMs whose QEMU has ended, as `failed` or `stopped`.
    gone: dict[int, str] = field(default_factory=dict)
    marks: dict[int, str] = field(default_factory=dict)
    absent: dict[int, str] = field(default_factory=dict)
    # The VMs that each host counts although they are not recorded there.
    leftovers: dict[int, list[int]] = field(default_factory=dict)
    system_driver: str = ""
    capacity: int = 9_999_999
    dead: set[int] = field(default_factory=set)
    # The number of starts on another node that fail on a locked disk, and the state that a resumed VM reaches.
    locked: int = 0
    resumes_to: tuple[int, int] = RUNNING
    # The level and owner of each VM lock, and the hosts' records of released locks.
    locks: dict[int, tuple[int, int]] = field(default_factory=dict)
    unlocked: dict[int, str] = field(default_factory=dict)
    # VMs for which oned rejects all commands, even without a lock.
    rejecting: set[int] = field(default_factory=set)
    has_account: bool = False
    templates: dict[int, dict[str, str]] = field(default_factory=dict)
    # The driver of each NIC, each host's VMs with an unfinished network, and VMs that run during an operation.
    nics: dict[int, list[str]] = field(default_factory=dict)
    unfinished: dict[int, str] = field(default_factory=dict)
    arrived: set[int] = field(default_factory=set)
    # Each host's RESERVED_CPU and NEBULA_HA_CLOSED.
    reservations: dict[int, dict[str, str]] = field(default_factory=dict)
    # The accepted VM commands, with their senders.
    commands: list[tuple[str, int, int]] = field(default_factory=list)

    @property
    def changes(self) -> list[str]:
        return [call for call in self.calls if ".info" not in call]

    def history(self, number: int) -> list[dict[str, int]]:
        first = {"HID": self.guests[number][1], "ACTION": 0, "UID": -1, "STIME": 1, "RSTIME": 1}
        return self.histories.setdefault(number, [first])

    def begin(self, number: int, state: tuple[int, int], node: int, action: int, user: int) -> None:
        """Start or move a VM, with a new history record."""
        now, history = int(env().unix_time()), self.history(number)
        history[-1]["ETIME"] = now
        history.append({"HID": node, "ACTION": action, "UID": user, "STIME": now, "RSTIME": now * (action == RESUME)})
        self.guests[number] = state, node
        if state == RUNNING:
            self.gone.pop(number, None)

    def power_off(self, number: int, action: int = MONITOR, user: int = -1, outcome: str = "failed") -> None:
        """Record that a VM is off. By default, OpenNebula has noticed a crash."""
        self.history(number)[-1].update(ACTION=action, UID=user, RETIME=int(env().unix_time()))
        self.guests[number] = POWEROFF, self.guests[number][1]
        self.gone.setdefault(number, outcome)

    def back_up(self, number: int) -> None:
        """Record a backup as oned does: overwrite the VM's last history record, and append a copy without a user."""
        last = self.history(number)[-1]
        self.history(number).append({**last, "UID": -1})
        last.update(ACTION=BACKUP, UID=ADA)

    def _vm_update(self, number: int, template: str, merge: int) -> int:
        assert merge
        self._authorize(number)
        self.templates.setdefault(number, {}).update(attributes(template))
        return number

    def _hostpool_info(self) -> str:
        text = ""
        for node in self.nodes:
            own = (vm for vm, (state, host) in self.guests.items() if host == node.id and state[0] in OCCUPYING)
            node.vms = [*own, *self.leftovers.get(node.id, ())]
            mark = f"<TEMPLATE><NEBULA_HA_FENCED>{self.marks.get(node.id, '')}</NEBULA_HA_FENCED>"
            mark += f"<NEBULA_HA_UNLOCKED>{self.unlocked.get(node.id, '')}</NEBULA_HA_UNLOCKED>"
            mark += f"<NEBULA_HA_UNFINISHED>{self.unfinished.get(node.id, '')}</NEBULA_HA_UNFINISHED>"
            mark += f"<NEBULA_HA_ABSENT>{self.absent.get(node.id, '')}</NEBULA_HA_ABSENT>"
            reservation = self.reservations.get(node.id, {})
            mark += "".join(f"<{name}>{value}</{name}>" for name, value in reservation.items())
            cpu = 0 if reservation.get("RESERVED_CPU") == "100%" else 800
            share = f"<HOST_SHARE><MAX_MEM>{self.capacity}</MAX_MEM><MAX_CPU>{cpu}</MAX_CPU></HOST_SHARE>"
            more = f"<CLUSTER_ID>0</CLUSTER_ID>{share}</HOST>"
            text += node.document().replace("<TEMPLATE>", mark).replace("</HOST>", more)
        return f"<HOST_POOL>{text}</HOST_POOL>"

    def _host_update(self, number: int, template: str, merge: int) -> int:
        if "NEBULA_HA_CLOSED" in template:
            self.reservations.setdefault(number, {}).update(attributes(template))
            return merge
        stores = {"FENCED": self.marks, "UNLOCKED": self.unlocked, "UNFINISHED": self.unfinished, "ABSENT": self.absent}
        for name, value in attributes(template).items():
            stores[name.removeprefix("NEBULA_HA_")][number] = value
        return merge

    def _host_status(self, number: int, status: int) -> int:
        # Enabling a host probes it. If that fails, its running VMs become UNKNOWN.
        if status == 0:
            self.nodes[number].probes = [ERROR if number in self.dead else MONITORED]
        if status == 0 and number in self.dead:
            self.guests |= {vm: (UNKNOWN, number) for vm, where in self.guests.items() if where == (RUNNING, number)}
        return number

    def _zone_info(self, _zone: int, _decrypt: bool) -> str:
        return "<ZONE><TEMPLATE/></ZONE>"

    def _vmgrouppool_info(self, *_filter: int) -> str:
        return "<VM_GROUP_POOL/>"

    def _vm(self, number: int, first_record: int) -> str:
        (state, lcm_state), _node = self.guests[number]
        lock = self.locks.get(number)
        locked = f"<LOCK><LOCKED>{lock[0]}</LOCKED><OWNER>{lock[1]}</OWNER></LOCK>" if lock else ""
        records = [
            f"<HISTORY><SEQ>{seq}</SEQ><HOSTNAME>node{one['HID']}</HOSTNAME><TM_MAD>{self.system_driver}</TM_MAD>"
            f"{''.join(f'<{tag}>{value}</{tag}>' for tag, value in one.items())}</HISTORY>"
            for seq, one in enumerate(self.history(number))
        ]
        template = "".join(f"<{name}>{value}</{name}>" for name, value in self.templates.get(number, {}).items())
        drivers = enumerate(self.nics.get(number, ()))
        nics = "".join(f"<NIC><NIC_ID>{nic}</NIC_ID><VN_MAD>{driver}</VN_MAD></NIC>" for nic, driver in drivers)
        return (
            f"<VM><ID>{number}</ID><NAME>vm{number}</NAME><STATE>{state}</STATE><LCM_STATE>{lcm_state}</LCM_STATE>"
            "<TEMPLATE><CPU>1</CPU><MEMORY>1024</MEMORY><DISK><DISK_ID>0</DISK_ID><TM_MAD>ceph</TM_MAD>"
            f"<SOURCE>one/one-4</SOURCE></DISK>{ISO}{nics}</TEMPLATE><USER_TEMPLATE>{template}</USER_TEMPLATE>"
            f"<HISTORY_RECORDS>{''.join(records[first_record:])}</HISTORY_RECORDS>{locked}</VM>"
        )

    def _vmpool_infoextended(self, _owner: int, first: int, last: int, _state: int) -> str:
        numbers = (number for number in self.guests if first <= number and (last < 0 or number <= last))
        return f"<VM_POOL>{''.join(self._vm(number, -1) for number in numbers)}</VM_POOL>"

    def _vm_info(self, number: int, _decrypt: bool) -> str:
        return self._vm(number, 0)

    def _authorize(self, number: int) -> None:
        if number in {*self.locks, *self.rejecting}:
            raise Refused(f"Not possible for {number}")

    def _accept(self, command: str, number: int) -> int:
        self._authorize(number)
        self.commands.append((command, number, USERS[self.caller]))
        return USERS[self.caller]

    def _vm_unlock(self, number: int) -> int:
        del self.locks[number]
        return number

    def _vm_lock(self, number: int, level: int, test: bool) -> int:
        if test:
            self._authorize(number)
        self.locks[number] = level, USERS[self.caller]
        return number

    def _userpool_info(self) -> str:
        user = f"<USER><ID>{MANAGER}</ID><GID>0</GID><NAME>{account.NAME}</NAME></USER>"
        return f"<USER_POOL>{user if self.has_account else ''}</USER_POOL>"

    def _user_allocate(self, name: str, _password: str, driver: str, groups: list[int]) -> int:
        assert (name, driver, groups, self.has_account) == (account.NAME, "core", [0], False)
        self.has_account = True
        return MANAGER

    def _user_info(self, number: int) -> str:
        if number != ADA:
            raise Refused("No such user")
        return "<USER><NAME>ada</NAME><GID>1</GID></USER>"

    def _user_login(self, name: str, token: str, seconds: int, group: int) -> str:
        assert group == (name == "ada")
        assert len(token) == 64, "without a token, oned generates a weak one, or revokes all of the user's tokens"
        (self.sessions.add if seconds else self.sessions.remove)(f"{name}:{token}")
        return token

    def _vm_migrate(self, number: int, target: int, live: bool, *_rest: int) -> int:
        user, state = self._accept("migrate", number), self.guests[number][0]
        assert not live and state in (UNKNOWN, POWEROFF)
        started = BOOT_FAILED if self.locked else RUNNING
        self.begin(number, POWEROFF if state == POWEROFF else started, target, MIGRATE, user)
        return number

    def _vm_deploy(self, number: int, target: int, *_rest: object) -> int:
        self._accept("deploy", number)
        self.begin(number, RUNNING, target, 0, -1)
        return number

    def _vm_recover(self, number: int, operation: int) -> int:
        self._accept({1: "success", 2: "retry"}[operation], number)
        state, node = self.guests[number]
        assert state in (BOOT_FAILED, BOOT_POWEROFF, SHUTDOWN_POWEROFF, MIGRATING)
        self.locked = max(self.locked - 1, 0)
        if state == SHUTDOWN_POWEROFF:
            self.guests[number] = POWEROFF, node
        elif state == MIGRATING:
            self.guests[number] = RUNNING, node
        elif operation == 1:
            self.guests[number], self.gone[number] = (RUNNING, node), "failed"
        elif self.locked:
            self.guests[number] = BOOT_FAILED, node
        else:
            self.guests[number] = RUNNING, node
            self.gone.pop(number, None)
        return number

    def _vm_action(self, action: str, number: int) -> int:
        user, (state, node) = self._accept(action, number), self.guests[number]
        if action == "resume":
            assert state == POWEROFF
            # oned records a resume under the VM's owner.
            self.begin(number, self.resumes_to, node, RESUME, ADA)
        else:
            assert action == "poweroff-hard" and state in (RUNNING, UNKNOWN)
            self.power_off(number, POWEROFF_HARD, user)
        return number


@dataclass
class Shell:
    """SSH through the program on the PATH, except for the other front-end's answer about a node."""

    confirms: bool = True

    def run(self, host: str, command: str, *timeout: float, **options: str) -> process.Done | None:
        asks = " reaches " in command
        return process.Done(self.confirms, b"", "") if asks else ssh.run(host, command, *timeout, **options)

    def __getattr__(self, name: str) -> Any:
        return getattr(ssh, name)


@dataclass
class Site(Environment):
    """A leading front-end, its oned and the BMC of node0."""

    cloud: Cloud
    directory: Path
    config: Config
    session: str = SESSION
    unreachable: set[str] = field(default_factory=set)
    # When each node mounted the shared storage (None: not yet), and stale agent reports to use instead of current ones.
    mounted: dict[str, float | None] = field(default_factory=dict)
    stale: dict[str, Report] = field(default_factory=dict)
    without_agent: set[str] = field(default_factory=set)
    clock: float = 1000.0
    # The names of the functions whose background calls hang until `finish`, and those calls. All others end at once.
    slow: set[str] = field(default_factory=set)
    hanging: list[tuple[str, Callable[[], object], Future[Any]]] = field(default_factory=list)

    def __post_init__(self) -> None:
        super().__init__()
        self.ssh = Shell()

    def now(self) -> float:
        return self.clock

    def unix_time(self) -> float:
        return 1e9 + self.clock

    def sleep(self, seconds: float) -> None:
        self.clock += seconds

    def ping(self, addresses: Mapping[str, str]) -> frozenset[str]:
        lost = {self.config.addresses[name] for name in self.unreachable}
        return frozenset(name for name, address in addresses.items() if address not in lost)

    def connect(self, *_arguments: object) -> Any:
        raise TimeoutError

    def connect_agent(self, address: tuple[str, int], _timeout: float) -> Any:
        names = {address: name for name, address in self.config.addresses.items()}
        report = self.report(names[address[0]]) or self.connect()
        return nullcontext(SimpleNamespace(settimeout=id, send=id, receive=lambda _kind: report))

    def open_channel(self, connection: Any, _key: bytes) -> Any:
        return connection

    def restart(self, **settings: Any) -> None:
        """Replace the manager, which loses its memory as with a new leader."""
        self.config = replace(self.config, **settings)
        self.manager = HaManager(self.config, lambda: self.session)

    def spawn(self, call: Callable[[], object], wake: bool = True) -> Future[Any]:
        name, future = getattr(call, "func", call).__name__, Future[Any]()
        if name in self.slow:
            self.hanging.append((name, call, future))
        else:
            complete(call, future)
        return future

    def finish(self, name: str) -> None:
        """Let the hanging calls of a function take effect and return."""
        self.slow.remove(name)
        for _name, call, future in (one for one in self.hanging if one[0] == name and not one[2].done()):
            complete(call, future)

    def report(self, name: str) -> Report | None:
        if name in self.unreachable | self.without_agent:
            return None
        cloud, mounted = self.cloud, self.mounted.get(name, 0.0)
        own = {vm: state for vm, (state, node) in cloud.guests.items() if name == f"node{node}"}
        started = (vm for vm, state in own.items() if state in (RUNNING, UNKNOWN) or vm in cloud.arrived)
        return Report(
            running=frozenset(vm for vm in started if vm not in cloud.gone),
            stopped=frozenset(vm for vm in own if cloud.gone.get(vm) == "stopped"),
            failed=frozenset(vm for vm in own if cloud.gone.get(vm) == "failed"),
            storage={SHARE: -1.0 if mounted is None else self.clock - mounted},
        )

    def poll(self, times: int = 12, interval: float = 10.0) -> None:
        for _time in range(times):
            self.clock += interval
            for name, link in self.manager._monitor.links.items():
                if report := self.stale.get(name) or self.report(name):
                    link.sample, link.contact = monitor.Sample(report, self.clock - 0.5, self.clock - 0.5), self.clock
            self.manager.poll()

    def until(self, condition: Callable[[], object]) -> None:
        for _time in range(12):
            if condition():
                return
            self.poll(1)
        assert condition()

    def fail_node0(self) -> None:
        self.unreachable, self.cloud.dead = {"node0"}, {0}

    def reconnect(self) -> None:
        self.unreachable, self.cloud.dead = set(), set()

    @property
    def waits(self) -> str:
        path = self.directory / "waits"
        return path.read_text() if path.exists() else ""

    @property
    def bmc_log(self) -> list[str]:
        path = self.directory / "bmc.log"
        return path.read_text().split() if path.exists() else []


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Site]:
    agent, bmc = tmp_path / "agent", tmp_path / "bmc"
    agent.write_text(FENCE_AGENT)
    agent.chmod(0o755)
    bmc.write_text("on\n")
    (tmp_path / "ssh").write_text(f'#!/bin/sh\ncase "$*" in *"-O exit"*) echo "$*" >>{tmp_path}/closed ;; esac\n')
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    with Cloud(datastores={0: {"SHARED": "YES"}}) as cloud:
        addresses = {"node0": "192.0.2.1", "node1": "192.0.2.2"}
        path = write_config(tmp_path, cloud.url, addresses, boards={"node0": {"agent": str(agent), "state": str(bmc)}})
        found = Site(cloud, tmp_path, Config.read(path))
        with installed(found):
            found.restart()
            yield found
