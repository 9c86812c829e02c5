"""The first stage. The other files need its cloud."""

import xml.etree.ElementTree as ET

from lab.guest import shell
from tests.support.everyday.settings import propose_tenants
from tests.support.new_inventory import Operator


def test_site_deploys_the_proposed_cloud_with_tenants_and_backups(operator: Operator) -> None:
    operator.deploy(propose_tenants(operator.lab), shell.built())
    system = ET.fromstring(operator.connect().call("one.datastore.info", 0))
    assert system.findtext("TOTAL_MB") != "0", "the first VM would stay pending"
