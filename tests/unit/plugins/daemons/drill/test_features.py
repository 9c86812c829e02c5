"""The step `tenant` names each feature that has no effect. The simulated cloud runs the real guards."""

import base64
import functools
import json
import re
import subprocess
import xml.etree.ElementTree as ET
import xmlrpc.client
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.daemons.api_gate import rules
from ansible_collections.nebula.ha.plugins.daemons.datastore_guard import policy
from ansible_collections.nebula.ha.plugins.daemons.drill import features, guards, outage, tenant
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import zone
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.config import ZoneConfig
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.guest import report_step
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError
from ansible_collections.nebula.ha.plugins.daemons.lib.user_input import calls, templates
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.checker import AllowList
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.table import METHODS

from tests.unit.plugins.daemons.backup.documents import vm
from tests.unit.roles.simulated_hosts import ROOT

VM, USER = 7, 5
DRIVERS = """
class TransferManagerDriver; end; class VmmAction; end; class SshStreamCommand; end
class VirtualMachineDriver; ACTION = {}; end
class ExecDriver
    def decode(message) = REXML::Document.new(message.unpack1('m')).root
    def send_message(*, error) = print(error)
    def deploy(*) = nil
    def exec(*) = nil
end
guard, message = ARGV
require "nebula_#{guard}"
case guard
when 'disk_guard' then print NebulaDiskGuard::Check.new(->(*) { ExecDriver.new.decode(message)[0] }, 0).error
when 'domain_guard' then ExecDriver.new.deploy(0, message)
else ExecDriver.new.exec(0, message)
end
"""


def to_xml(template):
    return "".join(ET.tostring(one, encoding="unicode") for one in templates.read(template))


@functools.cache
def ask_guard(name, template):
    message = base64.b64encode(f"<M><VM><TEMPLATE>{to_xml(template)}</TEMPLATE></VM></M>".encode()).decode()
    command = ["ruby", "-I", ROOT / "roles/patches/files/lib/ruby", "-e", DRIVERS, name, message]
    return subprocess.check_output(command, text=True)


def list_unlisted(call):
    findings = AllowList().check_call(call.method, {})
    if not findings and (place := METHODS[call.method].template):
        findings = AllowList().check_template(place[1], templates.read(call.string(place[0])))
    return findings


class Cloud(zone.Zone):
    """Acknowledges every operation, but those in `broken` have no effect."""

    def __init__(self):
        super().__init__(ZoneConfig("fe1", {"fe1": "http://127.0.0.1:2633/RPC2"}))
        self.broken, self.errors, self.saved, self.writes = set(), {}, {}, []
        self.now, self.state, self.mark, self.port = 0, (3, 3), "a", ""
        self.documents = {
            "system.version": "7.4.0",
            "zone.info": "<ZONE><TEMPLATE><NEBULA_HA_ISOLATION>leases</NEBULA_HA_ISOLATION></TEMPLATE></ZONE>",
            "hostpool.info": "<P><HOST><ID>0</ID><STATE>2</STATE></HOST></P>",
            "vn.info": "<VNET><STATE>1</STATE></VNET>",
            "datastorepool.info": "<P><D><ID>9</ID><TEMPLATE><NEBULA_HA_PRUNES>Y</NEBULA_HA_PRUNES></TEMPLATE></D></P>",
        }

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += 30 * seconds

    def record(self, number):
        return vm(number, state=self.state, user=f"<ERROR>{self.errors.get(number, '')}</ERROR>")

    def call(self, method, *arguments):
        self.writes += [] if "info" in method else [(method, *arguments)]
        return self.documents.get(method[4:], USER)

    def call_as_user(self, port, session, method, *arguments):
        call = calls.decode(xmlrpc.client.dumps((session, *arguments), method).encode())
        refusal = None if port == 2633 else rules.find_privilege(call) or list_unlisted(call)
        if refusal:
            raise CloudError("Not authorized" if "api_gate" in self.broken else str(refusal))
        return None if method in self.broken else getattr(self, method[4:].replace(".", "_"))(*arguments)

    def guard(self, name, number, template):
        self.errors[number] = "" if name in self.broken else ask_guard(name, template)

    def image_allocate(self, template, _datastore, _unchecked):
        try:
            policy.Policy().check("STAT", f"<M><IMAGE>{to_xml(template)}</IMAGE></M>", 0)
        except policy.RefusedError as error:
            raise CloudError("Not allowed" if "datastore_guard" in self.broken else error) from None

    def vm_allocate(self, template, _hold):
        if "NEBULA_HA_PRIORITY" in template and "restricted_attributes" not in self.broken:
            raise CloudError("VM Template includes a restricted attribute NEBULA_HA_PRIORITY")
        number = VM + len(self.errors)
        self.guard("disk_guard" if "CACHE" in template else "domain_guard", number, template)
        return number

    def vm_exec(self, number, command, stdin):
        if self.documents["system.version"] < "7":
            raise outage.UnknownMethodError("no method")
        self.guard("shell_guard", number, f"QEMU_GA_EXEC=[COMMAND={command},STDIN={stdin}]")

    def secgroup_allocate(self, template):
        self.port = re.search(r"RANGE=(\d+)", template)[1]
        return 100

    def secgroup_update(self, _group, template, _mode):
        self.secgroup_allocate(template)

    def vm_action(self, action, _vm):
        self.state = (3, 3) if action == "resume" else (8, 0)

    def vm_snapshotcreate(self, _vm, _name):
        self.saved[0] = self.mark
        return 0

    def vm_snapshotrevert(self, _vm, snapshot):
        self.mark = self.saved[snapshot]

    def vm_snapshotdelete(self, _vm, snapshot):
        del self.saved[snapshot]

    def vm_backup(self, number, _datastore, _reset):
        self.saved[3], label = self.mark, "" if "owner_backup" in self.broken else "_t1"
        image = f"<ID>3</ID><TYPE>6</TYPE><SOURCE>ab{label}</SOURCE><VMS><ID>{number}</ID></VMS>"
        self.documents["imagepool.info"] = f"<P><IMAGE>{image}</IMAGE></P>"

    def vm_restore(self, _vm, image, _increment, _disk):
        self.mark = self.saved[image]

    def shell(self, script):
        if key := re.search(r"sendkey (\w)", script):
            self.mark = key[1]
        if "iptables" in script:
            own = (f"-p tcp -m multiport --dports {self.port} -j RETURN", "-j DROP")
            jump = "" if "jump" in self.broken else f"-A opennebula -j one-{VM}-0-i"
            return "\n".join([*(f"-A one-{VM}-0-i {rule}" for rule in own), jump])
        if "xp /" in script:
            screen = "" if "dhcp" in self.broken else "\a".join(f"net0: {features.ADDRESS}/255.255.255.0")
            return "00008000:" + "".join(f" {ord(one):#04x}" for one in (screen if "b8000" in script else self.mark))
        return "" if "nebula-groups" in script and "group_updates" in self.broken else "exists"


@pytest.fixture
def cloud(monkeypatch):
    cloud = Cloud()
    monkeypatch.setattr(zone, "time", cloud)
    monkeypatch.setattr(zone.Zone, "of_leader", lambda _config: cloud)
    monkeypatch.setattr(outage.Api, "call", lambda api, *arguments, timeout: cloud.call_as_user(api.port, *arguments))
    monkeypatch.setattr(features.Guest, "create_image", lambda *_: 1)
    monkeypatch.setattr(features.console, "check", lambda *_: None)
    monkeypatch.setattr(features, "run", lambda command, **_: cloud.shell(command.arguments[-1]).encode())
    return cloud


def list_skipped(off=(), backups=True):
    skipped = []
    features.check_all(None, outage.Api("", 0, "", ""), features.Options(0, backups, off), [], skipped)
    return [one.split()[0] for one in skipped]


def test_working_cloud_passes_all_checks(cloud):
    assert list_skipped() == []
    assert "keep_empty_bridge=false" in next(call[1] for call in cloud.writes if call[0] == "one.vn.allocate")


def test_report_has_a_description_of_every_check(cloud):
    passed = []
    features.check_all(None, outage.Api("", 0, "", ""), features.Options(0, True, ()), passed, [])
    assert passed == list(yaml.safe_load((ROOT / "roles/drill/vars/main.yml").read_text())["__drill_checks"])


def test_failed_step_reports_which_checks_passed_and_which_were_skipped(cloud, capsys):
    cloud.broken = {"dhcp"}
    passed, skipped, options = [], [], features.Options(0, False, ())
    step = functools.partial(features.check_all, None, outage.Api("", 0, "", ""), options, passed, skipped)
    assert report_step(step, passed, skipped) == 1
    result = json.loads(capsys.readouterr().out)
    assert result["passed_checks"] == ["security_group", "console", *guards.GUARDS, "snapshot"]
    assert [check.split()[0] for check in result["skipped_checks"]] == ["backup"]


@pytest.mark.parametrize(
    ("broken", "cause"),
    [
        *((name, f"{name}: The guard did not refuse") for name in guards.GUARDS),
        ("dhcp", "dhcp: .* lease"),
        ("jump", "security_group: .* port 10001"),
        ("one.secgroup.update", "security_group: .* port 10002"),
        ("group_updates", "security_group: .* patch group_updates"),
        ("one.vm.snapshotrevert", "snapshot: .* after the revert"),
        ("one.vm.restore", "backup: .* after the restore"),
        ("owner_backup", "backup: .* patch owner_backup"),
    ],
)
def test_ineffective_change_fails_only_its_check(cloud, broken, cause):
    cloud.broken = {broken}
    with pytest.raises(CloudError, match=f"^Check {cause}(?!.*Check)"):
        list_skipped()


def test_workarounds_that_are_off_are_listed_as_not_checked(cloud):
    cloud.broken = {"disk_guard", "group_updates", "owner_backup"}
    assert list_skipped(off=cloud.broken) == ["disk_guard", "backup"]


def test_features_that_6_10_lacks_are_listed_as_not_checked(cloud):
    cloud.documents["system.version"] = "6.10.5"
    assert list_skipped(backups=False) == ["console", "shell_guard", "backup"]


def test_cleanup_deletes_only_what_a_drill_has_created(cloud, monkeypatch):
    name, ended = tenant.Tenant(cloud, None).name, []
    users = (f"<USER><ID>{oid}</ID><NAME>{one}</NAME></USER>" for oid, one in ((USER, name), (6, "nebula-drill-ann")))
    cloud.documents["userpool.info"], cloud.writes = f"<P>{''.join(users)}</P>", []
    owned = {"image": [(USER, "a"), (6, name)], "vn": [(0, name), (0, "lan")], "secgroup": [(USER, "a"), (0, "a")]}
    cloud.vm_records = lambda: [vm(1, uid=USER), vm(2, uid=6), vm(3)]
    cloud.pool = lambda kind: [
        ET.fromstring(f"<O><ID>{oid}</ID><UID>{uid}</UID><NAME>{title}</NAME></O>")
        for oid, (uid, title) in enumerate(owned[kind])
        if (f"one.{kind}.delete", oid) not in [call[:2] for call in cloud.writes]
    ]
    monkeypatch.setattr(tenant, "Guest", lambda _config: SimpleNamespace(terminate=lambda one: ended.append(one.id)))
    tenant.delete(None)
    assert ended == [1]
    assert [call[:2] for call in cloud.writes] == [*((f"one.{k}.delete", 0) for k in owned), ("one.user.delete", USER)]
