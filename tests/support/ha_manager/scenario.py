# SPDX-License-Identifier: Apache-2.0
"""The simulator under a test's script instead of random events. Its invariants hold throughout.

fe0 leads. vm0 (unprotected) and vm3 run on node0, vm1 on node1, and vm2 on node2. By default, faults hit vm1 and node1.
"""

from __future__ import annotations

from collections import defaultdict
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import replace
from random import Random

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import Environment, env

from tests.support.doubles.oned import Refused

from .model import faults, world
from .model.agent import Agent
from .model.api import RECOVERIES, USERS
from .model.cloud import RUNNING
from .model.frontend import Frontend, PowerSwitch
from .model.run import Run
from .model.tasks import installed


class Steady(Random):
    """Takes the first choice, and lets nothing rare happen. OpenNebula then probes a host only when it is told to."""

    def choice(self, options):
        return options[0]

    def randint(self, first, _last):
        return first

    def random(self):
        return 0.5


class Calls(list):
    """The arguments of a function's calls, and their times. While `hangs` is set, each waits before it takes effect."""

    def __init__(self, hangs):
        super().__init__()
        self.hangs, self.times = hangs, []


class Scenario(Run):
    """`settings` replace those of each manager that starts. The managers' runtime files are real ones."""

    def __init__(self, setup, settings, directory, monkeypatch):
        self.settings, self._directory, self._patch = settings, directory, monkeypatch.setattr
        self._patch(world, "Random", Steady)
        super().__init__(0, setup, [])
        self.cloud.slots, self.vm, self.node = 6, self.cloud.vms[1], self.cloud.hosts[1]
        for vm in self.cloud.vms:
            # Without a start time, the record would look like that of a migration that has yet to begin.
            vm.record(began=1)
        # The arguments of the calls to oned by method, the accepted commands to VMs, and the BMCs' commands.
        self.calls, self.commands, self.bmc_log = defaultdict(list), [], []
        # The methods and the VMs whose changes oned rejects, and replacements in its responses.
        self.rejecting, self.edits = set(), {}
        # Each node's last order from the leader, and outdated fields for its answers. A query gets the current ones.
        self.orders, self.stale = {}, {}
        self._managers = self.watch(world.Manager, "run")
        self.wrap(self.api, "call", self._call)
        self.wrap(Agent, "answer", self._answer)
        self.wrap(PowerSwitch, "run", self._switch)
        self.wrap(Frontend, "list_directory", self._list)
        for name in ("publish", "mark", "make_directory", "record_event"):
            self._patch(Frontend, name, vars(Environment)[name])
        for host in self.frontends:
            (directory / host.name).mkdir()

    def configure(self, host):
        files = {name: str(self._directory / host.name / name) for name in ("waits", "address_book")}
        return replace(super().configure(host), **files, **self.settings)

    def _call(self, serve, session, method, arguments):
        name = method.removeprefix("one.")
        self.calls[name].append(arguments)
        vm = arguments[name == "vm.action"] if name.startswith("vm.") and name != "vm.info" else None
        if name in self.rejecting or vm in self.rejecting:
            raise Refused("Not possible")
        result = serve(session, method, arguments)
        if name in ("vm.action", "vm.recover", "vm.migrate", "vm.deploy"):
            command = {"vm.action": arguments[0], "vm.recover": RECOVERIES.get(arguments[1])}.get(name, name[3:])
            self.commands.append((command, vm, USERS[session.partition(":")[0]]))
        for old, new in self.edits.items() if "info" in name else ():
            result = result.replace(old, new)
        return result

    def _answer(self, answer, agent, order):
        report, name = answer(agent, order), agent.host.name
        if order.leads:
            self.orders[name] = order
        return replace(report, **self.stale[name]) if order.leads and name in self.stale else report

    def _switch(self, run, bmc, action, *arguments, **options):
        if bmc._wanted():
            self.bmc_log.append(action)
        return run(bmc, action, *arguments, **options)

    def _list(self, modelled, process, path):
        return Environment.list_directory(path) if path.is_relative_to(self._directory) else modelled(process, path)

    def wrap(self, owner, name, wrapper):
        """Pass a function's calls to a wrapper, whose first argument is the function."""
        function = getattr(owner, name)
        self._patch(owner, name, lambda *arguments, **options: wrapper(function, *arguments, **options))

    def watch(self, owner, name, hangs=False):
        """Return the record of a function's calls from now on."""
        calls = Calls(hangs)

        def record(function, *arguments, **options):
            calls.append(arguments)
            calls.times.append(self.clock.now)
            while calls.hangs:
                env().sleep(0.5)
            return function(*arguments, **options)

        self.wrap(owner, name, record)
        return calls

    def tick(self):
        with installed(env()), redirect_stderr(self), redirect_stdout(self):
            super().tick()

    def run(self, seconds):
        end = self.cloud.now + seconds
        while self.cloud.now < end:
            self.tick()

    def idle(self, seconds):
        """Run for long, with fewer polls while nothing happens."""
        self.laziness = 1
        self.run(seconds)
        self.laziness, self.cloud.changed = 0, self.cloud.now

    def until(self, condition, seconds=120):
        end = self.cloud.now + seconds
        while not condition():
            assert self.cloud.now < end, f"not within {seconds} s"
            self.tick()

    def inject(self, kind, vm=1, host=1, seconds=faults.FOREVER):
        faults.inject(self, faults.Event(0, kind, vm=vm, seconds=seconds, host=host))
        self.refresh()

    def repair(self, *kinds):
        """End the faults of some kinds, or all."""
        for host in self.hosts:
            host.faults |= {kind: self.cloud.now for kind in host.faults if kind in kinds or not kinds}

    def gather(self, *numbers):
        """Have more VMs run on node1, as if they had always been there."""
        for vm in (self.cloud.vms[number] for number in numbers):
            self.cloud.host(vm).domains.remove(vm.id)
            vm.record(node=self.node.id)
            self.node.run(vm)
            self.node.rules.add(vm.id)
        self.restart()

    def restart(self, **settings):
        """Replace the leader's manager, which loses its memory as with a new leader. oned's drivers go on."""
        self.settings |= settings
        self.leader.manager.killed = True
        self.tick()

    def operate(self, command, *arguments):
        """Run an operator's command on the leader, and return its result."""
        results = []
        faults.operate(self, lambda config, oned: results.append(command(config, oned, *arguments)))
        self.until(lambda: results)
        return results[0]

    def locate(self, vm=1):
        """Return the node on which a VM runs, if OpenNebula shows it running there."""
        found = self.cloud.vms[vm]
        host = self.cloud.host(found)
        return host.name if found.state == RUNNING and self.cloud.writers(found) == [host] else None

    def has_failed_over(self, vm=1):
        return self.locate(vm) not in (None, self.node.name)

    @property
    def config(self):
        return self.configure(self.leader)

    @property
    def manager(self):
        return next(one for (one,) in reversed(self._managers) if one._config.name == self.leader.name)

    @property
    def changes(self):
        return [name for name, calls in self.calls.items() if calls and "info" not in name]

    @property
    def mark(self):
        return self.node.template.get("NEBULA_HA_FENCED", "")

    @mark.setter
    def mark(self, value):
        self.node.template["NEBULA_HA_FENCED"] = value

    @property
    def waits(self):
        return Environment.read_text(self.config.waits) or ""

    @property
    def log(self):
        return "\n".join(self.cloud.log)


@pytest.fixture
def start(tmp_path, monkeypatch):
    """Return a function that starts a cloud with a setup as for `World`, and lets its manager look at it."""
    started = []

    def begin(*setup, **settings):
        started.append(site := Scenario(setup, settings, tmp_path, monkeypatch))
        site.run(10 if "watchdog" in setup else 4)
        return site

    yield begin
    for site in started:
        with installed(env()):
            site.clock.close()
        print(site.log)


@pytest.fixture
def site(start):
    return start("bmc")
