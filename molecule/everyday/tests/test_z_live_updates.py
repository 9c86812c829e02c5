"""The list of VMs follows their states in Chromium, without a reload. It needs packages with FireEdge's client."""

import contextlib
import json
import time

import pytest

from tests.support.client.browser import Visitor
from tests.support.everyday.pages import Pages
from tests.support.zone.api import wait_for

LIMIT_S = 2
SHOWS = r"/%s\s*%s/i.test(document.body.textContent)"
# The page takes the time itself, because WebDriver is slow.
WATCH = """
    window.shownAt = 0
    new MutationObserver((_, observer) => {
        if (%s) { window.shownAt = Date.now(); observer.disconnect() }
    }).observe(document.body, {subtree: true, childList: true, characterData: true})
"""


def create_unplaceable(user):
    """Return a VM that changes between HOLD and PENDING at once, because no node fits it."""
    return user.create("live", hold=True, SCHED_REQUIREMENTS="ID = 99999")


@pytest.fixture(scope="module")
def held(tenant):
    return create_unplaceable(tenant)


@pytest.fixture(scope="module")
def browser(tenant, held, tmp_path_factory):
    address = tenant.url.removeprefix("https://")
    with contextlib.closing(Visitor(tmp_path_factory.mktemp("home"), address, tenant.api.ca)) as visitor:
        pages = Pages(visitor.driver, tenant.url)
        pages.log_in(tenant.name, tenant.password)
        pages.open("vm")
        visitor.wait_until(SHOWS % (held.guest.name, "hold"))
        yield visitor


def time_updates(browser, vm):
    """Change the VM's state and back, and return the longer delay of the page."""
    delays = []
    for action, state in (("release", "pending"), ("hold", "hold")):
        browser.driver.execute_script(WATCH % (SHOWS % (vm.guest.name, state)))
        vm.owner.api.call("one.vm.action", action, vm.id)
        changed = time.time()
        browser.wait_until("window.shownAt")
        delays.append(browser.driver.execute_script("return window.shownAt") / 1000 - changed)
    return round(max(delays), 2)


def time_connected(browser, vm):
    """Time the updates once the page has connected, which must not lose a change either."""
    time_updates(browser, vm)
    return time_updates(browser, vm)


def test_page_receives_nothing_about_another_groups_vm(browser, held, stranger):
    other = create_unplaceable(stranger)
    time_updates(browser, held)
    stranger.api.call("one.vm.action", "release", other.id)
    time_updates(browser, held)
    events = [json.loads(entry["message"])["message"] for entry in browser.driver.get_log("performance")]
    frames = str([event for event in events if event["method"] == "Network.webSocketFrameReceived"])
    assert held.guest.name in frames
    assert other.guest.name not in frames


def test_open_page_gets_updates_from_every_web_host(site, browser, held, figures):
    def find_host():
        return browser.driver.get_cookie("nebula-web")["value"]

    delays = {}
    for host in site.endpoints:
        if (former := find_host()) != host:
            browser.driver.add_cookie({"name": "nebula-web", "value": host, "path": "/", "secure": True})
            site.shell(former, "systemctl restart opennebula-fireedge", 120)
            wait_for_web_host(held.owner, former)
        delays[host] = time_connected(browser, held)
        assert find_host() == host
    figures.append(f"Seconds until a page shows a new state: {delays}")
    assert max(delays.values()) < LIMIT_S


def wait_for_web_host(tenant, host):
    def serves():
        tenant.web.cookies["nebula-web"] = host
        return tenant.web.check_session(60) == 200 and tenant.web.served_by == host

    assert wait_for(serves, bool, 180, 1)


def test_open_page_gets_updates_after_a_leader_change(site, browser, held, figures):
    former = site.leader().name
    site.shell(former, "systemctl restart opennebula", 600)
    site.wait_for_api(300)
    assert site.leader().name != former
    delay = time_connected(browser, held)
    figures.append(f"Seconds until a page shows a new state, after a leader change: {delay}")
    assert delay < LIMIT_S


def test_events_stay_on_the_loopback_address(site):
    for host in site.endpoints:
        assert site.shell(host, "ss -Hltn 'sport = 2101' | awk '{print $4}'").split() == ["127.0.0.1:2101"]
