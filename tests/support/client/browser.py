"""A user of the web interface, driven through Chromium."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

from selenium.webdriver import Chrome, ChromeOptions
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

from tests.support.pace import TIMEOUT_S

# Disable proxies and the browser's own background traffic.
SWITCHES = (
    "--headless=new",
    "--no-sandbox",  # the sandbox does not work as root
    "--no-proxy-server",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-dev-shm-usage",
    "--no-first-run",
)
LOGIN_FORM = (By.ID, "login_form")


class Visitor:
    """One user's browser, with its console log and its requests."""

    def __init__(self, home: Path, address: str, ca: str | None) -> None:
        """Start Chromium with its own home directory, trusting `ca` if given. It can reach only `address`."""
        authorities = home / ".pki" / "nssdb"
        authorities.mkdir(parents=True)
        certutil("-N", "--empty-password", store=authorities)
        if ca is not None:
            certutil("-A", "-n", "cloud", "-t", "C,,", "-i", ca, store=authorities)
        options = ChromeOptions()
        options.binary_location = "/usr/bin/chromium"
        own = (f"--user-data-dir={home / 'profile'}", f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {address}")
        for switch in (*SWITCHES, *own):
            options.add_argument(switch)
        options.add_experimental_option("browserStartupTimeout", int(TIMEOUT_S * 1000))
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        service = Service("/usr/bin/chromedriver", env={**environment, "HOME": str(home)})
        self.driver = Chrome(options, service)
        self.driver.set_page_load_timeout(TIMEOUT_S)

    def close(self) -> None:
        self.driver.quit()

    def wait_for(self, *where: str) -> Any:
        return WebDriverWait(self.driver, TIMEOUT_S).until(lambda driver: driver.find_element(*where))

    def wait_until(self, condition: str) -> None:
        WebDriverWait(self.driver, TIMEOUT_S).until(lambda driver: driver.execute_script(f"return {condition}"))

    def log_in(self, user: str, password: str) -> None:
        self.wait_for(*LOGIN_FORM)
        for field, text in (("username", user), ("password", password)):
            self.driver.find_element(By.ID, field).send_keys(text)
        self.driver.find_element(By.ID, "login_btn").click()

    def _log(self, name: str) -> list[Any]:
        return list(self.driver.get_log(name))  # type: ignore[no-untyped-call]

    def errors(self) -> list[str]:
        """Return the console errors since the previous call."""
        return [entry["message"] for entry in self._log("browser") if entry["level"] == "SEVERE"]

    def asked(self) -> list[str]:
        """Return the URLs requested since the previous call."""
        events = (json.loads(entry["message"])["message"] for entry in self._log("performance"))
        return [event["params"]["request"]["url"] for event in events if event["method"] == "Network.requestWillBeSent"]


def certutil(*arguments: str, store: Path) -> None:
    """Edit the certificate store that Chromium reads from the home directory."""
    subprocess.run(["certutil", "-d", f"sql:{store}", *arguments], check=True, capture_output=True, text=True)
