# SPDX-License-Identifier: Apache-2.0
"""One run reaches the declared state and the next changes nothing, although oned rewrites what it stores."""

import secrets
import xmlrpc.client
from xml.etree import ElementTree

import pytest
import yaml
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._resources.comparison import KINDS

from lab.standin.tests import zone as double
from lab.standin.tests.conftest import maria  # noqa: F401

BRIDGE = {"VN_MAD": "bridge", "BRIDGE": "br0"}
FIRST = {"TYPE": "IP4", "IP": "198.51.100.10", "SIZE": 6}
SECOND = {"TYPE": "IP4", "IP": "198.51.100.100", "SIZE": 20}
SCRIPT = 'printf "ready\\n" >/etc/motd\napt-get install -y \\\n  nginx\n'


@pytest.fixture(scope="module")
def server(maria, tmp_path_factory):  # noqa: F811
    """Start the test double, and yield its address, port and credentials file."""
    oned = double.Oned(tmp_path_factory.mktemp("oned"), f"resources{next(double.NUMBERS)}", maria, version="7.4.0")
    oned.start()
    yield "127.0.0.1", oned.port, oned.root / "var/.one/one_auth"
    oned.kill()


class Zone:
    """Declare one resource through the module, and read it back without the module."""

    def __init__(self, run, server):
        self.run, (self.host, self.port, self.auth) = run, server
        self.name = f"test-{secrets.token_hex(4)}"

    def declare(self, kind, attributes, **options):
        options[kind] = {self.name: attributes}
        return self.run("resources", host=self.host, port=self.port, auth_file=str(self.auth), **options)

    def converge(self, kind, attributes):
        for check, changed in ((True, True), (False, True), (False, False), (True, False)):
            result = self.declare(kind, attributes, check=check)
            assert (result["failed"], result.get("changed"), result["warnings"]) == (False, changed, []), result
        return self.read(kind)

    def call(self, method, *arguments):
        with xmlrpc.client.ServerProxy(f"http://{self.host}:{self.port}/RPC2") as proxy:
            success, value, *_ = getattr(proxy.one, method)(self.auth.read_text().strip(), *arguments)
        assert success, value
        return value

    def read(self, kind):
        pool = self.call(f"{KINDS[kind].calls}pool.info", *((-2, -1, -1) if KINDS[kind].owned else ()))
        return ElementTree.fromstring(pool).find(f"*[NAME='{self.name}']")


@pytest.fixture
def zone(run, server):
    return Zone(run, server)


def values(element, path):
    return [item.text for item in element.findall(path)]


@pytest.mark.parametrize(
    ("typed", "path", "stored"),
    [
        ("VN_MAD: vxlan, PHYDEV: eth1, AUTOMATIC_VLAN_ID: 'YES'", "VLAN_ID_AUTOMATIC", "1"),
        ("VN_MAD: ovswitch_vxlan, AUTOMATIC_OUTER_VLAN_ID: 'true'", "OUTER_VLAN_ID_AUTOMATIC", "1"),
        ("VN_MAD: 802.1q, PHYDEV: eth1, VLAN_ID: '020', AUTOMATIC_VLAN_ID: no", "VLAN_ID", "20"),
        ("VN_MAD: vxlan, PHYDEV: eth1, VLAN_ID: 21, AUTOMATIC_VLAN_ID: yes", "VLAN_ID", "21"),
        ("VN_MAD: fw, SECURITY_GROUPS: 100", "TEMPLATE/SECURITY_GROUPS", "100"),
        ("VN_MAD: fw, SECURITY_GROUPS: [101, 0, 100]", "TEMPLATE/SECURITY_GROUPS", "0,100,101"),
        ("VN_MAD: bridge, NETWORK_MASK: 24", "TEMPLATE/NETWORK_MASK", "255.255.255.0"),
        ("VN_MAD: bridge, DNS: [192.0.2.1, 192.0.2.2]", "TEMPLATE/DNS", "192.0.2.1 192.0.2.2"),
        ("VN_MAD: bridge, PERMISSIONS: '0644'", "PERMISSIONS/OTHER_U", "1"),
        ("VN_MAD: fw, AR: {TYPE: ether, MAC: '52:54:0:AB:20:00', SIZE: 4}", "AR_POOL/AR/MAC", "52:54:00:ab:20:00"),
        ("managed: true, template: {VN_MAD: bridge, AR: {TYPE: IP4, IP: 192.0.2.9, SIZE: 4}}", "AR_POOL/AR/SIZE", "4"),
    ],
)
def test_declared_network_converges_although_oned_normalizes_its_values(zone, typed, path, stored):
    network = yaml.safe_load(f"{{{typed}}}")
    assert values(zone.converge("networks", network), path) == [stored]
    assert values(zone.converge("networks", {**network, "MTU": 1400}), path) == [stored]


@pytest.mark.parametrize("script", [SCRIPT, 'echo "a \\"b\\"" # [ü], $X', "cd <a> && dir C:\\", " a\r\nb\r\n"])
def test_start_script_is_stored_verbatim(zone, script):
    for text in (script, f"true; {script}"):
        stored = zone.converge("templates", {"CONTEXT": {"START_SCRIPT": text, "NETWORK": True}, "MEMORY": "4G"})
        assert values(stored, "TEMPLATE/CONTEXT/START_SCRIPT") == [text.replace("\r", "").strip()]
        assert values(stored, "TEMPLATE/MEMORY") == ["4096"]


def test_backslashes_that_an_earlier_version_doubled_are_repaired(zone):
    doubled = SCRIPT.replace("\\", "\\\\").replace('"', '\\"')
    zone.call("template.allocate", f'NAME = "{zone.name}"\nCONTEXT = [ START_SCRIPT = "{doubled}" ]')
    stored = zone.converge("templates", {"CONTEXT": {"START_SCRIPT": SCRIPT}})
    assert values(stored, "TEMPLATE/CONTEXT/START_SCRIPT") == [SCRIPT.strip()]


def test_encrypted_password_converges_and_is_never_shown(zone, monkeypatch):
    journal = []
    monkeypatch.setattr(AnsibleModule, "log", lambda _self, *args, **more: journal.append((args, more)))
    results, stored = [], []
    for password in ("hidden-1", "hidden-1", "hidden-2", "hidden-2"):
        results.append(zone.declare("templates", {"CONTEXT": {"PASSWORD": password}}))
        stored += values(zone.read("templates"), "TEMPLATE/CONTEXT/PASSWORD")
    assert [result["changed"] for result in results] == [True, False, True, False]
    assert results[2]["diff"][0]["before"] != results[2]["diff"][0]["after"]
    assert "hidden" not in str([results, journal, stored])


@pytest.mark.parametrize(
    "added",
    [
        SECOND,
        {"TYPE": "ETHER", "SIZE": 20},
        {"TYPE": "IP6", "GLOBAL_PREFIX": "2001:db8::", "SIZE": 20},
        {"TYPE": "IP6_STATIC", "IP6": "2001:DB8::0:1", "PREFIX_LENGTH": 64, "SIZE": 20},
    ],
)
def test_address_range_is_added_and_enlarged(zone, added):
    zone.converge("networks", {**BRIDGE, "AR": FIRST})
    stored = zone.converge("networks", {**BRIDGE, "AR": [{**added, "DNS": "192.0.2.1"}, FIRST]})
    assert values(stored, "AR_POOL/AR/SIZE") == ["6", "20"]
    stored = zone.converge("networks", {**BRIDGE, "AR": [{**FIRST, "SIZE": 7}, {**added, "SIZE": 30}]})
    assert values(stored, "AR_POOL/AR/SIZE") == ["7", "30"]
    assert values(stored, "AR_POOL/AR/DNS") == ["192.0.2.1"]


@pytest.mark.parametrize(
    ("edit", "command"),
    [({"SIZE": 2}, "updatear"), ({"SIZE": 91}, "rmar"), ({"IP": "198.51.100.15"}, "rmar"), ({"TYPE": "IP4_6"}, "rmar")],
)
def test_unsafe_address_range_change_only_warns(zone, edit, command):
    number = zone.converge("networks", {**BRIDGE, "AR": [FIRST, SECOND]}).findtext("ID")
    result = zone.declare("networks", {**BRIDGE, "AR": {**FIRST, **edit}})
    assert not result["changed"] and f"onevnet {command} {number} " in result["warnings"][0]


def test_ranges_on_different_vlans_may_share_addresses(zone):
    network = {"VN_MAD": "ovswitch", "BRIDGE": "br0"}
    zone.converge("networks", {**network, "AR": {**FIRST, "VLAN_ID": 31}})
    stored = zone.converge("networks", {**network, "AR": [{**FIRST, "VLAN_ID": vlan} for vlan in (32, 31)]})
    assert values(stored, "AR_POOL/AR/VLAN_ID") == ["31", "32"]


@pytest.mark.parametrize("order", [1, -1])
def test_switch_between_fixed_and_automatic_vlan_is_rejected_with_the_cause(zone, order):
    before, after = [{"VLAN_ID": 90000}, {"AUTOMATIC_VLAN_ID": True}][::order]
    zone.converge("networks", {"VN_MAD": "vxlan", "PHYDEV": "eth1", **before})
    message = zone.declare("networks", {"VN_MAD": "vxlan", "PHYDEV": "eth2", **after})["msg"]
    assert "automatic" in message.lower() and "leader" not in message
    assert values(zone.read("networks"), "TEMPLATE/PHYDEV") == ["eth1"]


def test_attribute_that_oned_overrides_is_named_in_the_error(zone):
    result = zone.declare("datastores", {"DS_MAD": "fs", "TM_MAD": "shared", "LN_TARGET": "SELF"}, wait=0.5)
    assert 'stores LN_TARGET = "NONE"' in result["msg"] and "leader" not in result["msg"]
