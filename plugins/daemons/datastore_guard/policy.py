# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which requests may reach OpenNebula's datastore driver. No I/O.

oned authorizes the restore of a backup (RESTORE). The driver then allocates an image for each disk in the user's name,
with the backup's URL as its path, and oned has the driver measure (STAT) and copy (CP) that path. oned does not check
that such an image comes from a restore, so the policy admits only the copies that follow from one.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from xml.etree.ElementTree import Element, ParseError, fromstring

ADMINISTRATOR = "0"
# The backup service sets this restricted attribute.
RETENTION = "IMAGE/TEMPLATE/NEBULA_HA_RETAINED"
BACKUP_ORIGIN = "IMAGE/TEMPLATE/FROM_BACKUP_DS"
BACKUP_DRIVERS = ("restic", "rsync")
BACKUP_SCHEME = re.compile(r"(restic|rsync)[+:]")
# INCREMENT:SNAPSHOT. restic accepts any prefix of an ID, with which a user could find IDs digit by digit.
LINK = r"\d+:(?(restic)[0-9a-f]{8,}|[0-9a-f]+)"
# SCHEME://DATASTORE/JOB/LINK,.../FILE. The drivers pass these parts to a shell.
BACKUP_URL = re.compile(
    rf"(?:(?P<restic>restic)|rsync)(?:\+rbd)?://(?P<datastore>\d+)/\d*/(?P<chain>{LINK}(?:,{LINK})*)/[\w./@+-]+",
    re.ASCII,
)
CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f]")
# The copy scripts put a path in single quotes, after `echo -e` has expanded its backslashes.
ENDS_QUOTING = re.compile(r"['\\]")
# The attributes that the scripts of an action pass to a shell without quotes.
UNQUOTED = {"CP": ("TEMPLATE/MD5", "TEMPLATE/SHA1"), "MKFS": ("FS", "FORMAT")}
# oned inserts the job's ID and a restore's options without escaping them, so they are checked as text.
JOB_ID = re.compile(r"<BACKUP_JOB_ID>(.*)</BACKUP_JOB_ID>", re.DOTALL)
RESTORE_OPTIONS = re.compile(
    r"\d+</DESTINATION_DS_ID><TEMPLATE>(?:<(\w+)><!\[CDATA\[(?:(?!\]\]>).)*\]\]></\1>)*</TEMPLATE>"
    r"</DS_DRIVER_ACTION_DATA>",
    re.DOTALL,
)
# The driver reads the VM's record from the repository before it allocates the images.
GRANT_LIFETIME_S = 3600
# The path that a browser gets for a refused upload (upload_space.js in the role fireedge).
REFUSED_UPLOAD = "/upload-refused/not-enough-free-space"
REMOTE_URL = re.compile(r"(?!file:|ssh:|rbd:)[a-z][a-z0-9+]*://")
# Every datastore's default for SAFE_DIRS, which also holds dumps and other users' disks. Uploads have random names.
TEMPORARY = "/var/tmp"  # noqa: S108
UPLOADS = f"{TEMPORARY}/sunstone"
# What would lead out of a directory, or what a shell would expand to other files.
INDIRECT = re.compile(r"/\.\./|[\s*?\[]")


class RefusedError(Exception):
    """A request must not reach the driver. The message is for the user who caused it."""


class RetainedError(RefusedError):
    """A scheduled backup was to be deleted. oned must get no response: after a forced deletion, any drops the image."""


@dataclass(frozen=True)
class Grant:
    """A restore that oned has authorized."""

    user: str
    datastore: str
    snapshots: frozenset[str]


class Policy:
    """The rules for requests, and the recent restores that they depend on."""

    def __init__(self) -> None:
        self._expiry: dict[Grant, float] = {}

    def check(self, action: str, request: str, now: float) -> None:
        """Raise RefusedError unless the driver may carry out an action with the XML document `request`."""
        self._expiry = {grant: expiry for grant, expiry in self._expiry.items() if expiry > now}
        # The only action without an image.
        if action == "MONITOR":
            return
        root = _parse(request)
        _check_words(root, UNQUOTED.get(action, ()))
        if action == "RESTORE":
            self._expiry[_read_grant(root, request)] = now + GRANT_LIFETIME_S
        elif action == "STAT":
            _check_stat(root, request)
        elif action == "CP":
            self._check_copy(root)
        elif action in ("RM", "INCREMENT_FLATTEN") and root.findtext(RETENTION, "").upper() in ("YES", "FOREVER"):
            # oned applies a VM's KEEP_LAST to all its backups, without regard to their locks.
            raise (RetainedError if action == "RM" else RefusedError)("A scheduled backup is kept until it expires.")

    def _check_copy(self, root: Element) -> None:
        url = _check_path(root)
        datastore = url["datastore"] if url else root.findtext(BACKUP_ORIGIN)
        if is_administrators(root):
            return
        check_local_file(root)
        if datastore is None:
            return
        user = root.findtext("IMAGE/UNAME")
        snapshots = {link.partition(":")[2] for link in url["chain"].split(",")} if url else set()
        grants = (grant for grant in self._expiry if (grant.user, grant.datastore) == (user, datastore))
        if not any(snapshots <= grant.snapshots for grant in grants):
            raise RefusedError("An image cannot be copied from a backup directly. Use oneimage restore.")


def is_administrators(root: Element) -> bool:
    """Return whether an image belongs to oneadmin or to that group."""
    return ADMINISTRATOR in (root.findtext("IMAGE/UID"), root.findtext("IMAGE/GID"))


def _parse(request: str) -> Element:
    try:
        root = fromstring(request)
    except ParseError:
        raise RefusedError("The image's attributes are not valid XML.") from None
    # oned does not escape "]]>" in a value, and the scripts trust the first DATASTORE that they find.
    if len(root.findall("DATASTORE")) > 1:
        raise RefusedError("The image's attributes must not contain XML markup.")
    return root


def _read_attribute(root: Element, name: str) -> str:
    """Return all the text of an image's attribute, including that of repetitions."""
    return "".join(text for element in root.findall(f"IMAGE/{name}") for text in element.itertext())


def _check_words(root: Element, names: Iterable[str]) -> None:
    for name in names:
        if not re.fullmatch(r"\w*", _read_attribute(root, name), re.ASCII):
            raise RefusedError(f"{name.rpartition('/')[2]} must consist of letters and digits.")


def _check_path(root: Element) -> re.Match[str] | None:
    """Check an image's path, and return its parts if it is the URL of a backup."""
    path = _read_attribute(root, "PATH")
    if path == REFUSED_UPLOAD:
        raise RefusedError("Not enough free space for this upload. Try again later, or ask your administrator.")
    # The drivers take a path for an HTTP URL if any of its lines is one.
    if CONTROL_CHARACTER.search(path):
        raise RefusedError("PATH must be a single line without control characters.")
    url = BACKUP_URL.fullmatch(path)
    if not url and (BACKUP_SCHEME.match(path) or root.findtext("DATASTORE/DS_MAD") in BACKUP_DRIVERS):
        raise RefusedError("PATH is not the URL of a backup. Use oneimage restore.")
    if ENDS_QUOTING.search(path):
        raise RefusedError("PATH must not contain a single quote or a backslash. In a URL, write %27 or %5C.")
    return url


def check_local_file(root: Element) -> None:
    """Admit a host's file only if it is an upload, or in a directory that the operator has added to SAFE_DIRS."""
    path = _read_attribute(root, "PATH")
    # An operator who has changed the default of RESTRICTED_DIRS offers the other directories on purpose.
    if not path or REMOTE_URL.match(path) or "/" not in root.findtext("DATASTORE/TEMPLATE/RESTRICTED_DIRS", "").split():
        return
    offered = {name.rstrip("/") for name in root.findtext("DATASTORE/TEMPLATE/SAFE_DIRS", "").split()} - {TEMPORARY}
    if INDIRECT.search(path) or not any(path.startswith(f"{name}/") for name in (UPLOADS, *offered)):
        raise RefusedError("Only administrators may copy this file. Upload it in the web interface, or give its URL.")


def _check_stat(root: Element, request: str) -> None:
    """Check the form of a request, which does not name its user: oned sends it before any authorization."""
    job = JOB_ID.search(request)
    if job and not re.fullmatch("[0-9]+", job[1]):
        raise RefusedError("BACKUP_JOB_ID must be a number.")
    _check_path(root)


def _read_grant(root: Element, request: str) -> Grant:
    """Return who may restore what. The driver acts as the user that the options name."""
    users = root.findall("TEMPLATE/USERNAME")
    if len(users) != 1 or not RESTORE_OPTIONS.fullmatch(request.partition("<DESTINATION_DS_ID>")[2]):
        raise RefusedError("The options of a restore must be plain values.")
    sources = (*root.findall("IMAGE/SOURCE"), *root.findall("IMAGE/BACKUP_INCREMENTS/INCREMENT/SOURCE"))
    # A URL lacks the label that follows a snapshot's ID.
    snapshots = frozenset((one.text or "").partition("_")[0] for one in sources)
    return Grant(users[0].text or "", root.findtext("DATASTORE/ID", ""), snapshots)
