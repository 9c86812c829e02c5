"""FireEdge 7.4's client in Chromium. Elements are found by their `data-cy` attribute, or else by their text."""

from __future__ import annotations

from collections.abc import Callable

from selenium.common.exceptions import (
    ElementClickInterceptedException,
    ElementNotInteractableException,
    StaleElementReferenceException,
)
from selenium.webdriver import Chrome, Keys
from selenium.webdriver.common.by import By
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.wait import WebDriverWait

from tests.support.everyday.tenant import Vm

WAIT_S = 120
# React replaces elements, and menus and notifications cover them for a moment.
TRANSIENT = (ElementClickInterceptedException, ElementNotInteractableException, StaleElementReferenceException)
DIALOG = "//*[@role='dialog' or @role='alertdialog']"
OPTION = "//*[contains(@class, 'menu-button-option')]"
ACTIVE_STEP = "//*[contains(@class, 'MuiStepLabel-label') and contains(@class, 'Mui-active')]"
NAVIGATE = "history.pushState({}, '', arguments[0]); dispatchEvent(new PopStateEvent('popstate', {state: {}}))"
# Without a GPU, spinners take the CPU from the cloud. Animations must reach their end, because the login form fades in.
STOP_ANIMATIONS = """
    document.head.appendChild(document.createElement('style')).textContent =
        '*, ::before, ::after { animation-duration: 0s !important; transition: none !important }'
"""


def named(name: str) -> str:
    return f"//*[@data-cy='{name}']"


def text(content: str) -> str:
    return f"//*[normalize-space(text())='{content}']"


def button(label: str) -> str:
    return f"//button[normalize-space()='{label}']"


class Pages:
    def __init__(self, driver: Chrome, url: str) -> None:
        self._driver, self._url = driver, f"{url}/fireedge/sunstone"
        # A narrower toolbar moves its menus into another one.
        driver.set_window_size(2560, 1440)

    def _wait(self, condition: Callable[[], object], what: str) -> None:
        WebDriverWait(self._driver, WAIT_S, ignored_exceptions=TRANSIENT).until(lambda _: condition(), what)

    def _list(self, path: str) -> list[WebElement]:
        return [one for one in self._driver.find_elements(By.XPATH, path) if one.is_displayed() and one.is_enabled()]

    def _use(self, path: str, action: Callable[[WebElement], object]) -> None:
        def attempt() -> bool:
            if found := self._list(path):
                action(found[0])
            return bool(found)

        self._wait(attempt, f"cannot use {path}")

    def _read(self, path: str) -> str:
        return self._driver.find_element(By.XPATH, path).get_attribute("textContent") or ""

    def open(self, page: str) -> None:
        """Go to a page through the browser's history, because the client is slow to load anew."""
        self._driver.execute_script(NAVIGATE, f"{self._url}/{page}")

    def click(self, path: str) -> None:
        self._use(path, WebElement.click)

    def fill(self, field: str, value: str) -> None:
        self._use(named(field), lambda found: found.send_keys(Keys.CONTROL, "a", Keys.NULL, value))

    def select(self, field: str, value: str) -> None:
        self.click(named(field))
        self.click(named(f"{field}-{value}"))

    def choose_file(self, field: str, path: str) -> None:
        self._wait(lambda: self._driver.find_element(By.ID, field), f"no field {field}")
        self._driver.find_element(By.ID, field).send_keys(path)

    def choose(self, menu: str, option: str) -> None:
        """Click an option once it is enabled. A menu closes whenever new data arrives."""

        def attempt() -> bool:
            if found := self._list(f"{OPTION}{text(option)}[not(ancestor::*[contains(@class, 'disabled')])]"):
                found[0].click()
            elif not self._list(OPTION + text(option)):
                self.click(menu)
            return bool(found)

        self._wait(attempt, f"cannot choose {option}")

    def _submit(self, name: str) -> None:
        self.click(named(name))
        self._wait(lambda: not self._driver.find_elements(By.XPATH, named(name)), "the form was not accepted")

    def accept(self) -> None:
        self._submit("dg-accept-button")

    def next_step(self) -> None:
        self._wait(lambda: self._list(ACTIVE_STEP), "no form with steps")
        step = self._read(ACTIVE_STEP)
        self.click(named("stepper-next-button"))
        self._wait(lambda: self._read(ACTIVE_STEP) != step, f"the step {step} was not accepted")

    def finish(self) -> None:
        """Accept the defaults of a form's remaining steps."""
        while self._read(named("stepper-next-button")) != "Finish":
            self.next_step()
        self._submit("stepper-next-button")

    def log_in(self, user: str, password: str) -> None:
        self._driver.get(self._url)
        self._driver.execute_script(STOP_ANIMATIONS)
        self.fill("login-user", user)
        self.fill("login-token", password)
        self._submit("login-button")
        self._wait(lambda: self._list(named("templates")), "the menu did not appear")

    def open_vm(self, vm: Vm, tab: str = "info") -> None:
        """Show the details of the user's only VM, with the buttons for its current state."""
        if not self._list(named(f"tab-{tab}")):
            self.open("vm")
            self.click(text(vm.guest.name))
        self.click(named(f"tab-{tab}"))
        self.click("//*[@aria-label='Refresh']")
