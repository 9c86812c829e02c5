# SPDX-License-Identifier: Apache-2.0
"""Health checks of the caches, against working and broken memcached test doubles."""

from __future__ import annotations

import socket
from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import cache

from tests.support.ports import free_port

from ..clouds import Case, all_of, assert_catalog_is_covered, assert_reported, probe_fails
from ..probing import LOOPBACK, run_probe

CASES = {
    "one cache is dead": Case(
        probe_fails("cache1", "cache"),
        {"cache_dead": ["cache1"]},
        "degraded",
        ("cache1", "down", "memcached unresponsive"),
        ["connection refused"],
    ),
    "all caches are dead": Case(
        all_of(
            probe_fails("cache1", "cache"),
            lambda scenario: scenario.unreachable("cache2"),
            *(probe_fails(f"fe{n}", "web_cache") for n in (1, 2, 3)),
        ),
        {
            "caches_dead": [None],
            "machine_unreachable": ["cache2"],
            "cache_dead": ["cache1"],
            "web_without_cache": ["fe1", "fe2", "fe3"],
        },
        "no_service",
        ("cache2", "down", "unreachable"),
        ["(cache1, cache2)"],
    ),
    "the caches are unreachable by SSH but serve the web hosts": Case(
        lambda scenario: scenario.unreachable("cache1", "cache2"),
        {"machine_unreachable": ["cache1", "cache2"]},
        "degraded",
        ("cache2", "down", "unreachable"),
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_cache_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, cache.KINDS)


def memcached(connection: socket.socket, stored: bytes = b"STORED", keeps: bool = True) -> None:
    values: dict[bytes, bytes] = {}
    with connection.makefile("rwb") as stream:
        for line in stream:
            words = line.split()
            if words[0] == b"version":
                response = b"VERSION 1.6.18"
            elif words[0] == b"set":
                values[words[1]] = stream.readline().strip() if keeps else stream.readline()[:0]
                response = stored
            elif words[0] == b"get":
                value = values.get(words[1])
                response = b"VALUE " + words[1] + b" 0 2\r\n" + value + b"\r\nEND" if value else b"END"
            else:
                response = b"DELETED" if values.pop(words[1], None) else b"NOT_FOUND"
            stream.write(response + b"\r\n")
            stream.flush()


def test_cache_probe_returns_the_version(serve: Callable[..., int]) -> None:
    assert run_probe(cache.probe_cache, address=LOOPBACK, port=serve(memcached)) == {
        "version": "1.6.18",
        "failure": None,
    }


@pytest.mark.parametrize(
    ("handle", "message"),
    [
        (lambda connection: None, "the connection was closed"),
        (lambda connection: connection.sendall(b"HTTP/1.1 400\r\n"), "unexpected response"),
        (
            partial(memcached, stored=b"SERVER_ERROR out of memory"),
            "cannot store a test key (SERVER_ERROR out of memory)",
        ),
        (partial(memcached, keeps=False), "cannot read the test key back"),
    ],
)
def test_cache_probe_reports_bad_responses(serve: Callable[..., int], handle: Any, message: str) -> None:
    failure = run_probe(cache.probe_cache, address=LOOPBACK, port=serve(handle))["failure"]
    assert message in failure or failure.startswith("connection reset"), failure


def test_cache_probe_reports_a_refused_connection() -> None:
    assert run_probe(cache.probe_cache, address=LOOPBACK, port=free_port())["failure"] == "connection refused"


def test_cache_probe_times_out_on_a_frozen_server() -> None:
    with socket.create_server((LOOPBACK, 0)) as server:
        assert (
            run_probe(cache.probe_cache, address=LOOPBACK, port=server.getsockname()[1], timeout=0.3)["failure"]
            == "timed out"
        )
