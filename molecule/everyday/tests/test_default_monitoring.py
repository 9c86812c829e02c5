"""The cloud from `init` has monitoring, and admits that nobody gets its alerts."""

import http.client
import re
import ssl
from contextlib import closing

from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator


def test_status_page_asks_for_a_login(operator: Operator, site: Site) -> None:
    address, context = operator.read_settings()["one_virtual_ip"], ssl.create_default_context(cafile=site.ca)
    with closing(http.client.HTTPSConnection(address, timeout=60, context=context)) as client:
        client.request("GET", "/status/")
        assert client.getresponse().status == http.HTTPStatus.UNAUTHORIZED


def test_status_says_that_alerts_are_not_set_up(site: Site) -> None:
    status = site.shell(site.leader().name, "nebula-ha status || [ $? -le 3 ]", 180)
    assert re.search(r"^Alerts +not set up", status, re.MULTILINE), status


def test_test_alert_claims_no_delivery_without_a_receiver(operator: Operator) -> None:
    done = operator.run("test_alert")
    assert "No alert was sent: set one_alert_email" in " ".join(done.failures)
    assert "arrived" not in " ".join(done.debug_lines)
