# SPDX-License-Identifier: Apache-2.0
"""Simulated time, and greenlets in place of threads. A task runs until it waits, so a seed always has the same run."""

from __future__ import annotations

from contextlib import contextmanager
from heapq import heappop, heappush
from itertools import count
from math import inf
from types import SimpleNamespace

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import Environment, env, install
from greenlet import GreenletExit, getcurrent, greenlet


@contextmanager
def installed(environment):
    former = env()
    install(environment)
    try:
        yield
    finally:
        install(former)


class Clock:
    """The tasks of all processes, by the time at which they continue."""

    def __init__(self, now):
        self.now = self.limit = now
        self.tasks, self.queue, self._order = {}, [], count()

    def wake(self, task, when):
        """Set when a task continues, in place of any earlier setting."""
        task.ticket = next(self._order)
        heappush(self.queue, (when, task.ticket, task))

    def run(self, until):
        self.limit = until
        while self.queue and self.queue[0][0] <= until:
            when, ticket, task = heappop(self.queue)
            if ticket == task.ticket and not task.dead:
                self.now = when
                if task.process.is_frozen():
                    self.wake(task, when + 1)
                else:
                    install(task.process)
                    task.switch()
        self.now = until

    def close(self):
        for task in list(self.tasks):
            task.process.killed = True
            install(task.process)
            task.throw()


class Signal:
    """Stands in for an event, a lock and a future."""

    def __init__(self, process):
        self._process, self._set, self._waiting, self._locked = process, False, [], False
        self.value = self.error = None

    def set(self):
        self._set = True
        for task in self._waiting:
            self._process.clock.wake(task, self._process.clock.now)

    def clear(self):
        self._set = False

    def is_set(self):
        return self._set

    done = is_set

    def wait(self, timeout=inf):
        if not self._set:
            self._waiting.append(getcurrent())
            self._process.suspend(timeout)
            self._waiting.remove(getcurrent())
        return self._set

    def exception(self):
        self.wait()
        return self.error

    def result(self):
        if self.exception():
            raise self.error
        return self.value

    def __enter__(self):
        while self._locked:
            self._process.sleep(0.01)
        self._locked = True

    def __exit__(self, *_error):
        self._locked = False


class Pool:
    """Stands in for a pool of threads, without a limit."""

    def __init__(self, process):
        self._process, self._futures = process, []

    def submit(self, call, *arguments):
        self._futures.append(self._process.spawn(lambda: call(*arguments), wake=False))
        return self._futures[-1]

    def map(self, call, items):
        futures = [self.submit(call, item) for item in items]
        return (future.result() for future in futures)

    def shutdown(self, **_options):
        """All work has begun, so there is none to cancel."""

    def __enter__(self):
        return self

    def __exit__(self, *_error):
        self._process.wait(self._futures)


class Process(Environment):
    """The time and the threads of one program. It stands still while its host hangs, and ends with its power."""

    thread = staticmethod(getcurrent)

    def __init__(self, clock, host):
        self.clock, self.host, self.boot, self.killed = clock, host, host.boots, False
        self._booted = host.booted - 5
        super().__init__()

    def is_frozen(self):
        return "hang" in self.host.faults

    def is_alive(self):
        return not self.killed and self.boot == self.host.boots

    def now(self):
        return self.clock.now - self._booted

    def unix_time(self):
        return self.clock.now

    def suspend(self, seconds):
        """Let the other tasks run. A task of a process that has ended never returns from here."""
        clock, end = self.clock, self.clock.now + seconds
        if self.is_alive():
            if end <= clock.limit and (not clock.queue or end < clock.queue[0][0]) and not self.is_frozen():
                clock.now = end
                return
            task = getcurrent()
            clock.wake(task, end)
            task.parent.switch()
        if not self.is_alive():
            raise GreenletExit

    sleep = suspend

    def start(self, loop):
        def run():
            try:
                if self.is_alive():
                    loop()
            finally:
                del self.clock.tasks[task]

        task = greenlet(run, getcurrent().parent)
        task.process, self.clock.tasks[task] = self, None
        self.clock.wake(task, self.clock.now)

    def spawn(self, call, wake=True):
        def run():
            try:
                future.value = call()
            except AssertionError:
                raise
            except Exception as error:  # noqa: BLE001 - the future raises it again
                future.error = error
            future.set()
            if wake:
                self.finished.set()

        future = Signal(self)
        self.start(run)
        return future

    def wait(self, futures, timeout=inf):
        end = self.clock.now + timeout
        done = [future for future in futures if future.wait(max(end - self.clock.now, 0))]
        return SimpleNamespace(done=done, not_done=[future for future in futures if future not in done])

    def event(self):
        return Signal(self)

    lock = event

    def pool(self, _workers):
        return Pool(self)
