# SPDX-License-Identifier: Apache-2.0
"""No preflight message contains a secret."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import SECRETS, Unrenderable, format_value
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options import check_role_variables, options

from .inventories import faults, hosts, one

WORD = "made-up-word"


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("vm_failover_bmc", f"fence_ipmilan -P -a 192.0.2.101 -l cloud -p {WORD}"),
        ("one_templates", [f"echo root:{WORD} | chpasswd"]),
        ("one_datastore_options", f"name=one,secret={WORD},soft"),
        ("one_certificate_key", f"-----BEGIN EC PRIVATE KEY-----\n{WORD}\n"),
        ("one_service_name", f"https://admin:a/b@{WORD}@cloud.example.org/"),
        ("one_source", f"https://{WORD}@example.org/"),
        ("one_source", f"https://example.org/?token={WORD}"),
        *((name, WORD) for name in SECRETS),
    ],
)
def test_a_secret_in_a_value_is_hidden(name, value):
    assert WORD not in format_value(name, value)


def test_redaction_keeps_the_rest_of_the_value():
    fault = one(hosts(one_datastore_source="s:/one", one_datastore_options=f"name=one,secret={WORD},soft"))
    assert fault.value == fault.redacted([]).value == "'name=one,secret=********,soft'"


@pytest.mark.parametrize("value", [{"login": WORD}, [{"CONTEXT": {"PASSWORD": WORD}}]])
def test_no_variable_prints_the_values_of_a_mapping(value):
    found = check_role_variables("fe1", dict.fromkeys(options(), value))
    found += [fault for name in SETTINGS for fault in faults(hosts(**{name: value}))]
    assert len(found) > 100
    assert [fault.sentence for fault in found if WORD in fault.sentence] == []


def test_a_template_error_does_not_quote_a_sensitive_variable():
    inventory = hosts()
    inventory["fe1"]["one_templates"] = Unrenderable(f"'{WORD}' is undefined")
    assert WORD not in one(inventory).sentence


def test_a_secret_in_the_wrong_variable_is_masked():
    assert one(hosts(one_db_user=WORD)).redacted([None, WORD]).value == "'********'"
