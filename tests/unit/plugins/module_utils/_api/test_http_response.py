# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from collections.abc import Callable

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.http_response import (
    MAX_HEAD_BYTES,
    HttpResponse,
    read_response,
)

RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Type: a\r\nContent-Length: 9\r\n\r\nsome text"


def make_reader(text: bytes, size: int) -> Callable[[], bytes]:
    """Return a reader that delivers `size` bytes per call and then raises a connection reset."""
    chunks = [text[start : start + size] for start in range(0, len(text), size)]

    def read_chunk() -> bytes:
        if not chunks:
            raise ConnectionResetError
        return chunks.pop(0)

    return read_chunk


@pytest.mark.parametrize("size", [1, 7, 1000])
def test_response_is_read_in_chunks_of_any_size(size: int) -> None:
    assert read_response(make_reader(RESPONSE, size)) == HttpResponse(200, "OK", False, b"some text")


@pytest.mark.parametrize(
    ("text", "response"),
    [
        (b"HTTP/1.0 503 Not Now\r\n\r\n", HttpResponse(503, "Not Now", False, b"")),
        (b"HTTP/1.1 200\r\nCONTENT-LENGTH:0\r\nconnection: Close\r\n\r\n", HttpResponse(200, "", True, b"")),
    ],
)
def test_minimal_http_responses_are_parsed(text: bytes, response: HttpResponse) -> None:
    assert read_response(make_reader(text, 1000)) == response


@pytest.mark.parametrize("missing_bytes", [1, 20])
def test_truncated_http_response_raises_an_error(missing_bytes: int) -> None:
    with pytest.raises(ConnectionResetError):
        read_response(make_reader(RESPONSE[:-missing_bytes], 1000))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (b"SSH-2.0-x\r\n\r\n", "is not HTTP"),
        (b"HTTP/1.1 fine\r\n\r\n", "is not HTTP"),
        (b"HTTP/1.1 200 OK\r\n\r\n", "missing or excessive Content-Length"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", "missing or excessive Content-Length"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nsome texts", "missing or excessive Content-Length"),
        (b"x" * MAX_HEAD_BYTES + b"yy", "has oversized headers"),
    ],
)
def test_malformed_response_error_names_the_cause(text: bytes, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        read_response(make_reader(text, MAX_HEAD_BYTES + 1), max_bytes=9)
