# SPDX-License-Identifier: Apache-2.0
"""Parsing and validation of the backup settings."""

import subprocess
from datetime import time

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible_collections.nebula.ha.plugins.module_utils._backup.location import parse_location
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.backup_access import backup_access
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import InvalidSetting
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read
from hypothesis import given, settings
from hypothesis import strategies as st

from .inventories import hosts, list_errors, single_error

REPOSITORY, SCHEDULE, PASSWORD = "one_backup_repository", "one_backup_schedule", "one_backup_password"
WINDOW, BANDWIDTH = "one_backup_window", "one_backup_bandwidth_mbit"
SFTP = {REPOSITORY: "sftp:me@nas:/srv/cloud", PASSWORD: "a-long-password", "one_version": "7.4"}
REGION, FRANKFURT = "one_backup_s3_region", "s3.eu-central-1.amazonaws.com"
S3 = {REPOSITORY: f"s3:https://{FRANKFURT}/backups", "one_backup_s3_key": "key", "one_backup_s3_secret": "123456"}


@pytest.mark.parametrize(
    ("variable", "raw", "value"),
    [
        (REPOSITORY, " 'me@nas:/srv//cloud/'\r", "sftp:me@nas:/srv/cloud"),
        (REPOSITORY, "SFTP:me@nas:~/cloud", "sftp:me@nas:cloud"),
        (REPOSITORY, "sftp://me@[2001:db8::1]:23//srv", "sftp://me@[2001:db8::1]:23//srv"),
        (REPOSITORY, "sftp://me@nas:/srv", "sftp:me@nas:/srv"),
        (REPOSITORY, "sftp:me@nas:./2222", "sftp:me@nas:./2222"),
        (REPOSITORY, "sftp:me@nas:~/2024/cloud", "sftp://me@nas/2024/cloud"),
        (SCHEDULE, "2,22:30", ["02:30", "22:30"]),
        (SCHEDULE, "2:15,22:30", ["02:15", "22:30"]),
        (SCHEDULE, "2, 14:00", ["02:00", "14:00"]),
        (SCHEDULE, "0300 1430", ["03:00", "14:30"]),
        (SCHEDULE, "2:00; 14.30", ["02:00", "14:30"]),
        (SCHEDULE, [1380, 3, 2.3, "12 am", "1:15 PM"], ["00:00", "02:30", "03:00", "13:15", "23:00"]),
        (WINDOW, " 22:00 \u2013 6:00\r", "22:00-06:00"),
        (WINDOW, "22-6", "22:00-06:00"),
        (WINDOW, "10 PM to 6.30am", "22:00-06:30"),
        (WINDOW, "1800..2400", "18:00-00:00"),
        (WINDOW, "00:00-24:00", ""),
        (BANDWIDTH, " 80", 80),
        (BANDWIDTH, "0", 0),
        ("one_backup_incremental", "", None),
    ],
)
def test_backup_settings_are_normalized(variable, raw, value):
    assert read(variable, raw) == value
    assert list_errors(hosts(**{**SFTP, variable: raw})) == []


@pytest.mark.parametrize("region", ["", "eu-central-1"])
def test_s3_region_is_optional(region):
    assert list_errors(hosts(**{**SFTP, **S3, REGION: region})) == []


@pytest.mark.parametrize("form", ["{:%H%M}", "{:%H:%M}", "{:%-H:%M}", "{:%H:%M}:00"])
def test_unquoted_yaml_time_is_parsed_correctly_or_rejected(form):
    times = [time(hour, minute) for hour in range(24) for minute in range(0, 60, 5)]
    loaded = DataLoader().load("".join(f"- {form.format(raw)}\n" for raw in times))
    for raw, value in zip(times, loaded, strict=True):
        found = read(SCHEDULE, value)
        if isinstance(found, InvalidSetting):
            assert "in quotes" in found.fault.fix
        else:
            assert found == [f"{raw:%H:%M}"]


@pytest.mark.parametrize(
    ("changed", "variable", "phrase"),
    [
        ({REPOSITORY: "/srv/backups"}, REPOSITORY, "sftp:USER@HOST:/PATH"),
        ({REPOSITORY: "rest:https://nas/"}, REPOSITORY, "not an SFTP or S3"),
        ({REPOSITORY: "s3://bucket"}, REPOSITORY, "s3:https://ENDPOINT/BUCKET/PREFIX"),
        ({REPOSITORY: "s3://cloud-backups/nebula"}, REPOSITORY, "s3:https://ENDPOINT/BUCKET/PREFIX"),
        ({REPOSITORY: f"s3:https://{FRANKFURT}/"}, REPOSITORY, "names no bucket"),
        ({**S3, REGION: "us-east-1"}, REGION, "is in eu-central-1"),
        ({**S3, REGION: "Europe (Frankfurt)"}, REGION, "not a region's code"),
        ({REPOSITORY: "sftp:me@nas:2222:/srv"}, REPOSITORY, "HOST:PORT//PATH"),
        ({REPOSITORY: "sftp:me@nas:2222"}, REPOSITORY, "HOST:PORT//PATH"),
        ({REPOSITORY: "me@nas:2222/"}, REPOSITORY, "HOST:PORT//PATH"),
        ({REPOSITORY: "sftp://me@nas:2222:/srv"}, REPOSITORY, "HOST:PORT//PATH"),
        ({REPOSITORY: "sftp://me@nas:2222"}, REPOSITORY, "HOST:PORT//PATH"),
        ({SCHEDULE: "2, 22:30"}, SCHEDULE, "ambiguous"),
        ({SCHEDULE: "2:00,15"}, SCHEDULE, "ambiguous"),
        ({SCHEDULE: "2,10 pm"}, SCHEDULE, "ambiguous"),
        ({SCHEDULE: "mon..fri 21:00"}, SCHEDULE, '"02:00"'),
        ({SCHEDULE: 0o300}, SCHEDULE, 'in quotes: "03:00" or "03:12"'),
        ({SCHEDULE: 1350}, SCHEDULE, 'in quotes: "13:50" or "22:30"'),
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
        ({WINDOW: "22:00"}, WINDOW, '"22:00-06:00"'),
        ({WINDOW: [1320, 360]}, WINDOW, "in quotes"),
        ({WINDOW: "1-5, 13-14"}, WINDOW, "not one period"),
        ({WINDOW: "8-11pm"}, WINDOW, "am or pm"),
        ({WINDOW: "22:00-25:00"}, WINDOW, "25:00 is not a time of day"),
        ({WINDOW: "2:00-02:00"}, WINDOW, "ends when it starts"),
        ({BANDWIDTH: "10 MB/s"}, BANDWIDTH, "only digits"),
        ({"one_backup_keep_days": "2 weeks"}, "one_backup_keep_days", "only digits"),
    ],
)
def test_errors_name_the_variable_and_the_fix_but_no_secret(changed, variable, phrase):
    finding = single_error(hosts(**{**SFTP, **changed}))
    assert finding.variable == variable
    assert phrase in finding.sentence
    assert "123456" not in finding.sentence


@settings(max_examples=300)
@given(
    st.lists(st.sampled_from(["sftp:", "s3:", "//", "/", ":", "me@", "nas", "22", "[::1]", "'", " ", "-", "pm", "~"]))
)
def test_any_repository_schedule_or_window_is_rejected_or_normalized_to_a_shell_safe_form(parts):
    for variable in (REPOSITORY, SCHEDULE, WINDOW):
        value = read(variable, "".join(parts))
        if isinstance(value, InvalidSetting):
            continue
        assert read(variable, value) == value
        if value and variable == REPOSITORY:
            assert not set("' ") & set(value)
            assert not parse_location(value).path.startswith("-")


def test_ssh_key_derived_from_the_backup_password_is_stable_and_valid_for_openssh(tmp_path):
    access = backup_access(SFTP[REPOSITORY], SFTP[PASSWORD])
    (tmp_path / "key").write_text(access["private_key"])
    (tmp_path / "key").chmod(0o600)
    public = subprocess.check_output(["ssh-keygen", "-y", "-f", tmp_path / "key"], text=True).strip()
    assert access["public_key"] == f"{public} nebula-backup"
    assert "BBBEJ4N2f1iO6qMkWWdy8rrU+GZSzn3IvIZ" in public
