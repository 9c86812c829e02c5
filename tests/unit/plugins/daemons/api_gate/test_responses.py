# SPDX-License-Identifier: Apache-2.0
"""What users get of oned's configuration, and of what the web interface reads with its own account."""

from __future__ import annotations

import json
import xml.etree.ElementTree as ET

import pytest

from tests.support.api_gate import ROOT

# FireEdge's and Sunstone's lists, the log's location, and what the CLI and Sunstone's consoles read.
NEEDED = """CONTEXT_ALLOW_ETH_UPDATES DEFAULT_COST DRS_INTERVAL DS_MAD_CONF MARKET_MAD_CONF VM_MAD VN_MAD_CONF IM_MAD
AUTH_MAD FEDERATION VM_RESTRICTED_ATTR IMAGE_RESTRICTED_ATTR VNET_RESTRICTED_ATTR QUOTA_VM_ATTRIBUTE VNC_PORTS LOG
VM_ENCRYPTED_ATTR"""
SECRETS = (
    "<ONE_KEY><![CDATA[marker]]></ONE_KEY><DB><PASSWD>marker</PASSWD></DB><LATER>marker</LATER>"
    "<VM_MAD><ARGUMENTS>marker</ARGUMENTS><API_KEY>marker</API_KEY></VM_MAD>"
    "<FEDERATION><MASTER_ONED>http://a:marker@b</MASTER_ONED></FEDERATION>"
)
USERS = [
    ("alice:right", {}),
    ("oneadmin:scoped", {}),
    ("serveradmin:alice:token", {"service": True}),
    ("serveradmin:serveradmin:token", {"service": True}),
    ("serveradmin:alice:token", {"service": True, "path": "/oneflow/RPC2"}),
    ("serveradmin:oneadmin:token", {"service": True, "path": "/onegate/RPC2"}),
    ("billing:alice:token", {"client": "192.0.2.202"}),
]


@pytest.mark.parametrize("padding", [0, 200_000])
@pytest.mark.parametrize(("session", "way"), USERS)
def test_user_gets_no_secret_of_the_configuration(gate, oned, session, way, padding):
    oned.result = [True, f"<C>{' ' * padding}{SECRETS}<DEFAULT_UMASK>é &amp; 7</DEFAULT_UMASK></C>", 0]
    success, document, code = gate.call("one.system.config", session, **way)
    assert (success, code, ET.fromstring(document).findtext("DEFAULT_UMASK")) == (True, 0, "é & 7")
    assert "marker" not in document


def test_administrator_gets_the_whole_configuration(gate, oned):
    oned.result = [True, f"<C>{SECRETS}</C>", 0]
    assert gate.call("one.system.config", "oneadmin:right") == oned.result


def test_unreadable_configuration_is_withheld(gate, oned):
    oned.result = [True, f"<C>{SECRETS}", 0]
    success, message, *_ = gate.call("one.system.config", "alice:right")
    assert not success and "marker" not in message


@pytest.mark.parametrize("release", ["6.10.5", "7.4.0"])
def test_clients_keep_the_settings_that_they_read(gate, oned, release):
    lines = (ROOT / f"tests/contract/recordings/{release}.jsonl").read_text().splitlines()
    recorded = json.loads(next(line for line in lines if '"solo.system.config"' in line))["answer"][1][1]
    oned.result = [True, recorded, 0]
    given = gate.call("one.system.config", "alice:right")[1]

    def list_needed(document):
        settings = (setting for setting in ET.fromstring(document) if setting.tag in NEEDED.split())
        keys = (key for setting in settings for key in setting.iter())
        return [(key.tag, key.text) for key in keys if not key.tag.startswith(("ARGUMENTS", "MASTER_ONED"))]

    assert list_needed(given) == list_needed(recorded)
    assert ET.fromstring(recorded).findtext("ONE_KEY") not in given


@pytest.mark.parametrize("method", ["one.hostpool.info", "one.cluster.info"])
def test_web_interface_gets_no_secret_with_its_own_account(gate, oned, method):
    oned.result = [True, "<A><BMC_PASSWORD><![CDATA[marker]]></BMC_PASSWORD></A>", 0]
    assert "marker" not in gate.call(method, "serveradmin:serveradmin:token", service=True)[1]
    assert gate.call(method, "serveradmin:oneadmin:token", service=True) == oned.result
