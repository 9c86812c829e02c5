"""A tenant follows the manual with the usual clients and a usual guest."""

import re
import subprocess

from ansible_collections.nebula.ha.plugins.plugin_utils._init.resources import propose_template

from lab.guest import cloud_init
from lab.hosts import access
from tests.support.drift.play import ROOT
from tests.support.everyday.gateways import create_network, run_from_manual
from tests.support.everyday.modules import install_pyone, play
from tests.support.everyday.tenant import Vm, to_xml
from tests.support.guests.cloud import IMAGE, RUNNING, TEMPLATE
from tests.support.zone.api import wait_for

DISK, KEY = "var/tmp/cloud-init.qcow2", "var/tmp/cloud-init.pub"
BOOT_S = 1200


def test_playbook_keeps_two_vms_and_then_changes_nothing(site, tenant, tmp_path):
    manual = (ROOT / "docs/automation.md").read_text()
    (playbook,) = re.findall(r"(?s)```yaml\n(.*?)```", manual)
    python = install_pyone(tmp_path / "venv")
    values = {"https://192.0.2.10:2633/RPC2": site.api, "alice\n": f"{tenant.name}\n", "small": TEMPLATE}
    for example, value in values.items():
        assert example in playbook
        playbook = playbook.replace(example, value)
    for changes in (1, 0):
        done = play(playbook, tmp_path, python, site.ca, {"alice_password": tenant.password})
        assert len(done.must_succeed().changes) == changes
        assert sorted(name for name in tenant.api.guests() if name.startswith("web-")) == ["web-0", "web-1"]


def provide_template(site, tenant):
    """Give the tenant init's template, with the Debian guest as its image."""
    for host in site.lab.of("frontends"):
        access.put(site.lab, host, DISK, cloud_init.built().read_bytes())
    datastore = int(tenant.read("image", tenant.find("image", IMAGE)).findtext("DATASTORE_ID"))
    image = site.call("one.image.allocate", to_xml({"NAME": "debian", "PATH": f"/{DISK}"}), datastore)
    site.call("one.image.chown", image, tenant.id, -1)
    tenant.wait_for_image(image)
    for name in site.endpoints:
        site.shell(name, f"rm /{DISK}")
    template = to_xml({"NAME": "small", **propose_template("debian", "lan", "")}).replace(">True<", ">YES<")
    site.call("one.template.chown", site.call("one.template.allocate", template), tenant.id, -1)


def test_debian_guest_is_reached_by_ssh_at_a_public_address_and_finds_its_neighbor(site, tenant, tmp_path):
    provide_template(site, tenant)
    network = create_network(site, tenant)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "key"], check=True)
    for host in site.lab.of("frontends"):
        access.put(site.lab, host, KEY, (tmp_path / "key.pub").read_bytes())
    values = {"oneadmin[research]": str(network), "~/.ssh/id_ed25519.pub": f"/{KEY}"}
    run_from_manual(tenant, "instantiate", {"lb app1 app2 db": "lb", **values})
    run_from_manual(tenant, "instantiate", {"lb app1 app2 db": "app1", "small": f"{TEMPLATE} --hold", **values})
    vm, neighbor = (Vm(tenant, tenant.api.guests()[name].number) for name in ("lb", "app1"))
    vm.wait_for_state(RUNNING)
    run_from_manual(tenant, "onevm show lb", {})
    public = vm.wait_for_state(RUNNING).findtext("TEMPLATE/NIC_ALIAS/IP")
    assert public
    options = ("BatchMode=yes", "ConnectTimeout=60", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null")
    command = ["ssh", "-F", "none", "-i", tmp_path / "key", *(f"-o{one}" for one in options), f"debian@{public}"]
    script = "ip address show eth0 && getent hosts app1"
    done = wait_for(
        lambda: subprocess.run([*command, script], capture_output=True, text=True, timeout=300, check=False),
        lambda result: result.returncode == 0,
        BOOT_S,
        10,
    )
    assert done.returncode == 0, done
    assert {f"{vm.guest.address}/24", "1450", neighbor.guest.address, "app1.vm.internal"} <= set(done.stdout.split())
    assert "dynamic" not in done.stdout, "the address is from DHCP, not from the context"
