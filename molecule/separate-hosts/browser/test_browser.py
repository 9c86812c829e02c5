"""Browser tests of the web interface at the VIP, and of the health report as an HTML file."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from selenium.webdriver.common.by import By

from lab.hosts.plan import Lab
from tests.support.client.browser import LOGIN_FORM, Visitor
from tests.support.drift.play import run
from tests.support.zone.api import wait_for

PHONE = 390  # pixels


@pytest.fixture(scope="module")
def page(inventory: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The HTML report of a healthy cloud. health.yml is retried, because a browser's load can make a check fail."""
    path = tmp_path_factory.mktemp("health") / "cloud.html"
    wait_for(
        lambda: run("playbooks/health.yml", inventory, "-e", f"health_report={path}"),
        lambda result: not result.returncode,
        90,
    ).must_succeed()
    return path


@pytest.fixture(scope="module")
def reader(visit: Callable[[str | None], Visitor], page: Path) -> Visitor:
    visitor = visit(None)
    visitor.driver.get(page.as_uri())
    return visitor


class TestWebInterface:
    def test_browser_without_the_ca_shows_a_warning(self, visit: Callable[[str | None], Visitor], cloud: Any) -> None:
        """A negative control: the browser of the other tests does verify the certificate."""
        untrusting = visit(None)
        untrusting.driver.get(cloud.web)
        assert untrusting.driver.title == "Privacy error"
        assert untrusting.driver.find_elements(*LOGIN_FORM) == []

    def test_wrong_password_shows_an_error_and_grants_no_access(
        self, visitor: Visitor, cloud: Any, session: str
    ) -> None:
        visitor.driver.get(cloud.web)
        assert visitor.errors() == []
        visitor.log_in(session.partition(":")[0], "not the password")
        visitor.wait_until("document.getElementById('error_box').innerText.trim() !== ''")
        assert "Wrong user or password" in visitor.driver.find_element(By.ID, "error_box").text
        assert visitor.driver.find_element(*LOGIN_FORM).is_displayed()
        visitor.driver.get(cloud.web)
        visitor.wait_for(*LOGIN_FORM)

    def test_login_and_logout_succeed(self, visitor: Visitor, cloud: Any, session: str, lab: Lab, series: Any) -> None:
        """The page shows the user and the nodes, the console has no errors, and no other host is contacted."""
        user, _, password = session.partition(":")
        visitor.driver.get(cloud.web)
        visitor.errors(), visitor.asked()
        visitor.log_in(user, password)
        visitor.wait_until("(document.getElementById('hosts')?.textContent ?? '') !== ''")
        assert visitor.driver.find_element(By.ID, "user").text == user
        shown = visitor.driver.find_element(By.ID, "hosts").text.split(", ")
        assert sorted(shown) == sorted(host.name for host in lab.of("nodes"))
        cookies = visitor.driver.get_cookies()
        assert {(cookie["secure"], cookie["httpOnly"]) for cookie in cookies} == {(True, True)}, cookies

        visitor.driver.find_element(By.ID, "logout").click()
        visitor.wait_for(*LOGIN_FORM)
        visitor.driver.get(cloud.web)
        visitor.wait_for(*LOGIN_FORM)
        assert visitor.errors() == []
        asked = [url for url in visitor.asked() if not url.startswith("data:")]
        assert cloud.web + {"sunstone": "/login", "fireedge": "/fireedge/api/auth"}[series.web] in asked
        assert {(urlsplit(url).scheme, urlsplit(url).netloc) for url in asked} == {("https", cloud.address)}


class TestHealthPage:
    """The page that `health.yml -e health_report=cloud.html` writes."""

    def test_html_health_report_shows_the_status_of_every_host(self, reader: Visitor, lab: Lab) -> None:
        """Each host is in the table and the diagram. Hosts outside the collection's groups are not listed."""
        groups = {"frontends", "one_web_hosts", "balancers", "caches", "nodes"}
        wanted = {host.name: "healthy" for host in lab.hosts if host.groups & groups}
        assert len(wanted) == 9
        assert read_statuses(reader) == wanted
        drawn = reader.driver.find_element(By.CSS_SELECTOR, "figure svg").text.split()
        assert set(wanted) - set(drawn) == set()

    def test_html_health_report_loads_without_errors_or_external_requests(self, reader: Visitor, page: Path) -> None:
        """The browser requests only the report's file, once. Embedded data URLs do not count as requests."""
        reader.asked()
        reader.driver.refresh()
        assert reader.errors() == []
        assert [url for url in reader.asked() if not url.startswith("data:")] == [page.as_uri()]

    def test_html_health_report_fits_a_phone_screen(self, reader: Visitor, lab: Lab) -> None:
        before = read_statuses(reader)
        screen: Mapping[str, object] = {"width": PHONE, "height": 844, "deviceScaleFactor": 2, "mobile": False}
        reader.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", dict(screen))
        sizes = "const page = document.documentElement; return [innerWidth, page.scrollWidth - page.clientWidth]"
        assert reader.driver.execute_script(sizes) == [PHONE, 0]
        assert read_statuses(reader) == before


def read_statuses(reader: Visitor) -> dict[str, str]:
    rows = reader.driver.find_elements(By.CSS_SELECTOR, "tr:has(td[data-is=Host])")
    return {
        row.find_element(By.CSS_SELECTOR, "td[data-is=Host]").text: row.find_element(
            By.CSS_SELECTOR, "td[data-is=Health]"
        ).text
        for row in rows
    }
