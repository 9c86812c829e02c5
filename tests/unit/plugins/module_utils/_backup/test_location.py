# SPDX-License-Identifier: Apache-2.0
"""Parsing of S3 repository URLs."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

REPOSITORY = "one_backup_repository"


@pytest.mark.parametrize("raw", ["s3://s3.example.org/bucket/a/", "s3:s3.example.org/bucket/a"])
def test_s3_defaults_to_https(raw):
    assert read(REPOSITORY, raw) == "s3:https://s3.example.org/bucket/a"


@pytest.mark.parametrize(
    "endpoint",
    [
        "s3.eu-central-1.amazonaws.com",
        "s3.amazonaws.com",
        "s3-eu-west-1.amazonaws.com",
        "s3.dualstack.us-gov-west-1.amazonaws.com",
        "s3.eu-central-003.backblazeb2.com",
        "fra1.digitaloceanspaces.com",
        "storage.googleapis.com",
    ],
)
@pytest.mark.parametrize(("bucket", "prefix"), [("cloud-backups", "/nebula"), ("my.s3.backups", "")])
def test_virtual_hosted_s3_url_is_converted_to_path_style(endpoint, bucket, prefix):
    expected = f"s3:https://{endpoint}/{bucket}{prefix}"
    assert read(REPOSITORY, f"s3:https://{bucket}.{endpoint}{prefix}") == read(REPOSITORY, expected) == expected


@pytest.mark.parametrize(
    "host", ["eu.s3.example.org", "bucket.vpce-1a2b.s3.us-east-1.vpce.amazonaws.com", "minio:9000"]
)
def test_s3_host_name_of_an_unknown_provider_is_not_rewritten(host):
    assert read(REPOSITORY, f"s3://{host}/backups") == f"s3:https://{host}/backups"


@pytest.mark.parametrize("prefix", ["sftp:", "sftp://", ""])
def test_sftp_path_may_begin_with_two_slashes(prefix):
    assert read(REPOSITORY, f"{prefix}admin@nas://volume1/backup") == "sftp:admin@nas:/volume1/backup"
