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

from ..clouds import Case, all_of, assert_catalog_is_covered, assert_reported, fails
from ..probing import HERE, ask

CASES = {
    "one cache is dead": Case(
        fails("cache1", "cache"),
        {"cache_dead": ["cache1"]},
        "degraded",
        ("cache1", "down", "memcached unresponsive"),
        ["connection refused"],
    ),
    "all caches are dead": Case(
        all_of(
            fails("cache1", "cache"),
            lambda scene: scene.unreachable("cache2"),
            *(fails(f"fe{n}", "web_cache") for n in (1, 2, 3)),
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
        lambda scene: scene.unreachable("cache1", "cache2"),
        {"machine_unreachable": ["cache1", "cache2"]},
        "degraded",
        ("cache2", "down", "unreachable"),
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_cache_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_every_problem_code_and_next_step_has_a_case() -> None:
    assert_catalog_is_covered(CASES, cache.KINDS)


def memcached(connection: socket.socket, stored: bytes = b"STORED", keeps: bool = True) -> None:
    values: dict[bytes, bytes] = {}
    with connection.makefile("rwb") as stream:
        for line in stream:
            words = line.split()
            if words[0] == b"version":
                answer = b"VERSION 1.6.18"
            elif words[0] == b"set":
                values[words[1]] = stream.readline().strip() if keeps else stream.readline()[:0]
                answer = stored
            elif words[0] == b"get":
                value = values.get(words[1])
                answer = b"VALUE " + words[1] + b" 0 2\r\n" + value + b"\r\nEND" if value else b"END"
            else:
                answer = b"DELETED" if values.pop(words[1], None) else b"NOT_FOUND"
            stream.write(answer + b"\r\n")
            stream.flush()


def test_cache_probe_returns_the_version(serve: Callable[..., int]) -> None:
    assert ask(cache.probe_cache, address=HERE, port=serve(memcached)) == {"version": "1.6.18", "failure": None}


@pytest.mark.parametrize(
    ("talk", "said"),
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
def test_cache_probe_reports_bad_responses(serve: Callable[..., int], talk: Any, said: str) -> None:
    failure = ask(cache.probe_cache, address=HERE, port=serve(talk))["failure"]
    assert said in failure or failure.startswith("connection reset"), failure


def test_cache_probe_reports_a_refused_connection() -> None:
    assert ask(cache.probe_cache, address=HERE, port=free_port())["failure"] == "connection refused"


def test_cache_probe_times_out_on_a_frozen_server() -> None:
    with socket.create_server((HERE, 0)) as server:
        assert ask(cache.probe_cache, address=HERE, port=server.getsockname()[1], timeout=0.3)["failure"] == "timed out"
