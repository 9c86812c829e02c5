# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate's HTTP handlers: identify the client, admit its request, relay the response, and record the result."""

from __future__ import annotations

import asyncio
import ipaddress
import sys
import time
from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace

import aiohttp
from aiohttp import web

from ..lib.user_input import calls
from ..lib.user_input.calls import Call, Refusal
from . import oneflow, viewers
from .admission import Admission, Admitted, Caller, Client
from .arrivals import BODY_S, Arrivals
from .audit import MIB, UNLISTED, AuditLog, Entry
from .changes import Changes
from .responses import Filter, Rewriter
from .throttle import RefusalPace
from .turns import Lane, Overload, Turns
from .upstream import ERRORS, NotForwarded, Upstream

MAX_REQUEST_BYTES = 4 * MIB
CHUNK_BYTES = 64 * 1024


@dataclass
class Exchange:
    """A request on its way through the gate."""

    request: web.Request
    client: Client
    entry: Entry
    session: str = ""
    method: str = ""
    size: int = 0


@dataclass
class Proxy:
    """The handlers of one port."""

    flow: Upstream
    admission: Admission
    log: AuditLog
    hosts: Collection[str]
    running: set[asyncio.Task[web.StreamResponse]]
    for_services: bool
    changes: Changes
    turns: Turns
    arrivals: Arrivals
    pace: RefusalPace = field(default_factory=RefusalPace)

    def build(self) -> web.Application:
        """Return the port's application."""
        application = web.Application()
        application.router.add_route("*", "/{path:.*}", self._route)
        application.on_response_prepare.append(_close_connection)
        return application

    async def _route(self, request: web.Request) -> web.StreamResponse:
        if request.transport and request.content.is_eof():
            self.arrivals.forget(request.transport)
        if self.for_services and request.remote not in self.hosts:
            return web.Response(status=403, text="This port is for the cloud's own services.\n")
        if request.path == "/alive":
            return web.Response()
        # These reports concern all users. Our own clients send neither header, unlike programs that act for a user.
        is_own = self.for_services and not any(name in request.headers for name in ("Authorization", "User-Agent"))
        if is_own and (response := await self._serve_own(request)) is not None:
            return response
        is_call = request.path.endswith("/RPC2")
        if is_call and request.method != "POST":
            return web.Response(status=405, headers={"Allow": "POST"})
        client = self._identify(request, is_call)
        exchange = Exchange(request, client, Entry(client.address, client.via))
        task = asyncio.create_task(self._serve(exchange, is_call))
        self.running.add(task)
        task.add_done_callback(self.running.discard)
        # aiohttp 3.8 cancels the handler of a client that disconnects, whose change must still be recorded.
        return await asyncio.shield(task)

    async def _serve_own(self, request: web.Request) -> web.Response | None:
        if request.path == "/status":
            return web.json_response({**await self.admission.summarize(), "audit_error": self.log.error})
        if request.path == "/importing":
            return web.json_response(await self.admission.imports.describe(await request.text()))
        if request.path == "/running":
            return web.json_response(self.admission.running_vms.read_own())
        if request.path == "/changes":
            return self._list_changes()
        if request.path == "/wrong-code":
            return self._record_wrong_code(request, await request.text())
        return None

    def _list_changes(self) -> web.Response:
        if self.changes.error:
            return web.Response(status=500, text=self.changes.error)
        return web.json_response(self.changes.list_recent(time.monotonic()))

    def _record_wrong_code(self, request: web.Request, user: str) -> web.Response:
        """Record a second factor that FireEdge has refused. Each counts as a new guess."""
        client = self._identify(request, is_call=False)
        entry = Entry(client.address, client.via, user, "login", result="login_failed", message="Wrong second factor.")
        self._record(Exchange(request, client, entry, f"{user}:{time.monotonic()}"))
        return web.Response()

    def _identify(self, request: web.Request, is_call: bool) -> Client:
        if self.for_services and request.path in ("/oneflow/RPC2", "/onegate/RPC2"):
            return Client("", request.path.split("/")[1], is_service=True)
        address = request.remote or ""
        if address in self.hosts and (forwarded := request.headers.get("X-Forwarded-For")):
            try:
                address = str(ipaddress.ip_address(forwarded.removeprefix("::ffff:")))
            except ValueError:
                address = ""
        if self.for_services:
            return Client(address, "web", is_service="X-Nebula-Typed" not in request.headers)
        return Client(address, "api" if is_call else "oneflow", is_service=False)

    async def _serve(self, exchange: Exchange, is_call: bool) -> web.StreamResponse:
        try:
            return await (self._pass_call if is_call else self._pass_to_flow)(exchange)
        except Refusal as refusal:
            self._record_refusal(exchange, refusal)
            response = _refuse_call(exchange.method, refusal) if is_call else _refuse_flow(refusal)
        except NotForwarded as error:
            text = f"The request was not forwarded, because {error}. Retry in a moment.\n"
            return web.Response(status=503, text=text, headers={"Retry-After": "1", "X-Reached": "nobody"})
        except ERRORS:
            self._record(exchange)
            return web.Response(status=502, text="The response was lost. Check whether the action was applied.\n")
        await asyncio.sleep(self.pace.reserve(exchange.client.address, time.monotonic()))
        return response

    async def _pass_call(self, exchange: Exchange) -> web.StreamResponse:
        entry = exchange.entry
        call = await self._read_call(exchange)
        exchange.method, exchange.session = call.method, call.string(0)
        entry.add_call(call)
        caller = await self._admit_session(exchange)
        lane = self.turns.reads if entry.is_read else self.turns.writes
        async with (
            self._turn(lane, exchange, caller),
            self.admission.admit_call(exchange.client, caller, call) as admitted,
        ):
            if admitted.unlisted:
                self.log.write(replace(entry, result=UNLISTED, message=admitted.unlisted))
            return await self._forward_call(exchange, caller, admitted)

    async def _forward_call(self, exchange: Exchange, caller: Caller, admitted: Admitted) -> web.StreamResponse:
        body = calls.encode(admitted.call)
        async with self.admission.choose_oned(caller).send(
            "POST", "/RPC2", {"Content-Type": "text/xml"}, body
        ) as response:
            start = await _read_start(response)
            if not (retry := await admitted.find_retry(start)):
                masker = await admitted.finish(start, response.content.at_eof())
                self._note_result(exchange, caller, start)
                return await _relay(exchange.request, response, start, masker)
        return await self._forward_call(exchange, caller, retry)

    def _note_result(self, exchange: Exchange, caller: Caller, start: bytes) -> None:
        if exchange.entry.is_read and calls.has_succeeded(start):
            result = calls.Result(True)
        else:
            result = calls.read_result(start)
            exchange.entry.add_result(result)
            self._record(exchange)
        self.turns.learn(caller.session, exchange.method, result)

    async def _pass_to_flow(self, exchange: Exchange) -> web.StreamResponse:
        request, entry = exchange.request, exchange.entry
        exchange.session = oneflow.read_session(request.headers.get("Authorization", ""))
        oneflow.describe(entry, request.method, request.path)
        body = await self._read_body(exchange)
        caller = await self._admit_session(exchange)
        async with self.turns.take_for_parsing(exchange.client, exchange.size):
            oneflow.check_body(entry, body)
        session, path, redactor = caller.session, request.path_qs, None
        async with self._turn(self.turns.flow, exchange, caller):
            lookups = self.admission.prepare_lookups(exchange.client, caller)
            await self.admission.check_second_factor(exchange.client, caller, lookups)
            if await self.admission.is_viewer(exchange.client, caller, lookups):
                viewers.check_service_request(request.method, request.path)
                session, path, body = lookups.read_oneadmin_session(), request.path, b""
                redactor = Rewriter(viewers.redact_services)
            # As JSON, because Sinatra would consume a form.
            headers = {"Content-Type": "application/json", **oneflow.write_session(session)}
            async with self.flow.send(request.method, "/" + path.lstrip("/"), headers, body) as response:
                start = await _read_start(response)
                # Health checks send no credentials.
                if caller.session:
                    entry.add_result(oneflow.read_result(response.status, start))
                    self._record(exchange)
                return await _relay(request, response, start, redactor)

    async def _read_call(self, exchange: Exchange) -> Call:
        body = await self._read_body(exchange)
        async with self.turns.take_for_parsing(exchange.client, exchange.size):
            return calls.decode(body)

    async def _read_body(self, exchange: Exchange) -> bytes:
        request, transport, size = exchange.request, exchange.request.transport, 0
        # Buffers that grow side by side would fragment the heap.
        chunks: list[bytes] = []
        too_large = f"The request is larger than {MAX_REQUEST_BYTES // MIB} MiB."
        if (request.content_length or 0) > MAX_REQUEST_BYTES:
            raise Refusal(too_large)
        if transport and not request.content.is_eof():
            self.arrivals.expect(transport, exchange.client.address, BODY_S)
        try:
            while chunk := await request.content.readany():
                chunks.append(chunk)
                size += len(chunk)
                if size > MAX_REQUEST_BYTES:
                    raise Refusal(too_large)
                if transport:
                    self.arrivals.add_bytes(transport, sys.getsizeof(chunk))
        except (OSError, web.RequestPayloadError):
            # aiohttp keeps the error, and with it this frame, until the garbage collector runs.
            chunks.clear()
            chunk = b""
            raise Refusal("The request is incomplete.") from None
        if transport:
            self.arrivals.forget(transport)
        exchange.size = size
        return b"".join(chunks)

    async def _admit_session(self, exchange: Exchange) -> Caller:
        caller = await self.admission.admit_session(exchange.client, exchange.session)
        exchange.entry.user, exchange.entry.account = caller.user, caller.account
        return caller

    @asynccontextmanager
    async def _turn(self, lane: Lane, exchange: Exchange, caller: Caller) -> AsyncIterator[None]:
        async with self.turns.take(lane, exchange.client, caller, exchange.size) as has_waited:
            # The client may have sent the request again.
            if has_waited and exchange.request.transport is None:
                raise NotForwarded("its client has left")
            yield

    def _record_refusal(self, exchange: Exchange, refusal: Refusal) -> None:
        entry = exchange.entry
        name, colon, _secret = exchange.session.partition(":")
        entry.user = entry.user or (name if colon else "")
        entry.result, entry.message = "refused", str(refusal)
        if refusal.code == calls.AUTHENTICATION:
            entry.add_result(calls.Result(False, code=refusal.code))
        self._record(exchange)

    def _record(self, exchange: Exchange) -> None:
        if exchange.entry.result == "login_failed":
            if exchange.client.is_oneflow:
                return
            self.admission.count_failure(exchange.client, exchange.session)
        self.log.write(exchange.entry)


async def _close_connection(_request: web.Request, response: web.StreamResponse) -> None:
    """Leave no idle connection, on which a request could meet a restart."""
    response.force_close()
    response.headers["Connection"] = "close"


def _refuse_call(method: str, refusal: Refusal) -> web.Response:
    return web.Response(body=calls.encode_refusal(method, refusal), content_type="text/xml", charset="utf-8")


def _refuse_flow(refusal: Refusal) -> web.Response:
    if isinstance(refusal, Overload):
        return web.Response(status=429, text=str(refusal), headers={"Retry-After": "1"})
    return web.Response(status=oneflow.status_of(refusal), text=str(refusal))


async def _read_start(response: aiohttp.ClientResponse) -> bytes:
    try:
        return await response.content.readexactly(CHUNK_BYTES)
    except asyncio.IncompleteReadError as short:
        return short.partial


async def _relay(
    request: web.Request, response: aiohttp.ClientResponse, start: bytes, masker: Filter | None = None
) -> web.StreamResponse:
    """Pass a response on, with only one chunk in memory."""
    headers = {"Content-Type": response.headers.get("Content-Type", "text/plain")}
    # The load balancers send a request again after a 503.
    status = 502 if response.status == 503 else response.status
    if response.content.at_eof():
        return web.Response(status=status, body=masker.feed(start, is_last=True) if masker else start, headers=headers)
    relayed = web.StreamResponse(status=status, headers=headers)
    relayed.content_length = None if masker else response.content_length
    try:
        await relayed.prepare(request)
        while start:
            await relayed.write(masker.feed(start, is_last=False) if masker else start)
            start = await response.content.read(CHUNK_BYTES)
        if masker:
            await relayed.write(masker.feed(b"", is_last=True))
    except ERRORS:
        if request.transport:
            request.transport.abort()
    return relayed
