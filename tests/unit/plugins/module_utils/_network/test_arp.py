# SPDX-License-Identifier: Apache-2.0
"""The scan sends RFC 5227 probes, and collects the senders of ARP packets."""

from __future__ import annotations

import socket

from plugins.module_utils._network import arp

OWN, OTHER = bytes.fromhex("020000000001"), bytes.fromhex("020000000002")


class Link(socket.socket):
    """A link on which 192.0.2.10 responds, and another host's probe arrives for every other address."""

    def __init__(self, pair):
        super().__init__(fileno=pair[0].detach())
        self.peer, self.sent = pair[1], []

    def bind(self, address):
        assert address == ("eno1", 0)

    def getsockname(self):
        return "eno1", 0, 0, 1, OWN

    def send(self, frame):
        self.sent.append(frame)
        sender = frame[38:42] if frame[38:42] == socket.inet_aton("192.0.2.10") else bytes(4)
        self.peer.send(frame[:22] + OTHER + sender + frame[32:])


def test_scan_reports_only_addresses_that_respond(monkeypatch):
    link = Link(socket.socketpair(type=socket.SOCK_DGRAM))
    monkeypatch.setattr(arp.socket, "socket", lambda *_arguments: link)
    monkeypatch.setattr(arp, "LAST_REPLY_S", 0.01)
    with link.peer:
        assert arp.scan("eno1", ["192.0.2.9", "192.0.2.10", "192.0.2.12"], 1000) == {"192.0.2.10"}
    expected = "ffffffffffff 020000000001 0806 0001 0800 06 04 0001 020000000001 00000000 000000000000 c0000209"
    assert len(link.sent) == 3 and link.sent[0] == bytes.fromhex(expected)
