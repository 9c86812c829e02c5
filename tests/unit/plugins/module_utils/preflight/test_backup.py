# SPDX-License-Identifier: Apache-2.0
"""The settings for backups are read as people type them, and refused where they cannot work."""

import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.filter.backup_access import backup_access
from ansible_collections.nebula.ha.plugins.module_utils.backup.location import parse_location
from ansible_collections.nebula.ha.plugins.module_utils.preflight.findings import InvalidSetting
from ansible_collections.nebula.ha.plugins.plugin_utils.settings import read
from hypothesis import given, settings
from hypothesis import strategies as st

from .inventories import faults, hosts, one

REPOSITORY, SCHEDULE, PASSWORD = "one_backup_repository", "one_backup_schedule", "one_backup_password"
SFTP = {REPOSITORY: "sftp:me@nas:/srv/cloud", PASSWORD: "a-long-password", "one_version": "7.4"}


@pytest.mark.parametrize(
    ("variable", "typed", "value"),
    [
        (REPOSITORY, " 'me@nas:/srv//cloud/'\r", "sftp:me@nas:/srv/cloud"),
        (REPOSITORY, "SFTP:me@nas:~/cloud", "sftp:me@nas:cloud"),
        (REPOSITORY, "sftp://me@[2001:db8::1]:23//srv", "sftp://me@[2001:db8::1]:23//srv"),
        (SCHEDULE, "2:00; 14.30", ["02:00", "14:30"]),
        (SCHEDULE, [1350, 3, 2.3, "12 am", "1:15 PM"], ["00:00", "02:30", "03:00", "13:15", "22:30"]),
    ],
)
def test_input_is_normalized(variable, typed, value):
    assert read(variable, typed) == value
    assert faults(hosts(**{**SFTP, variable: typed})) == []


@pytest.mark.parametrize("typed", ["s3://s3.example.org/bucket/a/", "s3:s3.example.org/bucket/a"])
def test_s3_defaults_to_https(typed):
    assert read(REPOSITORY, typed) == "s3:https://s3.example.org/bucket/a"


@pytest.mark.parametrize(
    ("changed", "variable", "words"),
    [
        ({REPOSITORY: "/srv/backups"}, REPOSITORY, "sftp:USER@HOST:/PATH"),
        ({REPOSITORY: "rest:https://nas/"}, REPOSITORY, "not an SFTP or S3"),
        ({REPOSITORY: "s3://bucket"}, REPOSITORY, "s3:https://HOST/BUCKET"),
        ({REPOSITORY: "sftp:nas:/srv"}, REPOSITORY, "names no user"),
        ({REPOSITORY: "sftp:me@nas:2222/srv"}, REPOSITORY, "HOST:PORT//PATH"),
        ({REPOSITORY: "sftp:me@nas:/my backups"}, REPOSITORY, "special characters"),
        ({REPOSITORY: "sftp:me:123456@nas:/srv"}, REPOSITORY, "sftp:USER@HOST:/PATH"),
        ({REPOSITORY: "sftp:me@fe1:/srv"}, REPOSITORY, "outside the cloud"),
        ({REPOSITORY: "s3:nas/bucket", "one_backup_s3_key": "k"}, "one_backup_s3_secret", "add it to the vault"),
        ({"one_version": "6.10"}, REPOSITORY, "not supported with OpenNebula 6.10"),
        ({PASSWORD: ""}, PASSWORD, "nebula.ha.secrets"),
        (
            {REPOSITORY: "s3:a/b", "one_backup_s3_key": "k", "one_backup_s3_secret": "123456'"},
            "one_backup_s3_secret",
            "a quote",
        ),
        ({PASSWORD: "123456"}, PASSWORD, "at least 12"),
        ({SCHEDULE: "25:00"}, SCHEDULE, "not a time of day"),
        ({SCHEDULE: "0 2 * * *"}, SCHEDULE, '"02:00"'),
        ({"one_backup_keep_days": "2 weeks"}, "one_backup_keep_days", "only digits"),
    ],
)
def test_errors_name_the_variable_and_the_fix_but_no_secret(changed, variable, words):
    finding = one(hosts(**{**SFTP, **changed}))
    assert finding.variable == variable
    assert words in finding.sentence
    assert "123456" not in finding.sentence


@settings(max_examples=300)
@given(
    st.lists(st.sampled_from(["sftp:", "s3:", "//", "/", ":", "me@", "nas", "22", "[::1]", "'", " ", "-", "pm", "~"]))
)
def test_any_input_is_refused_or_has_a_stable_safe_form(parts):
    for variable in (REPOSITORY, SCHEDULE):
        value = read(variable, "".join(parts))
        if isinstance(value, InvalidSetting):
            continue
        assert read(variable, value) == value
        if value and variable == REPOSITORY:
            assert not set("' ") & set(value)
            assert not parse_location(value).path.startswith("-")


def test_openssh_accepts_the_derived_key_which_never_changes(tmp_path):
    access = backup_access(SFTP[REPOSITORY], SFTP[PASSWORD])
    (tmp_path / "key").write_text(access["private_key"])
    (tmp_path / "key").chmod(0o600)
    public = subprocess.check_output(["ssh-keygen", "-y", "-f", tmp_path / "key"], text=True).strip()
    assert access["public_key"] == f"{public} nebula-backup"
    assert "BBBEJ4N2f1iO6qMkWWdy8rrU+GZSzn3IvIZ" in public
