"""Users of slapd and of Active Directory work in the group that their directory group maps to."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from tests.support.guests.cloud import Site
from tests.support.tenants import browser, users


@pytest.mark.usefixtures("vms")
@pytest.mark.parametrize("user", ["lena", "adam@lab.test"], ids=["slapd", "samba"])
def test_directory_user_starts_a_vm_and_is_stopped_at_the_quota(site: Site, user: str, tmp_path: Path) -> None:
    browser.assert_user_works_within_the_quota(site, user, tmp_path)


@pytest.mark.parametrize("login", ["lena:wrong", "adam:wrong", "lena:", "adam:"])
def test_wrong_or_empty_password_is_refused(site: Site, login: str) -> None:
    with pytest.raises(AssertionError, match="authenticated"):
        dataclasses.replace(site, session=login).call("one.user.info", -1)


def test_user_without_a_mapped_group_is_refused(site: Site) -> None:
    with pytest.raises(AssertionError, match="authenticated"):
        users.log_in(site, "otto").call("one.user.info", -1)
    assert "otto" not in users.list_ids(site, "user")
