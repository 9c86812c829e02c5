# SPDX-License-Identifier: Apache-2.0
"""The guard around OneDRS lets only live migrations of running VMs through."""

from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.rebalancing import build_one_drs

from lab.standin.oned.template import element
from roles.frontend.files.drs_guard import find_endpoint, restrict_request, select_actions
from tests.unit.roles.simulated_hosts import role_play, run_play

UNKNOWN, POWEROFF = (3, 16), (8, 0)
FENCED = "<TEMPLATE><NEBULA_HA_FENCED>off 3</NEBULA_HA_FENCED></TEMPLATE>"
LEASE = "<TEMPLATE><NEBULA_HA_WATCHDOG>a1 30 {}</NEBULA_HA_WATCHDOG></TEMPLATE>"


def vm(number, host=0, state=(3, 3), extra=""):
    return (
        f"<VM><ID>{number}</ID><STATE>{state[0]}</STATE><LCM_STATE>{state[1]}</LCM_STATE>"
        f"<TEMPLATE><CPU>1</CPU><MEMORY>1024</MEMORY>{extra}</TEMPLATE>"
        f"<HISTORY_RECORDS><HISTORY><HID>9</HID></HISTORY><HISTORY><HID>{host}</HID><DS_ID>100</DS_ID></HISTORY>"
        "</HISTORY_RECORDS></VM>"
    )


def host(number, state=2, gib=4, vms=(), extra=""):
    return (
        f"<HOST><ID>{number}</ID><STATE>{state}</STATE><VMS>{''.join(f'<ID>{n}</ID>' for n in vms)}</VMS>"
        f"<HOST_SHARE><MAX_MEM>{gib << 20}</MAX_MEM><MEM_USAGE>0</MEM_USAGE><MAX_CPU>400</MAX_CPU>"
        f"<CPU_USAGE>0</CPU_USAGE></HOST_SHARE>{extra}</HOST>"
    )


def build_request(hosts, vms, extra=""):
    needs = "".join(f"<VM><ID>{n}</ID><HOSTS><ID>0</ID><ID>1</ID><ID>2</ID></HOSTS>{extra}</VM>" for n in range(2))
    return fromstring(
        f"<R><VM_POOL>{vms}</VM_POOL><HOST_POOL>{hosts}</HOST_POOL><REQUIREMENTS>{needs}</REQUIREMENTS>"
        "<VNET_POOL><VNET><ID>0</ID><AR_POOL/></VNET></VNET_POOL></R>"
    )


def texts(request, path):
    return [item.text for item in request.findall(path)]


def test_drs_may_move_only_running_vms_without_a_vm_group_or_pci_device():
    special = ("<VMGROUP><ROLE>a</ROLE></VMGROUP>", "<PCI><CLASS>0300</CLASS></PCI>")
    vms = [vm(0), vm(1, state=UNKNOWN), vm(2, state=POWEROFF), vm(3, extra=special[0]), vm(4, extra=special[1])]
    needs = "".join(f"<VM><ID>{n}</ID><HOSTS><ID>0</ID><ID>1</ID></HOSTS></VM>" for n in range(6))
    request = fromstring(
        f"<R><VM_POOL>{''.join(vms)}{vm(5, 2, UNKNOWN)}</VM_POOL><HOST_POOL>{host(0, vms=range(5))}{host(1)}"
        f"</HOST_POOL><VM_GROUP_POOL><VM_GROUP/></VM_GROUP_POOL><REQUIREMENTS>{needs}</REQUIREMENTS><CLUSTER_POOL>"
        f"<CLUSTER><TEMPLATE>{element('ONE_DRS', build_one_drs('pack'))}</TEMPLATE></CLUSTER></CLUSTER_POOL></R>"
    )
    assert request.findtext(".//MIGRATION_THRESHOLD") == "0"
    assert restrict_request(request)
    allowed = [[item.text for item in hosts] for hosts in request.findall("REQUIREMENTS/VM/HOSTS")]
    assert allowed == [["0", "1"], ["0"], ["0"], ["0"], ["0"]]
    assert request.find("VM_POOL/VM[ID='5']") is None and request.find(".//VM_GROUP") is None
    assert request.findtext(".//MIGRATION_THRESHOLD") == "-1"


def test_drs_request_keeps_a_vm_on_its_datastore_and_hypervisor_and_omits_networks():
    kvm, lxc = "<VM_MAD>kvm</VM_MAD>", "<VM_MAD>lxc</VM_MAD>"
    hosts = host(0, vms=[0], extra=kvm) + host(1, extra=lxc) + host(2, extra=kvm)
    request = build_request(hosts, vm(0), "<DATASTORES><ID>0</ID></DATASTORES>")
    assert restrict_request(request)
    assert texts(request, "REQUIREMENTS/VM/HOSTS/ID") == ["0", "2"]
    assert texts(request, "REQUIREMENTS/VM/DATASTORES/ID") == ["100"]
    assert list(request.find("VNET_POOL")) == []


def test_drs_request_keeps_a_vm_on_its_series_of_qemu():
    old, new = (f"<TEMPLATE><KVM_MACHINES>pc-q35-7.2 {more}</KVM_MACHINES></TEMPLATE>" for more in ("", "pc-q35-10.0"))
    request = build_request(host(0, vms=[0], extra=new) + host(1, extra=old) + host(2, extra=new), vm(0))
    assert restrict_request(request)
    assert texts(request, "REQUIREMENTS/VM/HOSTS/ID") == ["0", "2"]


def test_drs_request_assumes_zero_used_memory_for_unmonitored_hosts():
    measured = "<MONITORING><CAPACITY><USED_MEMORY>5</USED_MEMORY></CAPACITY></MONITORING>"
    request = build_request(host(0, vms=[0], extra=measured) + host(1, extra="<MONITORING/>") + host(2), vm(0))
    assert restrict_request(request)
    assert texts(request, "HOST_POOL/HOST/MONITORING/CAPACITY/USED_MEMORY") == ["5", "0", "0"]
    assert len(request.findall(".//MONITORING")) == 3


def test_drs_request_omits_a_fenced_host_and_its_vms():
    request = build_request(host(0, vms=[0]) + host(1, vms=[1], extra=FENCED) + host(2), vm(0) + vm(1, host=1))
    assert restrict_request(request)
    assert texts(request, "HOST_POOL/HOST/ID") == ["0", "2"]
    assert texts(request, "VM_POOL/VM/ID") == texts(request, "REQUIREMENTS/VM/ID") == ["0"]


@pytest.mark.parametrize(
    ("now", "moved"),
    [
        ({}, ["0"]),
        ({"per_host": 2}, ["0", "1"]),
        ({"per_host": 2, "target": host(1, gib=1)}, ["0"]),
        ({"first": vm(0, state=UNKNOWN)}, ["1"]),
        ({"first": vm(0, state=POWEROFF)}, ["1"]),
        ({"first": vm(0, host=1)}, ["1"]),
        ({"first": vm(0, host=1), "origin": "1"}, ["1"]),
        ({"origin": "2"}, ["1"]),
        ({"source": host(0, state=3)}, []),
        ({"target": host(1, state=4)}, []),
        ({"source": host(0, extra=FENCED)}, []),
        ({"target": host(1, extra=FENCED)}, []),
        ({"target": host(1, extra=LEASE.format("revoked"))}, []),
        ({"target": host(1, extra=LEASE.format(""))}, ["0"]),
        ({"target": host(1, extra=FENCED.replace("off 3", ""))}, ["0"]),
        ({"other": vm(7, host=1, state=(3, 4))}, []),
        ({"other": vm(7, host=5, state=(3, 4))}, ["0"]),
        ({"zone": "<NEBULA_HA_PAUSED>YES</NEBULA_HA_PAUSED>"}, []),
    ],
)
def test_drs_plan_is_checked_against_the_current_state(now, moved):
    documents = {
        "one.system.config": f"<C><MAX_ACTIONS_PER_HOST>{now.get('per_host', 1)}</MAX_ACTIONS_PER_HOST>"
        "<MAX_ACTIONS_PER_CLUSTER>30</MAX_ACTIONS_PER_CLUSTER></C>",
        "one.zone.info": f"<ZONE><TEMPLATE>{now.get('zone', '')}</TEMPLATE></ZONE>",
        "one.vmpool.info": f"<VM_POOL>{vm(0)}{now.get('other', '')}</VM_POOL>",
        "one.hostpool.info": f"<HOST_POOL>{now.get('source', host(0))}{now.get('target', host(1))}</HOST_POOL>",
    }

    def fetch(method, *arguments):
        return fromstring(documents.get(method) or [now.get("first", vm(0)), vm(1)][arguments[0]])

    action = "<ACTION><VM_ID>{}</VM_ID><OPERATION>migrate</OPERATION><HOST_ID>1</HOST_ID></ACTION>"
    plan = fromstring(f"<PLAN>{action.format(0)}{action.format(1)}</PLAN>")
    origins = {"0": now.get("origin", "0"), "1": "0"}
    assert [item.findtext("VM_ID") for item in select_actions(plan, origins, fetch)] == moved


@pytest.mark.parametrize(
    ("settings", "endpoint"),
    [
        ("", "localhost:2633"),
        ('PORT = 12633 # [\nLISTEN_ADDRESS = "0.0.0.0"', "localhost:12633"),
        ('PORT = "2633"\nLISTEN_ADDRESS = "192.0.2.1"', "192.0.2.1:2633"),
        ('LISTEN_ADDRESS = "2001:db8::1"', "[2001:db8::1]:2633"),
    ],
)
def test_drs_guard_reads_the_xml_rpc_endpoint_from_oned_conf(settings, endpoint):
    others = '#PORT = 1\nGRPC_PORT = 2634\nDB = [ PASSWD = "a\\"]#", # "]\n  PORT = 0 ]\n'
    assert find_endpoint(f"{settings}\n{others}") == f"http://{endpoint}/RPC2"


def test_drs_guard_is_installed_before_oned_conf_refers_to_it(tmp_path):
    hosts = {"on": {"one_address": "192.0.2.1", "one_rebalance": "pack"}, "off": {"one_address": "192.0.2.2"}}
    results = {"all": {"stat": [{"stat": {"exists": False}}]}}
    calls = run_play(tmp_path, role_play("frontend"), hosts, results, "--tags=configure", one_version="7.4")
    switched = {name: given["files"][0]["rebalancing"] for name, module, given in calls if module == "oned_conf"}
    assert switched == {"on": True, "off": False}
    assert {name for name, _module, given in calls if "/nebula_drs" in str(given)} == {"on"}
    installed = next(given for _name, _module, given in calls if "/nebula_drs" in str(given))
    assert {one["mode"] for kind in ("directories", "files") for one in installed[kind].values()} == {"0750"}
    assert [module for name, module, _given in calls if name == "on"][-2:] == ["oned_conf", "zone_schema"]
