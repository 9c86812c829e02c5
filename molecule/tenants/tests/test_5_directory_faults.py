"""A directory with a wrong certificate is refused, and health names the cause."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import services
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import health
from tests.support.tenants import users


@pytest.fixture(autouse=True)
def restore_certificate(site: Site) -> Iterator[None]:
    yield
    services.shell(site.lab, "slapd-certificate server")


@pytest.mark.parametrize("certificate", ["wrong-issuer", "wrong-name"])
def test_login_is_refused_while_the_directory_has_a_wrong_certificate(site: Site, certificate: str) -> None:
    users.forget(site, "nina")
    services.shell(site.lab, f"slapd-certificate {certificate}")
    with pytest.raises(AssertionError, match="authenticated"):
        users.log_in(site, "nina").call("one.user.info", -1)
    services.shell(site.lab, "slapd-certificate server")
    assert "<GNAME>research</GNAME>" in users.log_in(site, "nina").call("one.user.info", -1)


def test_health_names_the_wrong_certificate(site: Site, inventory: Path) -> None:
    services.shell(site.lab, "slapd-certificate wrong-issuer")
    problems = health(inventory, users.VARIABLES)["problems"]
    messages = [problem["sentence"] for problem in problems if problem["code"] == "ldap_unavailable"]
    assert any(":1636" in message and "certificate" in message.lower() for message in messages), problems
