# SPDX-License-Identifier: Apache-2.0
"""The NTP servers that a host would lose to chrony."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.time_servers import list_replaced_servers
from hypothesis import given, settings
from hypothesis import strategies as st

TIMESYNCD, MAIN = {"lib/systemd/systemd-timesyncd": ""}, "etc/systemd/timesyncd.conf"
NTPSEC = "pool 0.debian.pool.ntp.org iburst\n#server old\nserver -4 a iburst # ours\nserver 127.127.1.0\n"


def list_servers(root, files):
    for path, text in files.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)
    return list_replaced_servers(root)


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({**TIMESYNCD, MAIN: "[Time]\nNTP=ntp.example.org\n# Only this one responds.\n"}, ["ntp.example.org"]),
        ({**TIMESYNCD, MAIN: "[Time]\n#NTP=\nFallbackNTP=0.debian.pool.ntp.org ntp.ubuntu.com\n"}, []),
        ({**TIMESYNCD, MAIN: "[Time]\nFallbackNTP=a\n"}, ["a"]),
        ({**TIMESYNCD, MAIN: "[Time]\nNTP=a\nFallbackNTP=c", "run/systemd/netif/state": "NTP=b\n"}, ["a", "b"]),
        (
            {
                **TIMESYNCD,
                MAIN: "[Time]\nNTP=a",
                "usr/lib/systemd/timesyncd.conf.d/2.conf": "[Time]\nNTP=b",
                "etc/systemd/timesyncd.conf.d/2.conf": "[Time]\nNTP=d",
                "run/systemd/timesyncd.conf.d/1.conf": "[Time]\nNTP=\nNTP=c",
            },
            ["c", "d"],
        ),
        ({"usr/sbin/ntpd": "", "etc/ntpsec/ntp.conf": NTPSEC}, ["a"]),
        ({"usr/sbin/openntpd": "", "etc/openntpd/ntpd.conf": "servers a\n"}, ["a"]),
        ({MAIN: "[Time]\nNTP=a", "etc/ntpsec/ntp.conf": NTPSEC}, []),
    ],
)
def test_own_servers_of_an_installed_service_are_listed(tmp_path, files, expected):
    assert list_servers(tmp_path, files) == expected


@settings(max_examples=30, derandomize=True, deadline=None)
@given(
    st.lists(st.sampled_from(["ntp.example.org", "192.0.2.1", "2001:db8::1"]), unique=True),
    st.sampled_from([" ", "\t", ", ", " \\\n  ", "\nNTP = ", "\r\n; a comment\r\nNTP="]),
)
def test_servers_are_read_however_they_are_separated(tmp_path_factory, servers, separator):
    files = {**TIMESYNCD, MAIN: f"[Time]\nNTP={separator.join(servers)}\n"}
    assert list_servers(tmp_path_factory.mktemp("root"), files) == servers
