# SPDX-License-Identifier: Apache-2.0
"""nebula-ha audit, from the command line through the responder to log files."""

import argparse
import json
import random
import time
import tracemalloc
from datetime import date, datetime, timedelta

import pytest
from ansible_collections.nebula.ha.plugins.daemons.command import audit, cli, commands, responder

ENTRY = {"user": "alice", "address": "192.0.2.7", "via": "api", "action": "vm.action stop", "objects": ["vm 12"]}


def entry(at, **changes):
    return {"time": at, **ENTRY, "result": "ok", "message": "", "account": "", **changes}


def write(path, *entries):
    path.write_text("".join(json.dumps(one) + "\n" for one in entries))


@pytest.fixture
def run(monkeypatch, tmp_path, capsys):
    """Provide the command in a cloud whose hosts have their logs in tmp_path/NAME."""
    groups = {"fe1": "frontends", "fe2": "frontends", "node1": "nodes"}
    hosts = {name: {"address": name, "groups": [group]} for name, group in groups.items()}
    config = commands.Config("fe1", hosts, {}, [], 0)
    for name in config.frontends:
        (tmp_path / name).mkdir()

    def ask(_source, address, request, _timeout, _connect_s):
        monkeypatch.setattr(audit, "DIRECTORY", tmp_path / address)
        return responder.respond(vars(config), json.dumps(request).encode())

    monkeypatch.setattr(commands.Config, "read", lambda _path: config)
    monkeypatch.setattr(commands.protocol, "ask", ask)
    monkeypatch.setattr(commands.protocol, "PARALLEL", 1)
    monkeypatch.setattr(cli.os, "geteuid", lambda: 0)
    return lambda *words: (cli.main(["audit", *words]), *capsys.readouterr())


def test_logs_of_all_front_ends_are_merged_and_a_cut_is_reported(run, tmp_path):
    write(tmp_path / "fe1/changes.jsonl.1", entry(1))
    write(tmp_path / "fe1/refusals.jsonl", entry(3, user="eve", objects=[], result="refused", message="too large"))
    write(tmp_path / "fe2/changes.jsonl", entry(2, user="bob"))
    status, out, err = run("--limit=3")
    assert (status, err) == (0, "")
    assert [line[21:] for line in out.splitlines()] == [
        "USER   ADDRESS    VIA  ACTION          OBJECT  RESULT",
        "eve    192.0.2.7  api  vm.action stop  -       refused: too large",
        "bob    192.0.2.7  api  vm.action stop  vm 12   ok",
        "alice  192.0.2.7  api  vm.action stop  vm 12   ok",
    ]
    _status, out, err = run("--vm=12", "--limit=1", "--json")
    assert json.loads(out) == {"entries": [entry(2, user="bob", host="fe2")], "missing": {}, "truncated": True}
    assert "cut after the newest 1" in err
    assert run("--since=1h")[:2] == run("--user=al")[:2] == (0, "No entries were found.\n")
    assert run("--since=1h", "--until=2h")[0] == 3


def test_call_of_a_portal_names_its_account_and_is_found_by_both_names(run, tmp_path):
    earlier_release = {key: value for key, value in entry(1).items() if key != "account"}
    write(tmp_path / "fe1/changes.jsonl", earlier_release, entry(2, account="billing"))

    def list_ways(option):
        return [line.split()[2:5:2] for line in run(option)[1].splitlines()[1:]]

    assert list_ways("--vm=12") == list_ways("--user=alice") == [["alice", "api:billing"], ["alice", "api"]]
    assert list_ways("--user=billing") == [["alice", "api:billing"]]


def test_period_is_stated(run):
    assert run("--since=20261231")[2] == "Period: from 2026-12-31 00:00:00 until now, local time.\n"
    assert run("--until=20261231T1430")[2] == "Period: until 2026-12-31 14:30:00, local time.\n"


def test_missing_front_end_is_named_and_the_others_are_shown(run, tmp_path):
    write(tmp_path / "fe1/changes.jsonl", entry(1))
    (tmp_path / "fe2").rmdir()
    status, out, err = run()
    assert (status, "alice" in out, err) == (1, True, "fe2 is missing: it has no audit log (run nebula.ha.site).\n")


def test_link_is_not_followed(run, tmp_path):
    write(tmp_path / "other", entry(1))
    (tmp_path / "fe1/changes.jsonl").symlink_to(tmp_path / "other")
    assert run()[:2] == (1, "No entries were found.\n")


def test_file_that_is_being_rotated_is_read_once(run, tmp_path):
    write(tmp_path / "fe1/changes.jsonl", entry(1))
    (tmp_path / "fe1/changes.jsonl.1").hardlink_to(tmp_path / "fe1/changes.jsonl")
    assert run()[1].count("alice") == 1


def test_users_text_controls_neither_the_terminal_nor_the_columns(run, tmp_path):
    text = "a  b\x1b[2J\x9b\u202e\ud800"
    write(tmp_path / "fe1/refusals.jsonl", entry(1, user=text, action=text, objects=[text], message=f"\r\n{text}"))
    _titles, row = run()[1].splitlines()
    assert row.isprintable() and row.split()[3] == ENTRY["address"]
    assert run("--json")[1].strip().isprintable()


@pytest.mark.parametrize("seed", range(10))
def test_search_equals_a_plain_filter_despite_damaged_lines(seed, tmp_path, monkeypatch):
    rng = random.Random(seed)
    monkeypatch.setattr(audit, "DIRECTORY", tmp_path)
    monkeypatch.setattr(audit, "BLOCK_BYTES", rng.randrange(200, 2000))
    users, results = ["al", "alice", "josé", 'a"\\b', "", "ok"], ["ok", "failed", "login_failed"]
    entries = [
        entry(at, user=rng.choice(users), objects=[f"vm {rng.choice([0, 1, 12])}"], result=rng.choice(results))
        for at in range(200)
    ]
    for at, one in enumerate(entries):
        line = json.dumps(one).encode()
        damage = rng.choice([b"", line[: rng.randrange(len(line))], rng.randbytes(9), b"[]", b"{}", bytes(3000)])
        with (tmp_path / (rng.choice(audit.LOGS) + audit.ROTATIONS[9 - at // 20])).open("ab") as file:
            file.write(b"\n" * bool(file.tell()) + line + b"\n" + damage)
    for _round in range(20):
        limit, since, until = rng.randrange(1, 200), rng.randrange(-50, 100), rng.randrange(100, 250)
        user, vm, result = (rng.choice([None, rng.choice(values)]) for values in (users, [0, 1], results))
        expected = [
            one
            for one in reversed(entries[max(since, 0) : until + 1])
            if user in (None, one["user"]) and result in (None, one["result"])
            if vm is None or one["objects"] == [f"vm {vm}"]
        ]
        assert audit.read_logs(audit.Query(limit, since, until, user, vm, result))["entries"] == expected[: limit + 1]


@pytest.mark.parametrize("option", ["--limit=10", "--user=bob", "--vm=1", "--until=1970-01-03"])
def test_large_log_is_neither_parsed_nor_held_in_memory(option, run, tmp_path, monkeypatch):
    (tmp_path / "fe1/changes.jsonl").write_text((json.dumps(entry(1e9)) + "\n") * 50_000)
    parsed, parse = [], audit.parse_line
    monkeypatch.setattr(audit, "parse_line", lambda line: parsed.append(1) or parse(line))
    tracemalloc.start()
    try:
        assert run(option)[0] == 0
        assert tracemalloc.get_traced_memory()[1] < 3 * 2**20
    finally:
        tracemalloc.stop()
    assert len(parsed) < 100


def test_times_are_read_as_typed():
    midnight = datetime.fromisoformat(str(date.today()))
    for text, expected in {
        "2h": time.time() - 7200,
        "3 Days ago": time.time() - 3 * 86400,
        "90": time.time() - 90,
        "86400": time.time() - 86400,
        "6m": time.time() - 360,
        "6M": time.time() - 182.625 * 86400,
        "1 year ago": time.time() - 365.25 * 86400,
        "20261231": datetime(2026, 12, 31).timestamp(),
        "today": midnight.timestamp(),
        "9:30": midnight.replace(hour=9, minute=30).timestamp(),
        "yesterday 9:00": (midnight - timedelta(hours=15)).timestamp(),
        "2027-01-31": datetime(2027, 1, 31).timestamp(),
        "2001-09-09 01:46:40 UTC": 1e9,
        "2001-09-09T03:46:40+02:00": 1e9,
    }.items():
        assert cli.parse_time(text) == pytest.approx(expected, abs=30), text


@pytest.mark.parametrize("text", ["2026", "1430", "261231", "31122026", "20261331", "202612311430", "31.12"])
def test_number_that_may_be_a_date_is_not_read_as_an_age(text):
    with pytest.raises(argparse.ArgumentTypeError, match="is not a time"):
        cli.parse_time(text)


def test_date_is_no_duration():
    with pytest.raises(argparse.ArgumentTypeError, match="but a date"):
        cli.parse_duration("20261231")


@pytest.mark.parametrize("option", ["--since=soon", "--since=2027-02-30", "--since=", "--vm=web", "--limit=10001"])
def test_invalid_option_is_named(option, capsys):
    with pytest.raises(SystemExit, match="3"):
        cli.main(["audit", option])
    assert "{}: '{}' is not".format(*option.split("=")) in capsys.readouterr().err
