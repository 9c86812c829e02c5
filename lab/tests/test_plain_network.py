"""The inventory setting lab_network, which decides whether a node starts with a bridge."""

import pytest

from lab.hosts.installer import interfaces
from lab.hosts.inventory import read_lab
from lab.hosts.machines import render_networkd_files
from lab.hosts.plan import LabError

INVENTORY = """
nodes:
  vars: {lab_name: plain, lab_subnet: 10.213.96.0/24}
  hosts:
    usual: {ansible_host: 10.213.96.11}
    bare: {ansible_host: 10.213.96.12, lab_network: VALUE}
"""


def read(directory, value):
    (directory / "hosts.yml").write_text(INVENTORY.replace("VALUE", value))
    return read_lab(directory)


@pytest.mark.parametrize("render", [interfaces, render_networkd_files])
def test_node_has_no_bridge_if_lab_network_is_set_to_plain(tmp_path, render):
    lab = read(tmp_path, "plain")
    assert "br0" in str(render(lab, lab.host("usual")))
    assert "br0" not in str(render(lab, lab.host("bare")))
    assert "10.213.96.12/24" in str(render(lab, lab.host("bare")))


def test_unknown_value_of_lab_network_is_refused(tmp_path):
    with pytest.raises(LabError, match="lab_network of bare is 'flat': set it to bridged or plain"):
        read(tmp_path, "flat")
