# SPDX-License-Identifier: Apache-2.0
"""The phases callback: its messages, and the output of whole runs."""

from __future__ import annotations

import contextlib
import os
import pty
import re
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.callback import phases

ROOT = Path(__file__).resolve().parents[4]


def play(name: str, *tasks: Mapping[str, object], hosts: str = "all") -> dict[str, object]:
    return {"name": name, "hosts": hosts, "connection": "local", "gather_facts": False, "tasks": list(tasks)}


def build_command(directory: Path, plays: list[dict[str, object]], *arguments: str) -> tuple[list[str], dict[str, str]]:
    playbook = directory / "play.yml"
    playbook.write_text(yaml.safe_dump(plays, sort_keys=False), encoding="utf-8")
    environment = {
        **os.environ,
        "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"),
        "ANSIBLE_STDOUT_CALLBACK": "nebula.ha.phases",
        "ANSIBLE_NOCOLOR": "1",
        "ANSIBLE_FORCE_COLOR": "0",
        "ANSIBLE_PYTHON_INTERPRETER": sys.executable,
    }
    program = str(Path(sys.executable).with_name("ansible-playbook"))
    return [program, "--inventory", "ob1,ob2", *arguments, str(playbook)], environment


def run(directory: Path, plays: list[dict[str, object]], *arguments: str) -> tuple[int, str]:
    command, environment = build_command(directory, plays, *arguments)
    done = subprocess.run(command, env=environment, cwd=directory, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout


def run_on_terminal(directory: Path, plays: list[dict[str, object]]) -> str:
    """Return the output on a terminal, including escape sequences."""
    command, environment = build_command(directory, plays)
    ours, theirs = pty.openpty()
    with subprocess.Popen(command, env=environment, cwd=directory, stdout=theirs, stderr=subprocess.DEVNULL) as process:
        os.close(theirs)
        received = b""
        with contextlib.suppress(OSError):  # a pty raises this once its program has exited
            while chunk := os.read(ours, 4096):
                received += chunk
        assert process.wait() == 0
    os.close(ours)
    return received.decode()


def test_progress_line_shows_the_phases_number_name_duration_and_changes() -> None:
    outcome = phases.outcome_text(12.34, 9, {"ob1", "ob2", "ob3"}, set())
    line = phases.phase_line(2, 6, "Database", outcome)
    assert re.fullmatch(r"\[2/6\] Database \.{20,} +12\.3 s  changed 9 on 3 hosts", line)


def test_play_without_tasks_is_no_phase(tmp_path: Path) -> None:
    status, output = run(tmp_path, [play("Load"), play("Database", {"ansible.builtin.debug": {"msg": "done"}})])
    assert status == 0 and "[1/1] Database" in output and "Load" not in output


def test_phase_result_shows_check_mode_changes_and_failed_hosts() -> None:
    assert phases.outcome_text(1, 2, {"ob1"}, set(), check_mode=True).endswith("would change 2 on 1 host")
    assert phases.outcome_text(1, 0, set(), {"ob3", "ob1"}).endswith("nothing changed, failed on ob1, ob3")


def test_failure_shows_the_commands_output_without_duplicates() -> None:
    result = {"msg": "non-zero return code", "stderr": "ERROR 1045: access denied", "stdout": ""}
    assert phases.failure_lines("ob2", "Grant", result, item="oneadmin") == [
        'ob2: the task "Grant" failed for oneadmin: non-zero return code',
        "  ERROR 1045: access denied",
    ]
    assert phases.cause_lines({"msg": "access denied", "stderr": "access denied"}) == ["access denied"]


def test_no_log_result_stays_hidden() -> None:
    lines = phases.failure_lines("ob1", "Set it", {"censored": "hidden", "msg": "s3cret"})
    assert "s3cret" not in "\n".join(lines)


def test_long_output_is_truncated_to_its_last_lines() -> None:
    lines = phases.cause_lines({"msg": "failed", "stdout": "\n".join(f"line {n}" for n in range(100))})
    assert len(lines) == 1 + phases.OUTPUT_LINES
    assert lines[-1] == "  line 99"


def test_run_prints_its_phases_and_ends_with_the_final_message(tmp_path: Path) -> None:
    path = tmp_path / "file"
    write = {
        "name": "Write",
        "ansible.builtin.copy": {"dest": f"{path}-{{{{ inventory_hostname }}}}", "content": "new\n"},
    }
    report = {"name": "Report", "ansible.builtin.debug": {"msg": ["The zone is healthy.", "  ob1 leads"]}}
    status, text = run(tmp_path, [play("Files", write), play("Health", report)], "--diff")
    assert status == 0, text
    assert re.search(r"^\[1/2\] Files \.+ +\d+\.\d s  changed 2 on 2 hosts$", text, re.MULTILINE)
    assert re.search(r"^\[2/2\] Health \.+ +\d+\.\d s  nothing changed$", text, re.MULTILINE)
    assert 'ob1: "Write"\n--- before\n+++ after' in text
    assert "+new" in text
    assert re.search(
        r"^2 phases in \d+\.\d s, changed 2 on 2 hosts\nThe zone is healthy\.\n  ob1 leads\n\Z", text, re.MULTILINE
    )
    assert text.count("The zone is healthy.") == 1

    status, text = run(tmp_path, [play("Files", write), play("Health", report)])
    assert "2 phases in" in text
    assert "changed 2" not in text


def test_plays_share_a_named_phase_and_no_number_is_skipped(tmp_path: Path) -> None:
    check = {"name": "Check", "ansible.builtin.assert": {"that": True}, "changed_when": True}
    zone = [play("Adopt", check, hosts="!all"), play("Install", check), play("Join", check)]
    plays = [play("Empty", check, hosts="!all"), *({**one, "vars": {"nebula_phase": "Zone"}} for one in zone)]
    status, text = run(tmp_path, plays)
    assert status == 0, text
    assert re.fullmatch(
        r"\[1/2\] Empty \.+ +skipped\n\[2/2\] Zone \.+ +\S+ s  changed 4 on 2 hosts\n1 phase .*\n", text
    )


def test_failed_run_shows_host_task_and_cause(tmp_path: Path) -> None:
    fail = {
        "name": "Check the subnet",
        "ansible.builtin.fail": {"msg": "one_subnet is missing."},
        "when": "inventory_hostname == 'ob2'",
    }
    loop = {"name": "Try", "ansible.builtin.fail": {"msg": "no {{ item }}"}, "loop": ["a", "b"], "ignore_errors": True}
    status, text = run(tmp_path, [play("Preflight", loop, fail)])
    assert status == 2
    assert 'ob2: the task "Check the subnet" failed: one_subnet is missing.\n' in text
    assert 'ob1: the task "Try" failed for b: no b (ignored)\n' in text
    assert "One or more items failed" not in text
    assert text.endswith(f"failed on ob2\n{phases.NEXT_STEP}\n")
    assert text.count("one_subnet is missing") == 1


def fail_on(hosts: str, message: str) -> dict[str, object]:
    return {"name": "Check", "ansible.builtin.fail": {"msg": message}, "when": f"inventory_hostname in '{hosts}'"}


REPORT = {"name": "Report", "ansible.builtin.debug": {"msg": "The report."}}
VERDICT = {**fail_on("ob1 ob2", "Degraded."), "run_once": True, "vars": {"nebula_explained": True}}


def test_error_of_an_earlier_phase_follows_the_report(tmp_path: Path) -> None:
    rescued = {"block": [fail_on("ob1", "Handled.")], "rescue": [{"ansible.builtin.assert": {"that": True}}]}
    loop = {**fail_on("ob2", "No {{ item }}."), "loop": ["disk"]}
    status, text = run(tmp_path, [play("Hosts", rescued, loop), play("Health", REPORT, VERDICT)])
    assert status == 2
    assert text.endswith(f'The report.\n\nob2: the task "Check" failed for disk: No disk.\n{phases.NEXT_STEP}\n')


def test_report_precedes_a_later_error(tmp_path: Path) -> None:
    _status, text = run(tmp_path, [play("Health", REPORT, fail_on("ob1", "No image."))])
    assert re.findall("The report|No image|Next step", text) == ["The report", "No image", "Next step"]


def test_report_that_explains_the_failure_stays_last(tmp_path: Path) -> None:
    """Scripts read health's JSON from the last line."""
    status, text = run(tmp_path, [play("Health", REPORT, VERDICT)])
    assert status == 2
    assert text.endswith("\nThe report.\n")


def test_hosts_share_an_identical_error() -> None:
    errors = {"ob2": ["ob2: full", "  /var"], "ob1": ["ob1: full", "  /var"], "ob3": ["ob3: slow"]}
    assert phases.merge_errors(errors) == ["ob1, ob2: full\n  /var", "ob3: slow"]


def test_failed_condition_is_not_an_unknown_error(tmp_path: Path) -> None:
    stat = {"name": "Look", "ansible.builtin.stat": {"path": str(tmp_path)}}
    wait = {**stat, "until": "false", "retries": 1, "delay": 0, "ignore_errors": True}
    _status, text = run(tmp_path, [play("Zone", wait, {**stat, "failed_when": True}, hosts="ob1")])
    assert "failed: it gave up after 1 attempt" in text
    assert "Unknown error" not in text


def test_no_log_task_leaks_nothing(tmp_path: Path) -> None:
    hidden = {"name": "Hide", "ansible.builtin.command": "ls /no/s3cret-value", "no_log": True}
    status, text = run(tmp_path, [play("Secrets", hidden)])
    assert status == 2
    assert "s3cret-value" not in text
    assert "no_log" in text


@pytest.mark.parametrize("serial", [1, 2])
def test_batches_of_a_serial_play_are_one_phase(tmp_path: Path, serial: int) -> None:
    one = {
        **play("Rolling", {"name": "Report", "ansible.builtin.debug": {"msg": "on {{ inventory_hostname }}"}}),
        "serial": serial,
    }
    status, text = run(tmp_path, [one])
    assert status == 0
    assert len(re.findall(r"^\[1/1\] Rolling \.+", text, re.MULTILINE)) == 1
    assert sorted(text.splitlines()[-2:]) == ["on ob1", "on ob2"]  # hosts of a batch finish in any order


def test_unreachable_hosts_are_named(tmp_path: Path) -> None:
    remote = {**play("Hosts", {"name": "Ping", "ansible.builtin.ping": {}}), "connection": "ssh"}
    status, text = run(tmp_path, [remote], "--extra-vars", '{"ansible_host": "127.0.0.1", "ansible_port": 1}')
    assert status == 4
    # The rest of the SSH error varies, because ssh may exit before printing it.
    assert re.search(r"^ob1 could not be reached: .*127\.0\.0\.1", text, re.MULTILINE)


def test_wait_reports_each_new_cause_at_once_and_an_absent_host_once(tmp_path: Path) -> None:
    ssh = tmp_path / "ssh"
    ssh.write_text("#!/bin/sh\nexit 255\n")
    ssh.chmod(0o755)
    ping = {"ansible.builtin.ping": {}, "ignore_unreachable": True}
    ceph, web = (
        {"ansible.builtin.debug": {"msg": text}, "vars": {"nebula_progress": True}} for text in ("Ceph", "Web")
    )
    remote = {**play("Health", ceph, ping, ceph, ping, web, hosts="ob1"), "connection": "ssh"}
    _status, text = run(tmp_path, [remote], "--extra-vars", f"ansible_ssh_executable={ssh}")
    assert re.findall("Ceph|Web|could not be reached", text) == ["Ceph", "could not be reached", "Web"]


def test_check_mode_is_announced(tmp_path: Path) -> None:
    write = {"name": "Write", "ansible.builtin.copy": {"dest": str(tmp_path / "file"), "content": "new\n"}}
    status, text = run(tmp_path, [play("Files", write)], "--check")
    assert status == 0
    assert text.startswith("Check mode: nothing is changed")
    assert "would change 2 on 2 hosts" in text
    assert not (tmp_path / "file").exists()


def test_terminal_shows_the_running_task_and_overwrites_it_with_the_phase_line(tmp_path: Path) -> None:
    report = {"name": "Report", "ansible.builtin.debug": {"msg": "The zone is healthy."}}
    text = run_on_terminal(tmp_path, [play("Health", report)])
    assert re.search(r"\r\033\[K\[1/1\] Health - Report \(\d+ s\)", text)
    # Only the text after a line's last carriage return remains visible.
    visible = [line.rstrip("\r").split("\r\033[K")[-1] for line in text.split("\n")]
    assert re.fullmatch(r"\[1/1\] Health \.+ +\d+\.\d s  nothing changed", visible[0])
    assert re.fullmatch(r"1 phase in \d+\.\d s, nothing changed", visible[1])
    assert visible[2:] == ["The zone is healthy.", ""]
