"""Ordinary users can restore their own backups, and cannot reach those of others."""

import dataclasses
import secrets
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.backup.steps import back_up, delete_backup, real, terminate
from tests.support.guests.cloud import ALL, ALL_OWNERS, IMAGE_ERROR, Guest, Site

pytestmark = [pytest.mark.soak, real, pytest.mark.usefixtures("backup_server")]
DEFAULT_DATASTORE, USERS, MERGE = 1, 1, 1


def log_in(site: Site, name: str) -> Iterator[Site]:
    password = secrets.token_hex(16)
    number = site.call("one.user.allocate", name, password, "")
    user = dataclasses.replace(site, session=f"{name}:{password}")
    yield user
    for image in ET.fromstring(site.call("one.imagepool.info", number, ALL, ALL)):
        delete_backup(site, int(image.findtext("ID")), force=True)


@pytest.fixture(scope="module")
def owner(site: Site) -> Iterator[Site]:
    yield from log_in(site, f"owner-{secrets.token_hex(2)}")


@pytest.fixture(scope="module")
def other(site: Site) -> Iterator[Site]:
    yield from log_in(site, f"other-{secrets.token_hex(2)}")


@pytest.fixture(scope="module")
def guest(site: Site, owner: Site) -> Iterator[Guest]:
    started = site.instantiate("owned")
    site.call("one.vm.chown", started.number, int(owner.read("user", -1).findtext("ID")), USERS)
    yield started
    terminate(site, started)


@pytest.fixture(scope="module")
def backup(owner: Site, guest: Guest, inventory: Path) -> int:
    back_up(inventory)
    images = ET.fromstring(owner.call("one.imagepool.info", ALL_OWNERS, ALL, ALL))
    return next(int(one.findtext("ID")) for one in images if one.findtext("VMS/ID") == str(guest.number))


@pytest.fixture(scope="module")
def restored(owner: Site, backup: int) -> ET.Element:
    """The image to which the owner has restored her backup."""
    response = owner.call("one.image.restore", backup, DEFAULT_DATASTORE, "DISK_ID=0")
    return owner.wait_for_image(int(response.split()[-1]))


def bypassing_gate(user: Site) -> Site:
    """Return the user at oned's own port. The API gate refuses these requests before the drivers' guards can."""
    return dataclasses.replace(user, api=user.endpoints["one1"])


def allocate_like(user: Site, image: ET.Element, suffix: str = "") -> int:
    """Allocate an image with the attributes that OpenNebula's restore gave to `image`."""
    names = ("FROM_BACKUP_DS", "BACKUP_JOB_ID")
    attributes = " ".join(f"{name}={image.findtext(f'TEMPLATE/{name}')}" for name in names)
    template = f'NAME=copy TYPE=DATABLOCK PATH="{image.findtext("PATH")}{suffix}" {attributes}'
    return bypassing_gate(user).call("one.image.allocate", template, DEFAULT_DATASTORE, False)


def test_user_cannot_create_an_image_from_another_users_backup(other: Site, restored: ET.Element) -> None:
    image = other.wait_for_copy(allocate_like(other, restored))
    assert (image.findtext("STATE"), image.findtext("SOURCE")) == (IMAGE_ERROR, "")
    assert "Use oneimage restore" in image.findtext("TEMPLATE/ERROR")


def test_backup_path_with_a_quote_is_rejected(other: Site, restored: ET.Element) -> None:
    with pytest.raises(AssertionError, match="PATH is not the URL of a backup"):
        allocate_like(other, restored, "'/disk.0")


def test_restore_with_an_invalid_backup_job_id_is_rejected(
    site: Site, owner: Site, backup: int, restored: ET.Element
) -> None:
    site.call("one.image.unlock", backup)
    bypassing_gate(owner).call("one.image.update", backup, 'BACKUP_JOB_ID="0 1"', MERGE)
    try:
        with pytest.raises(AssertionError, match="invalid BACKUP_JOB_ID"):
            owner.call("one.image.restore", backup, DEFAULT_DATASTORE, "DISK_ID=0")
    finally:
        site.call("one.image.update", backup, f"BACKUP_JOB_ID={restored.findtext('TEMPLATE/BACKUP_JOB_ID')}", MERGE)


def test_user_creates_and_clones_a_formatted_image(other: Site) -> None:
    created = other.call("one.image.allocate", "NAME=data TYPE=DATABLOCK SIZE=16 FS=ext4", DEFAULT_DATASTORE, False)
    other.wait_for_image(created)
    other.wait_for_image(other.call("one.image.clone", created, "clone", -1))
