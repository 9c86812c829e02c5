"""The running server: connects Raft's events and actions to threads, MariaDB and the XML-RPC calls between servers."""

from __future__ import annotations

import http.client
import os
import queue
import random
import shlex
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from urllib.parse import urlsplit
from xml.etree import ElementTree

from . import api, cloud, conf, guests, methods, probe, raft, template, wire
from .api import Refused, Zone
from .cloud import Datastore, Host
from .events import Events, address
from .guests import Change, Guest
from .hypervisor import Hypervisor
from .log import Log
from .monitor import Monitor, Times
from .raft import Note, Record, Replicate, Response, Role, Send, State, VoteRequest
from .resources import IMAGES, Resource
from .store import LogDisk, RecordError, Store, StoreError

FORWARD_TIMEOUT_S = 10.0
HOOK_WAIT_AT_STOP_S = 10.0
FOLLOWER_POLL_S = 0.05


class CallError(Exception):
    """A request to another server failed."""


def post(endpoint: str, payload: bytes, timeout: float) -> bytes:
    where = urlsplit(endpoint)
    connection = http.client.HTTPConnection(where.hostname or "", where.port or 80, timeout=timeout)
    try:
        connection.request("POST", where.path or "/RPC2", payload, {"Content-Type": "text/xml", "Accept": "*/*"})
        return connection.getresponse().read()
    except (OSError, http.client.HTTPException) as error:
        raise CallError(f"the call to {endpoint} failed: {error or type(error).__name__}") from error
    finally:
        connection.close()


def is_here(endpoint: str) -> bool:
    """Return whether the endpoint's address belongs to this host."""
    with socket.socket() as probe:
        try:
            probe.bind((urlsplit(endpoint).hostname or "", 0))
        except OSError:
            return False
    return True


class Worker:
    """A thread that runs jobs in order. With a bounded queue, it drops jobs that do not fit."""

    def __init__(self, name: str, size: int = 0) -> None:
        self._jobs: queue.Queue[Callable[[], None] | None] = queue.Queue(size)
        threading.Thread(target=self._run, name=name, daemon=True).start()

    def put(self, job: Callable[[], None]) -> None:
        try:
            self._jobs.put_nowait(job)
        except queue.Full:
            return

    def _run(self) -> None:
        while (job := self._jobs.get()) is not None:
            job()

    def end(self) -> None:
        self._jobs.put(None)


class Server:
    """Implements api.Node. All Raft operations run under one lock; SQL on the state tables does not."""

    def __init__(
        self,
        configuration: conf.Conf,
        store: Store,
        log: Log,
        auth: Path,
        one_key: str,
        hooks: Path,
        warmup: float,
        monitor_interval: float,
        quirks: raft.Quirks = raft.RECORDED,
    ) -> None:
        self.store, self._conf, self._log, self._auth, self._one_key = store, configuration, log, auth, one_key
        self._hooks, self.quirks = hooks, quirks
        self.sessions = api.Sessions(int(configuration.single("SESSION_EXPIRATION_TIME", "900")))
        self._events = Events(log, address(configuration))
        self._monitor = Monitor(self, log, probe.probe_node, Times.of(monitor_interval))
        self._hypervisor = Hypervisor(self, log)
        self.server_id = configuration.number("FEDERATION", "SERVER_ID", -1)
        self.zone_id = configuration.number("FEDERATION", "ZONE_ID", 0)
        timers = conf.Timers.of(configuration)
        self._rpc_timeout = timers.rpc
        self._cv = threading.Condition(threading.RLock())
        self._writing = threading.Lock()
        self._write_term = -1
        self._stopping = False
        self._hook: threading.Thread | None = None
        self._heartbeat: Replicate | None = None
        self._refused: dict[int, str] = {}
        self._workers: dict[tuple[int, str], Worker] = {}
        self._endpoints = self._read_zone().endpoints()
        if self.server_id >= 0 and not quirks.any_server_id:
            self._check_id()
        self._disk = LogDisk(store)
        self._core = raft.Raft(
            self.server_id,
            self._endpoints,
            raft.Timers(timers.election, timers.broadcast, warmup, FOLLOWER_POLL_S),
            self._disk,
            time.monotonic(),
            random.random,
            quirks,
        )

    def _check_id(self) -> None:
        """Check that the zone assigns this server's ID to this host and port."""
        endpoint = self._endpoints.get(self.server_id, "")
        if urlsplit(endpoint).port != int(self._conf.single("PORT", "2633")) or not is_here(endpoint):
            raise conf.ConfError(f"SERVER_ID is {self.server_id}, which is {endpoint or 'nobody'} in the zone")

    # Starting and stopping the server

    def start(self) -> None:
        self._monitor.start()
        self._hypervisor.start()
        self._events.start()
        if self.server_id >= 0:
            among = f"server {self.server_id} of {sorted(self._endpoints)}"
            self._log.write("RCM", "I", f"oned started as a follower, {among}")
            self._start_hook("RAFT_FOLLOWER_HOOK")
        if self.quirks.purged_log:
            threading.Thread(target=self._purge, name="purge", daemon=True).start()
        threading.Thread(target=self._tick, name="timer", daemon=True).start()
        threading.Thread(target=self._keep_heartbeats, name="heartbeats", daemon=True).start()
        threading.Thread(target=self._apply, name="apply", daemon=True).start()

    def stop(self) -> None:
        """Stop the server. A leader steps down, and the outcome of pending writes is undefined."""
        with self._cv:
            led = self._core.state is State.LEADER
            self._stopping = True
            if led:
                self._core.resign(time.monotonic())
                self._dispatch()
            self._cv.notify_all()
            workers = list(self._workers.values())
        for worker in workers:
            worker.end()
        if led and self._hook is not None:
            self._hook.join(HOOK_WAIT_AT_STOP_S)

    def _read_zone(self) -> Zone:
        text = self.store.body("zone_pool", self.zone_id)
        if text is None:
            raise StoreError(f"the database has no zone {self.zone_id}: is FEDERATION/ZONE_ID in oned.conf right?")
        return Zone.read(text)

    def _start_hook(self, name: str) -> None:
        self._hook = threading.Thread(target=self._run_hook, args=(name,), name=name, daemon=True)
        self._hook.start()

    def _run_hook(self, name: str) -> None:
        hook = self._conf.vector(name)
        if "COMMAND" not in hook:
            return
        command = [str(self._hooks / hook["COMMAND"]), *shlex.split(hook.get("ARGUMENTS", ""))]
        try:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        except OSError as error:
            self._log.write("HKM", "E", f"Hook: {name}, cannot be run: {error}")
            return
        if done.returncode:
            self._log.write(
                "HKM", "E", f"Hook: {name}, ended with {done.returncode}: {(done.stderr or done.stdout).strip()}"
            )
        else:
            self._log.write("HKM", "I", f"Hook: {name}, ran well")

    # Raft: events in, actions out

    def _tick(self) -> None:
        while True:
            with self._cv:
                while not self._stopping and (wait := self._core.wakeup() - time.monotonic()) > 0:
                    self._cv.wait(min(wait, 60.0))
                if self._stopping:
                    return
                try:
                    self._core.tick(time.monotonic())
                except StoreError as error:
                    self._log.write("RCM", "E", f"The log cannot be kept: {error}")
                    self._cv.wait(1.0)
                self._dispatch()

    def _purge(self) -> None:
        keep = self._conf.number("RAFT", "LOG_RETENTION", 500000)
        at_once = self._conf.number("RAFT", "LIMIT_PURGE", 100000)
        every = self._conf.number("RAFT", "LOG_PURGE_TIMEOUT", 600)
        with self._cv:
            while not self._cv.wait_for(lambda: self._stopping, every):
                try:
                    self._disk.purge(keep, at_once)
                except StoreError as error:
                    self._log.write("DBM", "E", f"The log cannot be purged: {error}")

    def _apply(self) -> None:
        while True:
            with self._cv:
                while not self._stopping and self._disk.applied >= self._core.commit:
                    self._cv.wait()
                if self._stopping:
                    return
            try:
                record = self._disk.record(self._disk.applied + 1)
                if record is None:
                    raise StoreError(f"record {self._disk.applied + 1} is committed but not in logdb")
                self._apply_one(record)
            except StoreError as error:
                self._log.write("DBM", "E", f"A committed record cannot be applied yet: {error}")
                time.sleep(1.0)

    def _apply_one(self, record: Record) -> None:
        refused = self._disk.apply(record)
        zone = self._read_zone() if "zone_pool" in record.sql else None
        if "host_pool" in record.sql:
            self._monitor.wake()
        if IMAGES.table in record.sql:
            self._hypervisor.wake()
        with self._cv:
            if refused:
                self._log.write("DBM", "E", f"Record {record.index}: {refused}")
                self._refused[record.index] = refused
            if zone is not None and zone.endpoints() != self._endpoints:
                self._endpoints = zone.endpoints()
                self._core.set_members(self._endpoints)
                if self.server_id not in self._endpoints and not self.quirks.deleted_servers:
                    self._core.resign(time.monotonic())
                self._dispatch()
            self._cv.notify_all()

    def _dispatch(self) -> None:
        """Hand Raft's actions to the worker threads, which may block. The caller holds the lock."""
        for action in self._core.take():
            if isinstance(action, Note):
                self._log.write("RCM", action.severity, action.text)
            elif isinstance(action, Role):
                self._log.write("RCM", "I", f"oned is {'the leader' if action.leader else 'a follower'} of the zone")
                self._start_hook("RAFT_LEADER_HOOK" if action.leader else "RAFT_FOLLOWER_HOOK")
                self._monitor.wake()
                self._hypervisor.wake()
            elif isinstance(action, VoteRequest):
                self._worker(-1, "votes", 0).put(lambda ask=action: self._request_vote(ask))  # type: ignore[misc]
            elif action.message.heartbeat:
                self._heartbeat = action.message
                # While a heartbeat to a peer is pending, no second one is sent.
                self._worker(action.peer, "heartbeats", 1).put(lambda send=action: self._send(send))  # type: ignore[misc]
            else:
                self._worker(action.peer, "records", 0).put(lambda send=action: self._send(send))  # type: ignore[misc]
        self._cv.notify_all()

    def _worker(self, peer: int, kind: str, size: int) -> Worker:
        if (peer, kind) not in self._workers:
            self._workers[peer, kind] = Worker(f"{kind} {peer}", size)
        return self._workers[peer, kind]

    def _secret(self) -> str:
        """Return oneadmin's current credentials, which authenticate requests between servers."""
        try:
            return self._auth.read_text().strip()
        except OSError as error:
            raise CallError(f"{self._auth} cannot be read: {error.strerror}") from error

    def _call_peer(self, peer: int, method: str, params: Sequence[wire.Scalar]) -> Response:
        endpoint = self._endpoints.get(peer)
        if endpoint is None:
            raise CallError(f"server {peer} is not in the zone any more")
        try:
            values = wire.parse_answer(
                post(endpoint, wire.render_call(method, (self._secret(), *params)), self._rpc_timeout)
            )
            if values[0] is True:
                return Response(True, int(values[1]))
            if values[2] != api.ACTION and not self.quirks.refused_credentials:
                raise CallError(str(values[1]))
            # The response's object ID field holds the Raft term, or -1 if there is none.
            return Response(False, int(values[3]) % raft.TERMS, str(values[1]))
        except (ValueError, IndexError, wire.Fault) as error:
            raise CallError(f"server {peer} gave an answer that cannot be read: {error}") from error

    def _request_vote(self, ask: VoteRequest) -> None:
        core = self._core
        try:
            answer = self._call_peer(
                ask.peer, "one.zone.voterequest", (ask.term, self.server_id, wire.I8(ask.log_index), ask.log_term)
            )
        except CallError as failed:
            error = str(failed)
            self._event(lambda now: core.vote_failed(now, ask, error))
        else:
            self._event(lambda now: core.vote_answered(now, ask, answer))

    def _send_message(self, peer: int, message: Replicate) -> Response:
        return self._call_peer(
            peer,
            "one.zone.replicate",
            (
                message.leader,
                wire.I8(message.commit),
                message.term,
                wire.I8(message.index),
                message.record_term,
                wire.I8(message.prev_index),
                message.prev_term,
                wire.I8(-1),
                message.sql,
            ),
        )

    def _keep_heartbeats(self) -> None:
        """Send a leader's heartbeats while a database call holds the lock. The real oned's need no database."""
        core = self._core
        while not self._stopping:
            time.sleep(core.timers.broadcast / 2)
            if self._cv.acquire(timeout=core.timers.broadcast / 2):
                self._cv.release()
                continue
            heartbeat = self._heartbeat
            if heartbeat and core.state is State.LEADER:
                for peer in core.peers:
                    with suppress(CallError):
                        self._send_message(peer, heartbeat)

    def _send(self, send: Send) -> None:
        core = self._core
        try:
            answer = self._send_message(send.peer, send.message)
        except CallError as failed:
            error = str(failed)
            self._event(lambda now: core.replicate_failed(now, send, error))
        else:
            self._event(lambda now: core.replicate_answered(now, send, answer))

    def _event(self, happen: Callable[[float], None]) -> None:
        with self._cv:
            if self._stopping:
                return
            try:
                happen(time.monotonic())
            except StoreError as error:
                self._log.write("RCM", "E", f"The log cannot be kept: {error}")
            self._dispatch()

    def _handle_raft_request(self, ask: Callable[[raft.Raft, float], Response]) -> Response:
        with self._cv:
            try:
                return ask(self._core, time.monotonic())
            except StoreError as error:
                return Response(False, self._disk.term, str(error))
            finally:
                self._dispatch()

    # The methods of the interface api.Node

    def vote(self, term: int, candidate: int, log_index: int, log_term: int) -> Response:
        return self._handle_raft_request(lambda core, now: core.vote(now, term, candidate, log_index, log_term))

    def replicate(self, message: Replicate) -> Response:
        answer = self._handle_raft_request(lambda core, now: core.replicate(now, message))
        if answer.ok and message.heartbeat:
            # As in the real oned, records that a heartbeat commits are applied before the response, and so before the
            # next record arrives.
            with self._cv:
                self._cv.wait_for(lambda: self._stopping or self._disk.applied >= self._core.commit, self._rpc_timeout)
        return answer

    def reset_server(self, server: int) -> None:
        self._event(lambda now: self._core.reset(now, server))

    def raft_status(self) -> dict[str, int]:
        with self._cv:
            return self._core.status()

    def configuration(self) -> str:
        items = conf.running(self._conf, self._one_key)
        inside = "".join(template.element(name, value) for name, value in items)
        return f"<OPENNEBULA_CONFIGURATION>{inside}</OPENNEBULA_CONFIGURATION>"

    def driver(self, kind: str, name: str) -> dict[str, str]:
        return conf.driver(self._conf, kind, name)

    def monitoring(self, host: int) -> list[str]:
        return self._monitor.measured(host)

    def drive(self, vm: int, hard: bool = False) -> None:
        self._hypervisor.drive(vm, hard)

    def write(self, sql: str, leaving: int | None = None) -> None:
        """Replicate one record. Without a quorum, block until there is one or this server loses leadership."""
        if self._core.state is State.SOLO:
            if len(self._endpoints) > 1 and not self.quirks.solo_writes:
                raise Refused(api.INTERNAL, "This server is one of several and has no SERVER_ID")
            self.store.execute(sql)
            self._monitor.wake()
            self._hypervisor.wake()
            return
        with self._cv:
            self._wait(lambda: True)
            if leaving is not None:
                # A server that is removed never receives the record of its removal, and no longer counts towards the
                # quorum.
                self._core.set_members(set(self._endpoints) - {leaving})
            try:
                index = self._core.propose(time.monotonic(), sql)
                self._dispatch()
                self._wait(lambda: self._disk.applied >= index)
            finally:
                if leaving is not None:
                    self._core.set_members(self._endpoints)
            refused = self._refused.pop(index, "")
        if refused:
            raise Refused(api.INTERNAL, refused)

    def _wait(self, done: Callable[[], bool]) -> None:
        """Wait under the lock until `done` holds. If leadership is lost, fail with an empty message, like oned."""
        while True:
            if self._stopping or self._core.state is not State.LEADER or self._disk.term != self._write_term:
                raise Refused(api.INTERNAL, "")
            if done():
                return
            self._cv.wait()

    @contextmanager
    def _write_lock(self) -> Iterator[None]:
        """Serialize writes: the data that a write reads to build its records must not change before they are
        applied.
        """
        with self._writing:
            if self._core.state is not State.SOLO:
                with self._cv:
                    self._write_term = self._disk.term
                    self._wait(lambda: self._disk.applied >= self._core.ready_index)
            yield

    # The methods of the interfaces monitor.Zone and hypervisor.Zone

    def leading(self) -> int | None:
        with self._cv:
            return self._disk.term if self._core.state in {State.SOLO, State.LEADER} else None

    def hosts(self) -> list[Host]:
        return cloud.hosts(self.store)

    def change_host(self, oid: int, change: Callable[[Host], Host | None]) -> None:
        with self._write_lock():
            text = self.store.body("host_pool", oid)
            new = change(Host.read(text)) if text is not None else None
            if new is not None:
                self.write(cloud.save_host(new))

    def guests(self) -> list[Guest]:
        return guests.guests(self.store)

    def emulates(self, host: int) -> bool:
        return Host.read(self.store.body("host_pool", host) or "").vm_mad == "qemu"

    def cpu_model(self) -> str:
        """Return the default CPU model of the only cluster."""
        cluster = ElementTree.fromstring(self.store.body("cluster_pool", 0) or "")
        return cluster.findtext("TEMPLATE/CPU_MODEL/MODEL", "")

    def guest(self, oid: int) -> Guest:
        return Guest.read(self.store.body(guests.TABLE, oid) or "")

    def change_guest(self, oid: int, change: Change) -> Guest | None:
        with self._write_lock():
            new = change(self.guest(oid))
            if new is not None:
                self.write(guests.save(new))
            return new

    def datastore(self, oid: int) -> Datastore:
        return Datastore.read(self.store.body("datastore_pool", oid) or "")

    def images(self) -> list[Resource]:
        return IMAGES.all(self.store)

    def image_is(self, oid: int, state: int) -> None:
        with self._write_lock():
            image = Resource.read(self.store.body(IMAGES.table, oid) or "")
            self.write(IMAGES.save(replace(image, state=state)))

    # Handling of API requests from clients

    def answer(self, payload: bytes) -> bytes:
        try:
            return self._answer(payload)
        except wire.Fault as fault:
            return wire.render_fault(fault)

    def _answer(self, payload: bytes) -> bytes:
        call = wire.parse_call(payload)
        spec = methods.METHODS.get(call.method)
        if spec is None:
            raise wire.Fault(-506, f"Method '{call.method}' not defined")
        (session,) = wire.check(call.params[:1], "s")
        try:
            caller = self._authenticate(str(session))
            if caller is None:
                raise Refused(api.AUTHENTICATION, "User couldn't be authenticated, aborting call.")
            leader = self._find_forward_target() if spec.leader else None
            if leader is not None:
                return post(leader, payload, FORWARD_TIMEOUT_S)
            # Check the parameters only after authentication, so that an unauthenticated client learns nothing about
            # them.
            request = api.Request(self, caller, wire.check(call.params[1:], spec.wants))
            if spec.write:
                with self._write_lock():
                    answer = methods.run(call.method, request)
                self._events.publish(call.method, request.args, answer)
                return wire.render_answer(answer)
            return wire.render_answer(methods.run(call.method, request))
        except Refused as refused:
            return wire.render_answer(methods.refusal(call.method, refused))
        except (StoreError, RecordError, CallError) as error:
            return wire.render_answer(methods.refusal(call.method, Refused(api.INTERNAL, str(error))))

    def _authenticate(self, session: str) -> api.Caller | None:
        """Die without a response if the users are unreadable, like the real oned with the patch `lost_database`."""
        try:
            return api.authenticate(self.store, self.sessions, session)
        except StoreError as error:
            self._log.write("AuM", "E", str(error))
            os.kill(os.getpid(), signal.SIGKILL)
            raise

    def _find_forward_target(self) -> str | None:
        """Return the leader's endpoint if the call must be forwarded. Raise Refused if there is no leader."""
        with self._cv:
            if self._core.state in {State.SOLO, State.LEADER}:
                return None
            if self._core.state is State.CANDIDATE:
                raise Refused(api.INTERNAL, "Cannot process request, oned cluster in election mode")
            endpoint = self._endpoints.get(-1 if self._core.leader is None else self._core.leader)
        if endpoint is None:
            raise Refused(api.INTERNAL, "Cannot process request, no leader found")
        return endpoint
