# SPDX-License-Identifier: Apache-2.0
"""A report has the settings and logs, and none of their secrets."""

import json
import random
import string

import pytest
from ansible_collections.nebula.ha.plugins.daemons.command import report
from ansible_collections.nebula.ha.plugins.daemons.command.redaction import Redactor


def test_stored_secrets_are_hidden_in_every_file(monkeypatch, tmp_path):
    log = "saw hush1 hush2 hush3 hush4 hush6 today\n"
    boards = {"n1": {"password": "hush4", "command": "off hush5"}}
    for name, text in {
        "var/lib/one/.one/one_auth": "oneadmin:hush1\n",
        "etc/one/oned.conf": 'PORT = 2633\nDB = [ USER = "one",\n PASSWD = "hush2" ]\n',
        "etc/nebula-ha/backup/config.json": json.dumps({"s3_secret": "hush3", "keep_days": 7}),
        "etc/nebula-ha/vm-failover.json": json.dumps({"boards": boards}),
        "etc/nebula-ha/monitoring/alertmanager.yml": json.dumps({"receivers": [{"auth_password": "hush6"}]}),
        "etc/nebula-ha/backup/ssh_key": "hush7",
        "etc/nebula-ha/broken.json": '{"boards": "hush8',
        "var/log/one/oned.log": log,
        "var/log/nebula-api-gate/changes.jsonl": "hush9",
    }.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    monkeypatch.setattr(report, "ROOT", tmp_path)
    monkeypatch.setattr(report, "_run", lambda *_command: log)
    files = report.collect(60)
    assert "hush" not in json.dumps(files)
    assert files["var/log/one/oned.log"].endswith(" today\n")
    assert "journal/nebula-api-gate.txt" in files
    assert files["etc/one/oned.conf"].startswith("PORT = 2633\n")
    assert json.loads(files["etc/nebula-ha/backup/config.json"])["keep_days"] == 7


@pytest.mark.parametrize(
    "line",
    [
        "RESTIC_PASSWORD='{0}' restic",
        'PASSWORD_BASE64="{0}"',
        "fence_ipmilan --password {0}",
        "via http://me:{0}@proxy:3128",
        'Post "https://hooks.example.org/services/{0}": EOF',
        'one.vm.update invoked , 3, "PIN={0}"',
        "key = AQ{0}{0}{0}==",
    ],
)
def test_unknown_secret_is_hidden_by_its_form(line):
    rng = random.Random(1)
    for _round in range(50):
        secret = "".join(rng.choices(string.ascii_letters + string.digits, k=12))
        assert secret not in Redactor([]).clean_text(line.format(secret))


def test_paths_endpoints_and_errors_stay():
    line = 'one.vm.info result FAILURE "x" at http://10.0.0.1:2633/RPC2 /var/lib/one/remotes/datastore/restic/backup'
    assert Redactor([""]).clean_text(line) == line
