# SPDX-License-Identifier: Apache-2.0
"""How the values that users give to variables are parsed for preflight and the roles."""

from __future__ import annotations

import re
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import keep_unchanged
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import InvalidSetting
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS, read
from hypothesis import given, settings
from hypothesis import strategies as st

OPTIONAL = [name for name, setting in SETTINGS.items() if setting.reader is not keep_unchanged]
NTP = ["ntp1.example.org", "ntp2.example.org"]


@pytest.mark.parametrize(
    ("variable", "raw", "normalized"),
    [
        ("one_rpc_connections", "400", 400),
        ("one_rpc_connections", " 400\r\n", 400),
        ("one_rpc_connections", "\ufeff'400'", 400),
        ("one_xmlrpc_timeout_ms", "1_000", 1000),
        ("one_api_port", "8443", 8443),
        *(("one_adopt", word, True) for word in (True, 1, "true", "True", "yes", "on", "1")),
        *(("one_adopt", word, False) for word in (False, 0, "false", "No", "off", "0")),
        ("one_ntp_servers", "ntp1.example.org,ntp2.example.org", NTP),
        ("one_ntp_servers", "ntp1.example.org ntp2.example.org", NTP),
        ("one_ntp_servers", "['ntp1.example.org', \"ntp2.example.org\"]", NTP),
        ("one_ntp_servers", ["ntp1.example.org, ntp2.example.org", None], NTP),
        ("one_ntp_servers", "ntp1.example.org", NTP[:1]),
        (
            "one_ntp_servers",
            ["ntp1.example.org prefer minpoll 4", NTP[1]],
            ["ntp1.example.org prefer minpoll 4", NTP[1]],
        ),
        ("one_trusted_sources", "192.0.2.200; 198.51.100.0/24", ["192.0.2.200", "198.51.100.0/24"]),
        ("one_server_accounts", {"billing": "192.0.2.201", "idle": None}, {"billing": ["192.0.2.201"], "idle": []}),
        ("one_leaving", "node3", ["node3"]),
        ("one_ceph_monitors", "192.0.2.71, mon2:3300;mon3", ["192.0.2.71", "mon2:3300", "mon3"]),
        ("one_workarounds_off", "parting", ["parting"]),
        ("one_workarounds_off", "['Reset-Guard', 'logs']", ["reset_guard", "logs"]),
        ("one_virtual_ip", " 192.0.2.10 ", "192.0.2.10"),
        ("one_virtual_ip", "[2001:db8::10]", "2001:db8::10"),
        ("one_service_name", "cloud.example.org.", "cloud.example.org"),
        ("one_service_name", "2001:db8::10", "2001:db8::10"),
        ("one_service_name", "wolke-münchen.example.org", "xn--wolke-mnchen-jlb.example.org"),
        ("one_service_name", "WOLKE-MU\u0308NCHEN.example.org", "xn--wolke-mnchen-jlb.example.org"),
        ("one_timezone", "America/New_York ", "America/New_York"),
        ("one_timezone", "US/Eastern", "America/New_York"),
        ("one_timezone", "Europe/Bratislava", "Europe/Bratislava"),
        ("one_timezone", "UTC", "UTC"),
        ("one_timing", "Fast", "fast"),
        ("one_datastore_fstype", "NFS", "nfs"),
        ("one_zone_name", 42, "42"),
        ("one_zone_name", "Zone #1", "Zone #1"),
        ("one_zone_name", "Zone\u00a0Zu\u0308rich", "Zone Zürich"),
        ("one_db_password", " kept as it is ", " kept as it is "),
    ],
)
def test_inventory_values_are_normalized(variable: str, raw: Any, normalized: Any) -> None:
    found = read(variable, raw)
    assert (found, type(found)) == (normalized, type(normalized))


@pytest.mark.parametrize(
    ("variable", "raw", "phrase"),
    [
        # 250.000 is ambiguous: 250000 or 250, depending on the locale. INI inventories turn it into a float or a tuple.
        *(("one_log_retention", raw, "only digits") for raw in ("250.000", 250.0, "250,000", (250, 0))),
        ("one_rpc_port", 65536, "from 1 to 65535"),
        ("one_rpc_port", "9" * 5000, "only digits"),
        ("one_adopt", "maybe", "write true or false"),
        ("one_adopt", 2, "write true or false"),
        ("one_timing", "quick", "choose one of default, fast, upstream"),
        ("one_timezone", "Europe/Frankfurt", "timedatectl list-timezones"),
        ("one_timezone", "europe/berlin", "write Europe/Berlin, if"),
        ("one_timezone", "America/New York", "write America/New_York, if"),
        ("one_timezone", "../localtime", "timedatectl list-timezones"),
        # With this time zone name, /etc/localtime would link to itself.
        ("one_timezone", "localtime", "no such time zone"),
        ("one_service_name", "https://cloud.example.org/", "write only cloud.example.org"),
        ("one_service_name", "cloud.example.org:8443", "write only cloud.example.org"),
        ("one_service_name", "cloud.example.org/login", "write only cloud.example.org"),
        ("one_service_name", "https://[", "write only the name"),
        ("one_service_name", "cloud.example.org, www.example.org", "write one name"),
        ("one_service_name", "*.example.org", "write one name"),
        # Python implements IDNA 2003, which would turn a host name with ß into a different one, with ss.
        ("one_service_name", "straße.example.org", "the xn-- form"),
        ("one_service_name", "a..ü", "the xn-- form"),
        ("one_ceph_monitors", "rbd://mon1/one", "write only mon1"),
        ("one_ceph_monitors", ["mon1:99999"], "from 1 to 65535"),
        ("one_ntp_servers", "https://ntp1.example.org", "write only ntp1.example.org"),
        ("one_ntp_servers", {"ntp1.example.org": None}, "in brackets"),
        (
            "one_workarounds_off",
            ["parting", "partin"],
            "no workaround named partin; choose from api_gate, backup_ids, ",
        ),
        ("one_zone_name", ["a"], "a single value"),
        ("one_datastore_source", "a\nb", "one line"),
        ("one_zone_name", "Berlin # the first", "its own line"),
        # How Ansible decodes a byte that is not valid UTF-8.
        ("one_zone_name", "Z\udcfcrich", "save the file as UTF-8"),
    ],
)
def test_invalid_inventory_value_is_rejected_with_a_suggested_fix(variable: str, raw: Any, phrase: str) -> None:
    found = read(variable, raw)
    assert isinstance(found, InvalidSetting)
    assert found.fault.variable == variable and phrase in found.fault.sentence


@pytest.mark.parametrize("empty", [None, "", " \r\n", "\ufeff", "''", [], [None, ""]])
def test_empty_value_selects_the_default(empty: Any) -> None:
    assert {name: read(name, empty) for name in OPTIONAL} == {name: SETTINGS[name].default for name in OPTIONAL}


ANY_INPUT = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text() | st.from_regex(r"[\w.:/@\[\]' -]{1,30}"),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=3), inner, max_size=2),
    max_leaves=4,
)


@settings(max_examples=400)
@given(st.sampled_from(OPTIONAL), ANY_INPUT)
def test_any_inventory_value_is_parsed_or_rejected_without_a_crash(variable: str, raw: Any) -> None:
    found = read(variable, raw)
    if isinstance(found, InvalidSetting):
        assert found.fault.problem and found.fault.fix and found.fault.sentence.encode()
    else:
        assert read(variable, found) == found, "parsing is idempotent"


@pytest.mark.parametrize(
    ("variable", "raw", "normalized"),
    [
        ("one_ceph_disks", "sdb, /dev/sdb nvme0n1", ["/dev/sdb", "/dev/nvme0n1"]),
        ("one_ceph_disks", ["/dev/disk/by-path/pci-0:1.2"], ["/dev/disk/by-path/pci-0:1.2"]),
        ("one_ceph_wipe", "one1:sdb,one2:/dev/by-path/pci-0:1", ["one1:/dev/sdb", "one2:/dev/by-path/pci-0:1"]),
        *(("one_ceph_disks", raw, None) for raw in ("/dev/sd*", "/dev/sd[bc]1", "/srv/disk", "dev/sdb", True)),
        *(("one_ceph_wipe", raw, None) for raw in (True, "true", "/dev/sdb", "/dev/a:b", "one1:", "one1:sd?")),
        *(("one_ceph_wipe", raw, None) for raw in ("one1:''", "one1:[,one2:sdb")),
    ],
)
def test_ceph_disks_must_be_single_device_paths(variable: str, raw: Any, normalized: list[str] | None) -> None:
    found = read(variable, raw)
    assert isinstance(found, InvalidSetting) if normalized is None else found == normalized


DISK_TEXT = st.lists(st.sampled_from(["one1:", "sdb", "/dev/", *":/*[], '\"\n"]), max_size=6).map("".join)


@settings(max_examples=150)
@given(DISK_TEXT | st.lists(DISK_TEXT | st.none() | st.integers(), max_size=3))
def test_any_disk_input_gives_single_devices_or_is_rejected(raw: Any) -> None:
    for variable, prefix in (("one_ceph_disks", ""), ("one_ceph_wipe", "[^:/]+:")):
        found = read(variable, raw)
        assert isinstance(found, InvalidSetting) or all(re.fullmatch(rf"{prefix}/dev/[^*\s]+", one) for one in found)


@pytest.mark.parametrize("raw", ["billing:s3cret", {"billing": "s3cret"}, {"billing": ["0.0.0.0/0"]}, {"a": "::/00"}])
def test_server_account_needs_addresses_and_its_error_quotes_no_password(raw):
    found = read("one_server_accounts", raw)
    assert isinstance(found, InvalidSetting)
    assert "s3cret" not in found.fault.sentence


@pytest.mark.parametrize("source", ["192.0.2.201/24", "192.0.2.201/255.255.255.0", "192.0.2.201/31", "2001:db8::c9/64"])
def test_portal_address_with_a_prefix_length_is_refused_and_the_advised_form_is_accepted(source):
    sentence = read("one_server_accounts", {"billing": ["198.51.100.0/28", source]}).fault.sentence
    assert f"{source} means all of" in sentence
    advised = re.search(r"as in \[(.*)\]", sentence)[1]
    assert read("one_server_accounts", {"billing": [advised]}) == {"billing": [source.partition("/")[0]]}


@pytest.mark.parametrize("source", ["192.0.2.200/29", "192.0.2.201/32", "2001:db8::/64", "fe80::1%eno1"])
def test_portals_may_have_a_true_network(source):
    assert read("one_server_accounts", {"billing": [source]}) == {"billing": [source]}
