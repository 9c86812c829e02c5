# SPDX-License-Identifier: Apache-2.0
"""No preflight message contains a secret."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import SECRETS, Unrenderable, format_value
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options import check_role_variables, options

from .inventories import hosts, list_errors, single_error

SECRET = "made-up-word"


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("vm_failover_bmc", f"fence_ipmilan -P -a 192.0.2.101 -l cloud -p {SECRET}"),
        ("one_templates", [f"echo root:{SECRET} | chpasswd"]),
        ("one_datastore_options", f"name=one,secret={SECRET},soft"),
        ("one_certificate_key", f"-----BEGIN EC PRIVATE KEY-----\n{SECRET}\n"),
        ("one_service_name", f"https://admin:a/b@{SECRET}@cloud.example.org/"),
        ("one_source", f"https://{SECRET}@example.org/"),
        ("one_source", f"https://example.org/?token={SECRET}"),
        *((name, SECRET) for name in SECRETS),
    ],
)
def test_a_secret_in_a_value_is_hidden(name, value):
    assert SECRET not in format_value(name, value)


def test_redaction_keeps_the_rest_of_the_value():
    finding = single_error(hosts(one_datastore_source="s:/one", one_datastore_options=f"name=one,secret={SECRET},soft"))
    assert finding.value == finding.redacted([]).value == "'name=one,secret=********,soft'"


@pytest.mark.parametrize("value", [{"login": SECRET}, [{"CONTEXT": {"PASSWORD": SECRET}}]])
def test_error_for_an_unexpected_mapping_never_prints_its_values(value):
    found = check_role_variables("fe1", dict.fromkeys(options(), value))
    found += [finding for name in SETTINGS for finding in list_errors(hosts(**{name: value}))]
    assert len(found) > 100
    assert [finding.sentence for finding in found if SECRET in finding.sentence] == []


def test_a_template_error_does_not_quote_a_sensitive_variable():
    inventory = hosts()
    inventory["fe1"]["one_templates"] = Unrenderable(f"'{SECRET}' is undefined")
    assert SECRET not in single_error(inventory).sentence


def test_a_secret_in_the_wrong_variable_is_masked():
    assert single_error(hosts(one_db_user=SECRET)).redacted([None, SECRET]).value == "'********'"


@pytest.mark.parametrize(
    ("name", "value", "example"),
    [
        ("one_backup_repository", "sftp:backup@nas:2222/srv", "sftp://USER@HOST:PORT//PATH"),
        ("one_backup_repository", "rest:nas", "sftp:USER@HOST:/PATH or s3:https://HOST/BUCKET"),
        ("one_http_proxy", "not a proxy", "http://USER:PASSWORD@proxy.example.org:3128"),
    ],
)
def test_examples_in_advice_are_not_masked(name, value, example):
    assert example in single_error(hosts(**{name: value})).redacted([]).sentence


@pytest.mark.parametrize("login", [f"USER:{SECRET}", f"USER:PASSWORD@{SECRET}", f"USER@corp:{SECRET}"])
def test_login_that_begins_like_an_example_is_masked(login):
    assert format_value("", f"https://{login}@example.org") == "'https://********@example.org'"


def test_migration_pause_in_seconds_is_refused():
    assert "milliseconds" in single_error(hosts(one_migration_pause_ms=2)).sentence
    assert list_errors(hosts(one_migration_pause_ms=300)) == []
