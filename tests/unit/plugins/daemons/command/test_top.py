# SPDX-License-Identifier: Apache-2.0
"""nebula-ha top, and the VMs' usage that it shares with monitoring."""

import json
import threading
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.command import cli, top
from ansible_collections.nebula.ha.plugins.daemons.lib.health import usage

from tests.support.monitored.records import COUNTERS, format_pool, format_record, format_vm

MIB = 2**20
PAUSED = dict.fromkeys(COUNTERS, 0)


def compute(*records, **vm):
    return usage.compute_usage(format_pool(format_vm(7, **vm)), format_pool(*records), 30)[0]


def test_values_have_the_units_of_their_keys():
    counters = {"DISKRDBYTES": 31, "DISKWRBYTES": 61, "DISKRDIOPS": 91, "DISKWRIOPS": 121, "NETRX": 151, "NETTX": 181}
    assert compute(format_record(7, 0, CPU=100), format_record(7, 30, CPU=200, MEMORY=2048, **counters)) == {
        "id": 7,
        "name": "web",
        "owner": "alice",
        "host": "node1",
        "cpu_cores": 1.5,
        "memory_bytes": 2 * MIB,
        "read_bytes_per_s": 1,
        "written_bytes_per_s": 2,
        "reads_per_s": 3,
        "writes_per_s": 4,
        "received_bytes_per_s": 5,
        "sent_bytes_per_s": 6,
        "space_bytes": 1024 * MIB,
    }


@pytest.mark.parametrize(
    ("written", "rate"),
    [
        pytest.param({0: 9000, 30: 9300, 60: 9600, 90: 9900}, 10, id="steady"),
        pytest.param({0: 9000, 30: 9000, 60: 9000}, 0, id="idle"),
        pytest.param({0: 9000, 30: 9300, 60: 5, 90: 305}, 10, id="migrated"),
        pytest.param({0: 9000, 30: 9300, 60: None, 90: 9900}, 10, id="paused"),
        pytest.param({0: 9000, 30: 9300, 60: 9600, 80: 9600}, 10, id="disks' sizes last"),
        pytest.param({25: 9000, 30: 9300, 60: 9600, 90: 9900}, 10, id="disks' sizes first"),
        pytest.param({0: 9000, 30: 5}, None, id="just restarted"),
        pytest.param({0: 9000}, None, id="new leader"),
        pytest.param({0: 9000, 30: "nan", 60: "inf", 90: "1e308"}, None, id="no numbers"),
    ],
)
def test_rate_ignores_resets_and_repeated_records(written, rate):
    values = {at: PAUSED if count is None else {"DISKWRBYTES": count} for at, count in written.items()}
    assert compute(*(format_record(7, at, **own) for at, own in values.items()))["written_bytes_per_s"] == rate


@pytest.mark.parametrize("size", ["", "x", -1, "9" * 400])
def test_disk_with_an_impossible_size_is_not_counted(size):
    assert compute(mib=size)["space_bytes"] == 0


def test_stopped_vm_uses_only_space():
    found = compute(format_record(7, 0, CPU=100), state=8)
    assert [name for name, measure in usage.MEASURES.items() if measure.of(found) is not None] == ["space"]


@pytest.mark.parametrize(
    ("value", "unit", "text"),
    [
        (26 * MIB, "B", "26.0 MiB"),
        (999, "B/s", "999 B/s"),
        (1023 * MIB, "B/s", "1.0 GiB/s"),
        (0.987, "cores", "0.99 cores"),
        (1500.4, "IOPS", "1500 IOPS"),
    ],
)
def test_value_is_formatted_with_its_unit(value, unit, text):
    assert usage.format_value(value, unit) == text


@pytest.fixture
def zone(monkeypatch, tmp_path):
    """fe1 follows, fe2 hangs, and fe3 leads."""
    ended = threading.Event()
    zone = SimpleNamespace(states={"fe1": top.ServerState.FOLLOWER, "fe3": top.ServerState.LEADER}, windows=[])
    zone.vms = [format_vm(1, "new"), format_vm(2, "計算機"), format_vm(3, "db\x9b2J\u202e" + "x" * 99, mib=4096)]
    records = [
        *(format_record(2, at, CPU=99.5) for at in (0, 30)),
        *(format_record(3, at, DISKWRBYTES=at * 26 * MIB) for at in (0, 30)),
    ]

    def connect(endpoint, _session, _timeout):
        def call(method, *arguments):
            assert endpoint == "fe3"
            if method == "one.vmpool.info":
                return format_pool(*zone.vms)
            zone.windows.append(arguments[1])
            return format_pool(*records)

        def raft_status():
            return SimpleNamespace(state=zone.states[endpoint] if endpoint in zone.states else ended.wait())

        return SimpleNamespace(call=call, raft_status=raft_status)

    (tmp_path / "auth").write_text("oneadmin:password\n")
    servers = [{"endpoint": name} for name in ("fe1", "fe2", "fe3")]
    config = top.Config("fe1", {}, {"frontend": {"auth_file": str(tmp_path / "auth")}}, servers, 0)
    monkeypatch.setattr(top.Config, "read", lambda _path: config)
    monkeypatch.setattr(top, "Client", connect)
    monkeypatch.setattr(usage, "MONITORD_CONF", tmp_path / "monitord.conf")
    monkeypatch.setattr(cli.os, "geteuid", lambda: 0)
    monkeypatch.setattr(cli.os, "nice", Mock())
    yield zone
    ended.set()


@pytest.mark.usefixtures("zone")
def test_table_is_ranked_aligned_and_free_of_control_characters(capsys):
    assert cli.main(["top"]) == 0
    out, err = capsys.readouterr()
    assert out.splitlines() == [
        "ID  NAME                          OWNER  HOST          CPU   MEMORY        DISK  IOPS  NETWORK    SPACE",
        " 2  計算機                        alice  node1  0.99 cores  1.0 MiB       0 B/s     0    0 B/s  1.0 GiB",
        " 3  db?2J?xxxxxxxxxxxxxxxxxxx...  alice  node1  0.00 cores  1.0 MiB  26.0 MiB/s     0    0 B/s  4.0 GiB",
        " 1  new                           alice  node1           -        -           -     -        -  1.0 GiB",
    ]
    assert "not measured" in err


@pytest.mark.usefixtures("zone")
@pytest.mark.parametrize(("options", "numbers"), [(["--sort=disk"], [3, 2, 1]), (["--sort=space", "--limit=1"], [3])])
def test_json_is_sorted_and_limited(capsys, options, numbers):
    assert cli.main(["top", "--json", *options]) == 0
    assert [vm["id"] for vm in json.loads(capsys.readouterr().out)["vms"]] == numbers


def test_longer_period_of_the_probes_lengthens_the_window(zone):
    cli.main(["top"])
    usage.MONITORD_CONF.write_text("# MONITOR_VM = 5\nPROBES_PERIOD = [\n  STATE_VM = 5,\n  MONITOR_VM  = 300 ]\n")
    cli.main(["top"])
    assert zone.windows == [120, 1200]


def test_zone_without_a_leader_is_reported(zone, capsys):
    zone.states = dict.fromkeys(("fe1", "fe2", "fe3"), top.ServerState.CANDIDATE)
    assert cli.main(["top"]) == cli.FAILED
    assert "no leader responds" in capsys.readouterr().err


@pytest.mark.usefixtures("zone")
def test_top_raises_its_priority_because_it_serves_busy_hosts():
    cli.main(["top"])
    cli.os.nice.assert_called_once_with(cli.STATUS_NICE)


def test_every_measure_can_be_selected():
    assert tuple(usage.MEASURES) == cli.MEASURES
