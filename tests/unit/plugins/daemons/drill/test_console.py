"""A console counts only once guacd has the VM's screen."""

import contextlib
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.drill import console
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError

READY = b"HTTP/1.1 101 Switching Protocols\r\n\r\n\x81\x0c5.ready,1.$;"


@pytest.mark.parametrize(
    ("stream", "cause"),
    [
        (READY + b"4.size,1.0,3.720,3.400;", ""),
        (READY + b"4.size,1.0,1.0,1.0;", "no screen"),
        (READY + b"5.error,18.Aborted. See logs.,3.519;", "Aborted"),
        (b"HTTP/1.1 503 Service Unavailable\r\n\r\n", "503"),
    ],
)
def test_console_needs_a_screen(stream, cause):
    web = Mock()
    response = web.connect().getresponse()
    response.status, response.read.return_value = 200, b'{"data": "token"}'
    response.headers.get_all.side_effect = [["a=1; Secure", "b=2"], []]
    web.connect().sock.recv.side_effect = [*(bytes([one]) for one in stream), b""]
    with pytest.raises(CloudError, match=cause) if cause else contextlib.nullcontext():
        console.check(web, "ann", "secret", 7)
    assert web.connect().request.call_args.kwargs["headers"]["Cookie"] == "a=1; b=2"
