"""oned -f [-c FILE]: run in the foreground. As in the real oned, ONE_LOCATION moves all paths under one directory."""

from __future__ import annotations

import argparse
import fcntl
import functools
import os
import secrets
import signal
import socket
import socketserver
import sys
import threading
import time
from dataclasses import dataclass, fields, replace
from pathlib import Path

from . import STANDIN, VERSION, api, cloud, conf
from .log import Log
from .raft import RECORDED, Quirks
from .release import RELEASE
from .server import Server
from .store import RecordError, Store, StoreError, open_store
from .web import Web

FAILED = 255
WARMUP_MS = 15000
MONITOR_MS = 60000


class StartError(Exception):
    """oned cannot start; the message says why and what to do."""


@dataclass(frozen=True)
class Paths:
    conf: Path
    var: Path
    log: Path
    lock: Path

    @classmethod
    def of(cls, location: str | None) -> Paths:
        if location:
            root = Path(location)
            return cls(root / "etc/oned.conf", root / "var", root / "var/oned.log", root / "var/.lock")
        etc, var = Path("/etc/one"), Path("/var")
        return cls(etc / "oned.conf", var / "lib/one", var / "log/one/oned.log", var / "lock/one/one")

    @property
    def auth(self) -> Path:
        return Path(os.environ.get("ONE_AUTH") or self.var / ".one/one_auth")

    @property
    def credentials(self) -> Path:
        return self.var / ".one"


def read_auth(path: Path) -> tuple[str, str]:
    try:
        name, colon, password = path.read_text().strip().partition(":")
    except OSError as error:
        text = f"{path} cannot be read ({error.strerror}): write NAME:PASSWORD of the zone's first user to it"
        raise StartError(text) from error
    if not (name and colon and password):
        raise StartError(f"{path} does not hold NAME:PASSWORD of the zone's first user")
    return name, password


def write_new(path: Path, text: str) -> str:
    """Write a secret unless the file exists. Return the secret that the file holds."""
    try:
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as file:
            file.write(text + "\n")
    except FileExistsError:
        return path.read_text().strip()
    return text


def bootstrap_database(store: Store, paths: Paths, configuration: conf.Conf) -> None:
    """Bootstrap the database, idempotently: tables and rows are created in one transaction, and existing credentials
    are reused.
    """
    if not store.create_tables():
        return
    name, password = read_auth(paths.auth)
    server = write_new(paths.credentials / "sunstone_auth", f"serveradmin:{secrets.token_hex(32)}")
    for other in RELEASE.accounts:
        write_new(paths.credentials / other, server)
    users = api.bootstrap(name, password, server.partition(":")[2], int(time.time()))
    store.execute(*users, *cloud.bootstrap(name, functools.partial(conf.driver, configuration)))


def take_lock(path: Path) -> None:
    """Lock the file until this process exits. Like oned's, it stays empty, although the unit names it as PIDFile."""
    path.parent.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(path, os.O_CREAT | os.O_TRUNC | os.O_WRONLY, 0o640), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise StartError(f"{path} says that oned runs already: stop it first") from None


def notify(state: str) -> None:
    """Notify systemd, if it started this process."""
    address = os.environ.get("NOTIFY_SOCKET")
    if address:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as channel:
            channel.sendto(state.encode(), "\0" + address[1:] if address.startswith("@") else address)


def quirks(disabled: str) -> Quirks:
    """Return all of the real oned's known bugs and quirks to emulate, except the named ones."""
    known = [field.name for field in fields(Quirks)]
    if unknown := sorted(set(disabled.split()) - set(known)):
        raise StartError(f"STANDIN_WITHOUT names {', '.join(unknown)}: the traps are {', '.join(known)}")
    return replace(RECORDED, **dict.fromkeys(disabled.split(), False))


class GrpcPort(socketserver.TCPServer):
    """Occupies the gRPC port, with gRPC's socket options, and closes every connection."""

    allow_reuse_address = allow_reuse_port = True


def open_grpc_port(configuration: conf.Conf) -> None:
    """Listen on GRPC_PORT, which the oned.conf of 7.4 sets, until the process exits."""
    if port := configuration.single("GRPC_PORT", ""):
        address = (configuration.single("GRPC_LISTEN_ADDRESS", ""), int(port))
        server = GrpcPort(address, socketserver.BaseRequestHandler)
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": None}, name="grpc", daemon=True).start()


def serve(configuration: conf.Conf, paths: Paths, log: Log) -> None:
    stop = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: stop.set())
    read_auth(paths.auth)
    one_key = write_new(paths.credentials / "one_key", secrets.token_hex(32))
    store = open_store(configuration, paths.var / "one.db")
    bootstrap_database(store, paths, configuration)
    if other := store.list_other_schemas():
        raise StartError(f"Database version mismatch: {VERSION} needs {RELEASE.schema}, and has {other}. Run onedb")
    store.lost = stop
    warmup = int(os.environ.get("STANDIN_WARMUP_MS") or WARMUP_MS) / 1000
    monitor_interval = int(os.environ.get("STANDIN_MONITOR_MS") or MONITOR_MS) / 1000
    enabled_quirks = quirks(os.environ.get("STANDIN_WITHOUT", ""))
    server = Server(
        configuration,
        store,
        log,
        paths.auth,
        one_key,
        paths.var / "remotes/hooks",
        warmup,
        monitor_interval,
        enabled_quirks,
    )
    address = (configuration.single("LISTEN_ADDRESS", ""), int(configuration.single("PORT", "2633")))
    max_connections, backlog = (int(configuration.single(name, "15")) for name in ("MAX_CONN", "MAX_CONN_BACKLOG"))
    with Web(address, server.answer, max_connections, backlog) as web:
        open_grpc_port(configuration)
        server.start()
        threading.Thread(target=web.serve_forever, kwargs={"poll_interval": 0.2}, name="web", daemon=True).start()
        notify("READY=1")
        # Wait for shutdown with a timeout: a signal delivered to another thread does not wake this one.
        while not stop.wait(1.0):
            pass
        notify("STOPPING=1")
        log.write("ONE", "I", "Stopping")
        server.stop()
        web.shutdown()


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="oned", description="A test double, not OpenNebula.")
    parser.add_argument("-f", action="store_true", help="run in the foreground (the stand-in always does)")
    parser.add_argument("-c", metavar="FILE", help="oned.conf to read")
    parser.add_argument("-v", action="store_true", help="print the version")
    options = parser.parse_args(argv)
    if options.v:
        print(f"oned {VERSION} stand-in {STANDIN}: a test double of Nebula HA, not OpenNebula")
        return 0
    paths = Paths.of(os.environ.get("ONE_LOCATION"))
    log = None
    try:
        file = Path(options.c) if options.c else paths.conf
        configuration = conf.parse(file.read_text())
        zone, level = configuration.number("FEDERATION", "ZONE_ID", 0), configuration.number("LOG", "DEBUG_LEVEL", 3)
        log = Log(paths.log, zone, level)
        take_lock(paths.lock)
        log.write("ONE", "I", f"Starting OpenNebula {VERSION} stand-in {STANDIN}, a test double")
        try:
            serve(configuration, paths, log)
        finally:
            paths.lock.unlink(missing_ok=True)
            log.write("ONE", "I", "Ended")
    except (OSError, ValueError, conf.ConfError, StartError, StoreError, RecordError) as error:
        print(f"oned: {error}", file=sys.stderr)
        if log is not None:
            log.write("ONE", "E", f"Not started: {error}")
        return FAILED
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
