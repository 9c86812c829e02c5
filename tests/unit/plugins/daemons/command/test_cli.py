# SPDX-License-Identifier: Apache-2.0
"""The command line of nebula-ha, with made-up responses of the hosts."""

import json
import random
import subprocess
import tarfile
from pathlib import Path
from unittest import mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.cli import parse_arguments
from ansible_collections.nebula.ha.plugins.daemons.command import cli, commands, events

COMPLETION = Path(__file__).parents[5] / "roles/cli/files/completion.bash"


@pytest.fixture
def responses(monkeypatch, tmp_path):
    given = {name: {"unreachable": True, "msg": "timed out"} for name in ("fe1", "fe2", "fe3")}
    hosts = {name: {"address": name, "groups": ["frontends"]} for name in given}
    config = commands.Config("fe1", hosts, {"settings": {}, "share": None, "ceph": None}, [], 0)
    monkeypatch.setattr(commands.Config, "read", lambda _path: config)
    monkeypatch.setattr(commands.protocol, "ask_each", lambda *_arguments: given)
    monkeypatch.setattr(commands.report, "ROOT", tmp_path)
    monkeypatch.setattr(cli.os, "geteuid", lambda: 0)
    monkeypatch.setattr(cli.os, "nice", mock.Mock(side_effect=PermissionError))
    return given


@pytest.mark.usefixtures("responses")
@pytest.mark.parametrize(("command", "increments"), [("status", [-5]), ("events", [])])
def test_status_tries_to_raise_its_priority_and_events_does_not(command, increments, capsys):
    cli.main([command, "--json"])
    assert json.loads(capsys.readouterr().out)
    assert [call.args[0] for call in cli.os.nice.call_args_list] == increments


def test_durations_are_read_as_typed():
    rng = random.Random(1)
    for unit, seconds in {"": 1, "s": 1, " min": 60, "H": 3600, "d ": 86400}.items():
        for number in rng.sample(range(1, 999), 20):
            assert cli.parse_duration(f"{number}{unit}") == number * seconds


@pytest.mark.parametrize("age", ["0", "-1", "2x", "nan", "", "9" * 400])
def test_invalid_option_does_not_exit_like_an_outage(age):
    with pytest.raises(SystemExit, match="3"):
        cli.main(["status", f"--timeout={age}"])


def test_vm_failover_runs_as_oneadmin_and_starts_no_second_manager():
    program = cli.PROGRAMS["vm-failover"]
    assert cli.build_command(program, [], True) == cli.build_command(program, ["--"], True) == [program.path, "--help"]
    assert cli.build_command(program, ["pause"], True)[1:] == ["-u", "oneadmin", "--", program.path, "pause"]
    assert cli.build_command(program, ["pause"], False) == [program.path, "pause"]


def test_events_are_merged_by_time_and_name_the_missing_host(responses, capsys):
    def read(*entries):
        keys = ("__REALTIME_TIMESTAMP", "_SYSTEMD_UNIT", "MESSAGE")
        parsed = (events.parse_entry(dict(zip(keys, one, strict=True))) for one in entries)
        return {"events": list(filter(None, parsed))}

    responses["fe1"] = read(("2", "nebula-vm-failover.service", list(b"Restarting \x1bvm")))
    responses["fe2"] = read(
        ("1", "keepalived.service", "(one) Entering MASTER STATE"), ("3", "keepalived.service", "x")
    )
    assert cli.main(["events"]) == 1
    out, err = capsys.readouterr()
    lines = [line[21:] for line in out.splitlines()]
    assert lines == ["fe2  keepalived    Took the virtual IP", "fe1  vm-failover   Restarting ?vm"]
    assert err == "fe3 is missing: timed out.\n"


def test_events_include_every_program_that_kills_oned():
    daemons = Path(events.__file__).parents[1]
    callers = {
        path.relative_to(daemons).as_posix() for path in daemons.rglob("*.py") if "kill_oned(" in path.read_text()
    }
    units = {
        "health_agent/kill_file.py": "health-agent",
        "oned_start/supervisor.py": "oned-start",
        "vm_failover/relief.py": "relief",
    }
    others = {path for path in callers - {*units, "lib/oned_kill.py"} if not path.startswith("vm_failover/")}
    assert not others, "add their units to events.SERVICES"
    assert {f"_SYSTEMD_UNIT=nebula-{unit}.service" for unit in (*units.values(), "vm-failover")} <= set(events.MATCHES)


KILL = {"SYSLOG_IDENTIFIER": "nebula-oned"}
MAINTAIN = {"SYSLOG_IDENTIFIER": "nebula-maintain", "MESSAGE": "The maintenance of fe2 has begun"}
RESTORE = {"SYSLOG_IDENTIFIER": "nebula-restore", "MESSAGE": "Restored backup 12 of VM web as VM 9"}
BOOT = {"MESSAGE_ID": events.BOOTED}
FAILURE = {"UNIT": "opennebula.service", "MESSAGE_ID": events.UNIT_FAILED}


@pytest.mark.parametrize(
    ("fields", "sources"),
    [
        ({**KILL, "_UID": "0"}, ["oned"]),
        ({**KILL, "_UID": "9869"}, ["oned"]),
        ({**BOOT, "_PID": "1"}, ["host"]),
        ({**FAILURE, "_PID": "1"}, ["opennebula"]),
        ({**MAINTAIN, "_UID": "0"}, ["maintain"]),
        ({**RESTORE, "_UID": "0"}, ["restore"]),
        ({"_SYSTEMD_UNIT": "nebula-certificate.service", "MESSAGE": "Installed a certificate"}, ["certificate"]),
        *(({**claim, "_UID": "9869"}, []) for claim in (MAINTAIN, RESTORE)),
        *(({**claim, "_UID": "0", "MESSAGE": "FAILED SU"}, []) for claim in (MAINTAIN, RESTORE)),
        *((claim, []) for claim in (KILL, BOOT, FAILURE, {"UNIT": "nebula-fence.service"})),
        ({**KILL, "_UID": "0", "MESSAGE": "FAILED SU"}, []),
        *(({**claim, "_SYSTEMD_UNIT": "nebula-acme.service"}, ["acme"]) for claim in (BOOT, FAILURE)),
    ],
)
def test_only_trusted_fields_make_an_event(fields, sources, monkeypatch):
    user = {"_UID": "1000", "_PID": "77", "_SYSTEMD_UNIT": "session-3.scope"}
    entry = {"__REALTIME_TIMESTAMP": "1", "MESSAGE": "Killing oned, because x.", **user, **fields}

    def journalctl(_name, *words):
        shown = next(word for word in words if word.startswith("--output-fields")).partition("=")[2].split(",")
        for group in " ".join(word for word in words if not word.startswith("--")).split("+"):
            matches = [word.split("=") for word in group.split()]
            if all([name, entry.get(name)] in matches for name, _value in matches):
                return json.dumps({name: entry[name] for name in entry.keys() & {"__REALTIME_TIMESTAMP", *shown}})
        return ""

    monkeypatch.setattr(events, "output", journalctl)
    monkeypatch.setattr(events.pwd, "getpwnam", {"oneadmin": mock.Mock(pw_uid=9869)}.__getitem__)
    assert [one["source"] for one in events.read_journal(float("inf"))["events"]] == sources


def test_history_shows_migrations_and_restores_of_the_period():
    # The node of each record, and the action that ended it: migrations, a power-off, a restore, and none yet.
    records = [("a", 2), ("b", 2), ("c", 1), ("a", 19), ("a", 60), ("a", 0)]
    text = "".join(
        f"<HISTORY><OID>5</OID><SEQ>{seq}</SEQ><HOSTNAME>{node}</HOSTNAME><STIME>{100 * seq}</STIME>"
        f"<ACTION>{action}</ACTION><VM><NAME>web</NAME></VM></HISTORY>"
        for seq, (node, action) in enumerate(records)
    )
    found = events.parse_history(f"<HISTORY_RECORDS>{text}</HISTORY_RECORDS>", 150)
    assert [(one["time"], one["message"]) for one in found] == [
        (200, "Live migration of web (5) from b to c began"),
        (300, "Migration of web (5) from c to a began"),
        (500, "Restoring the disks of web (5) in place"),
    ]


def test_report_is_private_and_overwrites_nothing(responses, tmp_path):
    responses["fe1"] = {"files": {"load.txt": "1"}}
    path = tmp_path / "report.tar.gz"
    assert [cli.main(["report", f"--output={path}"]) for _run in range(2)] == [1, 3]
    assert path.stat().st_mode & 0o777 == 0o600
    with tarfile.open(path) as archive:
        assert {"status.txt", "fe1/load.txt", "fe2/missing.txt"} < {one.split("/", 1)[1] for one in archive.getnames()}


@pytest.mark.usefixtures("responses")
@pytest.mark.parametrize(
    ("options", "states", "exit_status"),
    [([], {4: "unknown", 30: "healthy"}, 0), ([], {4: "degraded"}, 1), (["--timeout=4"], {4: "unknown"}, 3)],
)
def test_status_waits_for_slow_checks_only_without_a_fault_or_a_timeout(options, states, exit_status, monkeypatch):
    def evaluate(_config, seconds, _now):
        return {"state": states[seconds], "problems": [], "zone": None}

    monkeypatch.setattr(commands, "_probe_hosts", lambda _config, seconds, *_earlier: seconds)
    monkeypatch.setattr(commands.status, "evaluate", evaluate)
    assert cli.main(["status", "--json", *options]) == exit_status


@pytest.mark.parametrize(("options", "requests"), [([], 2), (["--fresh"], 0), (["--timeout=4"], 0)])
def test_each_status_of_watch_requests_the_stored_results_once(responses, options, requests, monkeypatch):
    subjects = []
    monkeypatch.setattr(
        commands.protocol, "ask_all", lambda _config, request, *_: subjects.append(request["subject"]) or responses
    )
    monkeypatch.setattr(commands.time, "sleep", mock.Mock(side_effect=[None, KeyboardInterrupt]))
    assert (cli.main(["status", "--watch", "--json", *options]), subjects.count("stored")) == (130, requests)


@pytest.mark.usefixtures("responses")
def test_watch_prints_a_document_per_line_until_interrupted(monkeypatch, capsys):
    pauses = []

    def sleep(seconds):
        pauses.append(seconds)
        if len(pauses) == 2:
            raise KeyboardInterrupt

    monkeypatch.setattr(commands.time, "sleep", sleep)
    assert (cli.main(["status", "--watch", "--json"]), pauses) == (130, [10, 10])
    assert [json.loads(line)["healthy"] for line in capsys.readouterr().out.splitlines()] == [False, False]


@pytest.mark.parametrize(
    ("parse", "words", "typed", "expected"),
    [
        (cli.main, [], "vm", "vm-failover vm-filter"),
        (cli.main, ["status"], "--", "--help --watch --timeout --fresh --json"),
        (cli.main, [], "a", "audit"),
        (cli.main, ["audit"], "--", "--help --user --vm --result --since --until --limit --json"),
        (parse_arguments, [], "restore-v", "restore-vm"),
        (parse_arguments, [], "restore-z", ""),
    ],
)
def test_completion_offers_the_public_words_of_the_help(parse, words, typed, expected, capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "500")
    with pytest.raises(SystemExit):
        parse([*words, "--help"])
    script = f'. {COMPLETION}; show() {{ cat; }}; COMP_CWORD=1; _nebula_ha show {typed}; echo "${{COMPREPLY[*]}}"'
    assert subprocess.check_output(["bash", "-c", script], input=capsys.readouterr().out, text=True).strip() == expected
