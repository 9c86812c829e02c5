"""A user's session in Chromium through the VIP, with an upload and a console, while its web host fails."""

from __future__ import annotations

import hashlib
import random
import secrets
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
from selenium.webdriver.common.by import By
from testinfra.host import Host as Machine

from lab.hosts import machines as lab_machines
from lab.hosts.plan import Lab
from tests.support.client.browser import Visitor
from tests.support.client.fireedge import FireEdgeUser
from tests.support.guests import trial
from tests.support.guests.cloud import KERNEL, provide
from tests.support.members.steps import Zone
from tests.support.zone import api

pytestmark = pytest.mark.soak
MIB = 2**20
SIZE = 300
# The MiB at the start of the image that stay empty, because the guest counts its records there.
EMPTY = 4
READY, RUNNING = "1", ("3", "3")
# The limit is for the timing profile `fast`. If the web host was the leader, the default election takes longer.
BACK_WITHIN, SLOWER_ELECTION_S = 3.0, 2.0
# A random name avoids conflicts with images from earlier runs.
NAME = f"seen-{secrets.token_hex(3)}"
TEMPLATE = f"""NAME = "{NAME}"
CPU = 0.1
MEMORY = 96
DISK = [ IMAGE = "{NAME}" ]
OS = [ KERNEL = "/{KERNEL}/kernel", INITRD = "/{KERNEL}/initrd" ]
GRAPHICS = [ TYPE = "VNC", LISTEN = "0.0.0.0" ]"""

# Counts the console's pixels that are not dark.
LIT = """
const image = document.getElementById("console");
if (!image?.naturalWidth) return 0;
const canvas = document.createElement("canvas");
[canvas.width, canvas.height] = [image.naturalWidth, image.naturalHeight];
const context = canvas.getContext("2d");
context.drawImage(image, 0, 0);
const bytes = context.getImageData(0, 0, canvas.width, canvas.height).data;
let lit = 0;
for (let at = 0; at < bytes.length; at += 4) lit += bytes[at] + bytes[at + 1] + bytes[at + 2] > 300;
return lit;
"""
TEXT = 200  # the number of lit pixels that a few words on the console have
REQUEST_STATUS = """
const done = arguments[0];
const signal = AbortSignal.timeout(5000);
fetch("/fireedge/api/user/info", {signal}).then((answer) => done(answer.status), () => done(0));
"""


class WebSession:
    def __init__(self, visitor: Visitor, web: str, endpoint: str, session: str) -> None:
        self.visitor, self.driver, self.web = visitor, visitor.driver, web
        self.endpoint, self.session = endpoint, session

    def object(self, kind: str, number: str) -> ET.Element:
        return ET.fromstring(str(api.ask(self.endpoint, self.session, f"one.{kind}.info", int(number), False)))

    def fill(self, **fields: str) -> None:
        for field, text in fields.items():
            self.driver.find_element(By.ID, field).send_keys(text)

    def press(self, button: str) -> str:
        """Press a button, and return the page's message once the action has finished."""
        self.driver.execute_script("document.getElementById('told').textContent = ''")
        self.driver.find_element(By.ID, button).click()
        self.visitor.wait_until("document.getElementById('told').textContent !== ''")
        return str(self.driver.find_element(By.ID, "told").text)

    def status(self) -> int:
        """Return the HTTP status of an authenticated request from the page, or 0 without a response."""
        return int(self.driver.execute_async_script(REQUEST_STATUS))

    def console(self, machine: str) -> int:
        """Open a VM's console, and return the number of lit pixels."""
        self.driver.get(f"{self.web}/fireedge/sunstone/guacamole/{machine}/vnc")
        return self.seen()

    def seen(self) -> int:
        """Wait for text on the open console, and return the number of lit pixels."""
        return api.wait_for(lambda: int(self.driver.execute_script(LIT)), lambda lit: lit > TEXT, 60)


@pytest.fixture(scope="module")
def browser(visitor: Visitor, cloud: Any, session: str, endpoints: Mapping[str, str]) -> WebSession:
    visitor.driver.get(cloud.web)
    visitor.log_in(*session.split(":", 1))
    visitor.wait_until("(document.getElementById('hosts')?.textContent ?? '') !== ''")
    return WebSession(visitor, cloud.web, next(iter(endpoints.values())), session)


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    path = tmp_path_factory.mktemp("images") / "disk.img"
    data = random.Random(22)
    with path.open("wb") as file:
        file.write(bytes(MIB) * EMPTY)
        file.writelines(data.randbytes(MIB) for _ in range(SIZE - EMPTY))
    yield path
    path.unlink()


@pytest.fixture(scope="module")
def image(browser: WebSession, file: Path) -> str:
    """The ID of the uploaded image, once it is ready."""
    browser.fill(image=NAME, file=str(file))
    number = browser.press("upload")
    assert api.wait_for(lambda: browser.object("image", number).findtext("STATE"), READY.__eq__, 60) == READY
    return number


@pytest.fixture(scope="module")
def guest(browser: WebSession, image: str, lab: Lab) -> Iterator[str]:
    """The ID of a running VM that uses the uploaded image."""
    provide(lab)
    browser.fill(template=TEMPLATE)
    number = browser.press("create")

    def state() -> tuple[str | None, ...]:
        found = browser.object("vm", number)
        return found.findtext("STATE"), found.findtext("LCM_STATE")

    assert api.wait_for(state, RUNNING.__eq__, 60) == RUNNING
    yield number
    api.ask(browser.endpoint, browser.session, "one.vm.action", "terminate-hard", int(number))


def test_uploaded_image_is_intact_in_the_datastore(
    browser: WebSession, image: str, file: Path, frontends: Mapping[str, Machine]
) -> None:
    source = browser.object("image", image).findtext("SOURCE")
    wanted = hashlib.sha256(file.read_bytes()).hexdigest()
    for name, machine in frontends.items():
        assert machine.check_output("sha256sum %s", source).split()[0] == wanted, name


def test_login_survives_the_loss_of_the_web_host(
    browser: WebSession, guest: str, lab: Lab, cloud: Any, zone: Zone, figures: list[str]
) -> None:
    """The VM's console works again after a reload of the page."""
    assert browser.console(guest) > TEXT
    person = FireEdgeUser(cloud.web, cloud.ca, {one["name"]: one["value"] for one in browser.driver.get_cookies()})
    assert person.check_session() == 200
    serving_host = lab.host(person.served_by)
    names = list(zone.frontends)
    limit = BACK_WITHIN + SLOWER_ELECTION_S * (zone.leads(names).host == serving_host)
    begun = time.monotonic()
    trial.off(serving_host)
    try:
        assert api.wait_for(browser.status, (200).__eq__, 30) == 200
        pause = time.monotonic() - begun
        figures.append(f"Chromium, its web host failed: logged in {pause:.1f} s later")
        browser.driver.refresh()
        assert browser.seen() > TEXT
        assert pause < limit
    finally:
        lab_machines.power_on(lab, serving_host)
        assert api.wait_until_healthy(zone.endpoints(names), browser.session, 120) == []
