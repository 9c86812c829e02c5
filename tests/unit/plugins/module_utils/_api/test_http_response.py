# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from collections.abc import Callable

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.http_response import (
    MAX_HEAD_BYTES,
    HttpResponse,
    read_response,
)

WHOLE = b"HTTP/1.1 200 OK\r\nContent-Type: a\r\nContent-Length: 9\r\n\r\nsome text"


def pieces(text: bytes, size: int) -> Callable[[], bytes]:
    """Return a reader that delivers `size` bytes per call and then raises a connection reset."""
    waiting = [text[start : start + size] for start in range(0, len(text), size)]

    def more() -> bytes:
        if not waiting:
            raise ConnectionResetError
        return waiting.pop(0)

    return more


@pytest.mark.parametrize("size", [1, 7, 1000])
def test_response_is_read_in_chunks_of_any_size(size: int) -> None:
    assert read_response(pieces(WHOLE, size)) == HttpResponse(200, "OK", False, b"some text")


@pytest.mark.parametrize(
    ("text", "answer"),
    [
        (b"HTTP/1.0 503 Not Now\r\n\r\n", HttpResponse(503, "Not Now", False, b"")),
        (b"HTTP/1.1 200\r\nCONTENT-LENGTH:0\r\nconnection: Close\r\n\r\n", HttpResponse(200, "", True, b"")),
    ],
)
def test_minimal_responses_are_parsed(text: bytes, answer: HttpResponse) -> None:
    assert read_response(pieces(text, 1000)) == answer


@pytest.mark.parametrize("left_out", [1, 20])
def test_truncated_response_raises(left_out: int) -> None:
    with pytest.raises(ConnectionResetError):
        read_response(pieces(WHOLE[:-left_out], 1000))


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (b"SSH-2.0-x\r\n\r\n", "is not HTTP"),
        (b"HTTP/1.1 fine\r\n\r\n", "is not HTTP"),
        (b"HTTP/1.1 200 OK\r\n\r\n", "missing or excessive Content-Length"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", "missing or excessive Content-Length"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nsome texts", "missing or excessive Content-Length"),
        (b"x" * MAX_HEAD_BYTES + b"yy", "has oversized headers"),
    ],
)
def test_malformed_response_error_names_the_cause(text: bytes, said: str) -> None:
    with pytest.raises(ValueError, match=said):
        read_response(pieces(text, MAX_HEAD_BYTES + 1), max_bytes=9)
